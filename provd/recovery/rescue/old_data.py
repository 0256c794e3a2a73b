"""Decides which old data of replicated guests a rescue keeps, and says what that costs."""

from collections import Counter
from collections.abc import Iterator, Sequence

from provd.domain.checks import Check, warning
from provd.domain.guests.data_sources import Source
from provd.domain.recovery.paused_replication import RESERVE_PERCENT
from provd.domain.recovery.rescue import OldData, PlannedGuest, RescueRequest, Verdict
from provd.domain.text.channels import see_old_volumes, use_option
from provd.domain.text.wording import listed, size
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts


def old_data_of(
    facts: RescueFacts, request: RescueRequest, rows: Sequence[PlannedGuest]
) -> Iterator[OldData]:
    """Yield what each replicated guest leaves on the dead node, unless an earlier rescue has settled that."""
    guests = {affected.vmid: affected for affected in facts.guests}
    confirmed = {*request.old_data_of, *(choice.vmid for choice in request.guests)}
    for row in rows:
        if row.vmid in request.leave_out or (request.only_chosen and row.vmid not in confirmed):
            continue
        affected = guests[row.vmid]
        if row.verdict is Verdict.DONE or (affected.guest.has_moved and affected.guest.is_whole):
            is_settled = row.vmid in facts.discarded and not request.keep_old_data
            is_open = row.vmid in facts.with_reversed_job and not is_settled
        else:
            is_open = bool(row.target and facts.replica_nodes.get(row.vmid))
        if is_open:
            yield _old_data(facts, request, affected, row)


def _old_data(
    facts: RescueFacts, request: RescueRequest, affected: AffectedGuest, row: PlannedGuest
) -> OldData:
    pools = {name for name, storage in facts.storages.items() if storage.type == "zfspool"}
    disks = [disk for disk in affected.stored.disks if disk.replicate and disk.storage in pools]
    sizes = Counter[str]()
    for disk in disks:
        sizes[disk.storage] += disk.size
    is_restored = row.source is Source.BACKUP
    # No job can update the old volume of a restored guest, and it would delete that of a detached disk.
    can_discard = not is_restored and {disk.key for disk in disks}.isdisjoint(loss.key for loss in row.losses)
    others = set(facts.replica_nodes.get(row.vmid, ())) - {facts.node, row.target or affected.guest.node}
    return OldData(
        vmid=row.vmid,
        label=row.label,
        sizes=dict(sizes),
        copied_to=(facts.node, *(sorted(others) if is_restored else ())),
        has_other_replica=not is_restored and not others.isdisjoint(facts.survivors),
        has_ha=bool(affected.guest.ha_state),
        can_discard=can_discard,
        is_kept=not (can_discard and request.discard_old_data),
    )


def old_data_checks(node: str, guests: Sequence[OldData]) -> Iterator[Check]:
    """Yield the warnings that name the cost of the old data that is kept, and the old data that is lost."""
    if kept := [guest for guest in guests if guest.is_kept]:
        yield from _costs(node, kept)
    if discarded := [guest.label for guest in guests if not guest.is_kept]:
        yield warning(
            "discarded data",
            f"When {node} is back, replication overwrites what {listed(discarded)} wrote there after the "
            "last replication.",
        )


def _costs(node: str, kept: Sequence[OldData]) -> Iterator[Check]:
    needed = Counter[str]()
    for guest in kept:
        for target in guest.copied_to:
            needed.update({f"{storage} on {target}": count for storage, count in guest.sizes.items()})
    amounts = listed([f"{size(count)} more in {place}" for place, count in needed.items()], len(needed))
    yield warning(
        "old data",
        f"provd keeps the volumes of {_names(kept)} on {node}, which may have newer data. New replicas "
        f"beside them need up to {amounts}, plus ZFS snapshots. A job waits for your choice if less than "
        f"{RESERVE_PERCENT}% of its storage would stay free.",
        advice=_other_choice(node, kept),
    )
    jobs = f"provd removes their jobs to {node} until it is back."
    if alone := [guest for guest in kept if not guest.has_other_replica]:
        jobs += f" These guests have no replica until a full copy has ended: {_names(alone)}."
    yield warning("replication", jobs)
    if managed := [guest for guest in kept if guest.has_ha]:
        yield warning(
            "ha",
            f"HA ignores {_names(managed)} until all replicas are complete, so that it starts no guest "
            "from an old volume. Meanwhile it does not restart such a guest after a failure or a reboot.",
        )


def _other_choice(node: str, kept: Sequence[OldData]) -> str:
    sentences = []
    if any(guest.can_discard for guest in kept):
        discard = use_option(
            "--discard-old-data", '"discard_old_data": true', "Discard what the guests wrote"
        )
        sentences.append(f"If you do not need that data, {discard}. Replication and HA then go on as usual.")
    if fixed := [guest for guest in kept if not guest.can_discard]:
        sentences.append(
            f"No job can replace the old volumes of {_names(fixed)}. You can delete them when {node} is "
            f"back: {see_old_volumes(node)}."
        )
    return " ".join(sentences)


def _names(guests: Sequence[OldData]) -> str:
    return listed([guest.label for guest in guests], len(guests))

"""What the plan of a rescue says about each guest, and what the owner can do for one that stays."""

import shlex
from collections.abc import Iterator, Sequence

from attrs import evolve

from provd.cluster.drain.placement import Placement
from provd.cluster.guests.move_config import STALE_LOCKS
from provd.cluster.guests.restore_volumes.sizes import is_subvolume, stays_subvolume
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import GuestCondition, Place
from provd.domain.guests.copy_time import how_old, time_warning
from provd.domain.guests.data_sources import ORDER_DOUBTS, Doubt, RankedSource, Source
from provd.domain.guests.infrastructure_guests import HOLD_DATA, RoleEvidence
from provd.domain.guests.recovery_options import RESTORE_BY_HAND, in_older_backups
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.recovery.rescue import BackupChoice, PlannedGuest, RescueRequest, Verdict, real_losses
from provd.domain.text.channels import use_option
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.recovery.rescue.candidates import Option, is_detour, missing_room
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts

BACKUPS_OFFERED = 30

_AGAIN = "Then start the rescue again."
UNCONFIRMED = "It was not in the confirmed plan."


def settled(affected: AffectedGuest, request: RescueRequest) -> PlannedGuest | None:
    """Return the plan's row for a guest that needs no target, or None if it needs one.

    Such a guest is on a running node already, is left out, is on another offline node, or has a lock that
    forbids a rescue.
    """
    guest = affected.guest
    if guest.runs:
        return _row(affected, Verdict.DONE, f"It runs on {guest.node}.")
    is_tracked = bool(affected.task or guest.ha_state)
    needs_start = is_tracked and not affected.was_off and not guest.is_template
    if guest.is_node_online and not (needs_start if guest.is_whole else is_tracked):
        return _row(affected, Verdict.DONE, f"It is on {guest.node}.")
    if affected.vmid in request.leave_out:
        return _row(
            affected, Verdict.LEFT_OUT, "HA still tries to recover it." if guest.is_managed_by_ha else ""
        )
    if guest.has_moved and not guest.is_node_online:
        advice = f"Start that node, or run `provd host rescue {guest.node.lower()}`. {MAY_STAY_OFF}."
        return _row(affected, Verdict.CANNOT_COME, f"It is on {guest.node}, which is offline too.", advice)
    if (lock := affected.stored.config.settings.get("lock")) not in (
        None,
        "create",
        "suspended",
        *STALE_LOCKS,
    ):
        message = f"It has the lock `{one_line(lock or '')}`, so its disks may be half changed."
        path = _config_path(affected)
        advice = f"If you accept that, remove the line `lock` from {path} on a running node. {_AGAIN}"
        return _row(affected, Verdict.CANNOT_COME, message, advice)
    return None


def unconfirmed(affected: AffectedGuest, possible: PlannedGuest) -> PlannedGuest:
    """Return the row for a guest that stays because it was not in the confirmed plan.

    If its `possible` row says that it cannot come anyway, that row is returned.
    """
    if possible.verdict is Verdict.CANNOT_COME:
        return possible
    return _row(affected, Verdict.CANNOT_COME, UNCONFIRMED, "Start the rescue again.")


def undecided(facts: RescueFacts, affected: AffectedGuest, best: RankedSource) -> PlannedGuest:
    """Return the row for a guest that stays because provd cannot tell which of its copies is the newest."""
    guest = affected.guest
    sentences = [doubt.value for doubt in best.doubts if doubt in ORDER_DOUBTS]
    for what, copy in (("backup", guest.backup), ("replica", guest.replica)):
        if copy is not None:
            certain = f"Its {what} is {how_old(copy.at, facts.at)}."
            sentences.append(time_warning(what, copy, facts.at) or certain)
    backups = filter(None, (guest.backup.volume if guest.backup else "", guest.may_be_newer))
    name = facts.node.lower()
    pairs = (shlex.quote(f"{guest.vmid}={volume}") for volume in backups)
    commands = [f"`provd host rescue {name} --backup {pair}`" for pair in pairs]
    if guest.replica is not None:
        commands.append(f"`provd host rescue {name} --from-replica {guest.vmid}`")
    advice = f"Choose its source in the dialog, or run {' or '.join(commands)}."
    row = _row(affected, Verdict.CANNOT_COME, " ".join(sentences), advice)
    return evolve(row, is_undecided=True)


def _choice(vmid: int, field: str) -> str:
    """Return the part of a rescue request that sets `field` for one guest."""
    return f'"guests": [{{"vmid": {vmid}, {field}}}]'


def without_place(facts: RescueFacts, affected: AffectedGuest, place: Placement) -> PlannedGuest:
    """Return the row for a guest that no node can take, with the reason and advice."""
    has_other_source = len(affected.backups) + (affected.guest.replica is not None) > 1
    choices = "another node or backup" if has_other_source else "another node"
    is_writable = isinstance(facts.cluster, NoAnswer) or facts.cluster.quorate
    advice = (
        f"Give a node what it lacks, stop or leave out other guests, or choose {choices}. "
        f"To let it run with less memory or fewer cores, edit {_config_path(affected)} on a running node"
        f"{'' if is_writable else ', once that has quorum'}. {_AGAIN}"
    )
    if place.needs_overcommit:
        vmid = affected.vmid
        overcommit = use_option(
            f"--overcommit {vmid}", _choice(vmid, '"overcommit": true'), f"Let {vmid} overcommit"
        )
        advice += f" If it really uses much less than its full size, {overcommit} instead."
    message = f"No node can take it: {place.reason}."
    if affected.guest.is_managed_by_ha:
        message += " HA still tries to recover it, even on a node that is too small."
    return _row(affected, Verdict.CANNOT_COME, message, advice)


def without_source(facts: RescueFacts, affected: AffectedGuest, request: RescueRequest) -> PlannedGuest:
    """Return the row for a guest that has no usable copy on a running node, with advice for its case."""
    guest = affected.guest
    replace = f"`provd host replace {facts.node.lower()}`"
    awaited = guest.disks_wait_for or guest.backups_wait_for
    if servers := dict.fromkeys(str(server) for server in awaited if server.vmid != affected.vmid):
        advice = (
            f"It needs {listed(servers)}, which this plan does not bring up. "
            "See `provd manual infrastructure-guests`."
        )
        if guest.backup is not None:
            advice += f" Until then, you can restore {guest.backup.volume} under a new ID in Proxmox VE."
    elif request.choice(affected.vmid).backup:
        advice = "Choose another backup, or none."
    elif request.choice(affected.vmid).from_replica:
        advice = "It cannot start from its replica, so let provd choose its source."
    elif awaited:
        advice = f"Its disks in {facts.node} can be reached again after {replace}."
    elif any(volume.place is Place.UNREACHABLE for volume in guest.volumes):
        advice = f"Bring that storage back, and check it with `pvesm status`. {_AGAIN}"
    elif guest.restore_obstacle:
        advice = f"{guest.restore_obstacle} {_AGAIN}"
    elif guest.passed_over or guest.is_unfinished:
        advice = f"You can restore a backup yourself, as in {RESTORE_BY_HAND}."
    else:
        advice = (
            "If you have a backup, add its storage to a running node, and start the rescue again. "
            f"Otherwise keep the disks of {facts.node}, and try to repair it."
        )
        if any(volume.place in (Place.DATA_DISK, Place.UNKNOWN) for volume in guest.volumes):
            advice += f" {replace} brings back what is on its data disks."
    message = f"No running node has a usable backup or replica of it. {affected.found.message}"
    return _row(affected, Verdict.CANNOT_COME, message, advice)


def placed(
    facts: RescueFacts,
    affected: AffectedGuest,
    option: Option,
    place: Placement,
    servers: Sequence[PlannedGuest],
) -> PlannedGuest:
    """Return the row for a guest that has a target: its verdict, source, losses and notes.

    `servers` are the rows of the guests that must run before it.
    """
    copy = option.copy
    verdict = Verdict.COMES
    if option.needs_consent or any(server.verdict is Verdict.NEEDS_CONSENT for server in servers):
        verdict = Verdict.NEEDS_CONSENT
    elif affected.guest.is_managed_by_ha and affected.guest.is_whole and not option.losses:
        verdict = Verdict.BY_HA  # Even a CD image counts here, because HA does not eject it.
    notes = [*_about_guest(affected.guest, servers), *_about_copy(facts, affected, option, place)]
    if place.shortages:
        notes.append(
            f"It overcommits: at its full size, {', and '.join(place.shortages)}. "
            "If that runs out, other guests there can crash or lose data."
        )
    vmid = affected.vmid
    replica = use_option(
        f"--from-replica {vmid}", _choice(vmid, '"from_replica": true'), f"Use the replica of {vmid}"
    )
    backup = use_option("--accept-old-backup", _choice(vmid, '"backup": "VOLUME"'))
    advice = f"For the replica, {replica}. To restore that old backup, {backup}."
    return evolve(
        _row(affected, verdict, " ".join(notes), advice if option.is_outdated else ""),
        has_outdated_backup=option.is_outdated,
        source=copy.data.kind,
        target=place.target,
        data_at=copy.data.at,
        earliest=copy.data.earliest,
        backup=copy.backup,
        losses=option.losses,
        storages=dict(place.storages),
        after=copy.after,
    )


def _about_guest(guest: GuestCondition, servers: Sequence[PlannedGuest]) -> Iterator[str]:
    """Yield notes on the guest's roles, on HA, and on servers that return with missing or older data."""
    if jobs := dict.fromkeys(role.job for role in guest.serves if role.proof is not RoleEvidence.NAME):
        yield f"It is {' and '.join(jobs)}."
    if guest.is_managed_by_ha and not guest.has_moved:
        yield "provd waits for HA, which can choose another node."
    holders = {
        server.vmid for server in (*guest.disks_wait_for, *guest.backups_wait_for) if server.role in HOLD_DATA
    }
    for server in (server for server in servers if server.vmid in holders):
        if keys := [loss.key for loss in real_losses(server.losses)]:
            yield f"{server.label} comes without {listed(keys)}, so it may lack the data of this guest."
        elif server.source is not Source.SHARED:
            yield f"{server.label} comes from a {server.source}, so its restored disks have older data."


def _about_copy(
    facts: RescueFacts, affected: AffectedGuest, option: Option, place: Placement
) -> Iterator[str]:
    """Yield notes on the copy that the guest comes from: newer copies, changed storages and lack of space."""
    guest = affected.guest
    copy = option.copy
    storages = dict(place.storages)
    lost = {loss.key for loss in option.losses}
    yield from in_older_backups({key: backup for key, backup in guest.older.items() if key in lost})
    if copy.data.kind is Source.SHARED:
        return
    if copy.is_chosen_later:
        yield "provd looks for its backup when that can be read. If there is none, the guest stays."
    elif guest.unsearched:
        yield f"provd could not look for a newer backup or replica on {listed(guest.unsearched)}."
    if guest.passed_over and not copy.is_chosen_later:
        yield f"provd does not use {'; '.join(guest.passed_over)}. {guest.backup_advice}".strip()
    if guest.replica is not None and Doubt.NEWER_REPLICA in copy.data.doubts:
        lacks = f", which lacks {listed(guest.replica_lacks)}" if guest.replica_lacks else ""
        yield f"{guest.replica.node} has a newer replica{lacks}."
    yield from (doubt.value for doubt in copy.data.doubts if doubt in ORDER_DOUBTS)
    dated = guest.replica if copy.data.kind is Source.REPLICA else guest.backup
    if dated is not None and copy.data.at and (doubt := time_warning(copy.data.kind, dated, facts.at)):
        yield doubt
    for disk in affected.stored.disks:
        if storages.get(disk.key, disk.storage) != disk.storage:
            yield f"It gets {disk.key} on the storage {storages[disk.key]}."
            if is_detour(facts, disk, storages[disk.key]):
                yield f"Its return may need a storage that both {place.target} and {facts.node} have."
            if is_subvolume(disk) and not stays_subvolume(disk, facts.storages[storages[disk.key]]):
                yield f"If its files need more space without compression, provd enlarges {disk.key}."
    if copy.backup and (
        missing := missing_room(facts, affected.stored, guest.backup, place.target, storages)
    ):
        yield f"The restore can fail. {missing}"
    if kept := [volume.key for volume in guest.volumes if volume.is_found and volume.key not in lost]:
        yield f"It keeps the current data of {listed(kept)}."
    if twice := [
        volume.key for volume in guest.volumes if volume.place is Place.DATA_DISK and volume.key not in lost
    ]:
        yield f"A data disk of {facts.node} may have newer data of {listed(twice)}, which provd keeps."


def _row(affected: AffectedGuest, verdict: Verdict, message: str, advice: str = "") -> PlannedGuest:
    """Build a plan row without a target, which lists the guest's intact backups to choose from."""
    backups = dict.fromkeys(
        BackupChoice(backup.volume, backup.at) for backup in affected.backups if not backup.defect
    )
    return PlannedGuest(
        vmid=affected.vmid,
        kind=affected.guest.kind,
        name=affected.guest.name,
        verdict=verdict,
        message=message,
        advice=advice,
        backups=tuple(backups)[:BACKUPS_OFFERED],
        has_replica=affected.guest.replica is not None,
    )


def _config_path(affected: AffectedGuest) -> str:
    return affected.stored.file_on(affected.stored.node)

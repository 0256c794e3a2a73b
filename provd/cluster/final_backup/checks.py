"""The checks before guests get a final backup. After the start, the steps verify the backups themselves."""

from collections.abc import Iterator

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import plan_guests
from provd.cluster.final_backup.plan import BackupPlan
from provd.cluster.ok_to_stop.facts import StopFacts, StopRequest
from provd.cluster.ok_to_stop.replication import jobs_of
from provd.domain.checks import Check, impossible, waiting, warning
from provd.domain.cluster.cluster import Guest
from provd.domain.data_loss import Loss, Nature, check_losses
from provd.domain.failures import NoAnswer
from provd.domain.text.channels import use_option
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed, size
from provd.proxmox.read.backups import why_id_is_refused
from provd.proxmox.read.guest_config import is_true

NAME = "final backup"
LEFT_OUT = "not in a backup"
_OF_THE_INSTALLER = ("", "pve", "rpool", "rpool/data")
"""The volume groups and datasets that a new system has. A directory needs none."""


def final_backup(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check that the final backups are possible. A warning describes their plan.

    Once the plan is decided, it only waits until the guests are listed as stopped. None means that there is
    nothing to report.
    """
    if stop_request.backed_up_guests is None and _is_unread(stop_request, facts):
        message = f"provd could not read all guests of {facts.name}, so it cannot back them up."
        advice = "Make sure that it runs, and that provd can log in to it: `provd cluster check`."
        return impossible(NAME, message, advice=advice)
    if (plan := BackupPlan.of(stop_request, facts)) is None:
        return (
            _still_off(stop_request, facts)
            if stop_request.is_due and stop_request.final_backup_plan
            else None
        )
    if found := [*_obstacles(plan), *(_backup_obstacles(plan) if plan.backed_up else ())]:
        messages, advice = (
            " ".join(dict.fromkeys(filter(None, texts))) for texts in zip(*found, strict=True)
        )
        return impossible(NAME, messages, advice=advice)
    names = listed([guest.label for guest in plan.guests.via_backup], 20)
    sentences = [f"These guests are off until {facts.name} is back: {names}."]
    if plan.backed_up:
        volumes = [
            f"{volume.key} of {guest.vmid}" for guest in plan.backed_up for volume in plan.saved(guest)
        ]
        sentences.append(f"provd backs up {listed(volumes, 20)} to {plan.storage}, and restores that.")
    else:
        sentences.append("None of them needs a backup.")
    evidence = listed([f"{name}: {size(free)} free" for name, free in plan.choices.items()])
    advice = ""
    if plan.backed_up and (room := plan.choices[plan.storage]) < plan.size:
        sentences.append(f"That can need up to {size(plan.size)}, and {plan.storage} has {size(room)} free.")
        advice = "Make room. If a backup fails, provd starts the guests again and erases nothing."
    if pools := listed(_erased_pools(plan)):
        sentences.append(f"The new system lacks {pools}, so the guests that use that stay off at first.")
        advice += f" Create {pools} again when it is back, and run `provd host repair {facts.name.lower()}`."
    return warning(NAME, " ".join(sentences), evidence, advice.strip())


def _erased_pools(plan: BackupPlan) -> list[str]:
    """Return the volume groups and ZFS datasets that hold backed-up volumes, and that a new system lacks."""
    used = {volume.storage for guest in plan.backed_up for volume in plan.saved(guest)}
    pools = {storage.pool for storage in plan.places.storages.values() if storage.id in used}
    return sorted(pools.difference(_OF_THE_INSTALLER))


def _is_unread(stop_request: StopRequest, facts: StopFacts) -> bool:
    """Whether some guest of the node could not be read, so that it can neither migrate nor be backed up.

    No override may discard a guest for which the owner has ordered a backup.
    """
    if isinstance(facts.survey, NoAnswer) or (facts.cluster_node is not None and not facts.knows_guests):
        return True
    plan = plan_guests(stop_request, facts)
    return bool(plan.left) or any(move.way is MigrationMode.STAYS for move in plan.moves)


def _still_off(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Return a waiting check if a guest with a final backup is not listed as stopped, else None.

    The cluster's list is some seconds old.
    """
    if running := [
        guest.label for guest in plan_guests(stop_request, facts).via_backup if guest.status != "stopped"
    ]:
        advice = "If they were started after their backup, cancel this operation and start it again."
        return waiting(NAME, f"These guests are not listed as stopped: {listed(running)}.", advice=advice)
    return None


def _obstacles(plan: BackupPlan) -> Iterator[tuple[str, str]]:
    """Yield each reason why the guests cannot stay off on the node, as a message and its advice."""
    if plan.places.stop_request.keep_entry:
        yield "A node that keeps its entry could start them after their backup.", "Do not keep the entry."
    for guest in plan.guests.via_backup:
        lock = plan.places.configs[guest.vmid].settings.get("lock", "")
        if guest.status not in ("running", "stopped") or lock == "suspended":
            yield f"{guest.label} is paused or hibernated, or its state is unknown.", "Resume it."
        elif lock:
            yield f"{guest.label} is locked ({one_line(lock)}).", "Wait for its task, or unlock it."


def _backup_obstacles(plan: BackupPlan) -> Iterator[tuple[str, str]]:
    """Yield each reason why the backups could not be made or restored, as a message and its advice."""
    facts = plan.places.facts
    rules = plan.places.facts.backup_rules
    if plan.storage not in plan.choices:
        yield _no_storage(plan)
    if isinstance(rules, NoAnswer):
        yield f"provd could not read the options for backups: {rules}.", "Check again in a minute."
        return
    if rules.excludes_paths and any(guest.kind == "lxc" for guest in plan.backed_up):
        yield (
            f"/etc/vzdump.conf of {facts.name} leaves files of containers out of each backup.",
            "Move `exclude-path` from that file into your backup jobs, or put a # before it.",
        )
    owners: dict[str, Guest] = {}
    for guest in plan.backed_up:
        if refusal := why_id_is_refused(rules.next_id, guest.vmid):
            yield f"{guest.label} could not be restored.", refusal
        for volume in plan.saved(guest):
            if (other := owners.setdefault(volume.name, guest)) != guest:
                message = f"{other.label} and {guest.label} would each get a copy of {volume.name}."
                yield message, "Take it from one of them until they are back."


def _no_storage(plan: BackupPlan) -> tuple[str, str]:
    """Return the message and advice for a plan without a usable backup storage."""
    facts = plan.places.facts
    reasons = {name: why or facts.backup_room.get(name) for name, why in plan.objections.items()}
    if plan.storage:
        why = reasons.get(plan.storage, f"{facts.name} has no such storage for backups")
        message = f"The backups cannot go to {one_line(plan.storage)}: {why}."
    else:
        details = "".join(f" {name}: {why}." for name, why in reasons.items())
        message = f"No storage can take the backups.{details}"
    if plan.choices:
        other = next(iter(plan.choices))
        choose = use_option(f"--backup-storage {other}", f'"backup_storage": "{other}"')
        return message, f"To choose another storage, like {other}, {choose}."
    return message, "In Proxmox VE, add a storage for backups on another machine, a data disk or a USB disk."


def left_out(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check what the final backups will lack. None if they lack nothing.

    An override accepts the loss of these things. It discards no guest.
    """
    if (plan := BackupPlan.of(stop_request, facts)) is None:
        return None
    data = [
        f"{use.key} ({use.name}) of {guest.label}"
        for guest in plan.guests.via_backup
        for use in plan.lost(guest)
        if use.is_data
        and use.key != "vmstate"
        and all(volume.name != use.name for volume in plan.saved(guest))
    ]
    losses = []
    if data:
        message = f"No backup can hold these, and they may be erased: {listed(data, 20)}."
        advice = (
            "Attach or remove an unused disk. Move a directory to a data disk, and change the guest's path."
        )
        losses.append(Loss(message, advice=advice))
    if remapped := list(_remapped_volumes(plan)):
        message = (
            "A backup ignores the option `idmap`, so files in these volumes can lose their owners: "
            f"{listed(remapped, 20)}."
        )
        advice = "Move a volume with `idmap` to a data disk, or archive its files inside the container."
        losses.append(Loss(message, advice=advice))
    if names := _with_snapshots(plan):
        message = (
            f"These guests lose the earlier states to which they can be rolled back: {listed(names, 20)}."
        )
        losses.append(Loss(message, advice="Clone the states that you need in Proxmox VE, and delete them."))
    losses += [Loss(note, Nature.RENEWABLE, "Save what you need of that first.") for note in _notes(plan)]
    return check_losses(LEFT_OUT, losses)


def _remapped_volumes(plan: BackupPlan) -> Iterator[str]:
    """Yield the saved volumes with an ID map. Only the start of an unprivileged container applies it."""
    for guest in plan.backed_up:
        config = plan.places.configs[guest.vmid]
        if is_true(config.settings.get("unprivileged")) or "lxc.idmap" in dict(config.raw):
            keys = (volume.key for volume in plan.saved(guest))
            yield from (f"{key} of {guest.vmid}" for key in keys if "idmap" in config.options(key))


def _with_snapshots(plan: BackupPlan) -> list[str]:
    """Return the labels of the guests that lose their snapshots, or the state that they have saved."""
    lost = [use for guest in plan.guests.via_backup for use in plan.lost(guest)]
    found = plan.places.facts.migrations
    migrations = () if isinstance(found, NoAnswer) else found.each
    foreign = {migration.guest.vmid for migration in migrations if migration.has_foreign_snapshots}
    guests = [
        guest
        for guest in plan.backed_up
        if plan.places.configs[guest.vmid].has_snapshots or guest.vmid in foreign
    ]
    guests += [use.guest for use in lost if use.key == "vmstate"]
    return list(dict.fromkeys(guest.label for guest in guests))


def _notes(plan: BackupPlan) -> Iterator[str]:
    """Yield a sentence for the CD images, replication jobs and excluded files that do not come back."""
    lost = [use for guest in plan.guests.via_backup for use in plan.lost(guest)]
    if images := [f"{use.name} of {use.guest.vmid}" for use in lost if ":iso/" in use.name]:
        yield f"These CD images do not come back: {listed(images, 20)}."
    restored = {guest.vmid for guest in plan.backed_up}
    if jobs := [job.id for job in jobs_of(plan.places.facts) if job.guest in restored]:
        yield f"These replication jobs are disabled afterwards, until you set them up again: {listed(jobs)}."
    storage = plan.places.storages.get(plan.storage)
    if storage is not None and storage.kind == "pbs" and any(guest.kind == "lxc" for guest in plan.backed_up):
        yield f"If a container has a file .pxarexclude, its backup on {storage.id} lacks what that names."

"""What the plan of a replacement says about the guests, and about the servers among them."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime

from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.guests.infrastructure_guests import NETWORK
from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption
from provd.domain.recovery.move import prepare_again
from provd.domain.text.wording import age, capitalized, counted, guest_label, listed
from provd.domain.updates.versions import may_lack_machine
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.network import uses_open_vswitch
from provd.recovery.replace.facts import ReplacementFacts
from provd.recovery.replace.guest_outlook import GuestOutlook, has_its_disks

MOST_NAMED = 20
KEEP_DISK = "If the old system disk still works, keep it."

_INTACT = (RecoveryOption.RECOVERED, RecoveryOption.MOVED, RecoveryOption.SHARED, RecoveryOption.KEPT_DISK)


def guests(facts: ReplacementFacts) -> Check | None:
    if (facts.cluster is None and facts.last_node is None) or (facts.member and facts.member.online):
        return None
    if isinstance(facts.guests, str):
        message = f"provd could not read the guests of {facts.name}."
        return unknown("guests", message, facts.guests, "Run `provd cluster check`, and check again.")
    behind = _left_on_system_disk(facts)
    if not facts.guests and not behind:
        return ok("guests", f"{facts.name} has no guests.")
    plan, groups = facts.outlook, defaultdict[str, list[GuestRecovery]](list)
    intact = [one for one in facts.guests if one.fate in _INTACT]
    if len(intact) == len(facts.guests):
        condition = (
            " if the data disks work" if any(one.fate is RecoveryOption.KEPT_DISK for one in intact) else ""
        )
        if behind:
            return warning("guests", f"No guest is lost{condition}. {behind}", advice=KEEP_DISK)
        return ok(
            "guests", f"No guest is lost{condition}: {counted(intact, 'guest')} can run without a restore."
        )
    for one in facts.guests:
        groups[_outlook(plan, one)].append(one)
    coming = [
        one for one in facts.guests if one in intact or one.backup or one.replica or plan.final_backup(one)
    ]
    sentences = [f"provd has found the data of {len(coming)} of {counted(facts.guests, 'guest')}."]
    if facts.last_node is not None:
        sentences.append(f"It can only look for backups when {facts.name} is back.")
    for title, some in groups.items():
        sentences.append(
            f"{title}{_age(some, facts.newcomer.at)}: {listed(list(map(_label, some)), MOST_NAMED)}."
        )
    advice = KEEP_DISK
    if any(one.replica for one in facts.guests):
        advice += f" `provd host rescue {facts.name}` starts a guest from its replica."
    return warning("guests", " ".join([*sentences, behind]).rstrip(), advice=advice)


def final_backups(facts: ReplacementFacts) -> Check | None:
    """The replacement ends the way back of a move. No other node can open a backup on a data disk."""
    if facts.move is None or facts.move.has_run_again:  # The check `move` has that case.
        return None
    plan, storages = facts.outlook, facts.survey.storages if isinstance(facts.survey, Survey) else None
    shared = {one.id for one in storages or () if one.shared}

    def lacks_it(found: GuestRecovery) -> bool:
        if not (final := plan.final_backup(found)):
            return not found.guest.has_moved
        return found.guest.backup is None and final.partition(":")[0] in shared

    saved = {one.vmid for one in facts.backed_up_guests.values() if one.erased}
    if not (names := [_label(one) for one in plan.fates if one.guest.vmid in saved and lacks_it(one)]):
        return None
    return blocked(
        "final backup",
        f"The final backup of these guests is gone, outdated or out of reach: {listed(names, MOST_NAMED)}.",
        advice=f"Check its storage. Or start {facts.name} again. {prepare_again(facts.name)}",
    )


def restore_room(facts: ReplacementFacts) -> Check | None:
    """Warn of restores that may not fit. The node and its other guests do not wait for them."""
    short = {
        _label(found): missing
        for found in facts.outlook.fates
        if found.backup and (missing := found.guest.missing_room)
    }
    if not short:
        return None
    message = " ".join(f"Guest {label} may stay off. {missing.message}" for label, missing in short.items())
    advice = dict.fromkeys(missing.advice for missing in short.values())
    return warning("restore room", message, advice=" ".join(advice))


def _left_on_system_disk(facts: ReplacementFacts) -> str:
    names = [
        guest_label(one.vmid, one.name)
        for one in facts.rescued.values()
        if any(volume.may_be_dead for volume in one.volumes)
    ]
    if not names:
        return ""
    return (
        f"Only the old system disk has the last data from before the rescue of {listed(names, MOST_NAMED)}."
    )


def _outlook(plan: GuestOutlook, found: GuestRecovery) -> str:
    if found.fate in (RecoveryOption.RECOVERED, RecoveryOption.MOVED):
        return "Already on another node"
    if found.fate in _INTACT:
        return "Without a restore"
    if plan.final_backup(found):
        return "Restored from a final backup"
    if found.fate is RecoveryOption.UNKNOWN and plan.keeps_its_disks(found):
        return "Without a restore, once provd has found their disks"
    is_chosen = found.guest.vmid in plan.chosen
    if found.backup is not None:
        backup = "an incomplete backup" if found.guest.backup_lacks else "a backup"
        return f"Restored from {backup}" if is_chosen else f"Not chosen, but with {backup}"
    if found.replica is not None:
        return "Only by a rescue, from a replica"
    if plan.restores(found):
        return "Restored if provd finds a backup later"
    if plan.can_restore(found):
        return "Waiting for a server that is not chosen" if is_chosen else "Not chosen, and not known yet"
    return "Lost" if found.fate is RecoveryOption.LOST else "provd cannot bring back"


def _age(some: Sequence[GuestRecovery], at: datetime) -> str:
    times = [copy.at for one in some if one.fate not in _INTACT and (copy := one.backup or one.replica)]
    if not times:
        return ""
    return f" that is {'up to ' if len(times) > 1 else ''}{age(min(times), at)} old"


def _label(found: GuestRecovery) -> str:
    return guest_label(found.guest.vmid, found.guest.name)


def _with_jobs(found: GuestRecovery) -> str:
    return f"guest {_label(found)} ({' and '.join(dict.fromkeys(one.job for one in found.guest.serves))})"


def servers(facts: ReplacementFacts) -> Check | None:
    """It never blocks, because the node can join without them."""
    plan = facts.outlook
    if not plan.servers:
        return None
    by_id, sentences, advice = {one.guest.vmid: one for one in plan.servers}, [], []
    if order := [
        f"{'starts' if has_its_disks(by_id[vmid]) else 'restores and starts'} {_with_jobs(by_id[vmid])}"
        for vmid in plan.starts
    ]:
        sentences.append(
            f"After the join, provd {', then '.join(order)}. What needs a server waits until it answers."
        )
    for one in plan.servers:
        if one.guest.vmid not in plan.starts:
            verdict, step = _stays_off(facts, one)
            is_network = any(it.role in NETWORK for it in one.guest.serves)
            effect = f"{facts.name} may get no packages" if is_network else "what it serves stays away"
            sentences.append(f"{capitalized(_with_jobs(one))} {verdict}, so {effect}.")
            advice.append(step)
    return warning("servers", " ".join(sentences), advice=" ".join([*advice, *_beforehand(facts)]))


def _stays_off(facts: ReplacementFacts, found: GuestRecovery) -> tuple[str, str]:
    """Why, and what the owner can do."""
    vmid, plan = found.guest.vmid, facts.outlook
    if vmid in plan.could_start and (vmid in plan.chosen or has_its_disks(found)):
        return "needs a server that is not chosen", f"Choose the server of guest {vmid} too."
    if vmid in plan.could_start:
        return "is not chosen", f"Choose guest {vmid} in the dialog, or add `--restore-guest {vmid}`."
    if found.replica is not None or found.backup is not None:
        verdict = "needs its replica" if found.replica else "has a backup that lacks some of its data"
        return verdict, f"Bring guest {vmid} up first, with `provd host rescue {facts.name}`."
    step = f"Set guest {vmid} up again as in `provd manual servers`. The page of {facts.name} lists the rest."
    return "has no copy that provd can restore", step


def _beforehand(facts: ReplacementFacts) -> Iterator[str]:
    """What the node needs before any of its guests can start."""
    roles = {it.role for one in facts.outlook.servers for it in one.guest.serves}
    if roles.isdisjoint(NETWORK):
        return
    first = "connect another router" if facts.last_node else f"run `provd host rescue {facts.name}`"
    if facts.newcomer.onto is None:
        yield f"Network boot needs DHCP: if such a guest is also your DHCP server, {first} first."
    if facts.old is not None and uses_open_vswitch(facts.old):
        yield f"In any case, {first} first, because its bridges need the package of Open vSwitch."


def machine_types(facts: ReplacementFacts) -> Check | None:
    """A router that needs the update also keeps the node from downloading it."""
    if (onto := facts.newcomer.onto) is None:
        return None
    had = {name: one.version for name, one in installed(facts.old).items()} if facts.old is not None else {}
    own = (one for one in facts.outlook.fates if not one.guest.has_moved)
    if not (stuck := [one for one in own if may_lack_machine(one.guest.machine, onto.fresh.versions, had)]):
        return None
    names = listed([f"{_label(one)} with {one.guest.machine}" for one in stuck], MOST_NAMED)
    message = f"Until it is updated, the new system may be too old to start these guests: {names}."
    advice = "Update it first, or install a newer ISO."
    if not any(it.role in NETWORK for one in stuck for it in one.guest.serves):
        return warning("machine types", message, advice=f"{advice} Or start them after the update.")
    return blocked(
        "machine types",
        f"{message} The update can need one of them to reach the internet.",
        advice=f"{advice} Or override this check. When that guest is back, choose an older version under "
        "Hardware > Machine in Proxmox VE, start it, and repair the host.",
    )

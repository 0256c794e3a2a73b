"""What the plan of a replacement says about the guests, and about the servers among them."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime

from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.failures import NoAnswer
from provd.domain.guests.copy_time import earliest_of, how_old
from provd.domain.guests.infrastructure_guests import NETWORK
from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption
from provd.domain.recovery.move import prepare_again
from provd.domain.text.channels import use_option
from provd.domain.text.wording import capitalized, counted, guest_label, listed
from provd.domain.updates.versions import may_lack_machine
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.network import uses_open_vswitch
from provd.recovery.replace.facts import ReplacementFacts
from provd.recovery.replace.guest_prediction import GuestPrediction, has_its_disks

MOST_NAMED = 20
KEEP_DISK = "If the old system disk still works, keep it."

_LOST = "Lost"
_INTACT = (RecoveryOption.RECOVERED, RecoveryOption.MOVED, RecoveryOption.SHARED, RecoveryOption.KEPT_DISK)


def guests(facts: ReplacementFacts, *, has_list: bool = False) -> Check | None:
    """Report how the dead node's guests would come back, as a warning if any needs a copy or is lost.

    Return None if the node is online, or if the cluster is neither readable nor saved. With `has_list`, the
    reader has a list of the guests, so the warning does not name again those that are intact or lost.
    """
    if (facts.cluster is None and facts.last_node is None) or (
        facts.cluster_node and facts.cluster_node.online
    ):
        return None
    if isinstance(facts.guests, NoAnswer):
        message = f"provd could not read the guests of {facts.name}."
        return unknown("guests", message, facts.guests.reason, "Run `provd cluster check`, and check again.")
    behind = _left_on_system_disk(facts)
    if not facts.guests and not behind:
        return ok("guests", f"{facts.name} has no guests.")
    plan = facts.prediction
    groups = defaultdict[str, list[GuestRecovery]](list)
    intact = [found for found in facts.guests if found.recovery_option in _INTACT]
    if len(intact) == len(facts.guests):
        condition = (
            " if the data disks work"
            if any(found.recovery_option is RecoveryOption.KEPT_DISK for found in intact)
            else ""
        )
        if behind:
            return warning("guests", f"No guest is lost{condition}. {behind}", advice=KEEP_DISK)
        return ok(
            "guests", f"No guest is lost{condition}: {counted(intact, 'guest')} can run without a restore."
        )
    for found in facts.guests:
        heading = _heading(plan, found)
        if not (has_list and (found in intact or heading == _LOST)):
            groups[heading].append(found)
    coming = [
        found
        for found in facts.guests
        if found in intact or found.backup or found.replica or plan.final_backup(found)
    ]
    count = f"provd has found the data of {len(coming)} of {counted(facts.guests, 'guest')}."
    sentences = [] if has_list else [count]
    if facts.last_node is not None:
        sentences.append(f"provd can only look for backups when {facts.name} is back.")
    for title, some in groups.items():
        names = listed([found.guest.label for found in some], MOST_NAMED)
        sentences.append(f"{title}{_age(some, facts.newcomer.at)}: {names}.")
    advice = KEEP_DISK
    if any(found.replica for found in facts.guests):
        advice += f" `provd host rescue {facts.name}` starts a guest from its replica."
    return warning("guests", " ".join([*sentences, behind]).rstrip(), advice=advice)


def final_backups(facts: ReplacementFacts) -> Check | None:
    """Block the completion of a move if a guest's final backup is gone, outdated or out of reach.

    After the replacement, there is no way back to the old disk. No other node can open a backup on a data
    disk, so such a one does not count as missing.
    """
    if facts.move is None or facts.move.has_run_again:  # The check `move` has that case.
        return None
    plan = facts.prediction
    storages = facts.survey.storages if isinstance(facts.survey, Survey) else None
    shared = {storage.id for storage in storages or () if storage.shared}

    def lacks_it(found: GuestRecovery) -> bool:
        """Whether the guest needs a final backup that is gone, or is not found on its shared storage."""
        if not (final := plan.final_backup(found)):
            return not found.guest.has_moved
        return found.guest.backup is None and final.partition(":")[0] in shared

    saved = {guest.vmid for guest in facts.backed_up_guests.values() if guest.erased}
    if not (
        names := [
            found.guest.label for found in plan.recoveries if found.guest.vmid in saved and lacks_it(found)
        ]
    ):
        return None
    return blocked(
        "final backup",
        f"The final backup of these guests is gone, outdated or out of reach: {listed(names, MOST_NAMED)}.",
        advice=f"Check its storage. Or start {facts.name} again. {prepare_again(facts.name)}",
    )


def restore_room(facts: ReplacementFacts) -> Check | None:
    """Warn of restores that may lack storage space, or return None if there are none.

    The node and its other guests do not wait for them.
    """
    short = {
        found.guest.label: missing
        for found in facts.prediction.recoveries
        if found.backup and (missing := found.guest.missing_room)
    }
    if not short:
        return None
    message = " ".join(f"{label} may stay off. {missing.message}" for label, missing in short.items())
    advice = dict.fromkeys(missing.advice for missing in short.values())
    return warning("restore room", message, advice=" ".join(advice))


def _left_on_system_disk(facts: ReplacementFacts) -> str:
    """Return a sentence naming the rescued guests whose last data is only on the old system disk, or ""."""
    names = [
        guest.label for guest in facts.rescued.values() if any(volume.may_be_dead for volume in guest.volumes)
    ]
    if not names:
        return ""
    return (
        f"Only the old system disk has the last data from before the rescue of {listed(names, MOST_NAMED)}."
    )


def _heading(plan: GuestPrediction, found: GuestRecovery) -> str:
    """Return the heading for how a guest comes back, such as "Restored from a backup" or "Lost"."""
    if found.recovery_option in (RecoveryOption.RECOVERED, RecoveryOption.MOVED):
        return "Already on another node"
    if found.recovery_option in _INTACT:
        return "Without a restore"
    if plan.final_backup(found):
        return "Restored from a final backup"
    if found.recovery_option is RecoveryOption.UNKNOWN and plan.keeps_its_disks(found):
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
    return _LOST if found.recovery_option is RecoveryOption.LOST else "provd cannot bring back"


def _age(some: Sequence[GuestRecovery], at: datetime) -> str:
    """Return a clause with the age of the oldest copy that these guests need, or "" if they need none."""
    times = [
        (earliest_of(copy) or copy.at, copy.at)
        for found in some
        if found.recovery_option not in _INTACT and (copy := found.backup or found.replica)
    ]
    if not times:
        return ""
    earliest, dated = min(times)
    words = how_old(dated, at, earliest)
    return f" that is {'up to ' if times[1:] and words[0].isdigit() else ''}{words}"


def _with_jobs(found: GuestRecovery) -> str:
    """Return a guest's label, with its infrastructure roles after its name."""
    guest = found.guest
    jobs = " and ".join(dict.fromkeys(role.job for role in guest.serves))
    return guest_label(guest.kind, guest.vmid, f"{guest.name}, {jobs}".removeprefix(", "))


def servers(facts: ReplacementFacts) -> Check | None:
    """Warn of the infrastructure guests that died with the node: which start, and which stay off.

    It never blocks, because the node can join without them. Return None if there are none.
    """
    plan = facts.prediction
    if not plan.infrastructure_guests:
        return None
    by_id = {server.guest.vmid: server for server in plan.infrastructure_guests}
    sentences = []
    advice = []
    if order := [
        f"{'starts' if has_its_disks(by_id[vmid]) else 'restores and starts'} {_with_jobs(by_id[vmid])}"
        for vmid in plan.starts
    ]:
        sentences.append(
            f"After the join, provd {', then '.join(order)}. What needs a server waits until it answers."
        )
    for server in plan.infrastructure_guests:
        if server.guest.vmid not in plan.starts:
            verdict, step = _stays_off(facts, server)
            is_network = any(role.role in NETWORK for role in server.guest.serves)
            effect = f"{facts.name} may get no packages" if is_network else "what it serves stays away"
            sentences.append(f"{capitalized(_with_jobs(server))} {verdict}, so {effect}.")
            advice.append(step)
    return warning("servers", " ".join(sentences), advice=" ".join([*advice, *_beforehand(facts)]))


def _stays_off(facts: ReplacementFacts, found: GuestRecovery) -> tuple[str, str]:
    """Return why an infrastructure guest does not start after the replacement, and what the owner can do."""
    vmid = found.guest.vmid
    label = found.guest.label
    plan = facts.prediction
    if vmid in plan.could_start and (vmid in plan.chosen or has_its_disks(found)):
        return "needs a server that is not chosen", f"Choose the server of {label} too."
    if vmid in plan.could_start:
        restore = use_option(f"--restore-guest {vmid}", f'"restore_guests": [{vmid}]', f"Restore {label}")
        return "is not chosen", f"To bring it back, {restore}."
    if found.replica is not None or found.backup is not None:
        verdict = "needs its replica" if found.replica else "has a backup that lacks some of its data"
        return verdict, f"Bring {label} up first, with `provd host rescue {facts.name}`."
    step = (
        f"Set {label} up again as in `provd manual backup-server`. The page of {facts.name} lists the rest."
    )
    return "has no backup that provd can restore", step


def _beforehand(facts: ReplacementFacts) -> Iterator[str]:
    """Yield advice to get a router running first, if a dead guest provides the gateway or DNS.

    PXE boot needs DHCP, and Open vSwitch needs its package, before any guest of the node can start.
    """
    roles = {role.role for server in facts.prediction.infrastructure_guests for role in server.guest.serves}
    if roles.isdisjoint(NETWORK):
        return
    first = "connect another router" if facts.last_node else f"run `provd host rescue {facts.name}`"
    if facts.newcomer.manual_install is None:
        yield f"PXE boot needs DHCP: if such a guest is also your DHCP server, {first} first."
    if facts.old is not None and uses_open_vswitch(facts.old):
        yield f"In any case, {first} first, because its bridges need the package of Open vSwitch."


def machine_types(facts: ReplacementFacts) -> Check | None:
    """Check that a manually installed system is new enough for the QEMU machine types of its VMs.

    It warns, or blocks if a router or DNS server is affected, which also keeps the node from downloading the
    update. Return None if nothing is affected.
    """
    if (manual_install := facts.newcomer.manual_install) is None:
        return None
    had = (
        {name: package.version for name, package in installed(facts.old).items()}
        if facts.old is not None
        else {}
    )
    own = (found for found in facts.prediction.recoveries if not found.guest.has_moved)
    if not (
        stuck := [
            found
            for found in own
            if may_lack_machine(found.guest.machine, manual_install.fresh.versions, had)
        ]
    ):
        return None
    names = listed([f"{found.guest.label} with {found.guest.machine}" for found in stuck], MOST_NAMED)
    message = f"Until it is updated, the new system may be too old to start these guests: {names}."
    advice = "Update it first, or install a newer ISO."
    if not any(role.role in NETWORK for found in stuck for role in found.guest.serves):
        return warning("machine types", message, advice=f"{advice} Or start them after the update.")
    return blocked(
        "machine types",
        f"{message} The update can need one of them to reach the internet.",
        advice=f"{advice} Or override this check. When that guest is back, choose an older version under "
        "Hardware > Machine in Proxmox VE, start it, and repair the host.",
    )

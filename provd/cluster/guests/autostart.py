"""Starts the guests that have stayed on a rebuilt node and start at boot.

pve-guests.service has run before the join, when the node had no guests.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

import trio

from provd.cluster.drain.migrate import SETTLE_SECONDS
from provd.cluster.guests import restore_steps
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import program_of
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.operations import Kind
from provd.domain.steps import Idle
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.operations.holds import HoldKind
from provd.operations.step import Step
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guests import StoredGuest, absent_command, needed_paths
from provd.proxmox.ssh.shell import shell
from provd.store import operations, unfinished_steps
from provd.store.guests import final_backup, known_guests
from provd.store.host_changes import Change
from provd.system.polling import Pauses

POLL_SECONDS = 2.0
START_SECONDS = 1800.0
"""The time limit for starting all guests, with the delays of their start order."""
LIST_SECONDS = 20.0

_ALL_PENDING = "Its guests that start at boot still have to start."

# startall keeps the start order, and succeeds even if a guest does not start.
_START = """\
pvesh create "/nodes/$1/startall" --vms "$2" 2>&1
"""
_STOPPED = """\
while [ $# -gt 0 ]; do
    "$1" status "$2" | grep -q 'status: running' || echo "$2"
    shift 2
done
"""


async def mark_start_unfinished(context: Context) -> None:
    """Record as an unfinished step that the node's `onboot` guests still have to start.

    Call this at the join, so that the guests are not forgotten if the operation ends early.
    """
    if context.has_unfinished(START_GUESTS.name):  # That was about the system before this one.
        await context.resolve(START_GUESTS.name)
    if not context.plans(START_GUESTS.name) or _is_replaced(context):
        return
    try:
        with trio.fail_after(LIST_SECONDS):
            guests = await _starting_at_boot(context)
    except ClusterFailed, SshFailed, trio.TooSlowError:
        await context.mark_unfinished(START_GUESTS.name, _ALL_PENDING)
    else:
        await _mark_unfinished(context, (guest.vmid for guest in guests))


async def _mark_unfinished(context: Context, vmids: Iterable[int]) -> None:
    """Record that exactly these guests still have to start. Without any, it changes nothing."""
    if pending := list(vmids):
        await hold_only(NOT_STARTED, context, pending)


async def hold_only(kind: HoldKind, context: Context, vmids: Iterable[int]) -> None:
    """Replace the guests that have to start with these. Without any, their unfinished step is resolved."""

    def write(change: Change) -> None:
        unfinished_steps.resolve(change.db, context.host_id, kind.step)
        kind.put(change.db, context.host_id, dict.fromkeys(map(str, vmids), "running"))

    await context.app_state.change(write)


def start_command(node: str, vmids: Collection[str]) -> str:
    """Return the sentence with the command that starts these guests, or an empty text without any."""
    start = f"pvesh create /nodes/{node}/startall --force 1 --vms {','.join(vmids)}"
    return (
        f"When {node} has quorum, and its guests have their disks, start them with `{start}`" if vmids else ""
    )


async def _start(context: Context) -> str:
    """Start the node's `onboot` guests, except after a replacement, and return the summary of the step.

    The step is incomplete if a guest does not start.
    """
    if _is_replaced(context):
        return "provd starts no guest after a replacement"
    problems = [f"its guests did not start within {duration(START_SECONDS)}"]
    with trio.move_on_after(START_SECONDS):
        try:
            started, problems = await _start_ready(context)
        except ClusterFailed as exc:
            problems = [f"provd could not start its guests: {exc}"]
    if problems:
        raise context.incomplete(Event.GUEST_NOT_STARTED, "; ".join(problems))
    return f"started {started}" if started else Idle("there are none")


def _is_replaced(context: Context) -> bool:
    """Whether the node's system comes from a replacement.

    That includes a retry, which restores the configuration backup that the replacement has pinned.
    """
    backup = context.config_backup
    if backup is None or (taken_by := backup.operation_id) is None:
        return False
    return context.store.read(lambda db: operations.get(db, taken_by)).kind is Kind.REPLACE


async def _start_ready(context: Context) -> tuple[str, list[str]]:
    """Start the `onboot` guests whose disks and paths are there, after waiting for those.

    Returns the labels of the guests that it has started, and a sentence for each other one.
    """
    guests = await _guests_to_start(context)
    if not guests:
        return "", []
    await _mark_unfinished(context, (guest.vmid for guest in guests))
    # The members do not change any more, and other hosts must not wait for guests.
    await context.services[MembershipLock].release(context.operation)
    lacking = await _wait_for_needs(context, guests)
    problems = {
        guest.vmid: f"{guest.label} was not started, because {context.node} lacks {lacking[guest.vmid]}"
        for guest in guests
        if guest.vmid in lacking
    }
    if ready := [guest for guest in guests if guest.vmid not in lacking]:
        problems |= await _start_all(context, ready)
    started = ", ".join(guest.label for guest in ready if guest.vmid not in problems)
    for vmid in sorted(restore_steps.discarded(context) & problems.keys()):
        await context.report(Event.GUEST_NOT_STARTED, problems.pop(vmid), Level.WARNING)
    await _mark_unfinished(context, problems)
    if started:
        await context.report(Event.GUEST_STARTED, f"started the guests that start at boot: {started}")
    return started, list(problems.values())


async def _start_all(context: Context, guests: Sequence[StoredGuest]) -> Mapping[int, str]:
    """Start these guests with `startall`, and return a sentence for each one that did not start."""
    vmids = [str(guest.vmid) for guest in guests]
    problems = {}
    await context.report(Event.OPERATION_WAITS, f"waiting for these guests to start: {', '.join(vmids)}")
    done = await context.run(shell(_START, context.node, ",".join(vmids)))
    for guest in await _stopped(context, guests):
        errors = [line for line in done.stdout.splitlines() if f" {guest.vmid} failed: " in line]
        why = "".join(errors[-1:]).partition(" failed: ")[2] or done.last_lines or "see its task log"
        problems[guest.vmid] = f"{guest.label} did not start: {one_line(why)}"
    return problems


async def _starting_at_boot(context: Context) -> Sequence[StoredGuest]:
    """Return the node's guests with `onboot`, except templates and those with a final backup.

    A guest with a final backup starts only if it ran, and after its restore.
    """
    later = context.store.read(lambda db: final_backup.of(db, context.host_id))
    return [
        guest
        for guest in await guest_reader.read_guests(context.run, context.node)
        if guest.config.settings.get("onboot") == "1"
        and guest.config.settings.get("template") != "1"
        and guest.vmid not in later
    ]


async def _guests_to_start(context: Context) -> Sequence[StoredGuest]:
    """Return the stopped `onboot` guests that provd still has to start.

    HA starts its own services. A guest that the unfinished step no longer lists may be off on purpose.
    """
    pending = NOT_STARTED.of(context)  # Empty if provd could not list them.
    guests = [
        guest for guest in await _starting_at_boot(context) if not pending or str(guest.vmid) in pending
    ]
    if not guests:
        return []
    password = (await context.with_password()).password
    services = await context.services.admin.services_on(context.node, password)
    managed = {service.vmid for service in services if service.state != "ignored"}
    return await _stopped(context, [guest for guest in guests if guest.vmid not in managed])


async def _stopped(context: Context, guests: Sequence[StoredGuest]) -> Sequence[StoredGuest]:
    """Ask the node which of these guests do not run, and return those."""
    words = (word for guest in guests for word in (program_of(guest.kind), str(guest.vmid)))
    stopped = (await guest_reader.output_of(context.run, shell(_STOPPED, *words))).split()
    return [guest for guest in guests if str(guest.vmid) in stopped]


async def _wait_for_needs(context: Context, guests: Sequence[StoredGuest]) -> Mapping[int, str]:
    """Wait a limited time for the volumes and paths of these guests, and return what each one still lacks.

    provd does not wait for discarded guests.
    """
    deadline = trio.current_time() + SETTLE_SECONDS
    pauses = Pauses(POLL_SECONDS)
    discarded = restore_steps.discarded(context)
    reported = ""
    while True:
        _, volumes = await restore_steps.read_guests_and_volumes(context)
        needs = {guest.vmid: dict(needed_paths(guest)) for guest in guests}
        done = await context.run(absent_command({path for paths in needs.values() for path in paths}))
        if done.exit_status != 0:
            raise ClusterFailed(done.last_lines)
        lacking = {}
        for guest in guests:
            names = [disk.name for disk in restore_steps.missing_disks(guest, volumes)]
            names += [name for path, name in needs[guest.vmid].items() if path in done.stdout.splitlines()]
            if names:
                lacking[guest.vmid] = one_line(" and ".join(names))
        awaited = "; ".join(
            f"{guest.label} needs {lacking[guest.vmid]}"
            for guest in guests
            if guest.vmid in lacking and guest.vmid not in discarded
        )
        if not awaited or trio.current_time() >= deadline:
            return lacking
        if awaited != reported:
            await context.report(Event.OPERATION_WAITS, f"waiting, because {awaited}")
        reported = awaited
        await pauses.wait()


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the warning that guests stay off, also if provd could not list them."""
    if context.has_unfinished(START_GUESTS.name):
        first = "mark it as ready and " if context.has_temporary_key else ""
        yield f"Guests that have not started on {context.node} stay off until you {first}repair it."


NOT_STARTED = HoldKind(
    name="not_started",
    describe=lambda db, held: (
        f"These guests still have to start: {known_guests.labels(db, map(int, held.originals))}."
    ),
    command=lambda _, held: start_command(held.node, held.originals),
    release=None,
    step=unfinished_steps.START_GUESTS,
    needs_node=True,
    on_cancel=lambda context, _: "".join(_on_cancel(context)),
    order=60,
)
# It precedes the removal of the temporary key, because provd may have no other key for the host.
START_GUESTS = Step(
    name=unfinished_steps.START_GUESTS,
    title="Start the guests that start at boot",
    do=_start,
    when=lambda situation: situation.joins and (situation.is_node or situation.pinned),
    keeps_login=True,
    on_cancel=_on_cancel,
)

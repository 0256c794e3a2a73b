"""Compares a node with what worked before its update or its reboot."""

from functools import partial

import trio
from attrs import evolve

from provd.cluster.drain.restart import restart_of
from provd.cluster.guests.autostart import START_SECONDS
from provd.cluster.join.join import wait_for_certificate
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed, DeadlinePassed
from provd.domain.hosts import HostId
from provd.domain.operations import Kind, Outcome
from provd.domain.text.wording import duration, listed
from provd.domain.updates.packages import Running
from provd.host_os.apt.checks import FINISH_PACKAGES
from provd.host_os.apt.run import update_progress
from provd.host_os.running_services import (
    AUDIT_COMMAND,
    JOBS_COMMAND,
    parse_running,
    parse_starting,
    parse_unfinished,
    running_command,
)
from provd.operations.context import Context
from provd.operations.step import Step
from provd.store import operations, steps
from provd.store.database import Db
from provd.store.guests import known_guests
from provd.store.updates import pending
from provd.system.polling import Pauses

POLL_SECONDS = 3.0
SETTLE_SECONDS = 300.0
"""How long the services and storages of a node may need after it answers."""


class _StillStarts(ClusterFailed):
    """Raised while the node still starts its services or its guests.

    pvescheduler waits for the guests, and so does a storage that one of them serves.
    """


async def _read(context: Context) -> Running:
    """Read over SSH which services and storages work on the node."""
    return parse_running(await context.ask(running_command()))


async def _running_guests(context: Context) -> dict[int, str]:
    """Return the node of each running guest of the cluster, by the guest's ID."""
    guests = await context.services.admin.guests(None, avoid=context.avoided_node)
    return {guest.vmid: guest.node for guest in guests if guest.status == "running"}


async def read_working_state(context: Context, *, with_guests: bool) -> Running:
    """Read which services and storages work on the node, and with `with_guests` which guests run there.

    Raises `ClusterFailed`, also if a part could not be listed: provd would not notice a loss there.
    """
    if (working := await _read(context)).unread:
        message = (
            f"{context.node} did not list {listed(working.unread)}, so provd could not verify them later"
        )
        raise ClusterFailed(message, advice=["Try `pvesm status` and `systemctl` on it."])
    running = await _running_guests(context) if with_guests else {}
    return evolve(working, guests=tuple(vmid for vmid, node in running.items() if node == context.node))


async def _problem(context: Context, before: Running | None, change: str) -> str:
    """Return why the node is not back in service yet, or an empty text if it is. Raises `ClusterFailed`.

    It must be online with quorum, and all that worked in `before` must work again. `change` names the cause
    for the message, like `the update`.
    """
    context.forget_logins()  # apt or the reboot may have changed sshd or the firewall.
    # The full reading starts a Perl program, which would slow the boot down.
    if starting := parse_starting(await context.ask(JOBS_COMMAND)):
        raise _StillStarts(f"it still starts {listed(sorted(starting))}")
    running = await _read(context)
    if running.stopped:
        return f"these services do not run: {', '.join(running.stopped)}"
    cluster = await context.services.admin.cluster(None, avoid=context.avoided_node)
    if (entry := cluster.node(context.node)) is None or not entry.online:
        return "the cluster does not list it as online"
    if not cluster.quorate:
        return "the cluster has no quorum"
    if before is None:
        return ""
    if running.unread:
        return f"it does not list {listed(running.unread)}"
    if before.guests:
        running = evolve(running, guests=tuple(await _running_guests(context)))
    lost = context.store.read(lambda db: before.lost_in(running, partial(known_guests.label, db)))
    if lost and (await restart_of(context).progress()).starts_guests:
        raise _StillStarts("it still starts its guests")
    return f"this worked before {change}: {listed(lost, 20)}" if lost else ""


def _has_update_failed(db: Db, host_id: HostId) -> bool:
    """Whether the host's last operation that planned to install updates has not succeeded."""
    last_update = steps.last_planned(db, host_id, pending.INSTALL_STEP)
    return last_update is not None and operations.get(db, last_update).outcome is not Outcome.DONE


async def _require_finished_packages(context: Context) -> None:
    """Refuse to give guests to a node on which a failed update has left packages half installed."""
    is_return = context.operation.kind in (Kind.REPAIR, Kind.END_MAINTENANCE)
    if not is_return or not context.store.read(lambda db: _has_update_failed(db, context.host_id)):
        return
    if unfinished := parse_unfinished(await context.ask(AUDIT_COMMAND)):
        message = f"dpkg has not finished {listed(unfinished)} on {context.node}, so its guests stay away."
        raise ClusterFailed(message, advice=[FINISH_PACKAGES, "Then try again."])


async def _verify(context: Context) -> None:
    """Wait until the node is online and works as before its update or reboot.

    It then checks the packages after a failed update and the node's certificate, and releases the membership
    lock. Raises `DeadlinePassed` if a problem remains. The wait is longer while the node still boots.
    """
    node = context.node
    admin = context.services.admin
    progress = update_progress(context)
    before = progress.before_restart
    change = "the reboot"
    if before is None:
        before = progress.before_apt
        change = "the update"
    pauses = Pauses(POLL_SECONDS)
    problem = "it does not answer"
    reported = set[str]()
    began = trio.current_time()
    with trio.move_on_after(SETTLE_SECONDS) as timeout:
        while problem:
            try:
                problem = await _problem(context, before, change)
            except ClusterFailed as exc:
                problem = str(exc)
                if isinstance(exc, _StillStarts):
                    timeout.deadline = min(trio.current_time(), began + START_SECONDS) + SETTLE_SECONDS
            if problem:
                if problem not in reported:
                    await context.report(Event.OPERATION_WAITS, f"waiting for {node}, because {problem}")
                reported.add(problem)
                await pauses.wait()
    if problem:
        raise DeadlinePassed(
            f"{node} does not work as a node after {duration(round(timeout.deadline - began))}: {problem}.",
            advice=[f"Look at `journalctl -b` on {node}. The next attempt takes it as it is then."],
        )
    await _require_finished_packages(context)
    entry = (await admin.cluster(None, avoid=context.avoided_node)).node(node)
    if context.avoided_node and entry is not None and entry.address is not None:
        compare = partial(admin.compare_certificate, node, entry.address, None)
        await wait_for_certificate(node, compare, partial(context.report, Event.JOIN_CERTIFICATE))
    await context.report(Event.UPDATE_VERIFIED, f"{node} is online, and its services run")
    await context.services[MembershipLock].release(context.operation)


VERIFY_NODE = Step(name="verify_member", title="Verify it as a node", do=_verify)

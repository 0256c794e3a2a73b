"""Brings a new system to the package versions of the other nodes, and checks the result."""

from collections.abc import Iterator, Sequence
from datetime import timedelta
from functools import partial

import trio
from attrs import frozen

from provd.baremetal.boot_steps import NEW_SYSTEM_STEPS
from provd.cluster.last_node.revival import revival_of
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.checks import Check
from provd.domain.cluster.cluster import Cluster
from provd.domain.errors import ClusterFailed, ProfileFailed, Reason, UpdateFailed
from provd.domain.steps import Idle
from provd.domain.text.wording import counted
from provd.domain.updates.packages import Updates
from provd.domain.updates.versions import RUN_MACHINES, Lag, Versions, lags, newest
from provd.host_os.apt import commands, version_cap
from provd.host_os.apt import run as apt
from provd.host_os.apt.checks import FINISH_PACKAGES, check_updates
from provd.host_os.apt.replies import parse_updates
from provd.host_os.restore.apt.packages import installed
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.operation_plan import restore_plan
from provd.host_os.scripts import HELPERS
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.read.node.versions import InstalledVersions, installed_command, parse_installed
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, reading
from provd.proxmox.ssh.shell import shell
from provd.store import steps, unfinished_steps
from provd.store.database import Db, now
from provd.store.updates import version_lags as stored_lags
from provd.store.updates.pending import failed_kernels
from provd.system.ssh.ssh_client import Completed

INSTALL_SECONDS = 3600.0
KEY_NEEDED = timedelta(hours=2)
"""How long the temporary SSH key must still be valid for apt to start: for installation, reboot and join."""
MOST_NAMED = 8

UNFINISHED = "provd has not seen it reach the package versions of the cluster."


@frozen(kw_only=True)
class UpgradePlan:
    """A simulated upgrade of the new system, with its checks."""

    found: Updates
    limited: bool
    """Whether it was made with the apt pins that cap versions at those of the cluster."""
    checks: Sequence[Check]
    left: Sequence[Lag]
    """The packages that would still be behind."""

    @property
    def is_refused(self) -> bool:
        """Whether a check blocks the upgrade.

        A failing repository does not, since others may have what is needed.
        """
        return any(check.blocks for check in self.checks if check.name != "repositories")

    @property
    def drawbacks(self) -> tuple[bool, int, int]:
        """The plan's sort key, lowest first: whether it is refused, packages still behind, removals."""
        return self.is_refused, len(self.left), sum(not package.new for package in self.found.packages)


async def _match(context: Context) -> str:
    """Run the step that updates the host to the cluster's package versions. A first node needs nothing.

    If the versions cannot be compared, it raises `Incomplete`, or `UpdateFailed` if apt may have run.
    """
    if context.services.access.creates(context.host) and revival_of(context) is None:
        return Idle("it is the first node")
    context = await context.with_password()
    try:
        return await _catch_up(context)
    except ClusterFailed as exc:
        error = exc
    message = f"provd could not compare the packages of {context.node} with those of the cluster: {error}"
    # apt may have left a system that must not reboot or join.
    if context.has_unfinished(MATCH_VERSIONS.name):
        raise UpdateFailed(message) from error
    if revival_of(context) is not None:  # A repair has no other node to compare it with.
        wanted, _ = await _read_wanted(context)
        await record_lags(context, [Lag(name, "", version) for name, version in wanted.items()])
    raise context.incomplete(Event.UPDATE_NOTE, message) from error


async def _catch_up(context: Context) -> str:
    """Upgrade the host's packages that are older than the cluster's, and return a summary.

    It resumes an upgrade that has begun, and warns if the host is newer. Raises `Incomplete` if packages stay
    behind.
    """
    has_begun = False
    obstacles = []
    if context.has_unfinished(MATCH_VERSIONS.name):
        if has_begun := await apt.has_started(context):
            obstacles = await _follow(context)
        else:
            await apt.wait_for_apt(context)  # That of an earlier attempt may still run.
            await _prepare_restart(context)
    wanted, unread = await _read_wanted(context)
    own = await read_installed(context)
    if lags(own.versions, wanted) and not has_begun:
        has_begun, obstacles = await _install(context, own, wanted)
        own = await read_installed(context)
    if ahead := lags(wanted, own.versions, RUN_MACHINES):
        newer = ", ".join(f"{lag.name} {lag.wanted} instead of {lag.has}" for lag in ahead)
        message = (
            f"{context.node} is newer than the cluster: it has {newer}. "
            "Virtual machines that start there may not migrate until you run `provd cluster update`"
        )
        await context.report(Event.UPDATE_NOTE, message, Level.WARNING)
    if behind := lags(own.versions, wanted):
        obstacles = [*await _holds_and_pins(context, own, behind), *obstacles]
        await record_lags(context, behind)
        raise context.incomplete(Event.UPDATE_NOTE, _stays_behind(context.node, behind, obstacles))
    compared = counted(own.versions.keys() & wanted.keys(), "Proxmox VE package")
    result: str = Idle(f"it is not behind in the {compared} that provd compares; others may have updates")
    if not wanted:
        result = Idle("provd has no package versions to compare it with")
    if has_begun:
        result = f"updated to pve-manager {own.versions['pve-manager']}"
    return f"{result}; it was not compared with {', '.join(unread)}" if unread else result


async def record_lags(context: Context, behind: Sequence[Lag]) -> None:
    """Store the packages that are behind the cluster.

    The owner accepts them by dismissing the unfinished step.
    """
    await context.app_state.change(lambda change: stored_lags.put(change.db, context.operation.id, behind))


async def _read_cluster(context: Context) -> Cluster:
    """Read the cluster's status through another node.

    During an installation, wait for a cluster that does not answer, as the join would.
    """

    async def read() -> Cluster:
        return await context.services.admin.cluster(context.password, avoid=context.node)

    async def silence(_: frozenset[str]) -> None:
        """Raise `ClusterFailed` while the cluster does not answer, which makes the membership lock wait."""
        await read()

    try:
        return await read()
    except ClusterFailed:
        if not context.has_temporary_key:
            raise
    await context.services[MembershipLock].acquire(context.operation, silence)
    await context.services[MembershipLock].release(context.operation)
    return await read()


async def _read_wanted(context: Context) -> tuple[Versions, list[str]]:
    """Return the package versions that the host should have, and the nodes that could not be asked.

    They are the newest among the other nodes, or the earlier ones of the host if it is the only node. A node
    that has just joined is unreachable for a minute.
    """
    if revival_of(context) is not None:
        plan = await restore_plan(context)
        saved = installed(plan.old) if plan is not None else {}
        return newest([{name: package.version for name, package in saved.items() if package.version}]), []
    if not context.has_temporary_key and not context.avoided_node:
        return context.store.read(partial(_missed, context)), []
    versions = []
    unread = {}
    for node in (await _read_cluster(context)).without_node(context.node).nodes:
        if not node.online:
            unread[node.name] = "it is offline"
            continue
        try:
            versions.append(
                await context.services.admin.versions(node.name, context.password, avoid=context.node)
            )
        except ClusterFailed as exc:
            unread[node.name] = str(exc)
    reasons = "; ".join(f"{name}: {why}" for name, why in unread.items())
    if not versions:
        raise ClusterFailed(reasons or "it has no other node")
    if unread:
        message = f"provd could not compare the packages with those of {reasons}"
        await context.report(Event.UPDATE_NOTE, message, Level.WARNING)
    return newest(versions), list(unread)


def _missed(context: Context, db: Db) -> Versions:
    """Return the package versions that the only node had before its replacement and has not reached since.

    Its configuration backup may be of the new system by now.
    """
    return stored_lags.wanted(db, context.host_id, steps.last_planned(db, context.host_id, *NEW_SYSTEM_STEPS))


async def read_installed(context: Context) -> InstalledVersions:
    """Read the package versions, holds and sources that are installed on the host."""
    return parse_installed(await _run(context, installed_command()))


async def _run(context: Context, command: str, stdin: bytes = b"") -> Completed:
    """Run a command on the host. Raises `ClusterFailed` if it takes too long."""
    with reading(context.node, "its packages", silence=RETRY_LOGIN_SECONDS):
        return await context.run(command, stdin)


async def _install(context: Context, own: InstalledVersions, wanted: Versions) -> tuple[bool, list[str]]:
    """Upgrade the host towards the `wanted` versions with apt, unless that is blocked or would not help.

    Returns whether apt has run, and sentences about what was in its way.
    """
    expiry = context.services.keys.expiry(context) if context.has_temporary_key else None
    if expiry is not None and expiry - now() < KEY_NEEDED:
        return False, ["The temporary SSH key expires too soon for an update before the join."]
    await apt.wait_for_apt(context)
    plan = await _plan(context, own, wanted, limited=False)
    listed = await _run(context, version_cap.offers_command(wanted))
    if listed.exit_status != 0 and not plan.is_refused:  # Without a ceiling, it could overtake the cluster.
        return False, [f"apt-cache could not list the available versions: {listed.last_lines}."]
    offers = version_cap.parse_offers(listed.stdout)
    if pins := version_cap.cap_preferences(wanted, offers, own.sources):
        if (done := await _run(context, version_cap.write_command(), pins.encode())).exit_status != 0:
            raise ClusterFailed(done.last_lines)
        plan = min(
            await _plan(context, own, wanted, limited=True), plan, key=lambda candidate: candidate.drawbacks
        )
    problems = (
        check for check in plan.checks if check.blocks or (check.name == "repositories" and check.advice)
    )
    obstacles = [f"{check.message} {check.advice}".strip() for check in problems]
    if plan.is_refused or plan.left == lags(own.versions, wanted):
        return False, obstacles
    if removed := ", ".join(package.name for package in plan.found.packages if not package.new):
        await context.report(Event.UPDATE_NOTE, f"the update removes {removed}", Level.WARNING)
    if not context.has_temporary_key:  # Packages restart corosync and pve-cluster.
        await context.services[MembershipLock].acquire(context.operation)
    await context.mark_unfinished(MATCH_VERSIONS.name, UNFINISHED)
    await apt.start(context, plan.found, limited=plan.limited)
    return True, [*obstacles, *await _follow(context)]


async def _plan(context: Context, own: InstalledVersions, wanted: Versions, *, limited: bool) -> UpgradePlan:
    """Simulate an upgrade on the host: with the version caps if `limited`, else after `apt update`."""
    updates = parse_updates(await _run(context, commands.read_command(refresh=not limited, limited=limited)))
    after = {
        **own.versions,
        **{package.name: package.new for package in updates.packages if package.old and package.new},
    }
    return UpgradePlan(
        found=updates, limited=limited, checks=check_updates(context.node, updates), left=lags(after, wanted)
    )


async def _follow(context: Context) -> list[str]:
    """Wait until apt has finished, and prepare the reboot. Returns a sentence about apt's failure, if any."""
    failure = None
    try:
        await apt.finish(context, INSTALL_SECONDS)
    except UpdateFailed as exc:
        failure = exc.reason
    await _prepare_restart(context, failure)
    return [] if failure is None else [f"{': '.join([failure.cause, *failure.evidence]).rstrip('.')}."]


async def _prepare_restart(context: Context, failure: Reason | None = None) -> None:
    """After each run of apt, make the host safe to reboot, and request a reboot if one is due.

    A new kernel gets its DKMS drivers, or the running one is pinned. Raises `UpdateFailed` for unfinished
    packages, with which a system must not reboot or join.
    """
    updates = parse_updates(await _run(context, commands.read_command(refresh=False)))
    if updates.is_unfinished:
        failure = failure or Reason(f"{context.node} has unfinished packages", evidence=updates.apt_errors)
        advice = f"On {context.node}, read /var/log/apt/term.log. {FINISH_PACKAGES}"
        raise UpdateFailed(failure.cause, evidence=failure.evidence, advice=[advice])
    if updates.next_kernel not in ("", updates.kernel) and not updates.kernel_pinned:
        await _keep_drivers(context, updates)
        await _avoid_failed_kernel(context, updates)
    if (
        updates.restart_due
        and (done := await _run(context, shell(HELPERS + "restart_wanted 'the updates'"))).exit_status
    ):
        raise ClusterFailed(done.last_lines)


async def _avoid_failed_kernel(context: Context, updates: Updates) -> None:
    """Pin the running kernel, with a warning, if the next one has failed on a node before.

    A new system reboots without a kernel trial, so it would have no way back.
    """
    if node := context.store.read(failed_kernels).get(updates.next_kernel):
        await drivers.pin(partial(_run, context), updates.kernel)
        message = (
            f"kernel {updates.next_kernel} did not work on {node}, so provd has pinned {updates.kernel}. "
            f"It gets no newer one until you run `provd host restart --unpin-kernel {context.node}`"
        )
        await context.report(Event.UPDATE_NOTE, message, Level.WARNING)


async def _keep_drivers(context: Context, updates: Updates) -> None:
    """Build the DKMS drivers for the next kernel, or pin the running kernel if some are missing.

    DKMS skips a kernel without headers, and one of its drivers may carry the management network.
    """
    try:
        with trio.fail_after(INSTALL_SECONDS):
            missing = await drivers.build_or_pin(context.run, updates.kernel)
    except (ProfileFailed, trio.TooSlowError) as exc:
        why = str(exc) or "it took too long"
        cause = f"provd could not give kernel {updates.next_kernel} the DKMS drivers: {why}"
        raise UpdateFailed(cause, advice=["Install the headers of that kernel on the host."]) from exc
    if not missing:
        return
    lacks = f"kernel {updates.next_kernel} lacks the DKMS drivers {missing}"
    message = (
        f"{lacks}, so provd has pinned {updates.kernel}. Install the headers of the new kernel, then run "
        f"`provd host restart --unpin-kernel {context.node}`"
    )
    await context.report(Event.UPDATE_NOTE, message, Level.WARNING)


async def _holds_and_pins(context: Context, own: InstalledVersions, behind: Sequence[Lag]) -> list[str]:
    """Return sentences about the owner's apt holds and pins that keep these packages behind."""
    names = {lag.name for lag in behind}
    pinned = version_cap.parse_offers((await _run(context, version_cap.offers_command(names))).stdout).pinned
    sentences = []
    if held := " ".join(sorted(names & own.held)):
        sentences.append(f"provd respects your hold: release it with `apt-mark unhold {held}`.")
    if listed := ", ".join(sorted(names & pinned)):
        sentences.append(f"provd respects your pin of {listed}: change it in /etc/apt/preferences.d.")
    return sentences


def _stays_behind(node: str, behind: Sequence[Lag], obstacles: Sequence[str]) -> str:
    """Return the message that the node's packages stay older than the cluster's, with the reasons."""
    first = sorted(behind, key=lambda lag: lag.name not in ("pve-manager", *RUN_MACHINES))[:MOST_NAMED]
    more = f" and {len(behind) - len(first)} more" if len(behind) > len(first) else ""
    why = " ".join(obstacles) or "apt finds nothing newer. Give it the repositories of the other nodes."
    return (
        f"{node} has older packages than the cluster: {', '.join(map(str, first))}{more}. {why} "
        "Then repair the host"
    )


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the sentence that apt keeps running after a cancellation, if it may have started."""
    if context.has_unfinished(MATCH_VERSIONS.name):
        yield apt.NEVER_INTERRUPTED.format(node=context.node)


MATCH_VERSIONS = Step(
    name=unfinished_steps.MATCH_VERSIONS,
    title="Update it to the cluster's versions",
    do=_match,
    when=lambda situation: situation.joins,
    keeps_login=True,
    on_cancel=_on_cancel,
)

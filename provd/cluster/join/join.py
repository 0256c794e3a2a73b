"""How a new host joins the cluster, without a credential of the cluster on the host.

provd adds the host through an existing node and hands it what every node has: corosync's key and
configuration. The host finishes with the programs of Proxmox VE. Then an existing node must confirm that the
host is online in a cluster with quorum, has its address, and serves the certificate that the others know.

After a lost connection or a restart of provd, everything runs again from the top. A join that was started on
the host is watched and not started twice.
"""

from collections.abc import Awaitable, Callable, Collection, Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import frozen

from provd.cluster.join.addresses import add_names, read_addresses, resolve_names
from provd.cluster.join.rules import (
    failed_join_advice,
    fit_links,
    joining_votes,
    membership_problem,
    obstacle,
)
from provd.cluster.leave.remove_node import ManualStepNeeded, remove_node
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.quorum_guard import guard_quorum, release_guard
from provd.domain.activity import Event
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.links import HostAddress, host_addresses
from provd.domain.errors import ClusterFailed, JoinFailed
from provd.domain.hosts import IPAddress
from provd.domain.lifecycle import Fact, State
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.client import CertificateChanged, CorosyncFiles, LoginRefused
from provd.proxmox.commands import join as commands
from provd.proxmox.context import OperationContext
from provd.proxmox.ssh.host import HostSsh
from provd.store import activity
from provd.store.host_changes import Change
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import AuthRefused, Session

POLL_SECONDS = 1.0

REFUSED_SECONDS = 150.0
"""How long the cluster may refuse the host: a node reboots, or a lock on corosync.conf must expire, which
takes 120 s.
"""

CERTIFICATE_SECONDS = 180.0
"""How long the new node may serve the certificate from before the join. pveproxy was seen to do so for 6 to
37 s.
"""

ANSWER_SECONDS = 10.0
"""How long the new node may not answer at all. The cluster's firewall may not let provd in."""

REMOVAL_SECONDS = 20.0
"""How long a failed or cancelled join may take to remove the host from the cluster."""

MayBeOff = Callable[[OperationContext], Awaitable[Collection[str]]]
"""A function that returns the other nodes in maintenance, like `Gate.may_be_off`."""


@frozen(eq=False)
class ClusterJoin:
    """Adds the host of an operation to the cluster, and removes its entry again after a failure."""

    _membership_lock: MembershipLock
    _admin: ClusterAdmin
    _may_be_off: MayBeOff

    async def acquire_lock(self, context: OperationContext) -> None:
        """Wait until the cluster can accept the host, then take the membership lock and mark it `joining`."""
        if context.host.state is State.JOINING:  # since before a restart of provd
            await self._membership_lock.acquire(context.operation)
            return

        async def reason_to_wait(changing: frozenset[str]) -> str | None:
            """Return why the cluster cannot accept the host yet, or None if it can."""
            cluster = await self._admin.cluster(context.password, avoid=context.operation.hostname)
            off = await self._may_be_off(context)
            votes = joining_votes(cluster, context.operation.hostname, context.membership)
            return obstacle(cluster, context.operation.hostname, changing, off, votes=votes)

        def begin(change: Change) -> None:
            change.fact(context.host.id, Fact.JOIN_STARTED, "joining the cluster")

        await self._membership_lock.acquire(context.operation, reason_to_wait, begin)

    async def run(self, context: OperationContext, ssh: HostSsh, links: Sequence[IPAddress] = ()) -> None:
        """Join the host to the cluster, and wait until another node confirms that.

        `links` are the addresses that the operator has chosen for corosync. Raises `ClusterFailed`. The
        caller sets the deadline.
        """
        files: CorosyncFiles | None = None

        async def join(session: Session) -> None:
            """Add the host and start the join on it, unless that has started already.

            Then wait for its end.
            """
            nonlocal files
            progress = await session.run(commands.progress_command(context.operation.id))
            if progress.exit_status == commands.NOT_STARTED:
                addresses = host_addresses(await read_addresses(session), ssh.address, links)
                files = files or await self._add_with_retries(context, addresses, session)
                await _start(context, session, files)
            await _wait_until_joined(context, session)

        # An older database may not know that provd has removed its key. Another node decides then.
        with suppress(AuthRefused):
            await ssh.run(context, join)
        await release_guard(context, self._admin, await self._verify(context, ssh.address))

    # --- the steps ---

    async def _add_with_retries(
        self, context: OperationContext, addresses: Sequence[HostAddress], session: Session
    ) -> CorosyncFiles:
        """Clean up an earlier failed join, add the host to the cluster, and return corosync's files for it.

        It tries again for `REFUSED_SECONDS` while the cluster refuses the host.
        """
        undone = await session.run(commands.undo_command())
        if undone.exit_status != 0:
            raise JoinFailed(
                f"a failed join could not be undone on {context.operation.hostname}, rebuild it: "
                + one_line(undone.stderr)
            )
        if undone.stdout:
            await context.report(Event.JOIN_CLEANED, "removed what the failed join left on the host")
        failure = "its nodes did not answer in time"
        with trio.move_on_after(REFUSED_SECONDS):
            while True:
                try:
                    return await self._add(context, addresses, session)
                except JoinFailed, LoginRefused, ManualStepNeeded:
                    raise
                except ClusterFailed as exc:
                    if str(exc) != failure:
                        failure = str(exc)
                        await context.report(Event.JOIN_REFUSED, f"not added to the cluster yet: {failure}")
                await trio.sleep(POLL_SECONDS)
        raise JoinFailed(f"the cluster did not add {context.operation.hostname}: {failure}")

    async def _add(
        self, context: OperationContext, addresses: Sequence[HostAddress], session: Session
    ) -> CorosyncFiles:
        """Check that the host can join, add it to corosync.conf via another node, return corosync's files.

        An entry that it has already is used again.
        """
        hostname = await _own_name(context, session)
        options = context.host.options
        cluster = await self._admin.cluster(context.password, avoid=hostname)
        if cluster.node(hostname) is not None and not cluster.quorate:
            # provd was killed after it had added the host to a cluster of one.
            await remove_node(context, self._admin)
            cluster = await self._admin.cluster(context.password, avoid=hostname)
        votes = joining_votes(cluster, hostname, context.membership)
        if reason := obstacle(cluster, hostname, (), votes=votes):
            raise ClusterFailed(reason)
        names = await resolve_names(self._admin, cluster, hostname, context.password)
        links = fit_links(cluster, hostname, addresses, names)
        check = await session.run(commands.check_command(links.values()))
        if check.exit_status != 0:
            raise JoinFailed(f"provd could not check whether {hostname} can join: {check.last_lines}")
        if check.stdout:
            raise JoinFailed(f"{hostname} cannot join: {'; '.join(check.stdout.splitlines())}")
        request = {f"link{number}": str(address) for number, address in links.items()}
        if cluster.node(hostname) is not None:
            request["force"] = "1"
        else:
            nodeid = options.nodeid or context.membership.nodeid
            if nodeid is not None and nodeid not in {node.nodeid for node in cluster.nodes}:
                request["nodeid"] = str(nodeid)
            request["votes"] = str(votes)
        await add_names(session, names)
        await guard_quorum(context, self._admin, cluster, votes, is_joining=True)
        if not was_added(context):
            chosen = ", ".join(f"{address} on link {number}" for number, address in links.items())
            await context.report(Event.JOIN_PROGRESS, f"adding {hostname} to the cluster with {chosen}")
        return await self._admin.add_node(hostname, request, context.password)

    async def _verify(self, context: OperationContext, address: IPAddress) -> Cluster:
        """Wait until another node sees the host online, with the certificate that it knows.

        Return the cluster.
        """
        hostname = context.operation.hostname
        reported = ""
        pauses = Pauses(POLL_SECONDS)
        while True:
            try:
                cluster = await self._admin.cluster(context.password, avoid=hostname)
                problem = membership_problem(cluster, hostname, address)
                if problem is None:
                    break
            except ClusterFailed as exc:
                problem = str(exc)
            if problem != reported:
                await context.report(Event.JOIN_UNVERIFIED, f"join not confirmed yet: {problem}")
                reported = problem
            await pauses.wait()
        name = entry.name if (entry := cluster.node(hostname)) is not None else hostname
        compare = partial(self._admin.compare_certificate, name, address, context.password)
        await wait_for_certificate(hostname, compare, partial(context.report, Event.JOIN_CERTIFICATE))
        await context.report(Event.JOIN_VERIFIED, f"another node confirmed that {hostname} is in the cluster")
        return cluster

    # --- after a failure ---

    async def remove_entry(self, context: OperationContext, *, may_have_joined: bool = False) -> str:
        """Remove the host from the cluster after a failed join, if that is safe.

        Returns what is left there and how to remove it, or "" if nothing is.
        """
        hostname = context.operation.hostname
        left = f"the cluster could not be checked for an entry of {hostname}"
        with trio.move_on_after(REMOVAL_SECONDS), suppress(ClusterFailed):
            cluster = await self._admin.cluster(context.password, avoid=hostname)
            left = failed_join_advice(cluster, hostname, context.host.ip, added=was_added(context))
            # The record can be older than a join that has succeeded.
            if left and (may_have_joined or not was_added(context)):
                return (
                    f"{hostname} stays in the cluster, because provd cannot tell whether it has joined. "
                    f"If it has, press “Mark as ready” on its page. If not, {left}"
                )
            if left and not context.membership.keep_entry:
                await remove_node(context, self._admin)
                return ""
        return left


async def _own_name(context: OperationContext, session: Session) -> str:
    """Return the node's name as its system spells it, or the expected name if it differs in more than case.

    The entry must be spelled like the system, which an earlier release has installed in lower case.
    """
    own = (await session.run(commands.name_command())).stdout.strip()
    return own if own.isascii() and own.lower() == context.node.lower() else context.node


def was_added(context: OperationContext) -> bool:
    """Whether this operation has got as far as `pvecm addnode`."""
    return context.store.read(
        lambda db: activity.has_in(db, context.operation.id, [Event.JOIN_PROGRESS, Event.JOIN_STARTED])
    )


async def _start(context: OperationContext, session: Session, files: CorosyncFiles) -> None:
    """Send corosync's key and configuration to the host, and start the join there. Raises `JoinFailed`."""
    started = await session.run(
        commands.start_command(context.operation.id), stdin=commands.start_input(files)
    )
    if started.exit_status != 0:
        raise JoinFailed(f"{context.operation.hostname} could not start to join: {one_line(started.stderr)}")
    await context.report(
        Event.JOIN_STARTED, f"the cluster has a new node {context.operation.hostname}: starting corosync"
    )


async def _wait_until_joined(context: OperationContext, session: Session) -> None:
    """Poll the join on the host until it has finished, and log each of its steps. Raises `JoinFailed`."""
    reported = ""
    pauses = Pauses(POLL_SECONDS)
    while True:
        progress = await session.run(commands.progress_command(context.operation.id))
        step = one_line("".join(progress.stdout.splitlines()[-1:]))
        if step == commands.JOINED:
            return
        if progress.exit_status != commands.RUNNING:
            raise JoinFailed(f"the join ended on {context.operation.hostname} with the message: {step}")
        if step and step != reported:
            waits = step == commands.WAITING_FOR_QUORUM
            await context.report(Event.JOIN_WAITS_FOR_QUORUM if waits else Event.JOIN_PROGRESS, step)
            reported = step
        await pauses.wait()


async def wait_for_certificate(
    hostname: str, compare: Callable[[], Awaitable[None]], report: Callable[[str], Awaitable[None]]
) -> None:
    """Wait until a new node serves the certificate that the cluster knows: until `compare` succeeds.

    Raises `JoinFailed` if it keeps serving another one. A node that does not answer is only reported.
    """
    began = trio.current_time()
    failure = ClusterFailed("it did not answer")
    with trio.move_on_after(ANSWER_SECONDS) as scope:
        pauses = Pauses(POLL_SECONDS)
        while True:
            try:
                await compare()
                return
            except CertificateChanged as exc:
                scope.deadline = began + CERTIFICATE_SECONDS
                is_first = not isinstance(failure, CertificateChanged)
                failure = exc
                if is_first:
                    await report(f"waiting for pveproxy on {hostname} to load its new certificate")
            except ClusterFailed as exc:
                failure = exc
            await pauses.wait()
    if isinstance(failure, CertificateChanged):
        raise JoinFailed(
            f"{hostname} joined, but {CERTIFICATE_SECONDS:.0f} s later {failure}: look at `journalctl -u "
            "pveproxy` on it"
        ) from failure
    await report(f"{hostname} is in the cluster, but its certificate could not be compared: {failure}")

"""How the first host of a new cluster creates it.

The host has just been installed, and provd can log in with the operation's temporary key. It leaves its own
SSH key and an API token there, so that no one has to copy an address, a fingerprint or a password.
If the plan has no name, that is all: the host stays a standalone node.
"""

from collections.abc import Awaitable, Callable, Sequence

from attrs import frozen

from provd.cluster.create.commands import NewCluster, create_command, parse_created
from provd.cluster.join.rules import membership_problem
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed, JoinFailed
from provd.domain.hosts import IPAddress
from provd.domain.lifecycle import Fact, State
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.ssh.host import HostSsh
from provd.store import hosts
from provd.store.cluster import nodes
from provd.store.host_changes import Change
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import Session

POLL_SECONDS = 1.0


async def begin_first_node(lock: MembershipLock, context: OperationContext, message: str) -> None:
    """Take the membership lock for the first host of a cluster, and mark that host `joining`."""

    def begin(change: Change) -> None:
        """Move the host to the state `joining`, unless it is there already."""
        if hosts.get(change.db, context.host_id).state is not State.JOINING:  # since before a restart
            change.fact(context.host_id, Fact.JOIN_STARTED, message)

    await lock.acquire(context.operation, begin=begin)


async def wait_until_ready(
    context: OperationContext, find_problem: Callable[[], Awaitable[str | None]]
) -> None:
    """Poll `find_problem` until it returns None, and log each new problem.

    A `ClusterFailed` counts as a problem. The caller sets the deadline.
    """
    reported = ""
    pauses = Pauses(POLL_SECONDS)
    while True:
        try:
            problem = await find_problem()
        except ClusterFailed as exc:
            problem = str(exc)
        if problem is None:
            return
        if problem != reported:
            await context.report(Event.JOIN_UNVERIFIED, f"the cluster is not ready yet: {problem}")
            reported = problem
        await pauses.wait()


@frozen
class ClusterCreation:
    """Creates the planned cluster on its first host."""

    access: ClusterAccess
    membership_lock: MembershipLock
    admin: ClusterAdmin

    async def acquire_lock(self, context: OperationContext) -> None:
        """Take the membership lock, and mark the host `joining`. Other hosts wait until it is done."""
        message = f"creating the cluster {self._name}" if self._name else "connecting provd to the node"
        await begin_first_node(self.membership_lock, context, message)

    async def run(self, context: OperationContext, ssh: HostSsh, links: Sequence[IPAddress] = ()) -> None:
        """Create the cluster on the host over SSH, store its token, and wait until it answers with quorum.

        `links` are the host's addresses for further corosync links. Raises `ClusterFailed`. The caller sets
        the deadline.
        """
        key = self.access.credentials.key
        assert key is not None, "provd has a key since the cluster was planned"

        async def create(session: Session) -> NewCluster:
            """Run the script that creates the cluster, and return its fingerprint and token."""
            done = await session.run(create_command(self._name, (ssh.address, *links), key))
            if done.exit_status != 0:
                task = "create the cluster" if self._name else "give provd access"
                raise JoinFailed(f"{context.operation.hostname} could not {task}: {done.last_lines}")
            return parse_created(done.stdout)

        def save(change: Change) -> None:
            """Store the access to the new system, and forget the nodes of any earlier one."""
            self.access.set_created(change.db, ssh.address, new.fingerprint, new.token)
            nodes.forget(change.db, [known.name for known in nodes.everyone(change.db)])

        # A standalone node that is installed again without its old configuration has lost provd's access.
        if not (self.access.exists and self._name):
            new = await ssh.run(context, create)
            await context.app_state.change(save)

        async def find_problem() -> str | None:
            """Return why the host is not yet an online node of a cluster with quorum, or None."""
            return membership_problem(await self.admin.cluster(None), context.operation.hostname, ssh.address)

        await wait_until_ready(context, find_problem)
        hostname = context.operation.hostname
        if self._name:
            await context.report(Event.CLUSTER_CREATED, f"created the cluster {self._name} with {hostname}")
        else:
            await context.report(Event.CLUSTER_CONNECTED, f"connected to the standalone node {hostname}")

    @property
    def _name(self) -> str:
        """The name of the planned cluster. Raises `JoinFailed` if the plan was deleted."""
        created = self.access.created
        if created is None:
            raise JoinFailed(
                "the plan for this cluster was deleted. Create the cluster again on the page Cluster"
            )
        return created.name

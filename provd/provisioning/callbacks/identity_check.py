"""Checks whether the machine that requests an answer file is the registered host. Anyone can have its MAC."""

from collections.abc import Callable, Collection

from attrs import field, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.identity import HostIdentity, Identity, Match, compare
from provd.domain.cluster.recognition import recognize
from provd.domain.errors import MachineRefused
from provd.domain.hosts import Host, Mac
from provd.proxmox.read.node.node_machines import NodeMachines
from provd.store import hosts
from provd.store.baremetal import identities
from provd.store.cluster import node_machines
from provd.store.host_changes import AppState, Change
from provd.store.operations import ServedAnswer
from provd.system.own_machine import is_own_url
from provd.system.rate_limit import RateLimit


@frozen(eq=False)
class MachineIdentity:
    """Refuses requests from machines that use a host's MAC address, but are not that host."""

    _app_state: AppState
    _public_url: str
    _other_sender: Callable[[str, Mac], Mac | None]
    """Returns the MAC that uses an address, if that is certainly not the given one."""
    _node_machines: NodeMachines
    _alarms: RateLimit = field(init=False, factory=lambda: RateLimit(burst=5, seconds=60))
    """Limits the activity rows, because machines can cause any number of them."""

    def foreign_sender(self, host: Host, links: Collection[Mac], address: str) -> Mac | None:
        """Return the MAC address that sent a request for `host` if it belongs to another machine, else None.

        `links` are the other NICs that the machine says it has. They do not count if they belong to another
        host.
        """
        sender = self._other_sender(address, host.mac)
        if sender is None or not is_own_url(self._public_url):  # a reverse proxy may have sent the request
            return None
        owners = self._app_state.store.read(lambda db: hosts.find_by_mac(db, [sender]))
        return sender if sender not in links or any(owner.id != host.id for owner in owners) else None

    async def check_not_another_node(self, host: Host, machine: Identity, address: str) -> None:
        """Raise `MachineRefused`, and log a warning, if the machine is a node that the checks did not expect.

        Only with this request does provd see all of its NICs and serial numbers.
        """
        read = self._app_state.store.read
        recognized = recognize(read(node_machines.everyone), host.hostname, host.mac, machine, [address])
        if recognized is None:
            return
        node = recognized.cluster_node
        if node.former:  # If the checks have found it too, an operator has overridden them.
            expected = read(lambda db: node_machines.of_host(db, host))
            if expected is not None and expected.cluster_node == node:
                return
        elif node.is_called(host.hostname) or await self._node_machines.is_running(node):
            return
        problem = f"is {node}: both have {recognized.evidence}"
        if self._alarms.allows(host.id):
            proof = f"run `provd cluster forget {node.name}`" if node.former else f"start {node.name}"
            await self._app_state.note(
                NewActivity(
                    event=Event.HOST_OTHER_MACHINE,
                    message=f"The machine at {address} {problem}. Nothing was erased. Cancel this operation. "
                    f"If it is another machine, {proof} and try again",
                    level=Level.WARNING,
                    host_id=host.id,
                )
            )
        raise MachineRefused(problem)

    async def check_known(self, host: Host, machine: Identity, address: str) -> None:
        """Raise `MachineRefused` if the machine is another node, or differs from the host's known hardware.

        A known host is not erased if its MAC address belongs to another machine, unless an operator accepts
        that machine. It is recorded for that decision.
        """
        await self.check_not_another_node(host, machine, address)
        identity = self._app_state.store.read(lambda db: identities.get(db, host.id))
        known = identity.known
        if known is None or compare(known, machine) is not Match.OTHER:
            return
        if identity.undecided != machine:
            await self._record_mismatch(
                host,
                lambda before: before.after_request(machine),
                lambda _: NewActivity(
                    event=Event.HOST_OTHER_MACHINE,
                    message=f"{address} requested the answer file, but is another machine: "
                    f"{machine.described}. {host.hostname} is known as {known.described}. Nothing was "
                    "erased. Start the right machine, or accept the new hardware",
                    level=Level.WARNING,
                    host_id=host.id,
                ),
            )
        raise MachineRefused(f"not the known machine of {host.hostname}")

    async def refuse_second(self, host: Host, served: ServedAnswer, machine: Identity, address: str) -> None:
        """Record that a second machine has requested the host's answer file, and raise `MachineRefused`.

        If two machines use the host's MAC address, provd cannot know which one is the host. The join waits
        for the operator.
        """

        def describe(identity: HostIdentity) -> NewActivity:
            """Build the log entry that names both machines."""
            first = identity.undecided.described if identity.undecided is not None else "a machine"
            return NewActivity(
                event=Event.HOST_SECOND_MACHINE,
                message=f"Two machines use the MAC address of {host.hostname}. The answer file went to "
                f"{served.address}: {first}. Now {address} requested it: {machine.described}. "
                "Confirm the first one if it is yours, else cancel the rebuild",
                level=Level.ERROR,
                host_id=host.id,
            )

        await self._record_mismatch(host, HostIdentity.after_second_machine, describe)
        raise MachineRefused(f"another machine got the answer file of {host.hostname}")

    async def _record_mismatch(
        self,
        host: Host,
        step: Callable[[HostIdentity], HostIdentity],
        describe: Callable[[HostIdentity], NewActivity],
    ) -> None:
        """Update the host's identity with `step`, and log the entry that `describe` builds. Rate-limited."""

        def write(change: Change) -> None:
            change.note(describe(identities.update(change.db, host.id, step)))

        if self._alarms.allows(host.id):
            await self._app_state.change(write)

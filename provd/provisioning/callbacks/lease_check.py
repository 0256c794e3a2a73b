"""Stops an installation whose DHCP lease belongs to another machine. The installer would make it permanent.

The installer does not report its address. The address from which its request comes can be that of a router
with NAT, of a reverse proxy, or of another NIC. The live system reports the lease of the NIC that boots.
"""

from collections.abc import Callable, Collection
from ipaddress import ip_address

from attrs import Factory, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import CannotInstall
from provd.domain.hosts import HostId, IPAddress, Mac, OperationId, StaticAddress
from provd.domain.operations import Kind
from provd.operations.runner import Operations
from provd.provisioning.callbacks.active_host import ActiveHost
from provd.provisioning.preflight.address_conflicts import AddressConflict, known_conflict
from provd.store import activity
from provd.store.cluster import node_machines
from provd.store.host_changes import AppState


@frozen
class Sender:
    """The machine that has sent a request."""

    address: str
    nic: Mac
    """Its management NIC."""
    own: Collection[Mac]
    """All its NICs."""


def find_lease(
    sender: IPAddress, sender_mac: Mac | None, reported: StaticAddress | None, nic: Mac, own: Collection[Mac]
) -> tuple[IPAddress, bool]:
    """Return the address that the installer is likely to keep, and whether `nic` is proven to have it.

    `reported` is the lease of that NIC in the live system, and `own` are all NICs of the machine.
    """
    if sender_mac == nic or reported is None:
        return sender, sender_mac == nic
    # Some DHCP servers give the installer another lease, because it sends no client ID.
    may_be_newer = sender in reported.cidr.network and sender_mac in (None, *own)
    return (sender, sender == reported.cidr.ip) if may_be_newer else (reported.cidr.ip, True)


@frozen(eq=False)
class LeaseCheck:
    """Compares a lease with what provd knows already, because the installer waits for only a minute."""

    app_state: AppState
    runner: Operations
    mac_of: Callable[[str], Mac | None]
    """Returns the MAC that uses an address in provd's own network, if known."""
    _reported: dict[HostId, tuple[OperationId, StaticAddress | None]] = Factory(dict)
    """The last lease that the live system of each host has reported."""

    def note(self, active: ActiveHost, lease: StaticAddress | None) -> None:
        """Remember the lease that the host's live system reports."""
        self._reported[active.host.id] = (active.operation.id, lease)

    async def objection(self, active: ActiveHost, sender: Sender) -> str:
        """Fail the operation and return why, if the management NIC has a lease that is certainly taken.

        A conflict that is not proven is only logged.
        """
        host = active.host
        address, nic, own = sender.address, sender.nic, sender.own
        operation_id, reported = self._reported.get(host.id, (None, None))
        if operation_id != active.operation.id or nic != host.mac:
            reported = None
        try:
            lease, is_proven = find_lease(ip_address(address), self.mac_of(address), reported, nic, own)
        except ValueError:  # The request came through a Unix socket.
            return ""
        if self._is_own(active, lease):
            return ""
        if (conflict := self.app_state.store.read(lambda db: known_conflict(db, host, lease, own))) is None:
            return ""
        if is_proven and conflict.is_certain:
            error = self._refusal(active, conflict, nic)
            await self.runner.fail(active.operation.id, error)
            return str(error)
        if not self._has_logged(active, Event.HOST_LEASE_DOUBTFUL):
            doubt = f"that {conflict.who} may have. That is harmless in another network, or if it is free now"
            if not is_proven:
                doubt = f"of {conflict.who}. That is harmless if it asked through a router or another card"
            message = (
                f"{host.hostname} may keep {lease}, the address {doubt}. Otherwise cancel, and give "
                f"{host.hostname} a static address"
            )
            await self.app_state.note(
                NewActivity(
                    event=Event.HOST_LEASE_DOUBTFUL, message=message, level=Level.WARNING, host_id=host.id
                )
            )
        return ""

    def _is_own(self, active: ActiveHost, lease: IPAddress) -> bool:
        """Whether the host's node, or its earlier system, has had this address."""
        nodes = self.app_state.store.read(node_machines.current)
        if any(node.is_called(active.host.hostname) and str(lease) in node.addresses for node in nodes):
            return True
        return lease == active.host.ip and not active.operation.is_first_installation

    def _has_logged(self, active: ActiveHost, event: Event) -> bool:
        return self.app_state.store.read(lambda db: activity.has_in(db, active.operation.id, [event]))

    def _refusal(self, active: ActiveHost, conflict: AddressConflict, nic: Mac) -> CannotInstall:
        """Return the error with the other owner of the address, and the two ways on."""
        name = active.host.hostname
        has_erased = self._has_logged(active, Event.DISKS_ERASING)
        again = f"run `provd host rebuild {name}`" if active.operation.kind is Kind.REBUILD else "start again"
        gone = f"If {conflict.host} is gone, run `provd host remove {conflict.host} --cluster keep` instead."
        return CannotInstall(
            f"DHCP has given {name} {conflict.address}, which is the address of {conflict.who}, and the "
            f"installer would keep it. {'It was not installed' if has_erased else 'Nothing was erased'}.",
            advice=[
                f"Give it a free address with `provd host edit {name} --address CIDR --gateway IP --dns IP`, "
                f"or reserve one for {nic} in your DHCP server. Then {again}.",
                gone if conflict.host else f"Also take {conflict.address} out of your DHCP server's range.",
            ],
        )

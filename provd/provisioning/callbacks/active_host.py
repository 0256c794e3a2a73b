"""The registered host that a machine says it is, and the operation for which it may send requests.

Machines are untrusted: a MAC is a name, not a proof.
"""

import hmac
from collections.abc import Callable

from attrs import frozen

from provd.domain.errors import MachineRefused
from provd.domain.hosts import Host, HostId, Mac
from provd.domain.operations import Operation
from provd.domain.text.secrets import Secret
from provd.store import hosts, operations
from provd.store.database import Db
from provd.store.host_changes import Fleet


@frozen
class ActiveHost:
    """A host and its active operation."""

    host: Host
    operation: Operation


def registered_host(fleet: Fleet, macs: list[Mac]) -> Host | None:
    """The registered host with one of these MACs. None if several match."""
    found = fleet.store.read(lambda db: hosts.find_by_mac(db, macs))
    return found[0] if len(found) == 1 else None


def active_host(fleet: Fleet, host_id: HostId) -> ActiveHost:
    """Raises `MachineRefused` if no operation runs on the host."""

    def find(db: Db) -> ActiveHost:
        operation = operations.active_on(db, host_id)
        if operation is None or operation.cleaning_up:
            raise MachineRefused(f"host {host_id} has no active operation")
        return ActiveHost(hosts.get(db, host_id), operation)

    return fleet.store.read(find)


def authenticated_host(
    fleet: Fleet, host_id: HostId, token: Secret, token_of: Callable[[Operation], Secret]
) -> ActiveHost:
    """Like `active_host`, if `token` is that of the operation. Compares in constant time."""
    active = active_host(fleet, host_id)
    if not hmac.compare_digest(token_of(active.operation).digest(), token.digest()):
        raise MachineRefused(f"not the token of operation {active.operation.id}")
    return active

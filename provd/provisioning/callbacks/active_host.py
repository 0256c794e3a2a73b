"""Finds the registered host that a machine claims to be, and the operation for which it may send requests.

Machines are untrusted: a MAC address names a host, but proves nothing.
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
from provd.store.host_changes import AppState


@frozen
class ActiveHost:
    """A host and its active operation."""

    host: Host
    operation: Operation


def registered_host(app_state: AppState, macs: list[Mac]) -> Host | None:
    """Return the registered host that has one of these MAC addresses, or None unless exactly one matches."""
    matches = app_state.store.read(lambda db: hosts.find_by_mac(db, macs))
    return matches[0] if len(matches) == 1 else None


def active_host(app_state: AppState, host_id: HostId) -> ActiveHost:
    """Return the host with its active operation.

    Raises `MachineRefused` if it has none, or if that operation is cleaning up.
    """

    def find(db: Db) -> ActiveHost:
        operation = operations.active_on(db, host_id)
        if operation is None or operation.cleaning_up:
            raise MachineRefused(f"host {host_id} has no active operation")
        return ActiveHost(hosts.get(db, host_id), operation)

    return app_state.store.read(find)


def authenticated_host(
    app_state: AppState, host_id: HostId, token: Secret, token_of: Callable[[Operation], Secret]
) -> ActiveHost:
    """Return the host with its active operation, if `token` is the one that `token_of` gives for it.

    Otherwise raises `MachineRefused`. The comparison takes constant time.
    """
    active = active_host(app_state, host_id)
    if not hmac.compare_digest(token_of(active.operation).digest(), token.digest()):
        raise MachineRefused(f"not the token of operation {active.operation.id}")
    return active

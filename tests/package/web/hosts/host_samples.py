"""A host in a given state."""

from datetime import UTC, datetime

from provd.domain.hosts import Host, HostId, HostOptions, Mac
from provd.domain.lifecycle import State


def a_host(state: State, retry_until: datetime | None = None) -> Host:
    at = datetime(2026, 3, 1, tzinfo=UTC)
    return Host(
        id=HostId(1),
        mac=Mac("52:54:00:00:00:01"),
        hostname="pve1",
        server_type="compute",
        options=HostOptions(),
        state=state,
        state_since=at,
        registered_at=at,
        retry_until=retry_until,
    )

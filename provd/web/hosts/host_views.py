"""Hosts as shown by the API and the pages: data from the database, plus delays and usual times."""

import json
from collections.abc import Mapping, Sequence
from functools import cached_property, lru_cache
from typing import Any, TypedDict

from attrs import evolve, frozen
from quart import g, has_request_context

from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import SETTLED
from provd.domain.operations import Operation
from provd.domain.provisioning.hidden_secrets import has_hidden_values, hidden
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.monitoring.health import nodes
from provd.monitoring.health.nodes import NodeReport
from provd.parts import Parts
from provd.provisioning.progress.delays import Delay
from provd.status.hosts import Attention, attention_of, idle_attention, unresolved_hosts
from provd.store import hosts, operations
from provd.store.database import ROWS_KNOWN, Db
from provd.store.host_options import options_to_json
from provd.web.json_views import HostView, Time, host_view, rfc3339

BUILDS = 8
"""The number of a host's operations that are shown as a strip."""


@frozen
class HostRecord:
    """A host with its operations, as needed for lists."""

    host: Host
    builds: Sequence[Operation]
    """Its last operations, newest last."""
    unresolved: Attention | None
    """Whether its unfinished steps belong to a maintenance or need attention. None: it has none."""
    node: NodeReport | None

    @property
    def operation(self) -> Operation | None:
        """The active operation, which is always the newest."""
        return self.builds[-1] if self.builds and self.builds[-1].active else None

    @cached_property
    def settled_view(self) -> HostView | None:
        """The cached API view of an idle host.

        None if the view also depends on other data, such as the time.
        """
        if self.operation is not None or self.host.state not in SETTLED:
            return None
        attention = idle_attention(self.host, self.unresolved)
        return host_view(
            self.host, None, due=None, attention=attention, usual=None, builds=self.builds, node=self.node
        )

    @cached_property
    def settled_json(self) -> bytes | None:
        """`settled_view` as cached JSON, or None if there is no such view."""
        return _json(self.settled_view) if self.settled_view is not None else None

    def view(self, parts: Parts) -> HostView:
        """Return the API view of the host, from the cache if it is idle.

        While the health of the nodes cannot be saved, it takes the health from memory.
        """
        if parts.monitoring.node_watch.unsaved is not None:
            view = _view(
                parts, evolve(self, node=parts.monitoring.node_watch.reports().get(self.host.hostname))
            )
        else:
            view = self.settled_view or _view(parts, self)
        if has_hidden_values(self.host.options):
            return {**view, "options": for_visitor(json.loads(options_to_json(self.host.options)))}
        return view

    def json(self, parts: Parts) -> bytes:
        """Return the API view of the host as JSON, from the cache if it is idle."""
        is_cached = parts.monitoring.node_watch.unsaved is None and not has_hidden_values(self.host.options)
        return (self.settled_json if is_cached else None) or _json(self.view(parts))


def sees_secrets() -> bool:
    """Whether this is a request of an administrator."""
    return has_request_context() and "visitor" in g and g.visitor.role.includes(Role.ADMIN)


def for_visitor(options: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a host's options as JSON, as the sender of this request may see them."""
    return options if sees_secrets() else hidden(options)


@lru_cache(maxsize=ROWS_KNOWN)
def record(
    host: Host, *builds: Operation, unresolved: Attention | None = None, node: NodeReport | None = None
) -> HostRecord:
    """Return a `HostRecord`.

    It is the same object, with its cached views, until something about the host changes.
    """
    return HostRecord(host, builds, unresolved, node)


def records_of(db: Db, found: Sequence[Host]) -> tuple[HostRecord, ...]:
    """Return a record for each host, with its last operations, its unfinished steps and its node's health."""
    builds = operations.latest_of_each(db, BUILDS, [host.id for host in found])
    unresolved = unresolved_hosts(db)
    reports = nodes.reports(db)
    return tuple(
        record(
            host,
            *builds.get(host.id, ()),
            unresolved=unresolved.get(host.id),
            node=reports.get(host.hostname),
        )
        for host in found
    )


def record_page(db: Db, limit: int, after: str = "") -> tuple[HostRecord, ...]:
    """Return the records of the first `limit` hosts whose names come after `after`."""
    return records_of(db, hosts.page(db, limit, after))


def single_host_view(parts: Parts, host: Host) -> HostView:
    """Return the API view of a single host."""
    [record] = parts.store.read(lambda db: records_of(db, [host]))
    return record.view(parts)


class ReasonView(TypedDict):
    at: Time | None
    message: str


class DelayView(TypedDict):
    late: bool
    reasons: Sequence[ReasonView]


def delay_view(delay: Delay) -> DelayView:
    """Return the diagnosis as reasons: first the cause with the next step, then each other guess."""
    if (diagnosis := delay.diagnosis) is None:
        return {"late": False, "reasons": []}
    first: ReasonView = {"at": rfc3339(delay.at) if delay.at else None, "message": diagnosis.summary}
    guesses: list[ReasonView] = [{"at": None, "message": guess} for guess in diagnosis.guesses]
    return {"late": True, "reasons": [first, *guesses]}


async def check_password(parts: Parts, host_id: HostId, password: Secret | None) -> None:
    """Verify the cluster's root password that a request has sent, and raise an error if it is wrong.

    Every route that takes `cluster_password` calls this first, so `force` cannot cover a wrong one.
    """
    await parts.proxmox.connection.check_password(password, parts.app_state.host(host_id).hostname)


def _view(parts: Parts, record: HostRecord) -> HostView:
    """Build the API view of a host without the cache, with its deadline, usual time and attention."""
    host = record.host
    operation = record.operation
    return host_view(
        host,
        operation,
        due=None if operation is not None and operation.paused else parts.baremetal.deadlines.due(host),
        attention=attention_of(parts, host, operation),
        usual=parts.provisioning.usual_times.usual(host, operation),
        builds=record.builds,
        node=record.node,
    )


def _json(view: HostView | None) -> bytes:
    return json.dumps(view, separators=(",", ":")).encode()

"""The Overview with its grid of hosts. Its URL has the search, filters, order and layout."""

import re
from collections.abc import Callable, Collection, Mapping, Sequence
from functools import lru_cache
from typing import cast
from urllib.parse import urlencode

import trio
from attrs import asdict, evolve, frozen
from markupsafe import Markup
from quart import Blueprint, Response, g, request
from werkzeug.datastructures import MultiDict

from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import SETTLED, State
from provd.domain.operations import Operation
from provd.monitoring.health.nodes import NodeReport
from provd.parts import Parts
from provd.status.alerts import alerts_of
from provd.status.hosts import attention_of, displayed_host
from provd.status.waits import delay_of
from provd.store import hosts, operations
from provd.store.database import ROWS_KNOWN, Db, now
from provd.store.host_os import removed_hosts
from provd.web.host_os.saved_file_views import removed_owners_view
from provd.web.hosts.host import notes_of
from provd.web.hosts.host_views import HostRecord, records_of
from provd.web.hosts.machine_questions import undecided_machines
from provd.web.hosts.running_system import RunningSystem, running_system
from provd.web.json_views import View, health_view, operation_view, rfc3339
from provd.web.monitoring.health import accepted_views
from provd.web.overview.guests import NodeGuests
from provd.web.overview.overview import overview_of
from provd.web.provisioning.wipe import certificates
from provd.web.rendering import Pages, environment, group, respond, wants_fragment
from provd.web.updates.current_steps import CurrentStep, current_steps
from provd.web.updates.rollout import rollout_view

GROUPS = ("offline", "failed", "waiting", "working", "maintenance", "ready", "registered")
"""The filters by state, most urgent first."""

SORTS: Mapping[str, tuple[str, Callable[[View], object]]] = {
    "": ("Needs attention first", lambda host: (GROUPS.index(group(host)), not host.get("health"))),
    "name": ("By name", lambda host: 0),
    "state": ("By state", lambda host: str(host["state"])),
    "since": ("Longest in state first", lambda host: str(host["state_since"])),
    "type": ("By type", lambda host: str(host["server_type"])),
}
"""Label and sort key of each order. Ties are sorted by name."""

VIEWS = ("tiles", "table")

ON_A_PAGE = 200
FEW_HOSTS = 8
"""Up to this number of hosts, the search stays folded."""


@frozen(kw_only=True)
class NodeTile:
    """The data that a host's tile has only if the host is a cluster node."""

    guests: NodeGuests
    is_brief: bool
    updates: str
    step: CurrentStep | None
    """The current step of an operation that the state of the host does not show, like an update."""


TileMacro = Callable[[View, str, RunningSystem | None, NodeTile | None], Markup]


@frozen(kw_only=True)
class HostFilter:
    """Which hosts to show, and how."""

    show: str = ""
    """One of `GROUPS`; empty: all."""
    q: str = ""
    type: str = ""
    sort: str = ""
    view: str = "tiles"
    page: int = 1

    @classmethod
    def read(cls, args: MultiDict[str, str], remembered_view: str = "") -> HostFilter:
        """Parse the filters, order, layout and page from a URL's query.

        Unknown values fall back to defaults.
        """

        def one_of(name: str, words: Sequence[str], otherwise: str) -> str:
            """Return the query parameter `name` if it is one of `words`, or else `otherwise`."""
            return args[name] if args.get(name) in words else otherwise

        view = remembered_view if remembered_view in VIEWS else VIEWS[0]
        return cls(
            show=one_of("show", GROUPS, ""),
            q=args.get("q", "").strip()[:100],
            type=args.get("type", ""),
            sort=one_of("sort", tuple(SORTS), ""),
            view=one_of("view", VIEWS, view),
            page=max(1, args.get("page", 1, type=int)),
        )

    def needs_tools(self, hosts: int) -> bool:
        """Whether the search form is unfolded: there are many hosts, or a search, filter or order is set."""
        return hosts > FEW_HOSTS or bool(self.show or self.q or self.type or self.sort)

    def shows(self, host: View) -> bool:
        """Whether the host matches the state filter, the type filter and every word of the search."""
        return (
            (not self.show or group(host) == self.show)
            and (not self.type or host["server_type"] == self.type)
            and all(
                word in searchable(host) or with_colons(word) in str(host["mac"])
                for word in self.q.lower().split()
            )
        )

    def address(self, show: str, page: int = 1) -> str:
        """Return the URL of the same choice with another group or page."""
        chosen = asdict(evolve(self, show=show, page=page if page > 1 else 0))
        return f"/?{urlencode({name: value for name, value in chosen.items() if value})}"

    def of(self, everyone: Sequence[View]) -> list[View]:
        """Return the hosts that match the filters and the search, in the chosen order."""
        key = cast("Callable[[View], str]", SORTS[self.sort][1])
        matching = [host for host in everyone if self.shows(host)]
        return sorted(matching, key=lambda host: (key(host), natural_sort_key(str(host["hostname"]))))


def blueprint(parts: Parts, pages: Pages) -> Blueprint:
    """Return the route of the Overview, provd's first page."""
    routes = Blueprint("grid", __name__)

    @routes.get("/")
    async def show_hosts() -> Response:
        if request.args.get("cluster") == "new":
            return Response("", 302, {"Location": "/add?cluster=new"})
        parts.monitoring.node_watch.guests.want()
        choice = HostFilter.read(request.args, request.cookies.get("view", ""))
        if wants_fragment():
            # After an event, all open pages send a request at the same time.
            moment = int(trio.current_time()), parts.app_state.page_signal.count
            return respond(parts.store.read_cached(content, choice, g.visitor.role, moment))
        return respond(render(choice))

    def content(_: Db, choice: HostFilter, role: str, moment: tuple[int, int]) -> str:
        """Render the Overview for `read_cached`. `role` and `moment` only serve as its cache key."""
        return render(choice)

    def render(choice: HostFilter) -> str:
        """Render the Overview as HTML, with the hosts that `choice` selects."""
        page = pages.open("hosts/hosts.html")
        everyone = {host.id: displayed_host(parts, host) for host in parts.store.read_cached(hosts.everyone)}
        busy = {operation.host_id: operation for operation in parts.store.read_cached(operations.active)}
        rollout = rollout_view(parts) if (latest := parts.updates.rollouts.latest) and latest.active else None
        queued = {node.host_id for node in latest.waiting} - busy.keys() if latest and rollout else set()
        reports = dict(
            sorted(parts.monitoring.node_watch.reports().items(), key=lambda pair: natural_sort_key(pair[0]))
        )
        alerts = alerts_of(parts)
        overview = overview_of(parts, reports, alerts)
        outlines = [
            filter_fields(
                host,
                attention_of(parts, host, busy.get(host.id)),
                reports.get(host.hostname),
                overview.guests.get(host.hostname),
            )
            for host in everyone.values()
        ]
        groups = [group(host) for host in outlines]
        named = {choice.type} - {""}
        matching = choice.of(outlines)
        shown = matching[ON_A_PAGE * (choice.page - 1) :][:ON_A_PAGE]
        at_step = parts.store.read_cached(current_steps)
        nodes = {
            host.id: NodeTile(
                guests=guests,
                is_brief=choice.view == "tiles",
                updates=overview.update_words[host.hostname],
                step=at_step.get(host.id) if host.state in SETTLED else None,
            )
            for host in everyone.values()
            if (guests := overview.guests.get(host.hostname)) is not None
        }
        has_removed_hosts = bool(parts.store.read_cached(removed_hosts.everyone))
        return page.knowing({"/updates": overview.updatable}).render(
            tiles=tiles(parts, [everyone[cast("HostId", host["id"])] for host in shown], nodes, queued),
            overview=overview,
            rollout=rollout,
            removed_hosts=removed_owners_view(parts.host_os.kept_copies) if has_removed_hosts else [],
            last_page=-(-len(matching) // ON_A_PAGE),
            paused=[
                paused_view(
                    parts,
                    operation,
                    everyone.get(operation.host_id) or parts.app_state.host(operation.host_id),
                )
                for operation in busy.values()
                if operation.paused and operation.host_id
            ],
            machines=undecided_machines(parts),
            counts={name: groups.count(name) for name in GROUPS},
            choice=choice,
            sorts={key: label for key, (label, _) in SORTS.items()},
            type_names=sorted(
                {*parts.server_types.current, *(host.server_type for host in everyone.values())} | named
            ),
            certificates=certificates(parts),
            existing_node=parts.proxmox.access.section.existing_node,
            concerns=alerts,
            accepted=accepted_views(parts),
        )

    return routes


def paused_view(parts: Parts, operation: Operation, host: Host) -> View:
    """Return the data for the card of a paused operation.

    `erases`: the operation has not erased the host's disk yet, and will. `online`: the host is online in the
    cluster.
    """
    return {
        **operation_view(parts, operation),
        "state": host.state,
        "state_since": rfc3339(host.state_since),
        "can_resume": operation.can_resume,
        "erases": parts.sequencer.will_erase(operation),
        "online": parts.monitoring.cluster_monitor.has_online(host.hostname),
    }


@lru_cache(maxsize=ROWS_KNOWN)
def filter_fields(
    host: Host, attention: str | None, node: NodeReport | None, guests: NodeGuests | None
) -> View:
    """Return the fields of a host that the Overview needs to filter, search and sort."""
    return {
        "id": host.id,
        "hostname": host.hostname,
        "mac": str(host.mac),
        "ip": str(host.ip) if host.ip else None,
        "server_type": host.server_type,
        "state": host.state,
        "state_since": rfc3339(host.state_since),
        "attention": attention,
        "guests": " ".join(chip.name for chip in guests.chips) if guests is not None else "",
        "health": health_view(node) if node is not None else None,
    }


def tiles(
    parts: Parts, shown: Sequence[Host], nodes: Mapping[HostId, NodeTile], queued: Collection[HostId]
) -> list[Markup]:
    """Render the HTML tile of each shown host. `queued` has the hosts that wait in a rollout."""
    records, notes = parts.store.read(lambda db: (records_of(db, shown), notes_of(db, shown)))
    at = "" if wants_fragment() else rfc3339(now())

    def of(record: HostRecord) -> Markup:
        """Render the tile of one host, from the cache if possible."""
        diagnosis = delay_of(parts, record.host, record.operation).diagnosis if record.operation else None
        note = diagnosis.summary if diagnosis is not None else notes.get(record.host.id, "")
        system = running_system(parts, record.host)
        if system is not None and system.online and record.host.state is State.REGISTERED:
            note = note or "Online in the cluster"
        node = nodes.get(record.host.id)
        if record.host.id in queued:
            return _tile_macro(at)({**record.view(parts), "queued": True}, note, system, node)
        if not at and record.settled_view is not None and parts.monitoring.node_watch.unsaved is None:
            return settled_tile(record, note, system, node)
        return _tile_macro(at)(record.view(parts), note, system, node)

    return [of(record) for record in records]


@lru_cache(maxsize=ROWS_KNOWN)
def settled_tile(
    record: HostRecord, note: str, system: RunningSystem | None, node: NodeTile | None
) -> Markup:
    """Render the tile of an idle host, and cache it."""
    assert record.settled_view is not None
    return _tile_macro("")(record.settled_view, note, system, node)


@lru_cache(maxsize=2)
def _tile_macro(at: str) -> TileMacro:
    """Return the Jinja macro that renders a tile at the time `at`.

    If that is empty, the browser adds the durations.
    """
    module = environment().get_template("hosts/tile.html").make_module({"now": at})
    return cast("TileMacro", module.tile)  # type: ignore[attr-defined]


def searchable(host: View) -> str:
    """Return the text that the search matches: the host's name, MAC, IP, type and guests, in lower case."""
    return " ".join(
        str(host.get(name) or "") for name in ("hostname", "mac", "ip", "server_type", "guests")
    ).lower()


def with_colons(word: str) -> str:
    """Return a MAC address, or two or more of its octets, in the form with colons. Other words stay."""
    if re.fullmatch(r"([0-9a-f]{2}-?){2,6}|([0-9a-f]{4}\.?){1,3}", word):
        return ":".join(re.findall("[0-9a-f]{2}", word))
    return word


@lru_cache(maxsize=ROWS_KNOWN)
def natural_sort_key(text: str) -> list[tuple[bool, int, str]]:
    """Return a sort key that puts pve2 before pve10."""
    words = re.findall(r"[0-9]+|[^0-9]+", text.lower())
    return [(word.isdigit(), int(word) if word.isdigit() else 0, word) for word in words]

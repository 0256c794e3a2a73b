"""Hosts and page parsers for the tests of all pages."""

from datetime import UTC, datetime, timedelta
from functools import lru_cache
from html.parser import HTMLParser
from itertools import takewhile
from pathlib import Path

from quart import Response

from provd.cluster.monitor import ClusterReport
from provd.domain.activity import Level, NewActivity
from provd.domain.cluster.cluster import Cluster, Node, Survey
from provd.domain.errors import Reason
from provd.domain.hosts import Host, HostId, Mac
from provd.domain.lifecycle import REBUILD_STATES, SETTLED, Fact, State
from provd.domain.operations import UNEXPLAINED, Kind, Operation, Outcome
from provd.operation_registry import KINDS
from provd.operations.step import Situation
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.store import hosts, operations, steps
from provd.store.host_changes import Change
from provd.web.app import create_app

HASH = f"$6$salt${'x' * 86}"
EVIL = """<evil onclick="alert(1)">'"&amp;</script><script>alert(2)</script>"""

CONFIG = f"""
server: {{public_url: "http://127.0.0.1:8080", auth: AUTH}}
pxe: {{enabled: false}}
proxmox:
  existing_node: 127.0.0.1
  join_fingerprint: "{":".join(["AA"] * 32)}"
  installer_url: http://127.0.0.1/pve
credentials: {{root_password_hash: "{HASH}"}}
"""
TYPES = """
server_types:
  compute: {display_name: "Small <b>box</b>", boot_disk: /dev/nvme0n1, hostname_prefix: pve}
  mirror: {display_name: Mirror, boot_disk: /dev/sda, hostname_prefix: m, filesystem: zfs, raid: raid1,
           disks: [/dev/sda, /dev/sdb]}
"""

FACTS = {
    State.PXE_READY: Fact.REBUILD_STARTED,
    State.PXE_BOOTED: Fact.SCRIPT_FETCHED,
    State.INSTALLING: Fact.ANSWER_SENT,
    State.INSTALLED: Fact.INSTALL_REPORTED,
    State.FIRST_BOOT: Fact.PHONED_HOME,
    State.JOINING: Fact.JOIN_STARTED,
    State.READY: Fact.COMPLETED,
}
"""How a host comes to each stage of the road."""


# --- a world, and how it is looked at --------------------------------------------------------------


def config_in(folder: Path, auth: str = "off") -> Path:
    (folder / "provisioning.yaml").write_text(CONFIG.replace("AUTH", auth))
    (folder / "server-types.yaml").write_text(TYPES)
    return folder / "provisioning.yaml"


async def register(
    parts: Parts, name: str, number: int = 1, server_type: str = "compute", card: str = ""
) -> Host:
    mac = Mac.parse(card or f"52:54:00:00:00:{number:02x}")
    return await parts.provisioning.registry.register(
        HostDefinition(mac=mac, server_type=server_type, hostname=name), "a test"
    )


def end(change: Change, operation: Operation, outcome: Outcome, reason: Reason = UNEXPLAINED) -> None:
    if outcome is not Outcome.DONE:
        change.fact(HostId(operation.host_id or 0), Fact.BROKEN_OFF, "given up")
    operations.close(change.db, operation.id, outcome, reason, change.at)


async def host_in(
    parts: Parts,
    state: State,
    name: str = "pve1",
    number: int = 1,
    server_type: str = "compute",
    card: str = "",
) -> Host:
    """A host in `state`, with a rebuild that does not run."""
    host = await register(parts, name, number, server_type, card)
    if state is State.REGISTERED:
        return host

    def lead(change: Change) -> Host:
        operation = operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
        change.offer_installer(host.id, change.at + timedelta(hours=1), "armed")
        key = operations.SealedKey(public_line=f"ssh-ed25519 AAAAC3Nza{operation.id} provd", sealed=b"sealed")
        operations.keep_key(change.db, operation.id, key)
        for stage in REBUILD_STATES[1 : REBUILD_STATES.index(state) + 1 if state in REBUILD_STATES else 3]:
            change.fact(host.id, FACTS[stage], f"{FACTS[stage]}")
        if state in SETTLED:
            end(
                change, operation, Outcome.DONE if state is State.READY else Outcome.FAILED, Reason("no luck")
            )
        return hosts.get(change.db, host.id)

    return await parts.app_state.change(lead)


def plan_steps(change, operation, phase, **options):
    """Give the operation its steps, and end those before this phase."""
    kind = KINDS[operation.kind]
    rows = kind.plan(Situation(options=kind.options(**options), joins=True))
    steps.put(change.db, operation.id, rows)
    steps.start_next(change.db, operation.id, change.at)
    for _ in takewhile(lambda row: row.phase != phase, (row for row in rows if row.planned)):
        steps.end_current(change.db, operation.id, Outcome.DONE, "", change.at)
        steps.start_next(change.db, operation.id, change.at)


async def planned_host_in(parts, state, name="pve1", number=1):
    """Like `host_in`, and its rebuild has steps."""
    host = await host_in(parts, state, name, number)
    [operation] = parts.store.read(lambda db: operations.latest(db, 1, host_id=host.id))
    await parts.app_state.change(lambda change: plan_steps(change, operation, state))
    return host


def report_of(*cluster_nodes: str) -> ClusterReport:
    """The last check of a healthy cluster, in which only its nodes are known."""
    at = datetime(2026, 3, 1, 12, tzinfo=UTC)
    nodes = tuple(
        Node(name=name, nodeid=number, online=True) for number, name in enumerate(cluster_nodes, start=1)
    )
    survey = Survey(
        at=at,
        asked=f"{cluster_nodes[0]} (127.0.0.1)",
        release="9.1.4",
        cluster=Cluster(name="lab", version=1, quorate=True, nodes=nodes),
        guests=None,
        ha_services=None,
        ha_maintenance=None,
        ha_rules=None,
        replication=None,
        storages=None,
        ceph_nodes=None,
        certificates=(),
    )
    return ClusterReport(at=at, survey=survey, failure="", checks=[])


def active(parts: Parts) -> list[Operation]:
    found = parts.store.read(operations.active)
    assert found
    return found


async def note(parts: Parts, message: str, host: Host, level: Level = Level.INFO) -> None:
    await parts.app_state.note(NewActivity(event="x", message=message, level=level, host_id=host.id))


async def sighted(parts: Parts, mac: Mac, address: str, via: str, firmware: str = "") -> None:
    parts.baremetal.boot_tracker.discovered_machines.sighted(mac, address, via, firmware)
    assert await parts.baremetal.boot_tracker.discovered_machines.write()


app_of = lru_cache(maxsize=1)(create_app)
"""One app for all requests of a test, because creating it takes longer than a request."""


async def get(parts: Parts, path: str, **headers: str) -> Response:
    return await app_of(parts).test_client().get(path, headers=headers)


async def dialog(parts: Parts, path: str, request: object = None, way: str = "plan") -> str:
    """The form of the plan that this route makes."""
    client = app_of(parts).test_client()
    response = await client.post(path, json=request or {}, headers={"X-Fragment": way})
    assert response.status_code == 200, await response.get_data(as_text=True)
    return await response.get_data(as_text=True)


async def html(parts: Parts, path: str) -> str:
    response = await get(parts, path)
    assert response.status_code == 200, await response.get_data(as_text=True)
    return await response.get_data(as_text=True)


class Page(HTMLParser):
    """The elements of a page as a browser finds them, and its text."""

    def __init__(self, source: str) -> None:
        super().__init__(convert_charrefs=True)
        self.elements: list[tuple[str, dict[str, str]]] = []
        self.texts: list[tuple[str, str]] = []
        """Each with the element that it stands in."""
        self.tiles: list[str] = []
        """The hosts' names, without the blank one."""
        self.inside: list[tuple[str, dict[str, str]]] = []
        self.feed(source)
        self.close()
        assert not self.inside, f"never closed: {self.inside}"

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.handle_startendtag(tag, attrs)
        if tag not in ("meta", "link", "input", "img"):
            self.inside.append(self.elements[-1])

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.elements.append((tag, {name: value or "" for name, value in attrs}))

    def handle_endtag(self, tag: str) -> None:
        opened, _ = self.inside.pop()
        assert opened == tag, f"</{tag}> closes <{opened}>"

    def handle_data(self, data: str) -> None:
        tag, attributes = self.inside[-1] if self.inside else ("", {})
        self.texts.append((tag, data))
        if attributes.get("data-part") == "hostname":
            self.tiles.append(data)

    @property
    def text(self) -> str:
        return " ".join(" ".join(data for _, data in self.texts).split())

    def all(self, name: str) -> list[str]:
        return [attributes[name] for _, attributes in self.elements if name in attributes]

    def by_id(self, wanted: str) -> dict[str, str]:
        [found] = [attributes for _, attributes in self.elements if attributes.get("id") == wanted]
        return found


async def every_page(parts: Parts) -> dict[str, str]:
    """One page of each kind. The first one has a host in every state."""
    for number, state in enumerate(State, start=1):
        await host_in(parts, state, f"pve{number}", number)
    await sighted(parts, Mac.parse("52:54:00:aa:00:01"), "192.0.2.7", "PXE")
    missing = await get(parts, "/hosts/999")
    return {
        "hosts": await html(parts, "/"),
        "add": await html(parts, "/add"),
        "host": await html(parts, "/hosts/2"),
        "operation": await html(parts, "/ops/1"),
        "missing": await missing.get_data(as_text=True),
    }

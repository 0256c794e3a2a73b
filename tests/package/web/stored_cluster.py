"""A cluster that exists only in what provd has stored about it. It needs no lab, so 30 nodes are cheap."""

import socket
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from datetime import timedelta
from ipaddress import ip_address
from pathlib import Path

from attrs import evolve

from package.web.page_lab import HASH, TYPES, register, report_of
from package.web.recovery import made_up
from provd.config.provisioning import load_config
from provd.domain.activity import Event, NewActivity
from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer
from provd.domain.guests.last_guests import track_guests
from provd.domain.health import Contact, Reading
from provd.domain.hosts import Host
from provd.domain.lifecycle import Fact
from provd.domain.operations import UNEXPLAINED, Kind, Outcome
from provd.domain.recovery.forecast.result import Cause, GapReason, NodeForecast, Origin
from provd.domain.text.secrets import Secret
from provd.domain.updates.packages import Package, UpdateReport, Updates
from provd.parts import Parts
from provd.proxmox.credentials.api_token import ApiToken
from provd.store import hosts, operations
from provd.store.database import now
from provd.store.guests import known_guests
from provd.store.host_changes import Change
from provd.store.monitoring import node_history, node_readings
from provd.store.monitoring.node_history import Presence, Span
from provd.store.recovery import forecast
from provd.store.updates import pending
from provd.wiring import open_parts

CONFIG = """
server: {{public_url: "{url}", auth: {auth}}}
pxe: {{enabled: false}}
proxmox: {{api_port: {port}, installer_url: "http://127.0.0.1:{port}/pve"}}
ssh: {{port: {port}}}
credentials: {{root_password_hash: "{hash}"}}
"""
NAMES = (("dns", "files", "media"), ("home-assistant", "windows"), ("wiki", "mail", "photos"))
PENDING = Updates(
    packages=(
        Package("proxmox-kernel-6.17.4-1-pve-signed", new="6.17.4-1"),
        Package("pve-manager", "9.1.4", "9.1.5"),
        Package("qemu-server", "9.1.3", "9.1.4"),
        Package("openssl", "3.5.1-1", "3.5.4-1"),
    ),
    kernel="6.17.2-1-pve",
    next_kernel="6.17.2-1-pve",
)


@asynccontextmanager
async def open_cluster(
    folder: Path, nodes: int, url: str = "http://127.0.0.1:8080", auth: str = "off"
) -> AsyncIterator[Parts]:
    """No node makes a new installation. Whatever asks a node reaches a port of this test that refuses."""
    with socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        folder.mkdir(parents=True, exist_ok=True)
        path = folder / "provisioning.yaml"
        path.write_text(CONFIG.format(url=url, auth=auth, port=refusing.getsockname()[1], hash=HASH))
        (folder / "server-types.yaml").write_text(TYPES)
        async with open_parts(load_config(path, {"STATE_DIRECTORY": str(folder / "state")}), {}) as parts:
            if nodes:
                await _fill(parts, nodes)
            yield parts


def guests_of(nodes: int) -> list[Guest]:
    """`windows` is stopped, `test` has no backup, and pve4 has 15 guests."""
    more = [
        [f"app{node}-{number}" for number in range(15 if node == 4 else 4)] for node in range(4, nodes + 1)
    ]
    homes = [(name, node) for node, names in enumerate([*NAMES, *more][:nodes], start=1) for name in names]
    status = {"windows": "stopped"}
    return [
        Guest(vmid=vmid, kind="qemu", node=f"pve{node}", name=name, status=status.get(name, "running"))
        for vmid, (name, node) in enumerate([*homes, ("test", min(nodes, 3))], start=100)
    ]


async def see(parts: Parts, guests: Sequence[Guest] | None = None, *, dead: Sequence[str] = ()) -> None:
    """Store a look at the cluster. As in Proxmox VE, the guests of a dead node have no name and no state."""
    names = [host.hostname for host in parts.store.read(hosts.everyone)]
    listed = tuple(
        evolve(guest, name="", status="unknown") if guest.node in dead else guest
        for guest in (guests_of(len(names)) if guests is None else guests)
    )
    report = report_of(*names)
    at = now()
    cluster = evolve(report.survey.cluster, name="homelab").with_off(dead)
    releases = dict.fromkeys(names, "9.1.4")
    survey = evolve(report.survey, at=at, cluster=cluster, guests=listed, releases=releases, replication=())
    parts.monitoring.cluster_monitor.last = evolve(report, at=at, survey=survey, settled=survey)
    before = parts.store.read(node_readings.everyone)
    readings = {
        name: Reading(
            contact=Contact.OFFLINE if name in dead else Contact.ONLINE,
            away_since=at if name in dead else None,
            quorate=cluster.quorate,
            pools_at=at,
            release="9.1.4",
            guests=track_guests(name, before.get(name, Reading()).guests, listed, is_online=name not in dead),
        )
        for name in names
    }

    parts.monitoring.node_watch.history.note(readings, at)

    def write(change: Change) -> None:
        node_readings.replace_all(change.db, readings)
        known_guests.remember(change.db, known_guests.after(change.db, listed))
        change.note(NewActivity(event=Event.NODE_SEEN, message="provd has looked at the nodes."))

    await parts.app_state.change(write)


async def add_nodes(
    parts: Parts, answers: Sequence[Updates | NoAnswer | None], days_ago: int = 0
) -> list[Host]:
    """Connect a cluster with one imported node for each answer about updates. None: provd has not asked."""
    registered = [await register(parts, f"pve{number}", number) for number in range(1, len(answers) + 1)]

    def write(change: Change) -> None:
        db = change.db
        token = ApiToken("provd@pve!test", Secret("0" * 8))
        parts.proxmox.access.plan(db, "homelab", None)
        parts.proxmox.access.set_created(db, "127.0.0.1", ":".join(["AA"] * 32), token)
        for host, answer in zip(registered, answers, strict=True):
            change.fact(host.id, Fact.IMPORTED, "imported")
            hosts.set_address(db, host.id, ip_address("127.0.0.1"), "")
            if answer is not None:
                report = UpdateReport(at=change.at - timedelta(days_ago), updates=answer)
                pending.put_report(db, host.id, report)

    await parts.app_state.change(write)
    return registered


async def _fill(parts: Parts, nodes: int) -> None:
    registered = await add_nodes(parts, [PENDING] * nodes)

    def write(change: Change) -> None:
        db = change.db
        for host in registered:
            since = change.at - timedelta(days=21, hours=1)
            node_history.put(db, [Span(host.hostname, since, change.at, Presence.ONLINE)])
        for days in (16, 9):
            for host in registered:
                at = change.at - timedelta(days=days, minutes=-8 * host.id)
                update = operations.open_(db, host, Kind.UPDATE, "the schedule", at)
                operations.close(db, update.id, Outcome.DONE, UNEXPLAINED, at + timedelta(minutes=7))
        forecast.replace_all(db, [_forecast(host.hostname, guests_of(nodes)) for host in registered])

    await parts.app_state.change(write)
    await see(parts)


def _forecast(node: str, guests: Sequence[Guest]) -> NodeForecast:
    copies = {
        "wiki": (Origin.SHARED,),
        "mail": (Origin.REPLICA, 5),
        "test": (Origin.NOTHING, 0, Cause(GapReason.NO_JOB, storage="nas")),
    }
    own = (guest for guest in guests if guest.node == node)
    found = (
        made_up.guest(guest.vmid, guest.name, *copies.get(guest.name, (Origin.BACKUP, 540))) for guest in own
    )
    return made_up.node(
        node, *(evolve(guest, target="pve1" if node == "pve2" else "pve2") for guest in found)
    )

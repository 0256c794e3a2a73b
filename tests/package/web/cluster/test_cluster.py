"""The cluster page and API, with a simulated cluster."""

import json
import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
import trio
from attrs import define, evolve

from deploy.lab.cluster import Cluster
from deploy.lab.cluster.api.api_node import default_mac
from package.proxmox.served_cluster import NET, TOKEN, served_cluster
from provd.cluster.monitor import ClusterReport
from provd.config.provisioning import load_config
from provd.domain.checks import Result, blocked
from provd.domain.hosts import Mac
from provd.domain.operations import UNEXPLAINED, Kind, Operation, Outcome
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.store import operations
from provd.store.cluster import departures
from provd.store.database import now
from provd.store.updates import rollouts
from provd.web.app import create_app
from provd.wiring import open_parts

EVIL = """<img src=x onerror="alert(1)">'"&"""

CONFIG = """
server: {{public_url: "http://127.0.0.1:8080", auth: off}}
pxe: {{enabled: false}}
proxmox: {proxmox}
credentials: {{root_password_hash: "$6$salt${hash}"}}
"""
TYPES = "server_types: {c: {display_name: C, boot_disk: /dev/sda, hostname_prefix: pve}}\n"


@define
class Lab:
    cluster: Cluster
    parts: Parts

    async def ask(self, method: str, path: str, **more: Any) -> Any:
        return (
            await create_app(self.parts)
            .test_client()
            .open(
                path,
                method=method,
                headers={"Host": "127.0.0.1:8080", "Origin": "http://127.0.0.1:8080"},
                **more,
            )
        )

    async def document(self, method: str = "GET", **more: Any) -> Any:
        return await (await self.ask(method, "/api/cluster", **more)).get_json()

    async def page(self, path: str = "/cluster") -> str:
        return str(await (await self.ask("GET", path)).get_data(as_text=True))


@asynccontextmanager
async def open_parts_in(directory: Path, proxmox: dict[str, object]) -> AsyncIterator[Parts]:
    text = CONFIG.format(proxmox=json.dumps(proxmox), hash="x" * 86)
    (directory / "provisioning.yaml").write_text(text)
    (directory / "server-types.yaml").write_text(TYPES)
    (directory / "given").mkdir()
    (directory / "given" / "cluster-token").write_text(f"{TOKEN.name}={TOKEN.secret.reveal()}")
    config = load_config(directory / "provisioning.yaml", {"STATE_DIRECTORY": str(directory / "state")})
    async with open_parts(config, {"CREDENTIALS_DIRECTORY": str(directory / "given")}) as parts:
        yield parts


@asynccontextmanager
async def open_lab(directory: Path) -> AsyncIterator[Lab]:
    """Two nodes, and provd with a token for them."""
    async with served_cluster(directory, 2, privileges=("Sys.Audit", "VM.Audit")) as cluster:
        proxmox: dict[str, object] = {
            "existing_node": f"{NET}.1",
            "join_fingerprint": cluster.fingerprint("pve1"),
            "api_port": cluster.read().api_port,
        }
        async with open_parts_in(directory, proxmox) as parts:
            yield Lab(cluster, parts)


async def test_before_the_first_check(tmp_path: Path) -> None:
    """Nothing is reported as healthy or quorate."""
    async with open_lab(tmp_path) as lab:
        before = await lab.document()
        assert {before[key] for key in ("asked_at", "healthy", "quorate", "votes", "lock")} == {None}
        assert before["members"] == before["checks"] == []
        assert "has not been checked" in await lab.page()


async def test_a_check_on_request(tmp_path: Path) -> None:
    """GET and the page show the result of POST."""
    async with open_lab(tmp_path) as lab:
        seen = await lab.document("POST", json={})
        assert seen["name"] == "lab"
        assert seen["quorate"] is True
        assert seen["votes"] == 2
        assert seen["spare_votes"] == 0
        assert [node["name"] for node in seen["members"]] == ["pve1", "pve2"]
        assert {node["name"]: node["address"] for node in seen["remembered"]} == {
            "pve1": f"{NET}.1",
            "pve2": f"{NET}.2",
        }
        results = [finding["result"] for finding in seen["checks"]]
        assert results == sorted(results, key=list(Result).index)
        assert await lab.document() == seen
        html = await lab.page()
    assert re.findall(r'data-member="(\w+)"', html) == ["pve1", "pve2"]
    assert "0 to spare" in html
    assert TOKEN.secret.reveal() not in html + json.dumps(seen)


async def change_nodes(lab: Lab) -> int:
    """An operation on pve5 that holds the membership lock. Returns its id."""
    mac = Mac.parse("52:54:00:00:00:01")
    host = await lab.parts.provisioning.registry.register(
        HostDefinition(mac=mac, server_type="c", hostname="pve5"), "a test"
    )

    def take(db: Any) -> int:
        operation = operations.open_(db, host, Kind.REBUILD, "a test", now())
        assert departures.acquire_lock(db, operation.id, now())
        return int(operation.id)

    return await lab.parts.store.write(take)


async def test_shows_the_holder_of_the_membership_lock(tmp_path: Path) -> None:
    """With a link to its operation."""
    async with open_lab(tmp_path) as lab:
        number = await change_nodes(lab)
        lock = (await lab.document())["lock"]
        assert lock["operation_id"] == number
        assert lock["hostname"] == "pve5"
        assert f'href="/ops/{number}"' in await lab.page()


async def test_quorum_lost_during_a_join_is_a_warning(tmp_path: Path) -> None:
    """It returns with the end of the operation. The table shows the new node."""
    async with open_lab(tmp_path) as lab:
        lab.cluster.add_cluster_node("pve5", f"{NET}.5", online=False)
        with lab.cluster.edit() as state:
            state.nodes["pve5"].votes = 2
            state.expected_votes = 4
        assert "quorum" in [problem["name"] for problem in await problems(lab)]
        await change_nodes(lab)
        assert await problems(lab) == []
        assert [node["online"] for node in (await lab.document())["members"]] == [True, True, False]


async def problems(lab: Lab) -> list[Any]:
    """Those of a new check."""
    return [
        check for check in (await lab.document("POST", json={}))["checks"] if check["result"] == "blocked"
    ]


async def test_a_check_in_progress(tmp_path: Path) -> None:
    """The page shows it, and another request waits for its end."""
    async with open_lab(tmp_path) as lab:
        lock = lab.parts.monitoring.cluster_monitor.lock
        answers = []

        async def ask() -> None:
            answers.append((await lab.ask("POST", "/api/cluster", json={})).status_code)

        async with trio.open_nursery() as nursery, lock:
            nursery.start_soon(ask)
            while not lock.statistics().tasks_waiting:
                await trio.lowlevel.checkpoint()
            assert (await lab.document())["busy"] is True
        assert answers == [200]
        assert (await lab.document())["busy"] is False


async def test_problems_are_on_the_hosts_page_too(tmp_path: Path) -> None:
    """But no warnings. Text from nodes is escaped."""
    async with open_lab(tmp_path) as lab:
        await lab.document("POST", json={})
        assert 'data-concern="cluster"' not in await lab.page("/")
        kept = lab.parts.monitoring.cluster_monitor.last
        assert kept is not None
        lab.parts.monitoring.cluster_monitor.last = evolve(kept, checks=[blocked("cluster", EVIL, EVIL)])
        for path in ("/", "/cluster"):
            html = await lab.page(path)
            assert "<img src=x" not in html
            assert "&lt;img src=x" in html
        assert 'data-concern="cluster"' in await lab.page("/")


async def test_an_unreachable_cluster(tmp_path: Path) -> None:
    """Shows the error and the known nodes."""
    async with open_lab(tmp_path) as lab:
        await lab.document("POST", json={})
        with lab.cluster.edit() as state:
            state.faults.peer_down = ["pve1", "pve2"]
        seen = await lab.document("POST", json={})
        assert seen["healthy"] is False
        assert seen["members"] == []
        assert seen["quorate"] is None
        html = await lab.page()
    assert "cannot connect to the node" in html  # refused, or reset while the API goes down
    assert "Last known nodes: pve1" in html


async def test_without_a_cluster(tmp_path: Path) -> None:
    """The page offers to connect one, and has nothing to check or to select."""
    async with open_parts_in(tmp_path, {}) as parts:
        lab = Lab(Cluster(tmp_path), parts)
        parts.monitoring.cluster_monitor.last = ClusterReport(at=now(), survey=None, failure="", checks=())
        html = await lab.page()
    assert "Create a cluster" in html
    assert re.findall(r'<form id="(.*?)"', html) == ["find-form", "connect-form", "plan-form"]


async def renew(parts: Parts) -> Operation:
    """A rollout of a cluster whose only host has joined it again, while its guests return."""
    host = await parts.provisioning.registry.register(
        HostDefinition(mac=Mac("02:00:00:00:00:02"), server_type="c", hostname="pve2"), "a test"
    )

    def write(db: Any) -> Operation:
        rollouts.start(db, [host.id], started_by="a test", restart_guests=False, window=None, at=now())
        return operations.decide(db, operations.open_(db, host, Kind.REBUILD, "a test", now()), Outcome.DONE)

    return await parts.store.write(write)


async def test_cancelling_the_return_of_guests_pauses_the_rollout(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """But not if the operation has ended."""
    async with open_parts_in(tmp_path, {}) as parts:
        operation = await renew(parts)

        async def cancel(*_: object) -> Operation:
            return operation

        lab = Lab(Cluster(tmp_path), parts)
        path = f"/api/operations/{operation.id}/cancel"
        with monkeypatch.context() as running:
            running.setattr(parts.operations, "cancel", cancel)
            assert (await lab.ask("POST", path)).status_code == 200
        assert f"cancelled operation {operation.id}" in paused(parts)
        await parts.updates.rollouts.resume("a test")
        await parts.store.write(
            lambda db: operations.close(db, operation.id, Outcome.DONE, UNEXPLAINED, now())
        )
        assert (await lab.ask("POST", path)).status_code == 409
        assert paused(parts) == ""


def paused(parts: Parts) -> str:
    assert parts.updates.rollouts.latest is not None
    return parts.updates.rollouts.latest.paused


async def test_a_rollout_ends_with_its_cluster(tmp_path: Path) -> None:
    """With another cluster, it would erase nodes of the former one."""
    async with open_parts_in(tmp_path, {}) as parts:
        operation = await renew(parts)
        assert operation.host_id is not None
        host_id = operation.host_id

        def create(db: Any) -> None:
            operations.close(db, operation.id, Outcome.DONE, UNEXPLAINED, now())
            parts.proxmox.access.plan(db, "homelab", host_id)

        await parts.store.write(create)
        await parts.provisioning.cluster_creator.forget("homelab", "a test")
        assert parts.updates.rollouts.latest is not None
        assert not parts.updates.rollouts.latest.active


async def test_a_paused_operation_shows_whether_its_host_is_online(tmp_path: Path) -> None:
    """It helps to decide whether the host has been installed since."""
    async with open_lab(tmp_path) as lab:
        for number in (2, 3):
            mac = Mac(default_mac(number))
            host = await lab.parts.provisioning.registry.register(
                HostDefinition(mac=mac, server_type="c", hostname=f"pve{number}"), "a test"
            )
            await lab.parts.app_state.change(
                lambda change, host=host: operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
            )
        await lab.parts.operations.pause("the database is old")
        assert "online in the cluster" not in await lab.page("/")
        await lab.document("POST", json={})
        assert (await lab.page("/")).count("it was online in the cluster.") == 1

"""The preflight checks in the API, with three simulated nodes over HTTPS and a real database."""

from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import trio
from attrs import define

from deploy.lab.cluster import Cluster
from deploy.lab.cluster.api.api_node import default_mac
from deploy.lab.cluster.state import Guest
from package.proxmox.served_cluster import NET, PASSWORD, served_cluster
from package.web.page_lab import register
from provd.config.provisioning import load_config
from provd.domain.activity import Activity
from provd.domain.cluster.cluster import Survey
from provd.domain.hosts import Host, HostOptions, Mac, Membership
from provd.domain.lifecycle import State
from provd.domain.text.secrets import Secret
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.node_reader import NodeReader
from provd.provisioning.preflight.restore_facts import RestorationReader
from provd.provisioning.preflight.run import run_checks
from provd.store import activity, operations
from provd.store.cluster import departures
from provd.store.database import now
from provd.web.app import create_app
from provd.wiring import open_parts

CONFIG = """
server: {{public_url: "http://127.0.0.1:8080", auth: off}}
pxe: {{enabled: false}}
proxmox:
  existing_node: {net}.1
  join_fingerprint: "{pin}"
  api_port: {port}
  installer_url: http://127.0.0.1/pve
credentials: {{root_password_hash: "$6$salt${hash}"{password}}}
"""
TYPES = """
server_types:
  compute: {display_name: Small, boot_disk: S6B0001, hostname_prefix: pve}
"""


@define
class World:
    parts: Parts
    cluster: Cluster

    async def post(self, path: str, body: dict[str, Any]) -> tuple[int, dict[str, Any]]:
        response = await create_app(self.parts).test_client().post(path, json=body)
        return response.status_code, await response.get_json()

    async def observe(self, host: Host, **body: Any) -> dict[str, Any]:
        status, view = await self.post(f"/api/hosts/{host.id}/rebuild?dry_run=true", body)
        assert status == 200, view
        return view

    async def rebuild(self, host: Host, **body: Any) -> tuple[int, dict[str, Any]]:
        return await self.post(f"/api/hosts/{host.id}/rebuild", body)

    def untouched(self, host: Host) -> bool:
        started = self.parts.store.read(operations.active)
        return not started and self.parts.app_state.host(host.id).state is State.REGISTERED

    def told(self, event: str) -> list[Activity]:
        return [
            line for line in self.parts.store.read(lambda db: activity.latest(db, 50)) if line.event == event
        ]

    async def register(self, name: str, options: HostOptions | None = None, number: int = 3) -> Host:
        node = self.cluster.read().nodes.get(name)
        mac = Mac.parse(default_mac(node.nodeid) if node else f"52:54:00:00:00:{number:02}")
        return await self.parts.provisioning.registry.register(
            HostDefinition(mac=mac, server_type="compute", hostname=name, options=options or HostOptions()),
            "a test",
        )


@asynccontextmanager
async def world(directory: Path, nodes: int = 3, *, standing: bool = True) -> AsyncIterator[World]:
    (directory / "password").write_text(PASSWORD.reveal())
    (directory / "password").chmod(0o600)
    (directory / "server-types.yaml").write_text(TYPES)
    async with served_cluster(directory, nodes) as cluster:
        text = CONFIG.format(
            net=NET,
            pin=cluster.fingerprint("pve1"),
            port=cluster.read().api_port,
            hash="x" * 86,
            password=", cluster_password_file: password" if standing else "",
        )
        (directory / "provisioning.yaml").write_text(text)
        config = load_config(directory / "provisioning.yaml", {"STATE_DIRECTORY": str(directory / "state")})
        async with open_parts(config, {}) as parts:
            yield World(parts, cluster)


@pytest.fixture
async def lab(tmp_path: Path) -> AsyncIterator[World]:
    async with world(tmp_path) as lab:
        yield lab


def of(view: dict[str, Any], name: str) -> dict[str, Any]:
    [check] = [check for check in view["checks"] if check["name"] == name]
    return dict(check)


async def test_a_preflight_changes_nothing(lab: World) -> None:
    """It returns the result and the evidence of every check."""
    host = await lab.register("pve9")
    view = await lab.observe(host)
    assert view["verdict"] == "warning"
    assert view["erases"] == ["S6B0001"]
    assert {"name", "result", "message", "evidence", "advice", "overridable"} <= view["checks"][0].keys()
    assert of(view, "cluster")["result"] == "ok"
    assert "3 of 4 votes" in of(view, "joining")["evidence"]
    assert lab.untouched(host)


async def test_a_node_with_guests_is_not_rebuilt(lab: World) -> None:
    """409 with the blocking checks. `force` needs the right hostname, else 422, and is logged."""
    with lab.cluster.edit() as state:
        state.guests.append(Guest(vmid=101, node="pve3"))
    host = await lab.register("pve3")
    view = await lab.observe(host)
    assert view["verdict"] == "blocked"
    assert view["overridable"] is True
    status, problem = await lab.rebuild(host)
    assert status == 409
    assert "guests" in problem["detail"]
    assert '`"force": "pve3"`. That discards VM 101' in problem["detail"]
    assert [check["name"] for check in problem["checks"]] == ["system", "guests"]  # It has no files to list.
    status, problem = await lab.rebuild(host, force="pve4")
    assert status == 422
    assert problem["field"] == "force"
    assert lab.untouched(host)
    shown = [check["name"] for check in (await lab.rebuild(host))[1]["checks"]]
    assert (await lab.rebuild(host, force="pve3", force_only=["ceph"]))[0] == 409
    status, started = await lab.rebuild(host, force="pve3", force_only=shown)
    assert status == 202
    [line] = lab.told("rebuild.overridden")
    assert line.operation_id == started["id"]
    assert line.level == "warning"
    assert "guests" in line.message
    departure = lab.parts.store.read(lambda db: departures.of(db, started["id"]))
    assert departure is not None
    assert departure.node == "pve3"
    assert departure.nodeid == 3
    assert departure.drain is False


async def test_some_checks_cannot_be_overridden(tmp_path: Path) -> None:
    """For example for the last node of a cluster."""
    async with world(tmp_path, nodes=1) as lab:
        host = await lab.register("pve1")
        view = await lab.observe(host)
        assert view["verdict"] == "blocked"
        assert view["overridable"] is False
        status, problem = await lab.rebuild(host, force="pve1")
        assert status == 409
        assert [check["name"] for check in problem["checks"]] == ["quorum"]
        assert "force" not in problem["detail"]
        assert lab.untouched(host)


async def test_an_inaccessible_cluster_is_unknown(lab: World) -> None:
    """A wrong password in the file blocks the rebuild. Entering the right one solves it."""
    set_passwords(lab, pve1="new", pve2="new", pve3="new")
    host = await lab.register("pve9")
    view = await lab.observe(host)
    assert view["verdict"] == "blocked"
    assert of(view, "cluster")["result"] == "unknown"
    assert "rejected the cluster's root password" in of(view, "cluster")["message"]
    status, problem = await lab.rebuild(host)
    assert status == 409
    assert "rejected the cluster's root password" in problem["detail"]
    assert (await lab.observe(host, cluster_password="new"))["verdict"] == "warning"
    assert lab.untouched(host)


def set_passwords(lab: World, **passwords: str) -> None:
    with lab.cluster.edit() as state:
        for name, password in passwords.items():
            state.nodes[name].root_password = password


@pytest.mark.parametrize(
    ("request_line", "body"),
    [
        ("POST rebuild?dry_run=true", {}),
        ("POST rebuild", {"force": "pve3"}),
        ("POST replace?dry_run=true", {}),
        ("POST replace", {"force": ["cluster"]}),
        ("POST wipe", {"hostname": "pve3", "force": True}),
        ("POST rejoin", {}),
        ("POST removal-check", {}),
        ("DELETE ?cluster=remove", {}),
    ],
)
async def test_a_refused_password_is_an_error_at_its_field(
    lab: World, request_line: str, body: dict[str, Any]
) -> None:
    host = await lab.register("pve3")
    method, rest = request_line.split()
    path = f"/api/hosts/{host.id}/{rest}".replace("/?", "?")
    client = create_app(lab.parts).test_client()
    response = await client.open(path, method=method, json={**body, "cluster_password": "wrong"})
    problem = await response.get_json()
    assert response.status_code == 422
    assert problem["field"] == "cluster_password"
    assert "rejected the cluster's root password" in problem["detail"]
    assert lab.untouched(host)


async def test_the_other_nodes_judge_a_password(lab: World) -> None:
    """One of them is enough. The host itself, or a node that is off, changes nothing."""
    host = await lab.register("pve3")
    await lab.observe(host)
    set_passwords(lab, pve2="of pve2", pve3="of pve3")
    assert of(await lab.observe(host, cluster_password="of pve2"), "cluster")["result"] == "ok"
    assert (await lab.rebuild(host, cluster_password="of pve3", force="pve3"))[0] == 422
    with lab.cluster.edit() as state:
        state.nodes["pve2"].online = False
    assert (await lab.rebuild(host, cluster_password="of pve3", force="pve3"))[0] == 422
    assert lab.untouched(host)


async def test_a_missing_password(tmp_path: Path) -> None:
    """A preflight reports it. A rebuild is rejected with the field."""
    async with world(tmp_path, standing=False) as lab:
        host = await lab.register("pve9")
        assert of(await lab.observe(host), "credentials")["result"] == "blocked"
        assert (
            of(await lab.observe(host, cluster_password=PASSWORD.reveal()), "credentials")["result"] == "ok"
        )
        status, problem = await lab.rebuild(host)
        assert status == 422
        assert problem["field"] == "cluster_password"
        assert lab.untouched(host)


async def test_a_standalone_host_may_be_a_node_until_the_cluster_answers(tmp_path: Path) -> None:
    async with world(tmp_path, standing=False) as lab:
        host = await lab.register("alone", HostOptions(cluster=Membership.NONE))
        assert of(await lab.observe(host), "machine")["result"] == "unknown"
        assert of(await lab.observe(host, cluster_password=PASSWORD.reveal()), "machine")["result"] == "ok"
        assert (await lab.rebuild(host, force="alone"))[0] == 202


async def test_the_retry_of_a_first_installation_is_no_rebuild(lab: World) -> None:
    host = await lab.register("pve9")
    _, started = await lab.rebuild(host)
    await lab.post(f"/api/operations/{started['id']}/cancel", {})
    assert lab.parts.app_state.host(host.id).state is State.FAILED
    assert (await lab.observe(host))["first_installation"]


async def test_a_busy_host(lab: World) -> None:
    """A preflight reports it too, and changes nothing."""
    host = await lab.register("pve9")
    status, started = await lab.rebuild(host)
    assert status == 202
    view = await lab.observe(host)
    assert f"installation {started['id']}" in of(view, "host")["message"]
    status, problem = await lab.rebuild(host, force="pve9")
    assert status == 409
    assert f"installation {started['id']}" in problem["detail"]


@pytest.mark.parametrize(
    ("query", "body", "field"),
    [
        ("?dry_run=yes", {}, "dry_run"),
        ("", {"drain": "yes"}, "drain"),
        ("", {"force": 7}, "force"),
        ("?dry_run=true", {"password": "x"}, "password"),
    ],
)
async def test_errors_name_the_field(lab: World, query: str, body: dict[str, Any], field: str) -> None:
    """Before any request to the cluster."""
    host = await lab.register("pve9")
    status, problem = await lab.post(f"/api/hosts/{host.id}/rebuild{query}", body)
    assert status == 422
    assert problem["field"] == field


async def test_a_node_that_hangs_times_out(lab: World, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its facts are unknown. The other checks are complete."""
    monkeypatch.setattr("provd.provisioning.preflight.collect.SEARCH_SECONDS", 0.1)
    host = await lab.register("pve9")
    parts = lab.parts

    async def hangs(
        password: Secret | None = None, *, avoid: Collection[str] = (), node_details: bool = True
    ) -> Survey:
        await trio.sleep_forever()

    async def unknown(name: str) -> None:
        await trio.lowlevel.checkpoint()

    preflight = Preflight(
        parts.config,
        parts.store,
        parts.server_types,
        hangs,
        unknown,
        lambda name: None,
        parts.provisioning.rebuild_starter.preflight.stop_facts_reader,
        parts.proxmox.access,
        parts.baremetal.protection,
        parts.baremetal.power,
        parts.provisioning.rebuild_starter.preflight.install_facts,
        RestorationReader(parts.config, parts.host_os.system_reader),
        parts.proxmox.node_machines,
        NodeReader(parts.proxmox.node_machines.admin, parts.proxmox.connection),
    )
    report = run_checks(await preflight.collect(host.id))
    assert [check.name for check in report.blockers] == ["cluster"]
    assert "no response within" in report.blockers[0].message
    assert len(report.checks) > 8


async def test_quorum_lost_during_a_join_is_a_warning(tmp_path: Path) -> None:
    """Otherwise it blocks the rebuild without override."""
    async with world(tmp_path, nodes=1) as lab:
        joining = await lab.register("pve8")
        host = await lab.register("pve9", number=9)
        status, started = await lab.rebuild(joining)
        assert status == 202
        lab.cluster.add_cluster_node("pve8", f"{NET}.8", online=False)
        assert not lab.cluster.read().quorate
        assert of(await lab.observe(host), "joining")["result"] == "blocked"
        assert await lab.parts.store.write(lambda db: departures.acquire_lock(db, started["id"], now()))
        joins = of(await lab.observe(host), "joining")
        assert joins["result"] == "warning"
        assert "pve8" in joins["message"]
        assert (await lab.rebuild(host))[0] == 202


async def test_a_dry_run_says_that_provd_changes_no_machine(parts):
    host = await register(parts, "pve1")
    parts.app_state.authority = SimpleNamespace(refusal="it has an older state")
    for kind in ("rebuild", "update", "restart", "replace"):
        response = (
            await create_app(parts).test_client().post(f"/api/hosts/{host.id}/{kind}?dry_run=true", json={})
        )
        blocking = [
            check["message"]
            for check in (await response.get_json())["checks"]
            if check["result"] == "blocked"
        ]
        assert "it has an older state." in blocking, kind

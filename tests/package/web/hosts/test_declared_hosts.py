"""Hosts that are defined in a file: export, plan, apply; and the inventory for Ansible."""

from typing import Any

from package.web.page_lab import get, host_in, register
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.store import hosts, operations
from provd.web.app import create_app

FULL = {
    "hostname": "pve1",
    "mac": "52:54:00:00:00:01",
    "server_type": "mirror",
    "serial": "G6TN1234",
    "protected": "has the only copy of the photos",
    "options": {
        "address": {"cidr": "192.0.2.21/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"},
        "filesystem": "zfs",
        "raid": "raid1",
        "disks": ["/dev/sda", "/dev/sdb"],
        "discovery": "boot-server",
        "cluster": "join",
        "links": ["198.51.100.21"],
        "nodeid": 7,
        "power": [{"driver": "ipmi", "address": "192.0.2.31", "username": "provd"}],
    },
}


async def apply(parts: Parts, *definitions: object, status: int = 200, query: str = "") -> dict[str, Any]:
    client = create_app(parts).test_client()
    response = await client.post(f"/api/hosts/apply?{query}", json={"hosts": definitions})
    assert response.status_code == status, await response.get_data(as_text=True)
    found: dict[str, Any] = await response.get_json()
    return found


async def export(parts: Parts) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = (await (await get(parts, "/api/hosts/export")).get_json())["hosts"]
    return found


async def test_export_can_be_applied_again(parts: Parts) -> None:
    """Nothing gets lost, and an unchanged file changes nothing."""
    await apply(parts, FULL, {"mac": "52:54:00:00:00:02", "server_type": "compute"})
    exported = await export(parts)
    assert exported == [FULL, {"hostname": "pve2", "mac": "52:54:00:00:00:02", "server_type": "compute"}]
    assert (await apply(parts, *exported))["changes"] == []


async def test_plan_changes_nothing_and_apply_does_what_it_shows(parts: Parts) -> None:
    await register(parts, "pve1", 1)
    await register(parts, "pve9", 9)
    before = await export(parts)
    changed = {**before[0], "server_type": "mirror", "options": {"timezone": "Europe/Berlin"}}
    new = {"mac": "52:54:00:00:00:03", "server_type": "compute"}
    plan = await apply(parts, changed, new, query="dry_run=true")
    assert await export(parts) == before
    assert plan["unlisted"] == ["pve9"]
    assert [(change["hostname"], change["is_new"]) for change in plan["changes"]] == [
        ("pve1", False),
        ("pve2", True),
    ]
    assert plan["changes"][0]["fields"] == [
        {"name": "server_type", "before": "compute", "after": "mirror"},
        {"name": "options.timezone", "before": None, "after": "Europe/Berlin"},
    ]

    await register(parts, "pve2", 2)  # takes the name that the plan has shown
    refused = await apply(parts, changed, new, query=f"plan={plan['plan']}", status=409)
    assert "have changed since the plan" in refused["detail"]
    assert len(await export(parts)) == 3

    plan = await apply(parts, changed, new, query="dry_run=true")
    assert await apply(parts, changed, new, query=f"plan={plan['plan']}") == plan
    assert [host["hostname"] for host in await export(parts)] == ["pve1", "pve2", "pve3", "pve9"]
    assert parts.store.read(operations.active) == []


async def test_one_impossible_change_prevents_all(parts: Parts) -> None:
    """The plan names each of them, and `apply` too."""
    busy = await host_in(parts, State.INSTALLING, "pve1", 1)
    await register(parts, "pve2", 2)
    impossible = [
        {"mac": "52:54:00:00:00:01", "server_type": "mirror"},
        {"mac": "52:54:00:00:00:02", "server_type": "compute", "hostname": "renamed"},
        {"mac": "52:54:00:00:00:03", "server_type": "compute", "hostname": "pve2"},
        {"mac": "52:54:00:00:00:04", "server_type": "unknown"},
    ]
    possible = {"mac": "52:54:00:00:00:05", "server_type": "compute"}
    before = await export(parts)
    plan = await apply(parts, *impossible, possible, query="dry_run=true")
    problems = [change["problem"] for change in plan["changes"]]
    for problem, expected in zip(problems, ["busy", "renamed", "belongs to", "not found", ""], strict=True):
        assert expected in problem
    refused = await apply(parts, *impossible, possible, status=409)
    assert all(problem in refused["detail"] for problem in problems)
    assert await export(parts) == before
    assert parts.store.read(lambda db: hosts.get(db, busy.id)) == busy


async def test_file_without_protection_keeps_it(parts: Parts) -> None:
    await apply(parts, FULL)
    await apply(parts, {name: value for name, value in FULL.items() if name not in ("protected", "serial")})
    assert await export(parts) == [FULL]


async def test_ansible_inventory_groups_hosts(parts: Parts) -> None:
    await apply(parts, FULL)
    inventory = await (await get(parts, "/api/hosts/ansible-inventory")).get_json()
    assert inventory["_meta"]["hostvars"]["pve1"]["ansible_host"] == "192.0.2.21"
    assert inventory["server_type_mirror"] == inventory["state_registered"] == {"hosts": ["pve1"]}

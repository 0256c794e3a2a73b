"""Hosts that are defined in a file: export, plan, apply; and the inventory for Ansible."""

import json
from typing import Any
from unittest.mock import ANY

import pytest

from package.web.page_lab import get, host_in, register
from provd.domain.hosts import HostId, Mac
from provd.domain.lifecycle import State
from provd.domain.provisioning.layout import Layout
from provd.parts import Parts
from provd.store import hosts, operations
from provd.store.database import now
from provd.store.host_options import options_from_json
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
    for problem, expected in zip(
        problems, ["busy", "renamed", "is called pve2", "no server type", ""], strict=True
    ):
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


# --- what provd has learned ---

BARE = {"hostname": "pve1", "mac": "52:54:00:00:00:01", "server_type": "compute"}
OTHER_ADDRESS = {"cidr": "192.0.2.99/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"}
LEARNED = {name: FULL["options"][name] for name in ("address", "filesystem", "raid", "disks")}


async def options(parts: Parts) -> dict[str, Any]:
    found: dict[str, Any] = (await (await get(parts, "/api/hosts/1")).get_json())["options"]
    return found


async def learn(parts: Parts, **values: object) -> None:
    """Change the options of the first host as an operation does."""
    changed = options_from_json(json.dumps(await options(parts) | values))
    await parts.store.write(lambda db: hosts.set_options(db, HostId(1), changed))


async def send(parts: Parts, method: str, path: str, body: object) -> dict[str, Any]:
    response = await create_app(parts).test_client().open(f"/api/hosts/1{path}", method=method, json=body)
    assert response.status_code == 200, await response.get_data(as_text=True)
    found: dict[str, Any] = await response.get_json()
    return found


async def test_learned_options_outlast_files_and_patches(parts: Parts) -> None:
    await apply(parts, BARE)
    learned = LEARNED | {"profile": {"ntp": ["ntp.example"]}, "power": [{"driver": "wake-on-lan"}]}
    await learn(parts, **learned)
    assert (await apply(parts, BARE))["changes"] == []
    await send(parts, "PATCH", "", {"options": await options(parts)})
    assert await export(parts) == [BARE | {"learned": learned}]

    [change] = (await apply(parts, BARE | {"options": {"profile": {"microcode": True}}}))["changes"]
    assert [field["name"] for field in change["fields"]] == ["options.profile.microcode"]
    await send(parts, "PATCH", "", {"options": {}})
    assert await options(parts) == LEARNED


async def test_an_export_does_not_undo_a_later_move(parts: Parts) -> None:
    """Whether provd had learned the old disk, or the owner had named it."""
    await apply(parts, BARE)
    await learn(parts, disks=["OLD1"])
    [exported] = await export(parts)
    await learn(parts, disks=["NEW1"])
    plan = await apply(parts, exported)
    assert plan == {"plan": ANY, "changes": [], "unlisted": [], "notes": [ANY], "next_steps": []}

    named = BARE | {"options": {"disks": ["NEW1"]}}
    assert (await apply(parts, named))["changes"] == []
    await learn(parts, disks=["NEW2"])
    plan = await apply(parts, named)
    assert plan["changes"] == []
    assert "pve1 keeps the option `disks`" in plan["notes"][0]
    assert "`provd host edit pve1`" in plan["notes"][0]
    assert (await apply(parts, BARE))["notes"] == []
    assert await export(parts) == [BARE | {"learned": {"disks": ["NEW2"]}}]
    await send(parts, "POST", "/edit", {"disks": ["NEW1"]})
    assert await options(parts) == {"disks": ["NEW1"]}


async def test_the_advice_for_a_replaced_option_works(parts: Parts) -> None:
    named = BARE | {"options": {"timezone": "UTC"}}
    await apply(parts, named)
    await learn(parts, timezone="Europe/Berlin")
    assert "apply the file once without that option" in (await apply(parts, named))["notes"][0]
    await apply(parts, BARE)
    assert (await apply(parts, named))["notes"] == []
    assert await options(parts) == {"timezone": "UTC"}


async def test_an_edit_under_learned_is_not_dropped_in_silence(parts: Parts) -> None:
    await apply(parts, BARE | {"learned": LEARNED})
    [note] = (await apply(parts, BARE | {"learned": LEARNED | {"address": OTHER_ADDRESS}}))["notes"]
    assert "does not have the `address` under `learned`" in note
    followed = BARE | {"learned": LEARNED, "options": {"address": OTHER_ADDRESS}}
    assert (await apply(parts, followed))["notes"] == []
    assert (await options(parts))["address"] == OTHER_ADDRESS


@pytest.mark.parametrize("is_seen", [True, False])
async def test_a_file_without_an_address_never_asks_to_move_a_node(parts: Parts, is_seen: bool) -> None:
    """The owner has moved the node by hand, and has told provd with an edit."""
    host_id = HostId(1)
    await apply(parts, BARE | {"learned": LEARNED})
    await parts.store.write(lambda db: hosts.set_state(db, host_id, State.READY, now()))
    await send(parts, "POST", "/edit", {"address": OTHER_ADDRESS})
    if is_seen:
        await parts.store.write(lambda db: hosts.use_address(db, host_id, now()))
    await apply(parts, BARE)
    assert (await options(parts))["address"] == OTHER_ADDRESS
    assert (parts.app_state.host(host_id).address_used_at is not None) is is_seen


async def test_an_entry_without_a_name_follows_its_node_to_another_machine(parts: Parts) -> None:
    nameless = {name: BARE[name] for name in ("mac", "server_type")}
    moved = nameless | {"mac": "02:00:00:00:77:01"}
    await apply(parts, nameless)
    await parts.store.write(lambda db: hosts.set_machine(db, HostId(1), Mac(moved["mac"])))
    plan = await apply(parts, nameless)
    assert (plan["changes"], len(plan["notes"])) == ([], 1)
    await apply(parts, nameless, moved)
    assert len(await export(parts)) == 2


@pytest.mark.parametrize(
    ("named", "gone"),
    [
        ({"address": OTHER_ADDRESS}, ()),
        ({"dhcp": True}, ("address",)),
        ({"disks": ["NEW1", "NEW2"]}, ()),
        ({"disks": ["NEW1"], "filesystem": "ext4"}, ("raid",)),
    ],
)
async def test_the_owner_beats_provd_also_after_the_file_is_reverted(
    parts: Parts, named: dict[str, object], gone: tuple[str, ...]
) -> None:
    await apply(parts, BARE)
    await learn(parts, **LEARNED)
    await apply(parts, BARE | {"options": named})
    chosen = {name: LEARNED[name] for name in LEARNED if name not in gone} | named
    assert await options(parts) == chosen
    assert (await apply(parts, BARE))["changes"] == []
    assert await options(parts) == chosen


async def test_only_an_edit_gives_up_the_disks_with_their_file_system(parts: Parts) -> None:
    await apply(parts, BARE | {"options": LEARNED})
    assert (await apply(parts, BARE))["changes"] == []
    assert await options(parts) == LEARNED
    await send(parts, "POST", "/edit", {"disks": []})
    assert await options(parts) == {"address": LEARNED["address"]}


async def test_another_provd_learns_from_the_export(parts: Parts) -> None:
    definition = BARE | {"options": {"timezone": "UTC"}, "learned": LEARNED}
    await apply(parts, definition)
    assert await export(parts) == [definition]


async def test_a_host_that_is_there_already_learns_what_it_lacks(parts: Parts) -> None:
    await apply(parts, BARE)
    await learn(parts, disks=["OWN1"])
    await apply(parts, BARE | {"learned": LEARNED | {"power": [{"driver": "wake-on-lan"}]}})
    expected = {"address": LEARNED["address"], "disks": ["OWN1"], "power": [{"driver": "wake-on-lan"}]}
    assert await options(parts) == expected


@pytest.mark.parametrize(("found", "is_taken"), [(("/dev/sdb", "/dev/sda"), True), (("NEW1", "NEW2"), False)])
async def test_an_imported_node_learns_its_mirror_if_it_still_has_it(parts, found, is_taken):
    await apply(parts, BARE)
    layout = Layout(filesystem="zfs", raid="raid1", disks=found)
    await parts.store.write(lambda db: hosts.set_layout(db, HostId(1), layout))
    await apply(parts, BARE | {"learned": LEARNED})
    assert await options(parts) == (LEARNED if is_taken else {"address": LEARNED["address"]})


@pytest.mark.parametrize("learned", [{}, {"disks": ["OLD1"]}])
async def test_an_unchanged_file_keeps_the_disk_that_an_edit_has_chosen(parts, learned):
    await apply(parts, BARE | {"learned": learned})
    await send(parts, "POST", "/edit", {"disks": ["NEW1"]})
    plan = await apply(parts, BARE)
    assert (plan["changes"], plan["notes"], await options(parts)) == ([], [], {"disks": ["NEW1"]})
    host = parts.app_state.host(HostId(1))
    assert (host.declared.disks, host.learned.disks) == (None, ("NEW1",))  # So it gives up no data.


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ({"profile": {"variables": {"RACK": "a"}}}, "provd host apply-profile pve1"),
        ({"timezone": "UTC"}, "at the next installation of pve1."),
        ({"discovery": "off"}, ""),
    ],
)
async def test_the_next_step_fits_the_change(parts, changed, expected):
    assert (await apply(parts, BARE))["next_steps"] == ["To install pve1: provd host install pve1"]
    await parts.store.write(lambda db: hosts.set_state(db, HostId(1), State.READY, now()))
    steps = (await apply(parts, BARE | {"options": changed}))["next_steps"]
    assert [step.endswith(expected) for step in steps] == [True] * bool(expected)


async def test_a_removal_says_that_the_protection_ends(parts):
    await apply(parts, FULL)
    [warning] = (await send(parts, "POST", "/removal-check", {"keep": True}))["forgets"]
    assert "pve1 is protected (has the only copy of the photos)" in warning
    await parts.provisioning.registry.remove(HostId(1), "anna")
    [newest] = (await (await get(parts, "/api/activity?limit=1")).get_json())["activity"]
    assert newest["level"] == "warning"
    assert "Its protection has ended" in newest["message"]


async def test_dhcp_and_an_address_exclude_each_other(parts: Parts) -> None:
    await apply(parts, BARE | {"options": {"dhcp": True, "address": OTHER_ADDRESS}}, status=422)


async def test_another_type_gives_its_range_or_says_why_not(parts: Parts) -> None:
    pool = {"first": "192.0.2.51/24", "last": "192.0.2.59", "gateway": "192.0.2.1", "dns": "192.0.2.1"}
    values = {"display_name": "Rack", "boot_disk": "/dev/sda", "hostname_prefix": "r", "addresses": pool}
    await parts.admin.settings.change({"server_types.rack": values}, by="a test")
    await apply(parts, BARE)
    edited = await send(parts, "POST", "/edit", {"server_type": "rack"})
    assert (edited["options"]["address"]["cidr"], edited["notes"]) == ("192.0.2.51/24", [])
    await apply(parts, BARE)
    assert await options(parts) == {}

    await learn(parts, address=OTHER_ADDRESS)
    [note] = (await apply(parts, BARE | {"server_type": "rack"}, query="dry_run=true"))["notes"]
    assert "pve1 keeps 192.0.2.99, which is outside the range of the server type rack" in note
    assert (await send(parts, "POST", "/edit", {"server_type": "rack"}))["notes"] == [note]


@pytest.mark.parametrize("disks", [["/dev/sda"], ["/dev/sda", "/dev/sdb"]])
async def test_an_imported_node_keeps_its_disk_unless_its_type_needs_several(
    parts: Parts, disks: list[str]
) -> None:
    values = {"display_name": "Rack", "boot_disk": "/dev/sda", "hostname_prefix": "r"}
    rack = values | {"filesystem": "zfs", "disks": disks, "raid": f"raid{len(disks) - 1}"}
    await parts.admin.settings.change(
        {"server_types.rack": rack, "server_types.imported": values}, by="a test"
    )
    imported = BARE | {"server_type": "imported", "learned": {"disks": ["OWN1"]}}
    await apply(parts, imported)
    await parts.store.write(lambda db: hosts.set_state(db, HostId(1), State.READY, now()))
    edited = await send(parts, "POST", "/edit", {"server_type": "rack"})
    if len(disks) == 1:
        assert (edited["options"], edited["notes"]) == ({"disks": ["OWN1"]}, [])
    else:
        assert edited["options"] == {}
        assert "instead of OWN1" in edited["notes"][0]
        await apply(parts, imported)
        for _ in range(2):
            await apply(parts, imported | {"server_type": "rack"})
            assert await options(parts) == {}

"""File system, mirror and address of an inspected machine, by command and API."""

import re
import shlex
from functools import partial

import pytest
import trio
from attrs import evolve

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.machine.hardware import Disk
from provd.domain.provisioning.local_storage import LOCAL_STORAGES
from scenarios.cluster.clusters import cluster_with
from support.daemon.command import provd
from support.daemon.new_machine import (
    add_type,
    inspect,
    inspect_beside_a_mirror,
    inspect_beside_a_qdevice,
    wipes,
)
from support.daemon.world import Json, World, node_ip, open_world

MIRROR = {"filesystem": "zfs", "raid": "raid1"}


async def system_options(world: World, host: Json) -> tuple[str | None, str | None]:
    options = (await world.host(host))["options"]
    return options.get("filesystem"), options.get("raid")


async def test_the_proposed_command_installs_a_mirror_like_the_members(world: World) -> None:
    await world.start()
    machine, host = await inspect_beside_a_mirror(world)
    shown = await provd("host", "inspect", "new", "--show", config=world.lab.configuration)
    command = shown.err.partition("To install it as proposed: provd ")[2].strip()
    assert command == "host install new --filesystem zfs --raid raid1 --disk S6B0NX1 --disk S6B0NX2"

    asked = await provd(*shlex.split(command), config=world.lab.configuration)
    plan, _, question = " ".join(asked.err.split()).rpartition("This erases")
    assert "ZFS mirror on 2 disks" in plan, plan
    assert "0 checks passed" not in plan
    assert [f"S6B0NX{n}" in question for n in range(4)] == [False, True, True, False]

    done = await provd(*shlex.split(command), "--yes", "--wait", config=world.lab.configuration)
    assert done.status == 0, done
    assert wipes(machine) == [0, 1, 1, 0]
    assert await system_options(world, host) == ("zfs", "raid1")


async def test_the_proposal_changes_nothing_for_a_command_without_the_new_flags(world: World) -> None:
    await world.start()
    machine, host = await inspect_beside_a_mirror(world)
    done = await provd("host", "install", "new", "--yes", "--wait", config=world.lab.configuration)
    assert done.status == 0, done
    assert "The other nodes use zfs on redundant disks" in done.err
    assert wipes(machine) == [0, 1, 0, 0]
    assert await system_options(world, host) == (None, None)


async def test_wrong_choices_are_shown_before_the_start(world: World) -> None:
    await world.start()
    machine, host = await inspect_beside_a_mirror(world)
    path = f"/api/hosts/{host['id']}"
    found = await world.call("GET", f"{path}/inspection")
    request = {"inspection": found["operation_id"], "hostname": "new", "disks": ["S6B0NX1"]}

    async def warnings(**more: object) -> str:
        report = await world.call("POST", f"{path}/install?dry_run=true", request | more)
        return " ".join(check["message"] for check in report["checks"])

    lease = found["address"]
    assert "outside" not in await warnings(address=lease)
    wider = {"cidr": "127.77.1.2/8", "gateway": "127.78.0.1"}
    assert "The gateway 127.78.0.1 is outside" in await warnings(address=lease | wider)
    own = {"address": lease | {"cidr": "127.0.0.1/8"}, "force": "new"}
    for query in ("?dry_run=true", ""):
        refusal = await world.call("POST", f"{path}/install{query}", request | own, expect=422)
        assert "127.0.0.1 is the address of provd" in refusal["detail"]
    elsewhere = ("--address", "127.78.0.5/24", "--gateway", "127.78.0.1")
    asked = await provd("host", "install", "new", *elsewhere, config=world.lab.configuration)
    assert "address 127.78.0.5 and the gateway 127.78.0.1 are outside 127.77.1.0/24" in " ".join(
        asked.err.split()
    )

    unequal = MIRROR | {"disks": ["S6B0NX1", "S6B0NX3"]}
    assert "sizes differ by more than 10%" in await warnings(**unequal)
    await world.call("POST", f"{path}/install", request | unequal, expect=409)
    # The command asks no question to which yes would be refused.
    for words, status, reason in (
        (("--name", "pve1"), 2, "another machine is called pve1"),
        (("--filesystem", "zfs", "--raid", "raid1"), 3, "needs at least 2 disks"),
        (("--disk", "/dev/nvme1n1"), 2, "no disk has the key /dev/nvme1n1"),
    ):
        refused = await provd("host", "install", "new", *words, config=world.lab.configuration)
        said = " ".join(refused.err.lower().split())
        assert refused.status == status, said
        assert reason in said, said
        assert "continue?" not in said, said
    stripe = {"filesystem": "zfs", "disks": ["S6B0NX1", "S6B0NX2"]}
    twice = MIRROR | {"disks": ["S6B0NX1", "S6B0NX1"]}
    for wrong in (MIRROR, stripe, twice, {"raid": "raid1"}, {"filesystem": "ntfs"}):
        await world.call("POST", f"{path}/install", request | wrong, expect=422)
    assert wipes(machine) == [0] * 4
    assert await system_options(world, host) == (None, None)

    # The configured file system is not saved with the host.
    await world.call("POST", f"{path}/install", request | {"filesystem": "ext4"}, expect=202)
    assert await system_options(world, host) == (None, None)


async def test_a_configured_file_system_comes_before_that_of_the_nodes(world: World) -> None:
    await world.start()
    _, host = await inspect_beside_a_mirror(world)
    await world.call("PATCH", f"/api/hosts/{host['id']}", {"options": {"filesystem": "xfs"}})
    proposal = (await world.call("GET", f"/api/hosts/{host['id']}/inspection"))["proposal"]
    assert proposal["system"]["label"] == "xfs on one disk"
    assert proposal["disks"] == ["S6B0NX1"]


async def test_the_type_decides_and_the_same_file_changes_nothing(tmp_path) -> None:
    """From the export, through the installation and a rebuild, to the apply."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, _, _):
        disks = [
            Disk(name=name, size=1 << 40, serial=f"DISK{name}", model="Lab SSD")
            for name in ("nvme0n1", "sda")
        ]
        machine = world.machine(4, disks=tuple(disks))
        host = await inspect(world, machine, server_type=await add_type(world, "sata", boot_disk="/dev/sda"))

        async def run(*words: str) -> str:
            ended = await provd(*words, config=world.lab.configuration)
            assert ended.status == 0, ended
            return " ".join((ended.out + ended.err).split())

        file = str(tmp_path / "hosts.yaml")
        await run("export", file)
        said = await run("host", "install", "new", "--yes", "--wait")
        assert "server type sata: disk DISKsda" in said
        assert f"inspection: address {machine.ip}/24" in said
        assert (machine.wipes("nvme0n1"), machine.wipes("sda")) == (0, 1)
        options = (await world.host(host))["options"]
        assert set(options) == {"address", "disks"}

        assert "All hosts are as defined" in await run("apply", file)
        said = await run("host", "rebuild", "new", "--yes", "--wait")
        assert f"learned by provd: address {machine.ip}/24; disk DISKsda" in said
        assert "All hosts are as defined" in await run("apply", file, "--dry-run")
        assert (await world.host(host))["options"] == options


async def test_a_node_keeps_its_lease_unless_the_owner_asks_for_dhcp(tmp_path) -> None:
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        path = f"/api/hosts/{host['id']}"

        async def address() -> tuple[str, str]:
            row = (await world.call("POST", f"{path}/rebuild?dry_run=true", {}))["plan"][0]
            return row["value"], row["source"]

        assert await address() == (f"{machine.ip}/24", "as installed")
        await world.call("POST", f"{path}/edit", {"dhcp": True})
        assert await address() == ("from DHCP", "host option")


async def test_a_fourth_node_beside_a_qdevice_needs_consent(tmp_path) -> None:
    async with open_world(tmp_path, nodes=1, trusted=True) as world:
        await world.start()
        machine, _ = await inspect_beside_a_qdevice(world)
        command = ("host", "install", "new", "--yes", "--wait")
        refused = await provd(*command, config=world.lab.configuration)
        assert refused.status == 3
        assert "--accept-untested qdevice" in " ".join(refused.err.split())
        assert machine.wipes() == 0
        forced = await provd(*command[:3], "--force", config=world.lab.configuration)
        assert "Continue?" in forced.err

        done = await provd(*command, "--accept-untested", "qdevice", config=world.lab.configuration)
        assert done.status == 0, done
        assert world.cluster.read().nodes["new"].qdevice


async def test_the_checks_are_about_the_new_name(tmp_path) -> None:
    """A node has joined under the name that the host had at its inspection."""
    async with open_world(tmp_path, nodes=1, trusted=True) as world:
        await world.start()
        await inspect(world, world.machine(4))
        world.cluster.add_cluster_node("new", node_ip(2), root_password=world.password)
        await world.node_up("new")
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=102, node="new"))
        asked = await provd("host", "install", "new", "--name", "pve9", config=world.lab.configuration)
        assert "of pve9. Continue?" in asked.err, asked.err
        assert "102" not in asked.err, asked.err


async def test_a_node_with_another_file_system_gets_its_storage(world: World) -> None:
    with world.cluster.edit() as state:
        state.storages.append(Storage(storage="local-lvm", type="lvmthin"))
    await world.start()
    await inspect(world, machine := world.machine(2))
    command = ("host", "install", "new", "--filesystem", "zfs", "--yes", "--wait")
    done = await provd(*command, config=world.lab.configuration)
    said = " ".join((done.err + done.out).split())
    assert done.status == 0, said
    assert "provd gives new the storage local-zfs" in said, said

    def nodes() -> dict[str, list[str]]:
        return {storage.storage: storage.nodes for storage in world.cluster.read().storages}

    assert nodes() == {"local": [], "local-lvm": [], "local-zfs": ["new"]}
    in_plan, *afterwards = re.findall("`pvesm (set .*?)`", said)
    assert set(afterwards) == {in_plan}
    await trio.run_process([machine.root / "usr/local/bin/pvesm", *in_plan.split()])
    assert nodes()["local-lvm"] == ["pve1"]


async def test_a_node_gets_the_installers_thin_pool_beside_another_one(world: World) -> None:
    with world.cluster.edit() as state:
        state.storages[0].content = "iso,backup"
        options = {"vgname": "pve", "thinpool": "vms"}
        state.storages.append(
            Storage(storage="vms", type="lvmthin", content="vm-vol,ct-vol", options=options)
        )
    await world.start()
    await inspect(world, world.machine(2))
    done = await provd("host", "install", "new", "--yes", "--wait", config=world.lab.configuration)
    said = " ".join((done.err + done.out).split())
    assert done.status == 0, said
    added = world.cluster.read().storages[-1]
    assert (added.storage, added.nodes) == ("local-lvm", ["new"])
    assert "new has no vms. To take it away from that node, run `pvesm set vms --nodes pve1`" in said


@pytest.mark.parametrize(("pools", "added"), [("pve/vms", []), ("pve/vms\npve/data", ["local-lvm"])])
async def test_a_thin_pool_that_the_owners_script_has_made_counts(world: World, pools, added) -> None:
    with world.cluster.edit() as state:
        state.storages.append(
            Storage(storage="vms", type="lvmthin", options={"vgname": "pve", "thinpool": "vms"})
        )
    await world.start()
    machine = world.machine(2)
    (machine.directory / "thin-pools").write_text(f"{pools}\n")
    _, over = await world.whole_rebuild(machine)
    assert (over["outcome"], over["detail"]) == ("done", "")
    assert [storage.storage for storage in world.cluster.read().storages[2:]] == added
    assert not any("pvesm set" in message for message in await world.messages(over))


@pytest.mark.simulated
async def test_a_storage_that_cannot_be_added_is_unfinished_until_a_repair(tmp_path, monkeypatch) -> None:
    async with open_world(tmp_path, trusted=True) as world:
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="local-lvm", type="lvmthin", nodes=["pve1"]))
        await world.start()
        with monkeypatch.context() as patch:
            patch.setitem(LOCAL_STORAGES, "lvm", evolve(LOCAL_STORAGES["lvm"], probe="false"))
            host, _ = await world.whole_rebuild(world.machine(2))
        path = f"/api/hosts/{host['id']}"
        name = host["hostname"]
        [step] = (await world.call("GET", f"{path}/leftovers"))["leftovers"]
        assert f"`pvesm set local-lvm --nodes {name},pve1`" in step["message"]

        repair = await world.until_over(await world.call("POST", f"{path}/repair", expect=202))
        assert repair["outcome"] == "done"
        assert world.cluster.read().storages[-1].nodes == [name, "pve1"]


async def test_the_advice_leads_a_small_machine_with_an_emmc_to_its_installation(world: World) -> None:
    await world.start()
    emmc = Disk(name="mmcblk0", size=64 << 30, serial="0x1234", model="eMMC")
    machine = world.machine(2, disks=(emmc,))
    host = await inspect(world, machine, server_type=await add_type(world, "any"))

    async def run(command: str) -> tuple[int, str]:
        ended = await provd(*command.split(), config=world.lab.configuration)
        return ended.status, " ".join((ended.out + ended.err).split())

    _, said = await run("host inspect new --show")
    assert "blank (the installer" in said
    assert "needs an SSD" in said
    assert "ext4" not in said
    assert "needs an SSD" in (await world.client.get(f"/hosts/{host['id']}/add")).text
    status, said = await run("host install new --yes")
    assert status == 3
    assert "needs an SSD" in said
    assert "--disk" not in said

    await world.power_off(machine)
    ssd = Disk(name="sda", size=1 << 40, serial="SSD1", model="Lab SSD")
    machine.hardware = evolve(machine.hardware, disks=(emmc, ssd), memory=4 << 30)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(run, re.findall("`provd (.*?)`", said)[0])
        inspection = partial(world.call, "GET", f"/api/hosts/{host['id']}/inspection")
        await world.when(inspection, lambda found: found["outcome"] is None)
        world.power_on(machine)

    status, said = await run("host install new --yes --disk 0x1234")
    assert status == 3, said
    assert "another disk" in said, said
    assert re.findall("boot_disk|host rebuild|force", said) == [], said
    status, said = await run("host install new --yes")
    assert status == 3
    assert "To install it anyway, use --force." in said
    assert '"force"' not in said
    assert (await run("host install new --yes --force"))[0] == 0

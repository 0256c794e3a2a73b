"""Profiles as owners write them: scripts that reboot, secrets, added cards, pools and old package names."""

import html
from functools import partial

import pytest
import trio
from attrs import evolve

from deploy.lab.cluster.state import Storage
from deploy.lab.machine.data_disks import pool_on
from deploy.lab.machine.hardware import Disk, PciFunction, gpu_node
from provd.domain.activity import Event
from support.daemon.command import provd
from support.daemon.world import open_world

pytestmark = pytest.mark.simulated

TOWER = gpu_node("02:00:00:00:01:01", "127.77.1.1")


def write_script(world, text):
    (world.lab.directory / "scripts").mkdir(exist_ok=True)
    (world.lab.directory / "scripts/setup.sh").write_text(f"#!/bin/sh\necho started\n{text}\n")


async def change(world, host, **profile):
    options = (await world.host(host))["options"] | {"profile": profile}
    await world.call("PATCH", f"/api/hosts/{host['id']}", {"options": options})


async def take(world, host, action="apply-profile"):
    return await world.until_over(
        await world.call("POST", f"/api/hosts/{host['id']}/{action}", {}, expect=202)
    )


async def page(world, path):
    return " ".join(html.unescape((await world.client.get(path)).raise_for_status().text).split())


async def test_one_request_starts_a_script_once(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        write_script(world, "reboot; sleep 5")
        await world.start()
        machine = world.machine()
        host = await world.register(machine, options={"profile": {"script": "setup.sh"}})
        operation = await world.rebuild(host)
        world.power_on(machine)
        log = machine.root / "var/log/provd-script.log"

        [step] = (await world.until_over(operation))["unfinished_steps"]
        assert "must not reboot the node" in str(step)
        assert log.read_text() == "started\n"

        write_script(world, "sleep 60")
        again = await world.call("POST", f"/api/hosts/{host['id']}/apply-profile", {}, expect=202)
        await world.reported(again, Event.PROFILE_STARTED, "script")
        await world.when(lambda: trio.to_thread.run_sync(log.read_text), lambda text: text.count("\n") == 2)
        await world.restart_killed()
        assert (await world.until_over(again))["outcome"] == "done"
        assert log.read_text() == "started\n" * 2


async def test_secrets_reach_only_a_confirmed_machine_and_administrators(tmp_path):
    async with open_world(tmp_path, trusted=True) as world:
        write_script(world, 'echo "$PROVD_VAR_KEY"')
        world.configure(lambda document: document.update(identity="confirm"))
        await world.start()
        machine = world.machine()
        options = {"cluster": "none", "profile": {"script": "setup.sh", "variables": {"KEY": "hunter2"}}}
        host = await world.register(machine, serial=None, options=options)
        subscribed = {"profile": {"subscription_key": "pve2c-0123456789"}}
        await world.register(world.machine(2), options=subscribed)
        path = f"/api/hosts/{host['id']}"
        token = await world.call("POST", "/api/tokens", {"name": "ci", "role": "operate"}, expect=201)
        as_operator = partial(world.client.request, headers={"Authorization": f"Bearer {token['token']}"})

        for shown in (path, "/api/hosts", "/api/hosts/export"):
            assert "hunter2" in (await world.client.get(shown)).text
        for shown in (path, "/api/hosts", "/api/hosts/export", "/", f"/hosts/{host['id']}"):
            text = (await as_operator("GET", shown)).raise_for_status().text
            assert not any(secret in text for secret in ("hunter2", "pve2c-0123456789"))
        hidden = (await as_operator("GET", path)).json()["options"]
        exported = (await as_operator("GET", "/api/hosts/export")).json()
        assert (await as_operator("POST", "/api/hosts/apply", json=exported)).json()["changes"] == []
        (await as_operator("PATCH", path, json={"options": hidden | {"keyboard": "de"}})).raise_for_status()
        exported["hosts"][0]["options"]["profile"]["variables"] = {"KEY": "other"}
        plan = await as_operator("POST", "/api/hosts/apply?dry_run=true", json=exported)
        assert ("other" in plan.text, "hunter2" in plan.text) == (True, False)
        copy = {"mac": "02:00:00:00:09:09", "server_type": "nuc", "options": hidden}
        assert "Enter its value" in (await as_operator("POST", "/api/hosts", json=copy)).text

        checks = (await world.call("POST", f"{path}/rebuild?dry_run=true"))["checks"]
        assert any("before it gets the script" in check["message"] for check in checks)
        operation = await world.rebuild(host)
        world.power_on(machine)
        await world.reported(operation, Event.HOST_MACHINE_NEW, "waiting for confirmation")
        await trio.sleep(60)
        assert not (machine.root / "var/log/provd-script.log").exists()
        [waiting] = (await world.call("GET", "/api/machines"))["machines"]
        await world.call("POST", f"{path}/machine", {"key": waiting["key"]})
        assert (await world.until_over(operation))["outcome"] == "done"
        assert (machine.root / "var/log/provd-script.log").read_text() == "started\nhunter2\n"


async def test_a_node_keeps_its_network_and_says_what_it_lacks(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        with world.cluster.edit() as state:
            state.faults.only_nfs4 = ["192.168.1.5"]
        await world.start()
        command = partial(provd, config=world.lab.configuration, COLUMNS="400")
        sas = PciFunction("0000:05:00.0", "010700", "1000:0087", "mpt3sas")
        machine = world.machine(hardware=evolve(TOWER, controllers=(sas,)))
        host = await world.register(machine, server_type="gpu-node")
        operation = await world.rebuild(host)
        world.power_on(machine)
        await world.until_over(operation)
        assert (await command("cluster", "updates", "--refresh")).status == 0

        nas = {"id": "nas4", "server": "192.168.1.5", "export": "/tank/pve", "content": ["backup"]}
        profile = {"packages": ["dnsutils"], "pci_passthrough": ["10de:2204", "1000:0087"]}
        await change(world, host, **profile, storage=[nas])
        failed = await take(world, host)
        said = " ".join(await world.messages(failed))
        assert failed["outcome"] == "failed"
        assert "no device has the ID 10de:2204" in said
        assert "needs `options: vers=4`" in said
        await change(world, host, **profile, storage=[nas | {"options": "vers=4"}])
        assert (await take(world, host))["outcome"] == "done"
        assert "<strong>Due.</strong>" in await page(world, f"/hosts/{host['id']}")
        drift = await command("host", "apply-profile", "gpu1", "--dry-run")
        assert (drift.status, "It needs a reboot, for the passthrough of 10de:2204" in drift.out) == (0, True)

        # Another PCIe card moves each NIC up by one bus.
        nics = [evolve(nic, name=f"enp{3 + number}s0") for number, nic in enumerate(TOWER.nics)]
        machine.hardware = evolve(machine.hardware, nics=tuple(nics))
        assert (await take(world, host, "restart"))["outcome"] == "done"
        names = [
            (machine.root / f"sys/class/net/{nic.name}/address").read_text().strip() for nic in TOWER.nics
        ]
        assert names == [nic.mac for nic in TOWER.nics]
        assert "DRIVER=vfio-pci" in (machine.root / f"sys/bus/pci/devices/{sas.address}/uevent").read_text()
        drift = await command("host", "apply-profile", "gpu1", "--dry-run")
        assert (drift.status, drift.out.strip()) == (0, "gpu1 is as its profile describes.")


async def test_the_plan_names_each_obstacle_of_a_pool_and_the_pages_show_the_pool(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        with world.cluster.edit() as state:
            options = {"vgname": "nvme", "thinpool": "data"}
            state.storages.append(Storage(storage="nvme", type="lvmthin", nodes=["pve1"], options=options))
        await world.start()
        sizes = {"sda": 4, "sdb": 3, "sdc": 1}
        data = (
            Disk(name=slot, size=size << 40, serial=f"DATA{size}", model="HDD")
            for slot, size in sizes.items()
        )
        machine = world.machine(hardware=evolve(TOWER, disks=(TOWER.disks[0], *data)))
        host = await world.register(machine)
        path = f"/api/hosts/{host['id']}"
        tank = {"id": "tank", "pool": "tank", "disks": ["largest hdd"], "content": ["images"]}
        vms = {"id": "vms", "pool": "tank/vms", "sparse": True, "content": ["images"]}
        thin = {"id": "nvme", "vgname": "nvme", "thinpool": "nvme", "disks": ["DATA1"], "content": ["images"]}

        async def warnings(*storages, **profile):
            await change(world, host, storage=storages, **profile)
            checks = (await world.call("POST", f"{path}/rebuild?dry_run=true"))["checks"]
            names = ("data pool", "storage definition", "passthrough")
            return " ".join(check["message"] for check in checks if check["name"] in names)

        assert "Nobody has confirmed the disks" in await warnings(tank)
        inspection = await world.call("POST", f"{path}/inspect", expect=202)
        world.power_on(machine)
        await world.until_over(inspection)
        assert await warnings(tank) == ""
        plan = await world.call("POST", f"{path}/rebuild?dry_run=true")
        assert (plan["as_shown"]["pool_disks"], "DATA4" in plan["effect"]) == (["DATA4"], True)
        assert "differ in size" in await warnings(tank | {"raid": "raid1", "disks": ["largest hdd"] * 2})
        assert "storage nvme is lvmthin nvme/data. Use another `id`" in await warnings(thin)
        assert "needs the ZFS pool tank, which provd found on no disk" in await warnings(vms)
        dumps = {"id": "dumps", "path": "/mnt/data/pve", "content": ["backup"]}
        assert "needs /mnt/data/pve, which only a script could mount" in await warnings(dumps)
        assert "no GPU with the ID 10de:2204" in await warnings(pci_passthrough=["10de:2204", "10de:22ba"])
        assert await warnings(vms, tank | {"disks": ["DATA4"]}) == ""

        ended = await world.until_over(await world.rebuild(host))
        assert ended["unfinished_steps"] == [], await world.messages(ended)
        assert pool_on(machine, "sda") == "tank"
        [defined] = [storage.options for storage in world.cluster.read().storages if storage.storage == "vms"]
        assert defined == {"pool": "tank/vms", "sparse": "1"}
        assert "Has the new pool of the storage tank" in await page(world, f"/ops/{ended['id']}")
        await provd("host", "saved-settings", host["hostname"], "--take", config=world.lab.configuration)
        shown = await page(world, f"/hosts/{host['id']}")
        assert "serial DATA4. Holds ZFS pool tank" in shown
        assert "the running system" in shown


async def test_a_notification_url_without_its_token_is_not_saved(tmp_path):
    async with open_world(tmp_path) as world:
        await world.start()
        for url, status in (("gotify://127.0.0.1:9", 422), ("gotify://127.0.0.1:9/token", 200)):
            await world.call(
                "PATCH", "/api/settings", {"settings": {"notify.phone": {"url": url}}}, expect=status
            )

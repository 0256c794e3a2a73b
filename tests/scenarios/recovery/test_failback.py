"""Rescued guests return to a node that has started again with all its volumes."""

import re
import shlex
import sqlite3
from contextlib import closing
from functools import partial

import trio

from deploy.lab.cluster.state import Guest, HaResource, Storage
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.installed_system import InstalledSystem
from provd.cluster.guests.move_config import take_over_command
from provd.domain.recovery.failback import OldVolume, RescuedGuest
from provd.proxmox.read.guests import read_guests
from provd.store import unfinished_steps
from provd.store.database import now
from provd.store.recovery import failback
from provd.system.ssh.ssh_client import Completed
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.faulty_programs import held
from scenarios.recovery.guest_tasks import guest
from scenarios.recovery.rescued_guests import DISK, FILMS, ROOT, add_guests, data
from support.daemon.command import provd
from support.timeouts import TIMEOUT

HOST = "/api/hosts/1"


async def run_in(machine, command):
    system = InstalledSystem(root=machine.root, ip=machine.ip, ssh_port=0, say=print)
    done = await trio.run_process(["sh", "-c", command], capture_stdout=True, env=system.environment)
    return Completed(done.returncode, done.stdout.decode(), "")


async def alerts(world):
    await world.call("POST", "/api/cluster")
    found = (await world.call("GET", "/api/health"))["attention"]
    return {alert["name"]: alert["action"]["command"] for alert in found}


async def test_guests_return_and_both_copies_stay_until_the_owner_chooses(tmp_path):
    async def follow(command):
        done = await provd(*shlex.split(command)[1:], config=world.lab.configuration)
        assert done.status == 0, done.out + done.err
        return done.out + done.err

    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], _):
        with world.cluster.edit() as state:
            add_guests(state)
        films = [node.root / "mnt/pve/media/films" for node in (three, *world.nodes.values())]
        for film in films:
            film.mkdir(parents=True)
        await world.call("POST", f"{HOST}/snapshots")
        await world.power_off(three)
        await follow("provd host rescue pve3 --old-system-is-off --accept-missing -y --wait")
        assert "overwrites no newer data: VM 103" in str(await world.call("GET", "/api/health"))
        await world.call("POST", f"{HOST}/return?dry_run=true", {}, expect=409)
        await world.call("POST", f"{HOST}/return", {"use_old": [ROOT]}, expect=409)
        await world.power_on_node(three)
        with world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:103", node="pve2"))
        command = (await alerts(world))["return"]
        films[0].rmdir()
        plan = await world.call("POST", f"{HOST}/return?dry_run=true", {})
        assert "Mount the same share there on pve3" in str(plan)
        films[0].mkdir()
        assert "off meanwhile: VM 104" in await follow(f"{command} --dry-run")
        assert 'id="open-return"' in (await world.client.get("/hosts/1")).text

        async with held([three.root], "pct", "shutdown*") as reached:
            operation = await world.call("POST", f"{HOST}/return", {}, expect=202)
            await reached()
            assert guest(world, 104).status == "stopped"
            await world.kill()
        await world.start()
        over = await world.until_over(operation)
        assert over["outcome"] == "done", over
        assert "provd host volumes pve3" in over["detail"], over
        assert data(world, 102) == {"rootfs": f"data of {ROOT}", "mp0": "newer"}
        assert data(world, 103) == {"scsi0": f"data of {DISK}"}
        assert guest(world, 102).config["rootfs"].startswith("fast:")
        assert "usb0" in guest(world, 103).config
        assert guest(world, 103).comments == []
        assert guest(world, 105).node == "pve3"
        assert guest(world, 105).config["mp0"] == FILMS
        state = world.cluster.read()
        assert guest(world, 104).status == "running"
        assert state.ha_resources[0].state == "started"
        assert [(job.id, job.target, job.disable) for job in state.replication] == [("103-0", "pve2", False)]

        dialog = await world.client.post(f"{HOST}/return?dry_run=true", json={}, headers={"X-Fragment": "1"})
        [old_root] = re.findall(rf'"use_old": \["({ROOT}\d+)"', dialog.text)
        listed = await follow((await alerts(world))["old_volumes"])
        await follow(re.search(f"provd .* --use-old {DISK}", listed)[0] + " -y --wait")
        assert data(world, 103) == {"scsi0": "newer", "unused0": f"data of {DISK}"}
        checks = (await world.call("POST", f"{HOST}/rebuild?dry_run=true", {}))["checks"]
        [kept] = (check for check in checks if check["name"] == "set aside")
        assert kept["result"] == "blocked"
        assert kept["overridable"] is False
        discard = re.search("`(.*?)`", kept["advice"])[1]
        assert (await provd(*shlex.split(discard)[1:], config=world.lab.configuration)).status == 2
        await follow(f"{discard} -y")
        assert contents.read(world.cluster.read(), "pve3", old_root) == "newer"
        assert not {"return", "old_volumes", "leftovers"} & (await alerts(world)).keys()


async def test_the_advice_of_a_failed_return_works(tmp_path):
    """106 and 107 have got a bind mount since their rescue. The restore of 108 never began."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [three], _):
        one = world.nodes["pve1"]
        disk = "fast:vm-108-disk-0"
        run = partial(run_in, one)
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="fast", type="lvmthin"))
            for vmid in (106, 107):
                config = {"rootfs": f"fast:vm-{vmid}-disk-0", "mp0": FILMS}
                state.guests.append(Guest(vmid=vmid, node="pve1", type="lxc", config=config))
            state.guests.append(
                Guest(vmid=108, node="pve3", type="lxc", status="stopped", config={"rootfs": disk})
            )
        for node in (one, three):
            (node.root / "mnt/pve/media/films").mkdir(parents=True)
        [stored] = await read_guests(run, "", [108])
        assert (await run(take_over_command(stored, [], home="pve3"))).exit_status == 0
        record = partial(RescuedGuest, kind="lxc", name="", at=now(), settings={})
        with closing(sqlite3.connect(world.database, timeout=TIMEOUT)) as db, db:
            volumes = (OldVolume(key="rootfs", name=disk),)
            for rescued in (
                record(vmid=106),
                record(vmid=107),
                record(vmid=108, settings={"rootfs": disk}, volumes=volumes),
            ):
                failback.put(db, 1, rescued)
            unfinished_steps.put(db, 1, "replication_100", "An older step is left.")

        failed = await world.until_over(await world.call("POST", f"{HOST}/return", {}, expect=202))
        assert failed["outcome"] == "failed"
        assert "An older step" not in str(failed)
        assert guest(world, 108).node == "pve3", failed
        assert "lock" not in guest(world, 108).config, failed
        assert not list(world.cluster.pve.glob("nodes/*/*/*.rescued-from-*"))
        assert (await run(re.search("`(pct set 106 .*?)` on pve1", str(failed))[1])).exit_status == 0
        stay = re.search("`provd (host return pve3 --stay) ID`", str(failed))[1].split()
        await world.register_bare_node("pve1")
        await world.call("POST", "/api/cluster")
        stayed = await provd(*stay, "107", "-y", config=world.lab.configuration)
        assert stayed.status == 0
        assert "will no longer offer to return CT 107" in stayed.err
        over = await world.until_over(await world.call("POST", f"{HOST}/return", {}, expect=202))
        assert over["outcome"] == "done", over
        assert [guest(world, vmid).node for vmid in (106, 107)] == ["pve3", "pve1"]
        assert not world.rows("SELECT vmid FROM rescued_guests")

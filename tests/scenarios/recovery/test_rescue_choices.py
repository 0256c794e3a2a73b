"""The plan of a rescue as it is read from a cluster, and the rescue of single guests from the list."""

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.runtime import true_time
from scenarios.recovery.faulty_programs import faulty
from scenarios.recovery.guest_tasks import PATH, guest, order, replace_steps

BACKUP = "dump:backup/vzdump-lxc-120-2026_01_01-03_00_00.tar.zst"


async def test_a_guest_comes_from_a_backup_that_only_one_survivor_has(tmp_path):
    async with replace_steps(tmp_path) as (world, _, _):
        config = {"rootfs": "local-lvm:vm-120-disk-0,size=1G", "memory": "64", "dev0": "/dev/ttyUSB0"}
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=120, node="pve3", type="lxc", config=config))
            backups = {BACKUP: true_time() - 60}
            state.storages.append(
                Storage(storage="dump", type="dir", content="backup", nodes=["pve2"], backups=backups)
            )
        # The plan opens backups together, and not with one pvesh for each.
        with faulty(world.nodes["pve2"].root, "pvesh", "*extractconfig*", "exit 1"):
            plan = await world.call("POST", "/api/hosts/1/rescue?dry_run=true", {})
        [row] = (guest for guest in plan["guests"] if guest["vmid"] == 120)
        assert row["verdict"] == "needs_consent"
        assert row["backup"] == BACKUP
        assert row["targets"] == ["pve2"]
        body = {"guests": [{"vmid": 120, "action": "rescue"}], "old_system_is_off": True}
        assert "without dev0" in (await world.call("POST", PATH, body, expect=409))["detail"]
        with faulty(world.nodes["pve2"].root, "flock", "'-w 30 9'", "exit 1"):
            assert "was not moved" in (await order(world, 120, "rescue", without=["dev0"]))["cause"]
        assert not world.rows("SELECT host_id FROM rescued_guests UNION SELECT host_id FROM spare_volumes")
        with faulty(world.nodes["pve2"].root, "pvesh", "*extractconfig*", "exit 1"):  # It is open already.
            ended = await order(world, 120, "rescue", without=["dev0"])
        assert ended["outcome"] == "done", ended["cause"]
        moved = guest(world, 120)
        assert moved.node == "pve2"
        assert moved.status == "running"
        assert "dev0" not in moved.config
        assert guest(world, 100).node == "pve3"

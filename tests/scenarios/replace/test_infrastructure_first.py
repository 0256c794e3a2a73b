"""A replacement brings back the guests that the node itself needs, before what needs them."""

from contextlib import asynccontextmanager

from deploy.lab.cluster import versions
from deploy.lab.cluster.commands import qdevice
from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.machine.clients import FAILED_FETCHES
from deploy.lab.machine.root_directory import write_file
from scenarios.cluster.clusters import cluster_with
from scenarios.replace.dead_servers import NAMES, NEWER, backup_of, post, replace

FILES = "127.77.1.60"


@asynccontextmanager
async def dead_with_servers(directory):
    """The name server 153 has a backup. The file server 139 has survived, and holds the backup of 130."""
    async with cluster_with(directory, 2, nodes=1) as (world, [machine], [host]):
        write_file(machine.root / "etc/resolv.conf", f"search home.arpa\nnameserver {NAMES}\n")
        write_file(machine.root / "etc/fstab", f"{FILES}:/media /mnt/media nfs defaults,nofail 0 0\n")
        qdevice.set_up(world.cluster)
        versions.set_installed(world.cluster.machine_root("pve1"), NEWER)
        versions.publish(world.cluster.directory, NEWER)
        share = {"type": "nfs", "content": "rootdir,backup", "shared": True}
        with world.cluster.edit() as state:
            state.storages += [
                Storage(storage="local-lvm", type="lvmthin"),
                Storage(storage="nas", backups=backup_of(153, "nas"), **share),
                Storage(storage="inner", backups=backup_of(130, "inner"), options={"server": FILES}, **share),
            ]
            state.guests += [
                Guest(
                    vmid=130, node="pve2", type="lxc", config={"rootfs": "local-lvm:vm-130-disk-0,size=8G"}
                ),
                server(139, "files", "pve2", FILES, rootfs="nas:139/vm-139-disk-0.raw,size=8G"),
                server(153, "blocker", "pve2", NAMES, rootfs="local-lvm:vm-153-disk-0,size=8G"),
            ]
        await world.call("POST", f"/api/hosts/{host['id']}/snapshots")
        await world.power_off(machine)
        with world.cluster.edit() as state:
            for guest in state.guests:
                guest.status = "stopped"
        yield world, machine, host


def assert_is_whole(world, machine):
    state = world.cluster.read()
    assert {guest.status for guest in state.guests} == {"running"}
    assert state.nodes["pve2"].qdevice
    assert versions.installed(machine.root) == NEWER
    assert not (machine.root / FAILED_FETCHES).exists()
    assert world.rows("SELECT step FROM leftovers") == []


async def test_one_request_brings_back_the_servers_and_then_their_clients(tmp_path):
    async with dead_with_servers(tmp_path) as (world, machine, host):
        assert await replace(world, machine, host, 130, 153) == "done"
        assert world.cluster.read().starts == [153, 139, 130]
        assert_is_whole(world, machine)


async def test_a_retry_and_a_repair_keep_the_order_if_a_server_was_not_chosen(tmp_path):
    async with dead_with_servers(tmp_path) as (world, machine, host):
        world.set_faults(corosync_fails=True)
        assert await replace(world, machine, host, 130) == "failed"
        world.set_faults(corosync_fails=False)
        assert (await world.until_over(await post(world, host, "rejoin")))["outcome"] == "done"
        left = dict(world.rows("SELECT step, failure FROM leftovers"))
        for step in ("start_network_servers", "match_versions", "connect_qdevice"):
            assert "CT 153" in left[step]
        assert "repositor" not in str(left)
        orders = {"guests": [{"vmid": 153, "action": "restore", "start": True}]}
        for action, body in (("guests", orders), ("repair", {})):
            operation = await post(world, host, action, **body)
            assert (await world.until_over(operation))["outcome"] == "done"
        assert_is_whole(world, machine)

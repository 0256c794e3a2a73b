"""A start is only offered if the node has all that the guest needs."""

import re

import pytest
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import lab as lab
from package.provisioning.preflight.rebuild_facts import cluster
from provd.domain.guests.guest_orders import GuestAction, finding_of


async def look(site, line):
    site.view = evolve(site.view, cluster=cluster(3))
    site.put("etc/fstab", "UUID=1 /mnt/data ext4 nofail 0 2\n")
    site.nodes["pve3"].program("mountpoint", "exit 32")
    return finding_of(await site.recovery(f"rootfs: nas:vm-100-disk-0\n{line}\n", kind="lxc"))


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("lxc.mount.entry: /mnt/data/a a none bind,create=dir", "Mount its disk"),
        ("lxc.mount.entry: /run/agent a none bind,create=dir", "Start the service"),
        ("lxc.mount.entry: /srv/key a none bind,create=file", "Put it back"),
        ("dev0: /dev/ttyUSB0", "Connect that device"),
        ("net0: name=eth0,bridge=vmbr7", "another bridge"),
    ],
)
async def test_only_a_lost_directory_is_created_again(lab, line, advice):
    found = await look(lab, line)
    assert found.actions == ()
    assert advice in found.message
    assert "mkdir" not in found.message
    assert found.accepts(GuestAction.START)


async def test_the_advised_command_leads_to_a_start(lab):
    line = r"lxc.mount.entry: /srv/my\040share a none bind,create=dir"
    node = lab.nodes["pve3"]
    [command] = re.findall("`(.*)`", (await look(lab, line)).message)
    await node.run(command.replace("/srv", f"{node.root}/srv"))
    assert (await look(lab, line)).actions == ("start",)

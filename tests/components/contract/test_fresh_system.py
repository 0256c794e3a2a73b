"""How provd reads a system of which it only has the root password."""

from functools import partial

from components.contract.backends import ROOT
from components.contract.scratch import SIZE
from provd.provisioning.manual_install.system import read_system
from provd.proxmox.api.root_shell import read_as_root
from provd.proxmox.ssh.key_removal import find_key_command, remove_key_command
from provd.proxmox.ssh.temporary_key import add_key_command
from provd.store.database import now
from provd.system.keys import KeyPair


async def test_the_web_shell_runs_a_long_command_and_returns_all_that_it_says(pve):
    await pve.api.status()
    text = "".join(f"{number}\t!ä\n" for number in range(3000))
    done = await read_as_root(pve.api, f"printf %s '{text}'; echo oops >&2; exit 3")
    assert done.stdout == text
    assert done.stderr == "oops\n"
    assert done.exit_status == 3


async def test_the_web_shell_adds_and_removes_the_temporary_key(pve, scratch):
    await pve.api.status()
    node = pve.nodes[0]
    key = KeyPair.generate("provd-operation")
    scratch.afterwards(node.output, remove_key_command(key.body))
    await read_as_root(pve.api, add_key_command(key, now()))
    assert await node.output(find_key_command(key.body)) == "/root/.ssh/authorized_keys2"
    await read_as_root(pve.api, remove_key_command(key.body))
    assert await node.output(find_key_command(key.body)) == ""


async def test_a_node_describes_itself_and_is_not_fresh(pve):
    await pve.api.status()
    node = pve.nodes[0]
    system = await read_system(partial(read_as_root, pve.api))
    assert system.name == node.name
    assert system.release[0] == pve.release[0]
    assert system.machine_id == await node.output(f"cat {ROOT}/etc/machine-id")
    assert await node.output(f"cut -d ' ' -f 1,2 {ROOT}/etc/ssh/ssh_host_ed25519_key.pub") in system.host_keys
    defined = await node.run(f"sed -n 's/^[a-z]*: //p' {ROOT}/etc/pve/storage.cfg")
    assert system.storages == set(defined.stdout.split())
    assert any(disk.system for disk in system.disks)
    assert "/etc/pve/corosync.conf" in system.why_used(continues_revival=False)


async def test_a_description_names_a_guest_and_a_disk_without_one(pve, scratch):
    async def uses():
        return dict(use.split(" (", 1) for use in (await read_system(pve.nodes[0].run)).uses)

    assert str(scratch.vmid) not in (await uses()).get("guests", "")
    await scratch.container(f"--rootfs {pve.local}:{SIZE}")
    images = f"{ROOT}/var/lib/vz/images/{scratch.vmid + 1}"
    scratch.afterwards(pve.nodes[0].output, f"rm -r {images}")
    await pve.nodes[0].output(f"mkdir -p {images} && touch {images}/vm-{scratch.vmid + 1}-disk-0.raw")
    after = await uses()
    assert str(scratch.vmid) in after["guests"]
    assert f"vm-{scratch.vmid + 1}-disk-0.raw" in after["disks or backups of guests"]

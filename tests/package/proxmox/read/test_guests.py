"""What provd reads, removes and restores after a node has died, run by real shells."""

from datetime import UTC, datetime

import pytest
from attrs import evolve

from provd.cluster.guests import move_config
from provd.domain.errors import ClusterFailed
from provd.proxmox.read import guests
from provd.recovery.replace import commands
from support.fake_root import FakeRoot

KEYS = "etc/pve/priv/authorized_keys"
OTHERS = "ssh-rsa AAAA+1 root@pve1\nssh-rsa AAAA+33 root@pve33\nssh-ed25519 AAAA+OLDER admin\n"
CONFIG = "etc/pve/nodes/pve3/lxc/101.conf"
CONTAINER = "hostname: files\nrootfs: local-lvm:vm-101-disk-0,size=8G\n"


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("hostname", "echo pve3")
    node.put("var/lock/.keep", "")
    node.put(CONFIG, CONTAINER)
    return node


async def test_old_root_keys_are_revoked_by_name_and_by_content(node):
    node.put(KEYS, f'{OTHERS}ssh-rsa AAAA+3 root@pve3\nfrom="10.0.0.3" ssh-rsa AAAA+OLD root@first-name\n')
    node.put("etc/pve/corosync.conf", "    name: pve33\n")
    node.put("etc/pve/nodes/pve3/pve-ssl.key", "secret")
    assert (await node.run(commands.revoke_command("pve3", ["AAAA+OLD"]))).exit_status == 0
    assert node.read(KEYS) == OTHERS
    assert [name for name in node.files() if "nodes/" in name] == [CONFIG]


async def test_the_keys_of_a_node_that_is_back_stay(node):
    node.put(KEYS, "ssh-rsa AAAA+NEW root@pve3\nssh-rsa AAAA+OLD root@pve3\n")
    node.put("etc/pve/nodes/pve3/pve-ssl.key", "secret")
    assert (await node.run(commands.revoke_command("", ["AAAA+OLD"]))).exit_status == 0
    assert node.read(KEYS) == "ssh-rsa AAAA+NEW root@pve3\n"
    assert node.read("etc/pve/nodes/pve3/pve-ssl.key") == "secret"


@pytest.mark.parametrize(
    ("address", "before", "after"),
    [
        ("10.0.0.3", "10.0.0.1 10.0.0.3 10.0.0.33 110.0.0.3", "10.0.0.1 10.0.0.33 110.0.0.3"),
        ("10.0.0.3", "10.0.0.3:6789,10.0.0.1:6789", "10.0.0.1:6789"),
        ("10.0.0.3", "[v2:10.0.0.3:3300/0,v1:10.0.0.3:6789/0] [v2:10.0.0.1:3300/0]", "[v2:10.0.0.1:3300/0]"),
        ("fd00::3", "fd00::3 fd00::3:1 fd00::33", "fd00::3:1 fd00::33"),
    ],
)
async def test_only_the_dead_daemons_leave_ceph_conf(node, address, before, after):
    kept = "[mon.pve33]\n\tpublic_addr = 10.0.0.33\n\n"
    dead = f"[mon.pve3]\n\tpublic_addr = {address}\n\n[mds.fast]\n\thost = pve3\n"
    node.put("etc/pve/ceph.conf", f"[global]\n\tmon_host = {before}\n\n{dead}{kept}")
    node.program("ceph")
    for _ in range(2):
        assert (await node.run(commands.forget_ceph_command(["mon.pve3", "mds.fast"]))).exit_status == 0
        assert node.read("etc/pve/ceph.conf") == f"[global]\n\tmon_host = {after}\n\n{kept}"
    assert node.calls()[1:3] == ["ceph mon remove pve3", "ceph auth rm mds.fast"]


async def test_all_addresses_of_the_dead_monitor_leave_ceph_conf(node):
    conf = "[global]\n\tmon_host = {}\n"
    dead = "[mon.pve3]\n\tpublic_addr = fd00::3\n"
    node.put("etc/pve/ceph.conf", conf.format("fd00::1 10.0.0.1 fd00::3 10.0.0.3") + dead)
    row = "{0}: [v2:[fd00::{0}]:3300/0,v1:[fd00::{0}]:6789/0,v2:10.0.0.{0}:3300/0] mon.pve{0}"
    node.program("ceph", f"echo 'epoch 3\n{row.format(1)}\n{row.format(3)}'")
    assert (await node.run(commands.forget_ceph_command(["mon.pve3"]))).exit_status == 0
    assert node.read("etc/pve/ceph.conf") == conf.format("fd00::1 10.0.0.1")


async def test_a_guest_moves_to_its_replica_without_what_that_lacks_unless_it_has_changed(node):
    text = f"{CONTAINER}mp1: /srv,mp=/a\nmp10: x:y\n[snap]\nmp1: /srv,mp=/a\n"
    node.put(CONFIG, text)
    node.program("hostname", "echo pve2")
    [guest] = await guests.read_guests(node.run, "pve3")
    assert (await node.run(move_config.take_over_command(evolve(guest, checksum="1 2"), []))).exit_status == 1
    assert (await node.run(move_config.take_over_command(guest, ["mp1"]))).exit_status == 0
    new = CONFIG.replace("pve3", "pve2")
    assert node.files("usr", "run", "var") == {
        new: text.replace("mp1:", "#mp1:", 1),
        f"{new}.before-replica": text,
    }


async def test_guests_are_found_on_the_node_and_by_their_ids(node):
    disks = "ide2: local:iso/a.iso,media=cdrom\nscsi0: nas:100/vm-100-disk-0.qcow2\nunused0: x:y\n"
    node.put("etc/pve/nodes/pve1/qemu-server/100.conf", f"name: dns\n{disks}\n[snap]\nscsi1: x:z\n")
    node.put("etc/pve/nodes/pve33/qemu-server/1000.conf", "name: other\n")
    found = await guests.read_guests(node.run, "pve3", [100])
    assert [
        (guest.vmid, guest.kind, guest.node, guest.name, [disk.key for disk in guest.disks])
        for guest in found
    ] == [
        (100, "qemu", "pve1", "dns", ["scsi0"]),
        (101, "lxc", "pve3", "files", ["rootfs"]),
    ]


async def test_snapshots_add_only_their_new_volumes_to_the_reply(node):
    disk = "scsi0: local-zfs:vm-100-disk-0,size=8G\n"
    settings = f"name: dns\nnet0: virtio=02:00:00:00:00:01,bridge=vmbr0\n{disk}"
    snapshots = "".join(f"\n[s{number}]\n#{'a note ' * 100}\n{settings}" for number in range(30))
    last = f"\n[last]\n{disk}scsi1: nas:100/vm-100-disk-1.qcow2\nvmstate: local-zfs:vm-100-state-last\n"
    node.put("etc/pve/nodes/pve1/qemu-server/100.conf", settings + snapshots + last)
    node.put("etc/pve/nodes/pve1/qemu-server/102.conf", f"{settings}\n[PENDING]\nscsi2: nas:pending\n")
    sizes = []

    async def run(command):
        sizes.append(len((done := await node.run(command)).stdout))
        return done

    many, pending = await guests.read_guests(run, "pve1")
    assert (many.config.has_snapshots, pending.config.has_snapshots) == (True, False)
    assert [
        [volume.name for section in guest.config.sections for volume in section.volumes()]
        for guest in (many, pending)
    ] == [["nas:100/vm-100-disk-1.qcow2"], ["nas:pending"]]
    assert sizes[0] < 500


async def test_a_storage_that_cannot_be_listed_is_not_empty(node):
    node.program("pvesh", "echo \"storage 'nas' is not online\" >&2; exit 255")
    with pytest.raises(ClusterFailed, match="not online"):
        await guests.read_volumes(node.run, "nas")


async def test_a_replica_is_as_old_as_its_last_snapshot(node):
    names = [
        "vm-100-disk-0@__replicate_100-0_900__",
        "vm-100-disk-0@__replicate_100-1_1000__",
        "vm-7-disk-0@mine",
    ]
    node.program("zfs", f"printf 'rpool/data/%s\\n' {' '.join(names)}")
    assert await guests.read_replicas(node.run) == {
        "rpool/data/vm-100-disk-0": datetime.fromtimestamp(1000, UTC)
    }


@pytest.mark.parametrize("moved", ["pve3/lxc/101.conf", "pve3/lxc/102.conf"])
async def test_a_guest_that_migrates_during_the_reading_is_found_on_its_new_node(node, moved):
    node.put("etc/pve/nodes/pve3/lxc/102.conf", CONTAINER)
    node.put("etc/pve/nodes/pve1/lxc/.keep", "")
    node.program("cksum", f'[ ! -e {moved} ] || mv {moved} pve1/lxc/\n/usr/bin/cksum "$@"')
    found = await guests.read_guests(node.run, "", [101, 102])
    assert {guest.vmid: guest.node for guest in found} == {101: "pve3", 102: "pve3", int(moved[9:12]): "pve1"}
    assert {recovery.name for recovery in found} == {"files"}


async def test_a_configuration_that_cannot_be_read_is_an_error(node):
    node.program("awk", "echo 'Input/output error' >&2; exit 2")
    with pytest.raises(ClusterFailed, match="Input/output error"):
        await guests.read_guests(node.run, "pve3")

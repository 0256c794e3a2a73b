"""The judge of `deploy/try --iso` passes a healthy cluster, and names what is wrong with any other."""

import subprocess
from contextlib import nullcontext
from subprocess import CompletedProcess
from unittest.mock import AsyncMock, call

import pytest
from attrs import evolve

from deploy.lab.vm_lab.iso import data_disk, judge, pool
from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.inventory import TYPE_ID, Inventory

ADDRESSES = {"pve1": "10.77.0.11", "pve2": "10.77.0.12"}
QUORUM = """\
Name:             trial
Quorate:          Yes
Expected votes:   2
Total votes:      2
Quorum:           2  \nFlags:            Quorate \n
    Nodeid      Votes Name
0x00000001          1 10.77.0.11 (local)
0x00000002          1 10.77.0.12
"""
STORAGES = """\
Name             Type     Status     Total (KiB)      Used (KiB) Available (KiB)        %
local             dir     active        14000000         2000000        11000000   14.29%
local-lvm     lvmthin     active        12000000               0        12000000    0.00%
"""
VOLUMES = "  data\n  root\n  swap\n  "
UUID = "4c4c4544-0042-3510-8050-b4c04f564433"
MAC = "02:00:00:00:03:12"
KEYS = "ssh-rsa AAAApve1 root@pve1\n\nssh-rsa AAAApve2 root@pve2\nssh-ed25519 AAAAcluster provd\n"
TEMPORARY_KEY = 'restrict,expiry-time="202601060000Z" ssh-ed25519 AAAAtemporary provd\n'


class FakeNode:
    """Answers a command with the first of its `replies` whose key the command contains, or a list's next."""

    def __init__(self, name, directory):
        self.replies = {
            "systemctl is-active": "active\n" * len(judge.SERVICES),
            "systemctl is-enabled": "enabled\n" * len(judge.SERVICES),
            "SSHInfo": "".join(f"{other}\n" for other in ADDRESSES if other != name),
            "product_uuid": f"{UUID.upper()}\n",
            "pvesm alloc": "",
            "pvesm free": "",
            "lvs": [VOLUMES + judge.VOLUME, VOLUMES],
            "pvecm status": QUORUM,
            "pvesm status": STORAGES,
            "id_rsa.pub": f"ssh-rsa AAAA{name} root@{name}\n",
            "authorized_keys": KEYS,
            "boot_id": "first boot\n",
            "findmnt": "first system\n",
            "echo": "",
            judge.MARKER_FILE: "marker\n",
        }
        disk = directory / name
        data_disk.write(disk)
        self.node = judge.Node(
            name=name,
            address=ADDRESSES[name],
            mac=MAC,
            data_disk=disk,
            password=f"of {name}",
            api=AsyncMock(**{"log_in.return_value": "ticket"}),
            note=print,
            run=self.run,
        )

    async def run(self, command):
        reply = next(reply for words, reply in self.replies.items() if words in command)
        reply = reply.pop(0) if isinstance(reply, list) else reply
        reply = reply(command) if callable(reply) else reply
        return reply if isinstance(reply, CompletedProcess) else CompletedProcess(command, 0, reply, "")


def failure(message, status=1):
    return CompletedProcess("", status, "", message)


@pytest.fixture
def cluster(tmp_path):
    return [FakeNode(name, tmp_path) for name in ADDRESSES]


async def objection(cluster):
    with pytest.raises(Failed) as raised:
        await judge.check_cluster([fake.node for fake in cluster])
    return str(raised.value)


async def test_a_healthy_cluster_passes(cluster):
    assert await judge.check_cluster([fake.node for fake in cluster]) is None
    for fake, other in zip(cluster, reversed(ADDRESSES), strict=True):
        fake.node.api.log_in.assert_awaited_once_with(fake.node.password)
        assert call(other, "ticket") in fake.node.api.version_of.await_args_list


async def test_only_the_node_with_a_pool_needs_its_storage(cluster):
    cluster[1].node = evolve(cluster[1].node, has_pool=True)
    for fake in cluster:
        fake.replies["pvesm status"] += "guests lvmthin disabled 0 0 0 N/A\n"
    assert await objection(cluster) == "The storage guests is disabled on pve2"


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"lsblk": "\n"}, "has nothing, and no LVM2_member"),
        ({"pct config": "rootfs: local-lvm:vm-100-disk-0\n"}, "not in the storage guests"),
        ({"pct mount": ""}, "has lost its marker"),
    ],
)
async def test_the_container_has_to_be_in_the_pool_with_its_marker(cluster, change, words):
    fake = cluster[1]
    fake.replies = {"lsblk": "LVM2_member\next4\n", "pct config": "rootfs: guests:vm", "pct mount": "abc\n"}
    await pool.check_container(fake.node, "POOL", "abc")
    fake.replies |= change
    with pytest.raises(Failed, match=words):
        await pool.check_container(fake.node, "POOL", "abc")


async def test_a_stopped_corosync_is_named_before_the_lost_quorum_of_the_other_node(cluster):
    cluster[0].replies["pvecm status"] = QUORUM.replace("Yes", "No")
    cluster[1].replies["systemctl is-active"] = "inactive\n" + "active\n" * (len(judge.SERVICES) - 1)
    assert await objection(cluster) == "corosync is not running on pve2: systemd says that it is inactive"


@pytest.mark.parametrize("index", [0, 1])
@pytest.mark.parametrize(
    ("command", "reply", "expected"),
    [
        ("systemctl is-active", "active\n" * 5 + "failed\nactive\n", "pve-ha-crm is not running"),
        ("systemctl is-active", "active\n" * 6 + "inactive\n", "pve-ha-lrm is not running"),
        ("systemctl is-enabled", "disabled\n" + "enabled\n" * 6, "corosync is not enabled"),
        ("SSHInfo", failure("Host key verification failed.", 255), "Host key verification failed"),
        ("SSHInfo", "pve9\n", "has reached pve9"),
        ("pvecm status", QUORUM.replace("Yes", "No"), "has No for 'Quorate'"),
        ("pvecm status", QUORUM.replace("trial", "other"), "has other for 'Name'"),
        ("pvecm status", QUORUM.replace("Expected votes:   2", "Expected votes:   1"), "'Expected votes'"),
        ("pvecm status", QUORUM.replace("Total votes:      2", "Total votes:      3"), "'Total votes'"),
        ("pvecm status", QUORUM.replace("0.12", "0.13"), "lists the nodes 10.77.0.11, 10.77.0.13"),
        ("pvecm status", failure("Cannot initialize CMAP service\n", 2), "Cannot initialize CMAP service"),
        ("pvesm status", STORAGES.replace("lvmthin     active", "lvmthin inactive"), "local-lvm is inactive"),
        ("pvesm status", STORAGES.rpartition("local-lvm")[0], "local-lvm is missing"),
        ("pvesm status", STORAGES + "other dir disabled 0 0 0 N/A\n", "other is disabled"),
        ("authorized_keys", KEYS + TEMPORARY_KEY, "still accepts provd's temporary SSH key"),
        ("authorized_keys", KEYS + "ssh-rsa AAAAold root@former\n", "but has: provd, root@former"),
        ("authorized_keys", KEYS.replace("provd", "root@former"), "but has: root@former"),
        ("authorized_keys", KEYS.rpartition("ssh-ed25519")[0], "but has: none"),
        ("authorized_keys", KEYS.replace("AAAApve2", "AAAAold"), "does not accept the SSH key of pve2"),
    ],
)
async def test_names_the_fault_and_its_node(cluster, index, command, reply, expected):
    cluster[index].replies[command] = reply
    message = await objection(cluster)
    assert expected in message
    assert cluster[index].node.name in message


@pytest.mark.parametrize("reply", ["", failure("Connection timed out", 255)])
@pytest.mark.parametrize(
    "command",
    [
        "systemctl is-active",
        "systemctl is-enabled",
        "SSHInfo",
        "pvecm status",
        "pvesm status",
        "id_rsa.pub",
        "authorized_keys",
    ],
)
async def test_a_reading_that_is_empty_or_fails_never_passes(cluster, command, reply):
    cluster[1].replies[command] = reply
    assert "pve2" in await objection(cluster)


@pytest.mark.parametrize(
    ("offset", "written"),
    [(510, b"\x55\xaa"), (0, bytes(data_disk.BLOCK)), (5 << 30, b"x"), (data_disk.SIZE - 2, b"\0\0")],
    ids=["partition table", "zeros", "middle", "end"],
)
async def test_any_write_to_the_second_disk_is_found(cluster, offset, written):
    with cluster[1].node.data_disk.open("r+b") as disk:
        disk.seek(offset)
        disk.write(written)
    assert "second disk of pve2 has another checksum" in await objection(cluster)


async def test_the_login_between_nodes_runs_the_command_that_proxmox_builds(cluster, tmp_path):
    """With Perl, and stand-ins for the two modules."""
    (tmp_path / "PVE").mkdir()
    (tmp_path / "PVE/Cluster.pm").write_text("package PVE::Cluster; sub cfs_update { $::is_read = 1 } 1;")
    (tmp_path / "PVE/SSHInfo.pm").write_text(
        "package PVE::SSHInfo; sub get_ssh_info { $::is_read or die; return { name => shift } }"
        """sub ssh_info_to_command { ['sh', '-c', '[ "$1" = hostname ] && echo "$0"', shift->{name}] } 1;"""
    )

    def run(command):
        return subprocess.run(
            f"PERL5LIB={tmp_path} {command}", shell=True, capture_output=True, text=True, check=False
        )

    for fake in cluster:
        fake.replies["SSHInfo"] = run
    assert await judge.check_cluster([fake.node for fake in cluster]) is None


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, None),
        ({"pvesm alloc": failure("no such volume group 'pve'")}, "no such volume group"),
        ({"lvs": VOLUMES}, "has created no volume"),
        ({"lvs": VOLUMES + judge.VOLUME}, "`pvesm free` has left"),
        ({"lvs": [VOLUMES + judge.VOLUME, ""]}, "does not list the thin pool"),
    ],
)
async def test_lvm_has_to_confirm_that_a_volume_was_created_and_freed(cluster, changes, expected):
    cluster[1].replies |= changes
    with pytest.raises(Failed, match=expected) if expected else nullcontext():
        await judge.check_volume(cluster[1].node)


async def test_the_inventory_has_to_have_the_node_under_its_uuid(cluster, tmp_path):
    node = cluster[1].node
    inventory = Inventory(tmp_path / "inventory")
    entry = {"hostname": "pve2", "ip": node.address, "mac": MAC, "server_type_id": TYPE_ID}
    inventory.put(UUID, entry)
    await judge.check_inventory(node, inventory)
    inventory.put(UUID, entry | {"ip": "10.77.0.100"})
    with pytest.raises(Failed, match=r"has .*10\.77\.0\.100.* instead of"):
        await judge.check_inventory(node, inventory)
    inventory.clear()
    with pytest.raises(Failed, match="has no entry"):
        await judge.check_inventory(node, inventory)


async def test_a_lost_root_password_is_named(cluster):
    cluster[1].replies["true"] = failure("Permission denied (publickey,password).", 255)
    with pytest.raises(Failed, match="pve2 with its old root password has failed: Permission denied"):
        await judge.check_old_password(cluster[1].node)


REBOOTED = {"boot_id": "second boot\n"}
REINSTALLED = REBOOTED | {"findmnt": "second system\n"}


@pytest.mark.parametrize(
    ("check", "changes", "expected"),
    [
        (judge.check_rehearsed, REBOOTED, None),
        (judge.check_rehearsed, {}, "has not rebooted"),
        (judge.check_rehearsed, REINSTALLED, "has replaced the root file system"),
        (judge.check_rehearsed, REBOOTED | {judge.MARKER_FILE: "other\n"}, "another content"),
        (judge.check_rebuilt, REINSTALLED, None),
        (judge.check_rebuilt, REBOOTED, "still has its old root file system"),
        (judge.check_rebuilt, REINSTALLED | {judge.MARKER_FILE: failure("No such file")}, "No such file"),
        (judge.check_rebuilt, REINSTALLED | {judge.MARKER_FILE: ""}, "another content"),
    ],
)
async def test_the_marker_counts_only_on_the_right_system(cluster, check, changes, expected):
    fake = cluster[1]
    before = await judge.mark(fake.node, "marker")
    fake.replies |= changes
    if expected is None:
        assert await check(fake.node, before) is None
    else:
        with pytest.raises(Failed, match=expected):
            await check(fake.node, before)

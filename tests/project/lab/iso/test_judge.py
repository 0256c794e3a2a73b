"""The judge of `deploy/try --iso` passes a healthy cluster, and names what is wrong with any other."""

from subprocess import CompletedProcess

import pytest

from deploy.lab.vm_lab.iso import data_disk, judge
from deploy.lab.vm_lab.iso.errors import Failed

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
KEYS = "ssh-rsa AAAApve1 root@pve1\n\nssh-rsa AAAApve2 root@pve2\nssh-ed25519 AAAAcluster provd\n"
TEMPORARY_KEY = 'restrict,expiry-time="202601060000Z" ssh-ed25519 AAAAtemporary provd\n'


class FakeNode:
    """Answers a command with the first of its `replies` whose key the command contains."""

    def __init__(self, name, directory):
        self.replies = {
            "systemctl is-active": "active\n" * len(judge.SERVICES),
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
        self.node = judge.Node(name=name, address=ADDRESSES[name], data_disk=disk, run=self.run)

    async def run(self, command):
        reply = next(reply for words, reply in self.replies.items() if words in command)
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


async def test_a_stopped_corosync_is_named_before_the_lost_quorum_of_the_other_node(cluster):
    cluster[0].replies["pvecm status"] = QUORUM.replace("Yes", "No")
    cluster[1].replies["systemctl is-active"] = "inactive\n" + "active\n" * (len(judge.SERVICES) - 1)
    assert await objection(cluster) == "corosync is not running on pve2: systemd says that it is inactive"


@pytest.mark.parametrize("index", [0, 1])
@pytest.mark.parametrize(
    ("command", "reply", "expected"),
    [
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
    "command", ["systemctl is-active", "pvecm status", "pvesm status", "id_rsa.pub", "authorized_keys"]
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

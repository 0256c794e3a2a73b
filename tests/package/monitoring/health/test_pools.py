"""Which pools have lost a disk, from the files that the kernel offers."""

import pytest

from provd.domain.errors import ClusterFailed
from provd.domain.health import QDevice, Vote
from provd.monitoring.health.pools import COMMAND, parse_degraded
from provd.monitoring.health.qdevice import parse_qdevice
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot

BTRFS = "sys/fs/btrfs/5e1f/devinfo"
WHOLE = {
    "proc/spl/kstat/zfs/rpool/state": "ONLINE\n",
    "proc/spl/kstat/zfs/arcstats": "hits 4 1\n",
    "sys/block/md0/md/degraded": "0\n",
    f"{BTRFS}/1/missing": "0\n",
    f"{BTRFS}/1/error_stats": "write_errs 0\nread_errs 3\nflush_errs 0\n",
}


@pytest.mark.parametrize(
    ("files", "found"),
    [
        ({}, ()),
        ({"proc/spl/kstat/zfs/rpool/state": "DEGRADED\n"}, ("the ZFS pool rpool is degraded",)),
        ({"proc/spl/kstat/zfs/my tank/state": "SUSPENDED\n"}, ("the ZFS pool my tank is suspended",)),
        ({"sys/block/md127/md/degraded": "1\n"}, ("the RAID md127 is degraded",)),
        (
            {f"{BTRFS}/2/missing": "1\n", f"{BTRFS}/3/missing": "1\n"},
            ("the btrfs file system 5e1f is degraded",),
        ),
        ({f"{BTRFS}/1/error_stats": "write_errs 12\n"}, ("the btrfs file system 5e1f is failing",)),
    ],
)
async def test_names_what_has_lost_a_disk(tmp_path, files, found):
    root = FakeRoot(tmp_path)
    for name, text in (WHOLE | files).items():
        root.put(name, text)
    assert parse_degraded(await root.run(COMMAND)) == found


async def test_a_state_that_cannot_be_read_is_not_whole(tmp_path):
    (tmp_path / "proc/spl/kstat/zfs/rpool/state").mkdir(parents=True)
    with pytest.raises(ClusterFailed):
        parse_degraded(await FakeRoot(tmp_path).run(COMMAND))
    with pytest.raises(ClusterFailed):
        parse_degraded(Completed(exit_status=0, stdout="", stderr=""))


@pytest.mark.parametrize(
    ("row", "vote"),
    [
        ("2 1 A,V,NMW pve2 (local)", Vote.CAST),
        ("2 1 A,NV,NMW pve2 (local)", Vote.WITHHELD),
        ("2 1 NA,NV,NMW pve2 (local)", Vote.WITHHELD),
        ("2 1 NR pve2 (local)", Vote.STOPPED),
        ("2 1 pve2 (local)", Vote.STOPPED),
        ("", Vote.UNKNOWN),
    ],
)
async def test_the_same_login_reads_the_vote_of_the_qdevice(tmp_path, row, vote):
    root = FakeRoot(tmp_path)
    device = "device {\n net {\n algorithm: lms\n host: 192.0.2.13\n }\n}\n"
    root.put("etc/corosync/corosync.conf", "node {\n nodeid: 1\n quorum_votes: 1\n}\n" * 3 + device)
    root.program("corosync-quorumtool", f"echo '1 1 A,V,NMW pve1'; echo '{row}'")
    assert parse_qdevice(await root.run(COMMAND)) == QDevice(vote=vote, votes=2, server="192.0.2.13")

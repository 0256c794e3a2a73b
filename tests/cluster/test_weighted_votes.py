"""The quorum guard beside a node that has a majority of its own, and would keep running if it is cut off."""

import os

import pytest

from fake_root import FakeRoot
from provd.cluster.quorum_guard import guard_command

VOTES = """\
echo "Expected votes: 3"
case "$(echo {looks} | cut -c "$(grep -c ^corosync-quorumtool "$PROVD_ROOT/run/calls")")" in
    +) echo "Total votes: 3";;
    -) echo "Quorate: No";;
    *) : >"$PROVD_ROOT/etc/corosync/corosync.conf";;
esac
"""


@pytest.mark.parametrize(
    ("is_leaving", "looks", "lowerings"),
    [(False, "-", 1), (False, "+-", 0), (True, "+++-", 1), (True, "+" * 20 + "-", 0), (True, "+-+-", 1)],
)
async def test_the_guard_only_covers_its_join_or_its_stop(tmp_path, is_leaving, looks, lowerings):
    """`looks` says for each look of the guard whether the node votes."""
    node = FakeRoot(tmp_path)
    node.put("etc/corosync/corosync.conf", " name: pve2\n")
    node.put("etc/pve/ha/resources.cfg", "" if is_leaving else "vm: 100\n")
    node.program("corosync-quorumtool", VOTES.format(looks=looks))
    node.program("pvecm")
    node.program("sleep", 'until [ -s "$PROVD_ROOT/run/provd-quorum-guard/pid" ]; do :; done')
    node.program("setsid", 'exec "$@" 7>"$PROVD_ROOT/run/ended"')
    os.mkfifo(tmp_path / "run/ended")
    await node.run(guard_command("pve2", member_votes=1, votes=2, is_leaving=is_leaving))
    await node.run("cat run/ended")
    assert node.calls().count("pvecm expected 1") == lowerings

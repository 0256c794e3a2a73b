"""The quorum guard beside a node that has a majority of its own, and would keep running if it is cut off."""

import os

import pytest

from fake_root import FakeRoot
from provd.cluster.quorum_guard import guard_command

VOTES = """\
echo "Expected votes: 3"
if [ "$(grep -c ^corosync-quorumtool "$PROVD_ROOT/run/calls")" -le {looks} ]
then echo "Total votes: 3"
else echo "Quorate: No"
fi
"""


@pytest.mark.parametrize(
    ("is_leaving", "looks_with_its_vote", "is_lowered"),
    [(False, 0, True), (False, 1, False), (True, 3, True), (True, 20, False)],
)
async def test_the_guard_only_covers_its_join_or_its_stop(
    tmp_path, is_leaving, looks_with_its_vote, is_lowered
):
    node = FakeRoot(tmp_path)
    node.put("etc/corosync/corosync.conf", " name: pve2\n")
    node.program("corosync-quorumtool", VOTES.format(looks=looks_with_its_vote))
    node.program("pvecm", ': >"$PROVD_ROOT/etc/corosync/corosync.conf"')
    node.program("sleep", 'until [ -s "$PROVD_ROOT/run/provd-quorum-guard/pid" ]; do :; done')
    node.program("setsid", 'exec "$@" 7>"$PROVD_ROOT/run/ended"')
    os.mkfifo(tmp_path / "run/ended")
    await node.run(guard_command("pve2", member_votes=1, votes=2, is_leaving=is_leaving))
    await node.run("cat run/ended")
    assert ("pvecm expected 1" in node.calls()) == is_lowered

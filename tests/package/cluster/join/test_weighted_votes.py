"""The quorum guard beside a node that has a majority of its own, and would keep running if it is cut off."""

import os

import pytest

from provd.cluster.quorum_guard import guard_command
from support.fake_root import FakeRoot

VOTES = """\
echo "Expected votes: 3"
look="$(echo {looks} | cut -c "$(grep -c ^corosync-quorumtool "$PROVD_ROOT/run/calls")")"
case "$look" in
    +) echo "Total votes: 3" && echo "Ring ID: 1.0";;
    [0-9]) echo "Quorate: No" && echo "Ring ID: 1.$look";;
    *) : >"$PROVD_ROOT/etc/corosync/corosync.conf";;
esac
"""


@pytest.mark.parametrize(
    ("looks", "lowerings"),
    [
        ("11", 1),
        ("1111", 3),
        ("1+3", 0),
        ("13", 0),
        ("113", 1),
        ("+++2", 1),
        ("+" * 20 + "2", 0),
        ("+2+4", 1),
        ("+24", 1),
    ],
)
async def test_the_guard_only_covers_its_join_or_its_stop(tmp_path, looks, lowerings):
    """In each look, the node votes (+), or is missing in the ring with that ID.

    The first look is before the change.
    """
    node = FakeRoot(tmp_path)
    node.put("etc/corosync/corosync.conf", " name: pve2\n")
    node.program("corosync-quorumtool", VOTES.format(looks=looks))
    node.program("pvecm")
    node.program("sleep", 'until [ -s "$PROVD_ROOT/run/provd-quorum-guard/pid" ]; do :; done')
    node.program("setsid", 'exec "$@" 7>"$PROVD_ROOT/run/ended"')
    os.mkfifo(tmp_path / "run/ended")
    await node.run(guard_command("pve2", remaining_votes=1, votes=2))
    await node.run("cat run/ended")
    assert node.calls().count("pvecm expected 1") == lowerings


async def test_the_guard_does_not_start_without_the_ring(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("corosync-quorumtool", "exit 1")
    done = await node.run(guard_command("pve2", remaining_votes=1, votes=2))
    assert done.exit_status == 1
    assert done.last_lines == "corosync does not answer"

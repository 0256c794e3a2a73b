"""A node that can have quorum alone starts no guest before its corosync has met another node."""

from importlib.resources import files

import pytest

from provd.proxmox.ssh.shell import shell
from support.fake_root import FakeRoot

SCRIPT = files("provd.cluster.way_back").joinpath("meet_nodes.sh").read_text()
KEY = "etc/corosync/authkey"
PAUSE = "kill --signal=STOP pve-guests"
GO_ON = "kill --signal=CONT pve-guests"


async def meet(directory, *, nodes, guests="activating", key=f"{KEY}.disarmed-by-provd", fails="nothing"):
    """Return the exit status, what systemctl was told to change, and whether the node has its key."""
    node = FakeRoot(directory)
    node.put(key, "secret")
    node.program("sleep", f'[ "$1" != 1 ] || [ ! -e {KEY} ] || touch had-key-while-waiting')
    answers = f"case $1 in is-active) echo {guests};; list-jobs) echo 9 pve-guests.service start;; esac"
    node.program("systemctl", f'{answers}; [ "$*" != "{fails}" ]')
    node.program("corosync-quorumtool", f'grep -q "start corosync" run/calls && echo "Nodes:   {nodes}"')
    done = await node.run(shell(SCRIPT, "3"))
    told = [call.removeprefix("systemctl ") for call in node.calls() if call.startswith("systemctl")]
    return (
        done.exit_status,
        [call for call in told if call.startswith(("kill", "st"))],
        (directory / KEY).exists(),
    )


async def test_guests_wait_until_it_has_met_a_node(tmp_path):
    assert await meet(tmp_path, nodes=2) == (0, [PAUSE, "start corosync", GO_ON], True)


@pytest.mark.parametrize("fails", ["nothing", "start corosync"])
async def test_guests_wait_until_a_lonely_node_is_disabled_again(tmp_path, fails):
    calls = [PAUSE, "start corosync", "stop corosync", GO_ON]
    assert await meet(tmp_path, nodes=1, fails=fails) == (3, calls, False)
    assert not (tmp_path / "had-key-while-waiting").exists()


async def test_guests_stay_paused_while_corosync_cannot_be_stopped(tmp_path):
    calls = [PAUSE, "start corosync", "stop corosync"]
    assert await meet(tmp_path, nodes=1, fails="stop corosync") == (1, calls, False)


async def test_corosync_does_not_start_unless_the_guests_are_paused(tmp_path):
    assert await meet(tmp_path, nodes=2, fails=PAUSE) == (1, [PAUSE], False)


async def test_a_finished_start_of_guests_gets_no_signal(tmp_path):
    assert await meet(tmp_path, nodes=2, guests="active") == (0, ["start corosync"], True)


async def test_a_node_that_is_enabled_already_keeps_its_corosync(tmp_path):
    assert await meet(tmp_path, nodes=1, key=KEY) == (3, ["start corosync"], True)


async def test_corosync_does_not_start_before_the_boot_has_reached_the_guests(tmp_path):
    assert await meet(tmp_path, nodes=2, guests="inactive") == (1, [], False)

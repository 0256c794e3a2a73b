"""A node that can have quorum alone starts no guest before its corosync has met another node."""

import shutil
from importlib.resources import files

import pytest

from provd.proxmox.commands.leave import arm_command, disarm_command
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


async def interrupt(directory, *, reboots):
    """Return a node whose script was killed while corosync started."""
    node = FakeRoot(directory)
    node.put(f"{KEY}.disarmed-by-provd", "secret", 0o400)
    node.program("corosync-quorumtool")
    node.program("systemctl", f'[ "$*" != "start corosync" ] || {{ cp {KEY} loaded; kill -KILL $PPID; }}')
    await node.run(shell(SCRIPT, "3"))
    assert node.read("loaded") == "secret"
    if reboots:
        shutil.rmtree(directory / "run")
    node.program("systemctl")
    return node


async def test_a_reboot_while_corosync_starts_leaves_the_node_disabled(tmp_path):
    await interrupt(tmp_path, reboots=True)
    assert not (tmp_path / KEY).exists()


@pytest.mark.parametrize("reboots", [True, False])
@pytest.mark.parametrize(
    ("command", "exit_status", "key"),
    [
        pytest.param(arm_command(), 0, KEY, id="enable"),
        pytest.param(disarm_command(), 0, f"{KEY}.disarmed-by-provd", id="disable"),
        pytest.param(shell(SCRIPT, "1"), 3, f"{KEY}.disarmed-by-provd", id="again"),
    ],
)
async def test_the_key_stays_on_disk_after_an_interruption(tmp_path, reboots, command, exit_status, key):
    node = await interrupt(tmp_path, reboots=reboots)
    assert (await node.run(command)).exit_status == exit_status
    shutil.rmtree(tmp_path / "run")
    assert node.files("usr/", "loaded", f"{KEY}.units-of-provd") == {key: "secret"}


@pytest.mark.parametrize("moment", ["systemctl list-jobs", "systemctl start", "sleep 1"])
async def test_a_node_that_its_owner_enables_meanwhile_keeps_its_key_and_its_corosync(tmp_path, moment):
    node = FakeRoot(tmp_path)
    node.put(f"{KEY}.disarmed-by-provd", "secret", 0o400)
    owner = f'[ "${{0##*/}} $1" != "{moment}" ] || mv -f {KEY}.disarmed-by-provd {KEY} 2>/dev/null; true'
    node.program("corosync-quorumtool")
    node.program("sleep", owner)
    node.program("systemctl", f'[ "$1" != is-active ] || echo inactive; {owner}')
    assert (await node.run(shell(SCRIPT, "2"))).exit_status == 3
    assert node.files("usr/", "run/") == {KEY: "secret"}
    assert "systemctl stop corosync" not in node.calls()


async def test_guests_that_an_interrupted_run_has_paused_go_on_once_the_node_has_met_another(tmp_path):
    node = FakeRoot(tmp_path)
    node.program("corosync-quorumtool", 'echo "Nodes: 2"')
    node.program("sleep")
    node.program("systemctl", '[ "$1" != is-active ] || echo activating')
    assert (await node.run(shell(SCRIPT, "2"))).exit_status == 0
    assert node.calls()[-1] == f"systemctl {GO_ON}"


def break_program(node, name, when, before=""):
    node.program(name, f'case "$*" in {when}) {before} exit 1;; esac; exec {shutil.which(name)} "$@"')


async def test_a_link_that_cannot_be_removed_is_not_taken_for_the_key_of_the_owner(tmp_path):
    break_program(FakeRoot(tmp_path), "rm", "*/etc/*")
    assert await meet(tmp_path, nodes=1) == (3, [PAUSE, "start corosync", "stop corosync", GO_ON], False)


async def test_a_full_disk_leaves_no_part_of_a_key(tmp_path):
    node = FakeRoot(tmp_path)
    break_program(node, "cp", '*/etc/*" "*/etc/*', ': >"$3";')
    assert await meet(tmp_path, nodes=2) == (1, [PAUSE, "start corosync", "stop corosync", GO_ON], False)
    for _ in range(2):
        assert (await node.run(arm_command())).exit_status == 1
    assert node.read(f"{KEY}.disarmed-by-provd") == "secret"

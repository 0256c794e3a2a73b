"""The script that keeps the quorum of one node while another one joins or leaves.

The cluster of the contract has three nodes. So the script reads a corosync.conf without the third one, and
the case lowers the expected votes to two. corosync and `pvecm` are the cluster's own.
"""

from components.contract.backends import ROOT
from components.contract.quorum_waits import HA_IDLE_SECONDS, until_spare
from components.contract.scratch import until
from provd.cluster.quorum_guard import guard_command, release_command
from provd.domain.cluster.quorum import RESET_VOTES
from provd.proxmox.commands.leave import expected_command, stop_corosync_command
from provd.proxmox.read.cluster.fencing import Fencing, read_fencing
from provd.proxmox.ssh.shell import shell
from provd.updates.steps.fencing import ARM, DISARM

TWO_NODES = f"{ROOT}/run/provd-contract.conf"
PID_FILE = f"{ROOT}/run/provd-quorum-guard/pid"


async def test_the_guard_lowers_the_votes_after_each_reload_until_it_is_released(pve, scratch):
    first, second, third = pve.nodes

    async def resets_no_node():
        return await read_fencing(pve.api, "") in (Fencing.UNUSED, Fencing.DISARMED)

    async def expects(votes):
        status = await first.run("LC_ALL=C corosync-quorumtool -s")
        return status.exit_status == 0 and f"Expected votes: {votes} " in " ".join(status.stdout.split())

    if await read_fencing(pve.api, "") is Fencing.ARMED:
        scratch.afterwards(first.output, ARM)
        await first.output(DISARM)
    await until(resets_no_node, HA_IDLE_SECONDS)
    scratch.afterwards(until_spare, pve, 1)
    scratch.afterwards(first.output, f"{release_command()}; rm -f {TWO_NODES}")

    await first.output(f"grep -A 1 ' name: {second.name}$' {ROOT}/etc/corosync/corosync.conf >{TWO_NODES}")
    command = guard_command(second.name, remaining_votes=1, votes=1).replace(
        "/etc/corosync/corosync.conf", "/run/provd-contract.conf"
    )
    for node in (third, second):
        scratch.afterwards(node.output, "systemctl start corosync")
        await node.output(stop_corosync_command())
    await until_spare(pve, -1)
    await first.output(command)
    for _ in range(2):
        await first.output(RESET_VOTES)
        await until_spare(pve, -1)
        await first.output(expected_command(2))
        await until(lambda: expects(1))

    pid = await first.output(f"cat {PID_FILE}")
    await first.output(release_command())

    async def has_ended():
        return (
            await first.run(shell('grep -qa provd-quorum-guard "/proc/$1/cmdline"', pid))
        ).exit_status != 0

    await until(has_ended)
    await second.output("systemctl start corosync")
    await until(lambda: expects(2))

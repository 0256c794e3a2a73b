"""Cuts a running node off the network. Its guests go on, but corosync, SSH and the API do not answer."""

import socket

from deploy.lab.cluster import services
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.machine.cluster_node import ClusterNode
from deploy.lab.machine.machine import Machine


async def cut_off(node: Machine | ClusterNode) -> None:
    """Disconnect the node until `reconnect` or its next boot. HA does not reset it."""
    assert node.ssh_server is not None
    system = PveRoot(node.root)
    with services.cluster_of(system).edit() as state:
        state.faults.cut_off.append(system.read().hostname)
        services.go_offline(system, state)
    # Without any place, sshd would listen on all addresses. So it moves to a port that nobody knows.
    with socket.create_server((system.read().ip, 0)) as probe:
        unused_place = probe.getsockname()
    await node.ssh_server.listen([unused_place])
    node.ssh_server.drop_sessions()


async def reconnect(node: Machine | ClusterNode) -> None:
    assert node.ssh_server is not None
    system = PveRoot(node.root)
    with services.cluster_of(system).edit() as state:
        state.faults.cut_off.remove(system.read().hostname)
    services.meet_nodes(system)
    await node.ssh_server.listen([(system.read().ip, node.ssh_port)])

"""The output of `pvecm status` and `pvecm nodes`, byte for byte, because scripts parse it."""

import time

from attrs import frozen

from deploy.lab.cluster.state import ClusterNode, ClusterState


@frozen
class Partition:
    """The nodes that one member sees: all online ones, or only itself."""

    state: ClusterState
    me: str

    @property
    def nodes(self) -> dict[str, ClusterNode]:
        nodes = self.state.nodes
        if self.me not in nodes or not nodes[self.me].online:
            return {self.me: nodes[self.me]} if self.me in nodes else {}
        return {name: node for name, node in nodes.items() if node.online}

    @property
    def votes(self) -> int:
        return sum(node.votes + node.extra_votes for node in self.nodes.values()) + self.qdevice_votes

    @property
    def qdevice_votes(self) -> int:
        return int(self.me in self.nodes and self.state.has_qdevice_vote(self.nodes[self.me]))

    @property
    def expected_votes(self) -> int:
        """`pvecm expected` does not reach a node that is cut off."""
        is_cut_off = self.state.online_votes and not any(node.online for node in self.nodes.values())
        return self.state.configured_votes if is_cut_off else self.state.expected_votes

    @property
    def quorum(self) -> int:
        return self.expected_votes // 2 + 1

    @property
    def quorate(self) -> bool:
        return self.votes >= self.quorum and not self.state.faults.peer_no_quorum


def cluster_information(state: ClusterState) -> str:
    return (
        "Cluster information\n-------------------\n"
        f"Name:             {state.name}\n"
        f"Config Version:   {state.config_version}\n"
        "Transport:        knet\n"
        "Secure auth:      on\n\n"
    )


def quorum_information(partition: Partition) -> str:
    state = partition.state
    nodes = partition.nodes
    lowest = min((node.nodeid for node in nodes.values()), default=0)
    flags = [*(["Quorate"] if partition.quorate else []), *(["Qdevice"] if state.qdevice else [])]
    return (
        "Quorum information\n------------------\n"
        f"Date:             {time.ctime()}\n"
        "Quorum provider:  corosync_votequorum\n"
        f"Nodes:            {len(nodes)}\n"
        f"Node ID:          0x{nodes[partition.me].nodeid if nodes else 0:08x}\n"
        f"Ring ID:          {lowest:x}.{state.ring:x}\n"
        f"Quorate:          {'Yes' if partition.quorate else 'No'}\n\n"
        "Votequorum information\n----------------------\n"
        f"Expected votes:   {partition.expected_votes}\n"
        f"Highest expected: {partition.expected_votes}\n"
        f"Total votes:      {partition.votes}\n"
        f"Quorum:           {partition.quorum} {' ' if partition.quorate else 'Activity blocked'}\n"
        f"Flags:            {''.join(f'{flag} ' for flag in flags)}\n\n"
    )


def membership(partition: Partition, *, by_address: bool) -> str:
    """With hexadecimal ids and addresses (`status`), or decimal ids and names (`nodes`)."""
    qdevice = bool(partition.state.qdevice)
    extra = f" {'Qdevice':>10}" if qdevice else ""
    lines = [f"    Nodeid      Votes{extra} Name"]
    for name, node in partition.nodes.items():
        nodeid = f"0x{node.nodeid:08x}" if by_address else f"{node.nodeid:>10}"
        shown = node.ring0_addr if by_address else name
        flags = "A,V,NMW" if partition.state.has_qdevice_vote(node) else "A,NV,NMW" if node.qdevice else "NR"
        column = f" {flags:>10}" if qdevice else ""
        local = " (local)" if name == partition.me else ""
        lines.append(f"{nodeid} {node.votes + node.extra_votes:>10}{column} {shown}{local}")
    if qdevice:
        lines.append(
            f"{'0x00000000' if by_address else '         0'} {partition.qdevice_votes:>10}            Qdevice"
        )
    return "Membership information\n----------------------\n" + "".join(f"{line}\n" for line in lines)


def links(partition: Partition) -> str:
    """`corosync-cfgtool -s`."""
    state = partition.state
    me = partition.me
    text = f"Local node ID {state.nodes[me].nodeid}, transport knet\n"
    for number, address in sorted(state.nodes[me].links.items()):
        text += f"LINK ID {number} udp\n\taddr\t= {address}\n\tstatus:\n"
        for name, node in state.nodes.items():
            met = "connected" if name in partition.nodes else "disconnected"
            text += f"\t\tnodeid:          {node.nodeid}:\t{'localhost' if name == me else met}\n"
    return text

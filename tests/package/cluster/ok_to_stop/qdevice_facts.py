"""A cluster of two with a QDevice, for the gate's conditions."""

from attrs import evolve

from package.cluster.ok_to_stop.stop_facts import MAC, RESTART, guest
from package.provisioning.preflight.rebuild_facts import cluster
from provd.cluster.ok_to_stop.replies import parse_votes, votes_command

SHUTS_DOWN = evolve(RESTART, shuts_down=True)
TWO = cluster(3).without_node("pve2")
ROUTER = guest(100, f"net0: virtio={MAC},bridge=vmbr0", name="router")


async def with_qdevice(read, stop_request, host, router="", nodes=TWO, **more):
    facts = await read(stop_request, ROUTER, cluster=evolve(nodes, qdevice_votes=1), **more)
    other = read.roots["pve1"]
    count = len(nodes.nodes) + 1
    other.put(
        "etc/pve/corosync.conf", f"quorum {{\n  device {{\n    net {{\n      host: {host}\n}}\n}}\n}}\n"
    )
    other.program("corosync-quorumtool", f"echo 'Total votes: {count}'; echo 'Quorum: {count // 2 + 1}'")
    other.program("getent", 'case "$2" in qnetd.lan) echo 10.0.0.60 STREAM;; *) echo "$2" STREAM;; esac')
    other.program("ip", f'echo "$3 {router and "via"} {router} dev vmbr0 src 10.0.0.1 uid 0"')
    return evolve(facts, votes=parse_votes(await other.run(votes_command())))

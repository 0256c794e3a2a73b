"""The count of votes with which a node decides whether it restarts."""

from importlib.resources import files

from provd.proxmox.read.cluster.survey import read_cluster
from provd.proxmox.ssh.shell import shell

COUNT = files("provd.cluster.drain").joinpath("restart.sh").read_text() + 'other_votes "$@"'


async def test_a_node_counts_the_votes_of_the_others(pve):
    """The vote of a QDevice that does not exist is not counted."""
    ids = [str(node.nodeid) for node in (await read_cluster(pve.api)).nodes]
    counts = [int(await pve.nodes[0].output(shell(COUNT, ",".join(ids[:n]), "1"))) for n in (1, 2, 3)]
    assert counts == [2, 1, 0]

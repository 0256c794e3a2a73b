"""Which members get the vote of the QDevice. The API only shows the member that answers."""

from collections.abc import Collection

from provd.domain.cluster.cluster import Cluster

# corosync-quorumtool marks a member with A,V if its corosync-qdevice is alive and casts the vote.
FUNCTIONS = """\
has_qdevice() { grep -q '^[[:space:]]*device[[:space:]]*{' "${PROVD_ROOT:-}/etc/pve/corosync.conf"; }
voters() { LC_ALL=C corosync-quorumtool -s | awk '$3 ~ /^A,V,/'; }
voter_ids() { voters | awk '{ print $1 }'; }
"""


def parse_ids(text: str) -> frozenset[int]:
    return frozenset(int(word) for word in text.split() if word.isdecimal())


def without_vote(cluster: Cluster, voters: Collection[int]) -> list[str]:
    """The online members that do not count the QDevice, and so can lose their quorum earlier."""
    return [node.name for node in cluster.nodes if node.online and node.nodeid not in voters]

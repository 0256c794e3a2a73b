"""Whether provd can connect the new system to the QDevice. The gate checks that it votes meanwhile."""

from provd.cluster.ok_to_stop.quorum import REMOVE_QDEVICE
from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.cluster.untested import Untested
from provd.provisioning.preflight.facts import RebuildFacts

SET_UP_AGAIN = "run `pvecm qdevice remove` on a node first, and `pvecm qdevice setup ADDRESS` afterwards"


def has_qdevice(facts: RebuildFacts) -> bool:
    return facts.cluster is not None and facts.cluster.qdevice_votes > 0


def qdevice(facts: RebuildFacts) -> Check | None:
    """Check that provd can connect the new system to the cluster's QDevice, and that one is still needed."""
    if (cluster := facts.cluster) is None:
        return None
    if not cluster.qdevice_votes:
        return ok("qdevice", "The cluster has no QDevice.")
    votes = f"{cluster.qdevice_votes} of {cluster.expected_votes} votes"
    if not facts.credentials.ssh_key:
        message = f"provd needs its SSH key to connect {facts.name} to the QDevice."
        return blocked("qdevice", message, votes, f"Run `provd cluster connect`, or {SET_UP_AGAIN}.")
    if facts.cluster_node is None and facts.restoration.plan is None and len(cluster.nodes) % 2 == 0:
        message = f"With {facts.name}, the cluster has an odd number of nodes and needs no QDevice."
        return blocked("qdevice", message, votes, f"First {REMOVE_QDEVICE}")
    message = (
        f"The QDevice must stay online until {facts.name} has joined. provd then connects the host to it."
    )
    if len(cluster.without_node(facts.name).nodes) > 1:
        return facts.untested(Untested.QDEVICE, f"{message} This was only tested with two nodes.", votes)
    return warning("qdevice", message, votes)

"""Whether the survivors of a dead node can take its guests, and how long their quorum lasts."""

import re

from attrs import evolve

from provd.cluster.dead_node.power_check import votes_to_lower
from provd.domain.checks import Check, impossible, warning
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.quorum import RESET_VOTES, reboot_warning, regain_quorum_command
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.wording import listed
from provd.recovery.replace.checks import QUORUM, has_quorum


def quorum_for_rescue(name: str, cluster: Cluster, *, may_lower: bool, conf: str = "") -> Check:
    """Check whether the survivors have quorum for a rescue, or can get it by lowering the expected votes.

    Unlike a replacement, a rescue changes no membership, so votes that were set by hand are enough. `conf` is
    the text of corosync.conf.
    """
    if cluster.is_frozen:
        advice = "Check `systemctl status corosync` on each node. It has probably stopped on one."
        return impossible(QUORUM, "The cluster has no quorum.", advice=advice)
    if cluster.spare_votes() >= 0 and cluster.quorate:
        return has_quorum(name, cluster, may_lower=may_lower)
    options = dict(re.findall(r"(?m)^\s*(two_node|wait_for_all): *(\d)", conf))
    if cluster.quorate and options == {"two_node": "1", "wait_for_all": "0"}:
        return warning(QUORUM, f"corosync.conf turns `wait_for_all` off. {_starts_alone(name)}")
    if not cluster.qdevice_votes and re.search(r"(?m)^\s*device\s*\{", conf):
        # corosync-qdevice exits when a node gets more than one vote, and then the API shows no QDevice.
        cluster = evolve(cluster, qdevice_votes=1, qdevice_online=False)
    risks = f"{reboot_warning(cluster)} {_second_quorum(cluster)}".rstrip()
    if cluster.quorate:
        if cluster.qdevice_votes:
            risks += (
                f" When the server of the QDevice runs again, and before you start {name}, run "
                f"`{RESET_VOTES}; systemctl restart corosync-qdevice` on each node that runs."
            )
        return warning(QUORUM, f"The cluster has quorum only with lowered votes. {risks}")
    if votes_to_lower(cluster, name):
        check = has_quorum(name, cluster, may_lower=may_lower)
        return evolve(check, message=f"{check.message} {risks}")
    message = f"The cluster has no quorum, and more than the vote of {name} is missing."
    return impossible(QUORUM, message, advice=_by_hand(name, cluster))


def _by_hand(name: str, cluster: Cluster) -> str:
    """Return advice on regaining quorum manually when more than the dead node's vote is missing.

    provd cannot tell whether the other missing votes serve a part of the cluster that it does not see.
    """
    others = [*cluster.without_node(name).offline, *([] if cluster.qdevice_online else ["the QDevice"])]
    return (
        f"Bring {listed(others) or 'more votes'} back. {MAY_STAY_OFF}. "
        "If the votes cannot come back, switch "
        f"{listed(cluster.offline)} off, run `{regain_quorum_command(cluster)}` on a node that runs, "
        "and start the "
        "rescue again. HA may then start guests of the offline nodes. "
        "Read `provd manual missing-votes` first."
    )


def _second_quorum(cluster: Cluster) -> str:
    """Return a warning if the offline nodes could form a quorum of their own, or else an empty string.

    Nodes that have quorum before they meet the survivors still believe that the guests are theirs.
    """
    offline = [node for node in cluster.nodes if not node.online]
    if sum(node.votes for node in offline) < cluster.quorum:
        return ""
    if dominant := next((node.name for node in offline if node.votes >= cluster.quorum), ""):
        return _starts_alone(dominant)
    return (
        f"{listed(cluster.offline)} have quorum together, and could start the guests a second time. "
        "Start one of them, and the next only when that is online."
    )


def _starts_alone(name: str) -> str:
    """Return the warning that this node has quorum alone, and could start the guests a second time."""
    return (
        f"{name} has quorum alone, so its old system could start the guests a second time. "
        "Do not start it again: replace it."
    )

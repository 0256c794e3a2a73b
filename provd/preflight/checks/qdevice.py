"""Whether the QDevice votes while a host is away, and whether provd can connect the new system to it."""

from provd.cluster.status.qdevice import without_vote
from provd.cluster.status.risks import Risks
from provd.domain.checks import Check, blocked, impossible, ok, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.untested import Untested
from provd.preflight.facts import Facts, listed

SET_UP_AGAIN = "run `pvecm qdevice remove` on a member first, and `pvecm qdevice setup` afterwards"


def has_qdevice(facts: Facts) -> bool:
    return facts.cluster is not None and facts.cluster.qdevice_votes > 0


def qdevice(facts: Facts) -> Check | None:
    cluster, risks = facts.cluster, facts.risks
    if cluster is None or not isinstance(facts.survey, Survey):
        return None
    if "qdevice_votes" in facts.survey.unseen:
        return facts.unreadable("qdevice", "provd could not check for a QDevice.", "qdevice_votes")
    if not cluster.qdevice_votes and isinstance(risks, Risks) and risks.qdevice:
        return impossible(
            "qdevice",
            f"The cluster has a QDevice that {facts.survey.asked} does not report, so its votes are unknown.",
            advice="Start corosync-qdevice there, or run `pvecm qdevice remove`.",
        )
    if not cluster.qdevice_votes:
        return ok("qdevice", "The cluster has no QDevice.")
    votes = f"{cluster.qdevice_votes} of {cluster.expected_votes} votes"
    if not cluster.qdevice_online:
        return blocked(
            "qdevice", "The QDevice is not connected.", votes, "Start corosync-qnetd on its server."
        )
    if not facts.credentials.ssh_key:
        message = f"provd needs its SSH key to connect {facts.name} to the QDevice."
        return blocked("qdevice", message, votes, f"Set credentials.cluster_ssh_key_file, or {SET_UP_AGAIN}.")
    if facts.member is None and facts.restoration.plan is None and len(cluster.nodes) % 2 == 0:
        message = f"With {facts.name}, the cluster has an odd number of members and needs no QDevice."
        return blocked("qdevice", message, votes, "Run `pvecm qdevice remove` on a member first.")
    if isinstance(risks, Risks):
        away = {name.lower() for name in (facts.name, *facts.away)}
        if others := [
            name for name in without_vote(cluster, risks.qdevice_voters) if name.lower() not in away
        ]:
            message = f"The QDevice does not vote for {listed(others)}."
            return blocked("qdevice", message, votes, "Check `systemctl status corosync-qdevice` there.")
    message = (
        f"The QDevice must stay online until {facts.name} has joined. provd then connects the host to it."
    )
    if len(cluster.without_node(facts.name).nodes) > 1:
        return facts.untested(Untested.QDEVICE, f"{message} This was only tested with two members.", votes)
    return warning("qdevice", message, votes)

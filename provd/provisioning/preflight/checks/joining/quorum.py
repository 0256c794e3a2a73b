"""Whether the cluster keeps its quorum while a host joins."""

from provd.cluster.ok_to_stop.quorum import after_others, in_maintenance, regain_quorum
from provd.domain.checks import Check, impossible, ok, warning
from provd.domain.cluster.config_backup import ClusterEntry
from provd.domain.cluster.quorum import Quorum, quorum_during_join
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts


def joining(facts: RebuildFacts) -> Check | None:
    """Check that quorum holds from the moment the cluster lists the joining host until it votes."""
    cluster = facts.cluster
    rest = facts.rest
    node = facts.cluster_node
    if cluster is None or rest is None or not rest.nodes or cluster.is_standalone:
        return None
    name = facts.name
    offline = listed(rest.offline)
    new_votes = ClusterEntry(
        votes=node.votes if node else 1, keep_entry=facts.choices.keep_entry
    ).votes_to_join
    expected = rest.expected_votes + new_votes
    present = rest.votes_without(facts.others_away | facts.others_off)
    votes = f"{present} of {expected} votes present while it joins, {expected // 2 + 1} needed"
    match quorum_during_join(
        cluster,
        name,
        facts.others_away,
        facts.others_off,
        votes=new_votes,
        keep_entry=facts.choices.keep_entry,
    ):
        case Quorum.KEPT:
            return ok("joining", f"Quorum holds while {name} joins.", votes)
        case Quorum.BRIEFLY_LOST:
            return warning(
                "joining",
                f"{rest.nodes[0].name} will have no quorum for a few seconds while {name} joins.",
                votes,
            )
        case Quorum.BUSY:
            return warning("joining", f"{name} {after_others(facts, 'join')}", votes)
        case Quorum.NONE:
            return impossible("joining", "The cluster has no quorum.", votes, regain_quorum(cluster))
        case Quorum.IN_MAINTENANCE:
            why, advice = in_maintenance(facts.others_off)
            return impossible(
                "joining", f"The cluster would lose its quorum while {name} joins: {why}.", votes, advice
            )
        case _:
            return impossible(
                "joining",
                f"The cluster would lose its quorum while {name} joins: "
                f"{f'offline: {offline}' if offline else 'a vote is missing'}.",
                votes,
                f"Bring {offline or 'more nodes'} back first, or replace a dead one. {MAY_STAY_OFF}. "
                "Remove a node that is gone for good with `pvecm delnode NAME`: it must never start in this "
                "network again.",
            )

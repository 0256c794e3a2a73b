"""Whether the cluster keeps its quorum while a host leaves, is away, and joins again."""

from provd.domain.checks import Check, impossible, ok, warning
from provd.domain.cluster.quorum import Quorum, quorum_with_newcomer, quorum_without
from provd.preflight.facts import Facts, listed

WAIT_UNTIL_QUORATE = "Bring members back until `pvecm status` says Quorate: Yes."


def leaving(facts: Facts) -> Check | None:
    """Whether quorum holds while the member is away and not yet removed."""
    cluster, rest = facts.cluster, facts.rest
    if cluster is None or rest is None or facts.member is None:
        return None
    name, offline = facts.name, listed(rest.offline)
    there = cluster.votes_without({name})
    votes = f"{there} of {cluster.expected_votes} votes remain, {cluster.quorum} needed"
    lower_expected = f"`pvecm expected {rest.votes_without()}`"
    can_lower_expected = facts.credentials.ssh_key and not facts.keep_entry
    match quorum_without(cluster, name, facts.others_away, can_lower_expected=can_lower_expected):
        case Quorum.KEPT if spare := cluster.spare_votes({name}):
            plural = "vote" if spare == 1 else "votes"
            return ok("quorum", f"Quorum holds with {spare} {plural} to spare while {name} is away.", votes)
        case Quorum.KEPT:
            return warning("quorum", f"Quorum holds with no votes to spare while {name} is away.", votes)
        case Quorum.BRIEFLY_LOST:
            return warning(
                "quorum",
                f"{listed([node.name for node in rest.nodes])} will have no quorum for a few seconds when "
                f"{name} leaves, until provd lowers the expected votes ({lower_expected}).",
                votes,
            )
        case Quorum.BUSY:
            return warning("quorum", f"{name} {_after_others(facts, 'leave')}", votes)
        case Quorum.LAST_MEMBER:
            return impossible(
                "quorum",
                f"{name} is the only member of its cluster: a rebuild would destroy the cluster.",
                votes,
                "Let another node join first, or set the host's option `cluster` to `none`.",
            )
        case Quorum.NONE:
            return impossible("quorum", "The cluster has no quorum.", votes, WAIT_UNTIL_QUORATE)
        case Quorum.MEMBERS_OFFLINE:
            return impossible(
                "quorum",
                f"The cluster would lose its quorum while {name} is away: {offline} "
                f"{'is' if len(rest.offline) == 1 else 'are'} offline.",
                votes,
                f"Bring {offline} back first.",
            )
        case Quorum.QDEVICE_OFFLINE:
            return impossible(
                "quorum",
                f"The cluster would lose its quorum while {name} is away: the QDevice is offline.",
                votes,
                "Bring the QDevice back, or remove it: `pvecm qdevice remove`.",
            )
        case Quorum.VOTE_EXPECTED if facts.keep_entry:
            return impossible(
                "quorum",
                f"The cluster would lose its quorum while {name} is away: its entry is kept, so its vote "
                "stays expected.",
                votes,
                "Rebuild it without `keep_entry`.",
            )
        case Quorum.VOTE_EXPECTED:
            return impossible(
                "quorum",
                f"The cluster would lose its quorum while {name} is away: provd needs its SSH key to lower "
                "the expected votes.",
                votes,
                "Set credentials.cluster_ssh_key_file, or add a vote: another node or a QDevice. To remove "
                f"{name} manually, switch it off, then run {lower_expected} and `pvecm delnode {name}` on "
                f"{rest.nodes[0].name}.",
            )


def joining(facts: Facts) -> Check | None:
    """Whether quorum holds from the moment the cluster lists the host until it votes."""
    cluster, rest, member = facts.cluster, facts.rest, facts.member
    if cluster is None or rest is None or not rest.nodes:
        return None
    name, offline = facts.name, listed(rest.offline)
    new_votes = member.votes if member is not None else 1
    expected = rest.expected_votes + new_votes
    votes = f"{rest.votes_without()} of {expected} votes present while it joins, {expected // 2 + 1} needed"
    match quorum_with_newcomer(
        cluster, name, facts.others_away, votes=new_votes, keep_entry=facts.keep_entry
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
            return warning("joining", f"{name} {_after_others(facts, 'join')}", votes)
        case Quorum.NONE:
            return impossible("joining", "The cluster has no quorum.", votes, WAIT_UNTIL_QUORATE)
        case _:
            return impossible(
                "joining",
                f"The cluster would lose its quorum while {name} joins: "
                f"{f'offline: {offline}' if offline else 'a vote is missing'}.",
                votes,
                f"Bring {offline or 'more members'} back first. Remove members that are gone for good: "
                "`pvecm delnode NAME`.",
            )


def _after_others(facts: Facts, action: str) -> str:
    changing = listed(sorted(facts.others_away))
    return f"will {action} after provd has finished with {changing}: until then, there are no votes to spare."

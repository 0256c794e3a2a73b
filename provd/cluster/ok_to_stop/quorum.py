"""Checks whether the other nodes keep their quorum without the votes of all nodes that may be off."""

from collections.abc import Collection

from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.guests import USE_BACKUPS
from provd.cluster.ok_to_stop.replies import Votes
from provd.cluster.ok_to_stop.voters import DependentVotes, dependent_votes
from provd.domain.checks import Check, blocked, impossible, ok, unknown, waiting, warning
from provd.domain.cluster.cluster import Cluster, Survey
from provd.domain.cluster.quorum import Quorum, quorum_without
from provd.domain.failures import NoAnswer
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.channels import end_maintenance
from provd.domain.text.wording import listed
from provd.proxmox.read.cluster.fencing import Fencing
from provd.proxmox.read.cluster.qdevice import without_vote

NO_QUORUM = "fencing"
"""The name of the check that a reboot only has if it costs the quorum."""
MORE_VOTES = "Add a vote: another node or a QDevice."
SUSPEND_HA = "mv /etc/pve/ha/resources.cfg /etc/pve/ha/resources.cfg.off"
"""The command that suspends HA. Unlike `ha-manager remove`, it keeps the options and rules of the services.
"""
RESUME_HA = "mv /etc/pve/ha/resources.cfg.off /etc/pve/ha/resources.cfg"
REMOVE_QDEVICE = (
    "run `pvecm qdevice remove` while all nodes are online. Two nodes then lose their quorum if either one "
    "fails, and HA resets the other."
)


def maintenance(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check that provd could read which nodes are in HA maintenance. None if it could.

    Without that list, the votes cannot be counted.
    """
    return unread_maintenance(facts)


def unread_maintenance(facts: StopFacts) -> Check | None:
    """Check that provd could read which nodes are in HA maintenance. None if it could."""
    if (survey := facts.node_survey) is None or survey.ha_maintenance is not None:
        return None
    message = "provd could not read which nodes are in HA maintenance."
    return facts.unreadable("maintenance", message, "ha_maintenance")


def quorum(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check whether the cluster keeps its quorum while the node is away and not yet removed.

    The expected votes are only lowered for a node that leaves. None if the host is no node of the cluster.
    """
    survey = facts.node_survey
    cluster = facts.cluster
    rest = facts.rest
    if survey is None or survey.cluster is None or cluster is None or rest is None:
        return None
    name = facts.name
    absent = {facts.name, *facts.others_away, *facts.others_off}
    lost = dependent_votes(stop_request, facts)
    cluster = lost.taken_from(cluster)
    votes = (
        f"{cluster.votes_without(absent)} of {cluster.expected_votes} votes remain, {cluster.quorum} needed"
    )
    can_lower = stop_request.leaves and not stop_request.keep_entry and facts.credentials.ssh_key
    outcome = quorum_without(
        survey.cluster, name, facts.others_away, facts.others_off, can_lower_expected=can_lower
    )
    if lost.reasons and outcome is not Quorum.NONE and cluster.spare_votes(absent) < 0:
        if cluster.spare_votes({name, *facts.others_off}) < 0:
            return _takes_votes_along(name, lost, votes)
        outcome = Quorum.BUSY
    match outcome:
        case Quorum.KEPT if _corosync_objects(facts, survey.cluster, absent):
            message = f"corosync has no votes to spare for {name}, although the API shows enough."
            return waiting("quorum", message, votes, "Check `pvecm status`.")
        case Quorum.KEPT if spare := cluster.spare_votes(absent):
            plural = "vote" if spare == 1 else "votes"
            return ok("quorum", f"Quorum holds with {spare} {plural} to spare while {name} is away.", votes)
        case Quorum.KEPT:
            result = warning if stop_request.leaves else ok
            return result("quorum", f"Quorum holds with no votes to spare while {name} is away.", votes)
        case Quorum.BRIEFLY_LOST:
            return warning(
                "quorum",
                f"{listed([node.name for node in rest.nodes])} will have no quorum for a few seconds when "
                f"{name} leaves, until provd lowers the expected votes ({_lower_expected(rest)}).",
                votes,
                f"Reboot no node while {name} is off: it would start no guest."
                if stop_request.is_move
                else "",
            )
        case Quorum.BUSY:
            return waiting(
                "quorum", f"{name} {after_others(facts, 'leave' if stop_request.leaves else 'go')}", votes
            )
        case Quorum.VOTE_EXPECTED | Quorum.LAST_NODE if facts.away.returning and not stop_request.leaves:
            back = listed(sorted(facts.away.returning))
            return waiting("quorum", f"{name} will go once provd has brought {back} back.", votes)
        case Quorum.LAST_NODE if stop_request.restores_cluster and facts.is_only_node:
            message = f"{name} is the only node. provd saves /etc/pve, and restores it."
            return ok("quorum", message)
        case Quorum.LAST_NODE if stop_request.purpose is Purpose.MAINTENANCE:
            message = f"{name} is the only node, so it needs no maintenance mode."
            return impossible(
                "only node", message, advice="Shut it down in Proxmox VE, which stops its guests."
            )
        case Quorum.LAST_NODE if stop_request.purpose is Purpose.RESTART:
            return ok("quorum", f"{name} is the only node.")
        case Quorum.VOTE_EXPECTED if _goes_without_quorum(stop_request, facts):
            if facts.others_away:
                return waiting("quorum", f"{name} {after_others(facts, 'go')}", votes)
            return warning(
                "quorum",
                f"{listed([node.name for node in rest.nodes])} has no quorum for the minutes in which {name} "
                "reboots. Its guests keep running, but none can be started, changed or backed up.",
                votes,
            )
        case Quorum.NONE:
            advice = regain_quorum(cluster)
            is_pair = len(rest.nodes) == 1 and not cluster.qdevice_votes
            if stop_request.purpose is Purpose.REMOVAL and is_pair and not facts.is_online:
                advice += (
                    f" To remove {name} anyway, switch it off for good, and run {_lower_expected(rest)} on "
                    f"{rest.nodes[0].name}: HA may then start its guests there."
                )
            return impossible("quorum", "The cluster has no quorum.", votes, advice)
        case Quorum.LAST_NODE if stop_request.purpose is Purpose.REBUILD:
            return impossible(
                "quorum",
                f"{name} is the only node of its cluster, so it can only come back from backups.",
                votes,
                f"To allow that, {USE_BACKUPS}. provd also saves and restores the cluster's configuration.",
            )
        case Quorum.LAST_NODE:
            advice = f"`provd host remove {name} --cluster keep` removes it from provd only."
            if stop_request.erases:
                advice = erase_only_node(name.lower())
            return impossible(
                "quorum", f"{name} is the only node, so it has no cluster to leave.", advice=advice
            )
    why, advice = _loss(outcome, stop_request, facts, rest)
    return impossible(
        "quorum", f"The cluster would lose its quorum while {name} is away: {why}.", votes, advice
    )


def regain_quorum(cluster: Cluster) -> str:
    """Return the advice for a cluster without quorum, which names the nodes or the QDevice to bring back."""
    missing = listed([*cluster.offline, *([] if cluster.qdevice_online else ["the QDevice"])])
    advice = f"Bring {missing or 'nodes'} back until `pvecm status` says Quorate: Yes. {MAY_STAY_OFF}."
    return f"{advice} Replace a node that is dead." if cluster.offline else advice


def reinstall_only_node(name: str) -> str:
    """Return advice with the commands that reinstall a cluster's only node, or move it to new hardware."""
    return (
        f"To reinstall the only node, run `provd host rebuild {name} --back-up-guests`. For a new disk or "
        f"machine, or with a USB stick, run `provd host move {name} --back-up-guests`."
    )


def erase_only_node(name: str) -> str:
    """Return advice with the commands that erase a standalone node, or a cluster's only one."""
    return (
        "Erasing it destroys all its guests. If you want that, run `provd cluster disconnect` and "
        f"`provd cluster forget {name}`. If provisioning.yaml names the cluster, remove it there too, and "
        f"restart provd. Then run `provd host erase {name}`."
    )


def _takes_votes_along(name: str, lost: DependentVotes, votes: str) -> Check:
    """Return the refusal for a node that costs quorum because the QDevice or another node depends on it."""
    advice = "Migrate that guest to another node first, or add a node."
    if lost.qdevice:
        advice = (
            f"Move the QDevice, or the router before it, to a machine that works without {name}. Or run "
            "`pvecm qdevice remove`: a cluster of two then has no quorum while one node is off."
        )
    message = f"The cluster would lose its quorum while {name} is away: {'; '.join(lost.reasons)}."
    return impossible("quorum", message, votes, advice)


def _goes_without_quorum(stop_request: StopRequest, facts: StopFacts) -> bool:
    """Whether this is a reboot that goes ahead although it costs the quorum.

    That is so if the others could never do without the node's vote, as in a cluster of two.
    """
    cluster = facts.cluster
    if stop_request.purpose is not Purpose.RESTART or cluster is None or facts.others_off:
        return False
    return quorum_without(cluster, facts.name, (), (), can_lower_expected=False) is Quorum.VOTE_EXPECTED


def unexpected_restart(facts: StopFacts, advice: str) -> Check | None:
    """Return a warning if a reboot of the node would cost the quorum, or else None.

    It is for an update that only reboots the node if a package requests that.
    """
    if facts.rest is None or not _goes_without_quorum(StopRequest(purpose=Purpose.RESTART), facts):
        return None
    return warning(
        "quorum",
        f"If a package requests a reboot of {facts.name}, "
        f"{listed([node.name for node in facts.rest.nodes])} has no quorum for those minutes.",
        advice=advice,
    )


def without_quorum(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check that HA resets no node during a reboot that costs the quorum. None for any other stop.

    HA resets a node a minute after it has lost its quorum.
    """
    if not _goes_without_quorum(stop_request, facts):
        return None
    match facts.fencing:
        case Fencing.UNUSED | Fencing.DISARMED:
            return ok(NO_QUORUM, "HA resets no node while the cluster has no quorum.")
        case Fencing.ARMED if stop_request.is_due:
            return waiting(NO_QUORUM, "HA is still armed.", advice="Look at `ha-manager status`.")
        case Fencing.ARMED:
            return ok(NO_QUORUM, "provd disarms HA meanwhile, so that it resets no node.")
        case Fencing.GOING_IDLE:
            message = "HA has no services, but keeps its watchdog for up to 15 minutes. The reboot waits."
            return waiting(NO_QUORUM, message)
        case Fencing.ALWAYS_ARMED:
            return impossible(
                NO_QUORUM,
                f"HA would reset the other nodes while {facts.name} reboots, because they have no "
                "quorum. It can only be disarmed from Proxmox VE 9.2 on.",
                advice=f"{MORE_VOTES} Or run `{SUSPEND_HA}` on one node and try again: the guests keep "
                f"running without HA. After the last reboot, run `{RESUME_HA}`.",
            )
    return unknown(NO_QUORUM, "provd could not read whether HA is armed.", str(facts.fencing), "Check again.")


def _corosync_objects(facts: StopFacts, cluster: Cluster, absent: Collection[str]) -> bool:
    """Whether corosync itself reports fewer spare votes than the `absent` nodes have."""
    leaving = cluster.votes_without() - cluster.votes_without(absent)
    return isinstance(facts.votes, Votes) and facts.votes.spare < leaving


def _loss(outcome: Quorum, stop_request: StopRequest, facts: StopFacts, rest: Cluster) -> tuple[str, str]:
    """Return why the cluster would lose its quorum, and the advice for that."""
    could_restart = outcome is Quorum.VOTE_EXPECTED and stop_request.purpose is Purpose.RESTART
    if outcome is Quorum.IN_MAINTENANCE or (could_restart and facts.others_off):
        return in_maintenance(facts.others_off)
    if outcome is Quorum.NODES_OFFLINE:
        return (
            f"{_are(rest.offline)} offline",
            f"Bring {listed(rest.offline)} back first, or replace a dead one. {MAY_STAY_OFF}.",
        )
    if outcome is Quorum.QDEVICE_OFFLINE:
        return "the QDevice is offline", f"Bring the QDevice back, or {REMOVE_QDEVICE}"
    if not stop_request.leaves:
        return "the others have too few votes", MORE_VOTES
    if stop_request.keep_entry:
        return "its entry is kept, so its vote stays expected", "Rebuild it without `keep_entry`."
    return (
        "provd needs its SSH key to lower the expected votes",
        "Run `provd cluster connect`, or add a vote: another node or a QDevice. To remove "
        f"{facts.name} manually, switch it off, then run {_lower_expected(rest)} and "
        f"`pvecm delnode {facts.name}` on {rest.nodes[0].name}.",
    )


def in_maintenance(nodes: Collection[str]) -> tuple[str, str]:
    """Return why the votes of these nodes in maintenance do not count, and the advice to end that."""
    names = sorted(nodes)
    return (
        f"{_are(names)} in maintenance and may be switched off",
        f"End the maintenance of {listed(names)} first: {end_maintenance(names[0])}.",
    )


def after_others(facts: StopFacts, action: str) -> str:
    """Return the end of a sentence which says that the node waits for provd's operations on other nodes."""
    changing = listed(sorted(facts.others_away))
    return f"will {action} after provd has finished with {changing}: until then, there are no votes to spare."


def _are(names: Collection[str]) -> str:
    """Return the names followed by "is" or "are"."""
    return f"{listed(names)} {'is' if len(names) == 1 else 'are'}"


def _lower_expected(rest: Cluster) -> str:
    """Return the `pvecm expected` command, in backticks, that gives the remaining nodes quorum."""
    return f"`pvecm expected {rest.votes_without()}`"


def qdevice(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check that the QDevice is connected, and votes for all other nodes. None if there is nothing to report.

    It also applies to a host that joins. It blocks the removal of an online node until the QDevice is
    removed.
    """
    survey = facts.survey
    votes = facts.votes
    if (
        not isinstance(survey, Survey)
        or (cluster := survey.cluster) is None
        or facts.only_removes_entry(stop_request)
    ):
        return None
    if "qdevice_votes" in survey.unseen:
        return facts.unreadable("qdevice", "provd could not check for a QDevice.", "qdevice_votes")
    if isinstance(votes, NoAnswer):
        message = "provd could not ask corosync for its votes and its QDevice."
        return unknown("qdevice", message, votes.reason, "Run `provd cluster check`.")
    if not cluster.qdevice_votes:
        if votes is None or not votes.qdevice:
            return None
        message = f"The cluster has a QDevice that {survey.asked} does not report, so its votes are unknown."
        return impossible("qdevice", message, advice=f"Start corosync-qdevice there, or {REMOVE_QDEVICE}")
    share = f"{cluster.qdevice_votes} of {cluster.expected_votes} votes"
    if stop_request.purpose is Purpose.REMOVAL and facts.is_online:
        # Proxmox VE can only remove it while all members are online.
        message = f"The QDevice is set up for a cluster with {facts.name}."
        return blocked("qdevice", message, share, f"First {REMOVE_QDEVICE}")
    if not cluster.qdevice_online:
        return blocked(
            "qdevice", "The QDevice is not connected.", share, "Start corosync-qnetd on its server."
        )
    if votes is None or not (lacking := without_vote(cluster.without_node(facts.name), votes.qdevice_voters)):
        return None
    are_all_away = {name.lower() for name in lacking} <= {name.lower() for name in facts.others_away}
    result = waiting if are_all_away else blocked
    message = f"The QDevice does not vote for {listed(lacking)}."
    return result("qdevice", message, share, "Check `systemctl status corosync-qdevice` there.")

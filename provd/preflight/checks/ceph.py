"""Whether a member runs Ceph, and whether its services survive a rebuild."""

from provd.cluster.status.machine import CEPH
from provd.domain.checks import Check, blocked, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.preflight.facts import Facts, listed

REMOVE_FIRST = (
    "Remove its OSDs, monitor, manager and metadata server from Ceph first, and wait until Ceph is healthy."
)


def runs_ceph(facts: Facts) -> bool:
    """Whether the cluster or the member itself says so."""
    if not isinstance(facts.survey, Survey) or facts.member is None:
        return False
    return facts.survey.runs_ceph(facts.member) or bool(_osd_disks(facts))


def osds(facts: Facts) -> Check | None:
    survey, member = facts.survey, facts.member
    if not isinstance(survey, Survey) or member is None:
        return None
    evidence = f"the cluster lists Ceph on {listed(sorted(survey.ceph_nodes or ())) or 'no node'}"
    if runs_ceph(facts):
        return _kept_or_lost(facts, evidence)
    if survey.ceph_nodes is None:
        return facts.unreadable("ceph", "provd could not read which nodes run Ceph.", "ceph_nodes")
    if member.name in survey.ceph_unread and not facts.contents:
        message = f"provd could not ask {facts.name} whether it runs Ceph."
        if reason := survey.why_ceph_is_unknown(member):
            return unknown("ceph", message, reason, "Make sure that it runs, and check again in a minute.")
        return warning("ceph", f"{message} No storage uses Ceph.", survey.ceph_unread[member.name])
    return ok("ceph", f"{facts.name} does not run Ceph.", evidence)


def _kept_or_lost(facts: Facts, evidence: str) -> Check:
    lost = [device for device in facts.erased if device in _osd_disks(facts)]
    if lost or not facts.contents:
        where = f"on {listed(lost)}" if lost else "if they are on the disks that will be erased"
        message = f"{facts.name} runs Ceph: a rebuild would destroy its OSDs {where}."
        return impossible("ceph", message, evidence, REMOVE_FIRST)
    return blocked(
        "ceph",
        f"{facts.name} runs Ceph. provd keeps its OSDs, but this was not tested with OSDs on real disks.",
        evidence,
        "Have a backup, read “Ceph” in deploy/docs/profile.md, and confirm with the host's name.",
    )


def _osd_disks(facts: Facts) -> list[str]:
    return [device for device, contents in facts.contents.items() if CEPH in contents]

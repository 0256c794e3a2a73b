"""Whether the node runs Ceph, and whether Ceph can do without it and all other nodes that may be off."""

from attrs import evolve

from provd.cluster.ok_to_stop.facts import CephAnswer, Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.replies import NodeView
from provd.domain.checks import Check, blocked, impossible, ok, unknown, waiting, warning
from provd.domain.errors import ProfileFailed
from provd.domain.text.wording import listed
from provd.host_os.ceph import osds as scripts
from provd.host_os.ceph.health import read_status
from provd.host_os.scripts import Run

REMOVE_FIRST = (
    "First remove its OSDs and services from Ceph. Mark each OSD as out, and stop and destroy it only when "
    "`ceph osd safe-to-destroy ID` agrees. That needs as many other nodes with OSDs as a pool has copies. "
    "With fewer, or with its only monitor, see `provd manual leave-ceph`."
)


def runs_ceph(facts: StopFacts) -> bool:
    """Whether the node runs Ceph, according to the node itself or to the cluster."""
    survey = facts.node_survey
    node = facts.cluster_node
    is_listed = survey is not None and node is not None and survey.runs_ceph(node)
    return is_listed or (isinstance(facts.view, NodeView) and facts.view.runs_ceph)


async def ask_ceph(run: Run, stop_request: StopRequest, facts: StopFacts) -> CephAnswer:
    """Ask Ceph whether it can do without this node and all others that may be off, and whether it is healthy.

    While their services still run, Ceph would agree to stop each of two nodes, but not both. The final check
    does not ask for its health.
    """
    others = facts.others_off | facts.others_away
    try:
        services = await scripts.services_on(run, others) if others else ()
        osds = await scripts.check_safe(
            run, keeps_monitor=stop_request.is_move or not stop_request.leaves, others=services
        )
        if stop_request.is_due:
            return CephAnswer(osds=osds)
        status = await read_status(run)
        return CephAnswer(osds=osds, problems=tuple(status.problems), other_errors=tuple(status.other_errors))
    except ProfileFailed as exc:
        return CephAnswer(objection=str(exc))


def objection(facts: StopFacts, answer: CephAnswer) -> str:
    """Return the sentence that says why Ceph has not agreed to do without the absent nodes."""
    return f"Ceph has not confirmed that it can do without {_absent(facts)}: {answer.objection}."


def _absent(facts: StopFacts) -> str:
    """Return the names of this node and of all others that may be off, as one phrase."""
    return listed([facts.name, *sorted(facts.others_off | facts.others_away)])


def ceph(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check whether Ceph can do without the node.

    None if the node does not run Ceph, or it does not matter.
    """
    survey = facts.node_survey
    node = facts.cluster_node
    name = facts.name
    if survey is None or node is None or facts.only_removes_entry(stop_request):
        return None
    # A rebuild has its own check `ceph`, for the OSDs on its disks.
    title = "ceph redundancy" if stop_request.purpose is Purpose.REBUILD else "ceph"
    if not runs_ceph(facts):
        reason = "" if isinstance(facts.view, NodeView) else survey.why_ceph_is_unknown(node)
        if not reason or stop_request.purpose is Purpose.REBUILD:
            return None
        return unknown(
            title, f"provd could not read whether {name} runs Ceph.", reason, "Check again in a minute."
        )
    if stop_request.purpose is Purpose.REMOVAL:
        return impossible(title, f"{name} runs Ceph.", advice=REMOVE_FIRST)
    answer = facts.ceph or CephAnswer(objection=f"provd could not ask {name}")
    absent = _absent(facts)
    if answer.objection:
        message = objection(facts, answer)
        if facts.others_away and not facts.others_off:
            return waiting(title, f"{message} provd waits until it agrees.")
        advice = f"End the maintenance of {listed(sorted(facts.others_off))}. " if facts.others_off else ""
        advice += "Check `ceph status`. If it is healthy, it may be too small: see `provd manual small-ceph`."
        if stop_request.purpose is Purpose.REBUILD and not stop_request.is_due:
            advice += " A forced rebuild still waits until Ceph agrees."
        return evolve(blocked(title, message, advice=advice), final=stop_request.is_due)
    if answer.problems:
        message = f"Ceph can do without {absent}, but is not healthy: {listed(answer.problems)}."
        return warning(title, message, advice="Repair that first. The last step waits until Ceph is healthy.")
    if answer.other_errors:
        errors = listed(answer.other_errors)
        message = f"Ceph can do without {absent}. It has errors for which provd does not wait: {errors}."
        return warning(title, message, advice="Look at `ceph health detail`.")
    return ok(title, f"Ceph can do without {absent}. provd sets `noout` for {name} meanwhile.")

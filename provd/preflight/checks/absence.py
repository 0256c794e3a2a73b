"""Whether the cluster can do without a member for a while: for a restart, or for work on its hardware."""

from collections.abc import Collection, Iterator

from attrs import evolve

from provd.domain.checks import Check, impossible, ok, unknown, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.updates import quorum_problem
from provd.preflight.checks import workload
from provd.preflight.checks.replication import jobs_of
from provd.preflight.facts import Facts, listed

MORE_VOTES = "Bring the missing votes back, or add one: another node or a QDevice."


def running_member(facts: Facts) -> Check:
    name = facts.name
    if facts.busy is not None:
        return impossible("member", f"{facts.busy}.")
    if isinstance(facts.survey, str):
        return unknown(
            "member", "provd could not ask the cluster.", facts.survey, "Run `provd cluster check`."
        )
    if facts.cluster is None or facts.member is None:
        return impossible("member", f"{name} is not a member of the cluster.")
    if not facts.credentials.ssh_key:
        advice = "Connect the cluster again, or set credentials.cluster_ssh_key_file."
        return impossible("member", "provd has no SSH key for the cluster.", advice=advice)
    if not facts.member.online:
        return impossible("member", f"{name} is offline.", advice="Start it, and check again.")
    if not facts.cluster.quorate:
        return impossible("member", "The cluster has no quorum.", advice="Bring its members back.")
    return ok("member", f"{name} is an online member of the cluster.")


def quorum(facts: Facts, may_be_off: Collection[str], *, has_qdevice: bool) -> Check:
    cluster, name = facts.cluster, facts.name
    assert cluster is not None, "it is a running member"
    if has_qdevice and not cluster.qdevice_votes:
        message = "The cluster has a QDevice, but does not report its votes."
        return unknown("quorum", message, advice="Start corosync-qdevice on all members.")
    if problem := quorum_problem(cluster, name, may_be_off):
        message = f"The cluster loses its quorum while {name} is off: {problem}."
        return impossible("quorum", message, advice=MORE_VOTES)
    spare = cluster.spare_votes({name, *may_be_off})
    return ok("quorum", f"Quorum holds while {name} is off.", f"votes to spare: {spare}")


def guests(facts: Facts, staying: Collection[int]) -> Iterator[Check]:
    """`staying` are stopped guests that need not move."""
    assert isinstance(facts.survey, Survey), "it is a running member"
    services = facts.survey.ha_services or ()
    if facts.survey.guests is not None:
        moving = tuple(one for one in facts.survey.guests if one.vmid not in staying)
        facts = evolve(facts, survey=evolve(facts.survey, guests=moving))
    if not isinstance(found := facts.migrations, str):
        each = tuple(one for one in found.each if one.guest.vmid not in staying)
        facts = evolve(facts, migrations=evolve(found, each=each))
    if staying:
        yield ok("stopped guests", f"These stopped guests stay: {listed([*map(str, sorted(staying))])}.")
    if (check := workload.guests(facts)) is not None:
        if check.blocks and facts.guests:
            yield evolve(check, advice=f"{check.advice} A guest that you shut down can stay.")
        elif facts.guests or check.blocks or not staying:
            yield check
        if facts.own_guest:
            yield warning("provd", f"{facts.own_guest}. It moves to another member first.")
    if (check := workload.ha(facts)) is not None:
        has_moves = any(facts.is_this_host(one.node) and not one.stays for one in services)
        if check.blocks or has_moves:
            yield check


def replication(facts: Facts) -> Iterator[Check]:
    if isinstance(facts.survey, Survey) and facts.survey.replication is None:
        yield facts.unreadable("replication", "provd could not read the replication jobs.", "replication")
    elif jobs := [job.id for job in jobs_of(facts)]:
        message = f"The replicas of these jobs age while {facts.name} is off: {listed(jobs)}."
        yield warning("replication", f"{message} provd completes them afterwards.")


def ceph(facts: Facts, objection: str) -> Check:
    if objection:
        message = f"Ceph has not confirmed that it can do without {facts.name}: {objection}."
        return impossible("ceph", message, advice="Check `ceph status`.")
    return ok("ceph", f"Ceph can do without {facts.name}. provd sets `noout` for it meanwhile.")

"""Whether a running node can be switched off for its move. The replacement checks the new hardware later."""

from attrs import evolve

from provd.cluster.final_backup.checks import LEFT_OUT
from provd.cluster.ok_to_stop import conditions
from provd.domain.checks import Check, Result, impossible, ok, warning
from provd.domain.recovery.move import Move
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.domain.text.channels import use_option
from provd.domain.text.wording import listed
from provd.provisioning.preflight.checks.data import old_system, restore
from provd.provisioning.preflight.checks.installer import installation
from provd.provisioning.preflight.checks.joining import cluster, quorum
from provd.provisioning.preflight.checks.leaving import ceph, only_node, own_machine, workload
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport
from provd.updates.checks import check_running_node

LEFT_BEHIND = ("settings", "backups", "keys", "shares", LEFT_OUT)
"""The checks that find data which only the old disk will have."""


def disks(facts: RebuildFacts) -> Check:
    """Report that a move erases nothing, and warn if there are data disks, which provd does not copy."""
    system = listed([disk.detailed for disk in facts.disk_selection.chosen]) or "its system disk"
    message = f"provd erases nothing. The new system does without {system}."
    if data := [disk.detailed for disk in facts.disks or () if disk.contents and not disk.system]:
        message += f" provd neither copies nor backs up what is on {listed(data, 12)}."
        return warning("disks", message, advice="For another machine, move those disks to it.")
    return ok("disks", message)


def others(facts: RebuildFacts) -> Check | None:
    """Block the move if other nodes are offline, since the replacement needs them. Otherwise return None."""
    if facts.rest is None or not facts.rest.offline:
        return None
    message = f"The replacement needs all other nodes, but these are offline: {listed(facts.rest.offline)}."
    return impossible("members", message, advice=f"Start them first, or replace a dead one. {MAY_STAY_OFF}.")


CHECKS = (
    installation.protection,
    cluster.reached,
    disks,
    others,
    workload.own_guest,
    own_machine.unknown_provd_location,
    only_node.cluster,
    only_node.dhcp,
    only_node.route_to_provd,
    ceph.osds,
    old_system.system,
    old_system.keys,
    workload.backups,
    restore.settings,
    restore.script,
    quorum.joining,
)


def _can_begin(facts: RebuildFacts, earlier: Move | None, *, is_half_restored: bool) -> Check:
    """Check that a move can begin: none is prepared yet, and the node runs and is fully restored."""
    name = facts.name
    if earlier is not None and facts.guards.busy is None:
        advice = f"Go on with `provd host replace {name}`, or go back with `provd host move {name} --back`."
        return impossible("move", f"The move of {name} is already prepared.", advice=advice)
    if facts.old_system.is_still_node:
        return cluster.reached(facts)
    if not (check := check_running_node(facts)).blocks and is_half_restored:
        advice = f"See `provd host unfinished {name}`, and repair or dismiss those steps."
        return impossible("move", f"{name} has not got all of its configuration back yet.", advice=advice)
    return check


def _left_behind(check: Check, *, is_accepted: bool) -> Check:
    """Reword a check about data that stays on the old disk, and make it a warning if that is accepted.

    Other checks are returned unchanged.
    """
    if check.name not in LEFT_BEHIND or check.result not in (Result.BLOCKED, Result.WARNING):
        return check
    check = evolve(check, message=f"Without the old disk: {check.message}")
    if is_accepted or not check.blocks:
        return evolve(check, result=Result.WARNING)
    leave = use_option(
        "--leave-behind", '"leave_behind": true', "Data that provd cannot take along stays on the old disk"
    )
    return evolve(check, advice=f"{check.advice} Or {leave}.")


def run_move_checks(
    facts: RebuildFacts, earlier: Move | None, *, is_half_restored: bool, leave_behind: bool
) -> PreflightReport:
    """Run the checks for moving a node, and return their report. No blocker can be overridden."""
    checks = [_can_begin(facts, earlier, is_half_restored=is_half_restored)]
    if not checks[0].blocks:
        checks += [
            *filter(None, (check(facts) for check in CHECKS)),
            *conditions.check(facts.stop_request, facts),
        ]
    checks = [_left_behind(check, is_accepted=leave_behind) for check in checks]
    return PreflightReport(
        host_id=facts.host.id,
        hostname=facts.name,
        at=facts.at,
        checks=tuple(evolve(check, final=check.blocks, needs_consent=False) for check in checks),
        participle="moved",
    )

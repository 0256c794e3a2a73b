"""Finds all options that a blocked rebuild lacks, by following each refusal as its owner would."""

from attrs import evolve

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import plan_guests
from provd.cluster.final_backup import checks as final_backup
from provd.cluster.ok_to_stop.guests import immovable
from provd.cluster.ok_to_stop.reader import StopFactsReader
from provd.domain.checks import Check
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import MissingOptions, PreflightReport, run_checks

_ABOUT_GUESTS = ("guests", "ha")


async def with_missing_options(
    report: PreflightReport, facts: RebuildFacts, reader: StopFactsReader, *, may_drain: bool
) -> PreflightReport:
    """Return the report with the options that the request lacks, and with what would block after them.

    The verdict and the results of the checks stay. `may_drain` is False if the request forbids migrations.
    """
    names: list[str] = []
    remaining = report.blockers
    seen = list(remaining)
    while (name := _next_option(facts, remaining, may_drain=may_drain)) is not None:
        facts = await _with_option(facts, name, reader)
        blockers = run_checks(facts).blockers
        seen += [check for check in blockers if all(check.message != old.message for old in seen)]
        if any(check.name == final_backup.NAME for check in blockers) and name == "back_up_guests":
            break  # No backup is possible, so that option would not help.
        names.append(name)
        remaining = blockers
    missing = MissingOptions(
        names=tuple(names),
        untested=tuple(check.name for check in remaining if check.needs_consent),
        remaining=tuple(check for check in remaining if not check.needs_consent),
    )
    later = "".join(
        f" Then: {check.message} {check.advice}".rstrip() for check in seen[len(report.blockers) :]
    )
    first = min(report.blockers, key=lambda check: check.name not in _ABOUT_GUESTS)
    checks = tuple(
        evolve(check, advice=f"{check.advice}{later}".strip()) if check is first else check
        for check in report.checks
    )
    return evolve(report, checks=checks, missing=missing)


def _next_option(facts: RebuildFacts, blockers: tuple[Check, ...], *, may_drain: bool) -> str | None:
    """Return the field of the least intrusive option that would keep more guests, or None."""
    choices = facts.choices
    if any(check.name in _ABOUT_GUESTS for check in blockers):
        can_drain = evolve(facts, choices=evolve(choices, drain=True)).drains and bool(facts.targets)
        if may_drain and can_drain and not choices.drain:
            return "drain"
        moves = plan_guests(facts.stop_request, facts).moves
        if not choices.restart_guests and any(move.way is MigrationMode.RESTARTS for move in moves):
            return "restart_guests"
    if choices.final_backup_plan is None and (facts.is_only_node or immovable(facts.stop_request, facts)):
        return "back_up_guests"
    return None


async def _with_option(facts: RebuildFacts, name: str, reader: StopFactsReader) -> RebuildFacts:
    """Return the facts as they would be if the request had this option."""
    if name == "restart_guests":  # That needs no other facts.
        return evolve(facts, choices=evolve(facts.choices, restart_guests=True))
    if name == "drain":
        facts = evolve(facts, choices=evolve(facts.choices, drain=True))
    else:
        facts = evolve(facts, choices=evolve(facts.choices, final_backup_plan=FinalBackupPlan()))
    return await reader.add_to(facts, facts.stop_request)

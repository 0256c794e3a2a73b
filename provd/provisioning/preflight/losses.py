"""Adds to a report what its operation erases and interrupts, so that a start can compare it with the plan."""

from collections.abc import Iterator

from attrs import evolve

from provd.cluster.drain.plan import plan_guests
from provd.domain.failures import NoPlan
from provd.domain.text.untrusted_json import one_line
from provd.host_os.restore.preview import LONGEST_NAME, RestorePreview, without_size
from provd.provisioning.preflight.checks.data.restore import rebuild_forecast
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport

MOST_NAMES = 100
"""Of a longer list, only the length is compared, so that a request for 30 nodes stays small."""


def with_rebuild_losses(report: PreflightReport, facts: RebuildFacts) -> PreflightReport:
    """Return the report with the disks and files that a rebuild erases, and the guests that it interrupts."""
    erased = (*erased_disks(facts), *lost_files(rebuild_forecast(facts)))
    return evolve(with_interrupted_guests(report, facts), erased=erased)


def with_interrupted_guests(report: PreflightReport, facts: RebuildFacts) -> PreflightReport:
    """Return the report with the guests that restart to migrate, or go through a backup."""
    guests = plan_guests(facts.stop_request, facts)
    restarted = guests.restarted if facts.choices.drain else ()
    return evolve(report, interrupted=(*restarted, *guests.via_backup))


def configured_disks(facts: RebuildFacts) -> list[str]:
    """Return the disks that a rebuild erases, as the configuration names them."""
    return [] if isinstance(facts.plan, NoPlan) else list(facts.plan.disks)


def erased_disks(facts: RebuildFacts) -> list[str]:
    """Return the disks that a rebuild erases, with model and size if those are known."""
    return [disk.detailed for disk in facts.disk_selection.chosen] or configured_disks(facts)


def lost_files(preview: RestorePreview | None) -> Iterator[str]:
    """Yield a line for each file or volume that a restore loses.

    The lines have no sizes, and no names of what each system has: both change all the time on a running node.
    """
    for item in preview.lost if preview is not None else ():
        if item.is_usual or not item.names:
            yield item.title
        elif len(item.names) > MOST_NAMES:
            yield f"{item.title} ({len(item.names)})"
        else:
            yield from (f"{one_line(without_size(name), LONGEST_NAME)} ({item.title})" for name in item.names)

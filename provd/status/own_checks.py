"""The cheap checks of provd's own database, disk and clock."""

from attrs import evolve

from provd.admin.doctor.clock import SET_CLOCK
from provd.admin.doctor.storage import check_disk
from provd.domain.checks import (
    Check,
    blocked,
    ok,
    warning,
)
from provd.domain.hosts import CLOCK_TOLERANCE
from provd.domain.text.wording import duration
from provd.parts import Parts
from provd.store import activity
from provd.store.database import now


def sealing_key(parts: Parts) -> Check:
    """Check that no stored secret or configuration backup was encrypted with another sealing key."""
    return parts.store.read_cached(parts.admin.sealed_values.check)


def damaged_config_backups(parts: Parts) -> Check | None:
    """Return a warning that names the damaged configuration backups, or None if none is known."""
    return parts.store.read_cached(parts.admin.sealed_values.check_damage)


def database(parts: Parts) -> Check:
    """Check that the database accepts changes, and that its file was not replaced or deleted meanwhile."""
    if trouble := parts.store.trouble:
        return blocked("Database", f"Changes cannot be saved: {trouble}.", advice="provd keeps trying.")
    if parts.store.was_replaced:
        sentence = f"{parts.store.path} was replaced while provd was running."
        return blocked("Database", sentence, advice="Restart provd. Changes since then are lost.")
    if parts.store.was_deleted:
        sentence = f"{parts.store.path} was deleted while provd was running. provd wrote it again."
        return warning("Database", sentence, advice="Find out what deleted it, then restart provd.")
    return ok("Database", f"Changes are saved in {parts.store.path}.")


def disk(parts: Parts) -> Check:
    """Check the free space for provd's state directory. The result is blocked or OK, never a warning."""
    paths = parts.config.paths
    return check_disk(paths.state_dir, paths.archives)


def clock(parts: Parts) -> Check:
    """Check provd's clock: blocked if the activity log has entries from the future.

    Otherwise, or if the clock was compared with the cluster's, the last background check applies. Many small
    machines have no clock that runs without power.
    """
    newest = parts.store.read(lambda db: activity.latest(db, 1))
    compared_at = parts.admin.background_checks.clock_compared_at
    # The cluster knows better than the history, which a clock that was ahead may have written.
    is_compared = compared_at is not None and compared_at <= now()
    if not is_compared and newest and (behind := newest[0].at - now()) > CLOCK_TOLERANCE:
        return blocked(
            "Clock",
            f"The clock is wrong: the history has entries from {duration(behind.total_seconds())} later.",
            advice=SET_CLOCK,
        )
    return evolve(parts.admin.background_checks.clock, name="Clock")

"""The background jobs that back up provd. The directory has its own, so a NAS that hangs delays no node."""

from datetime import timedelta

from attrs import evolve

from provd.domain.background_jobs import BackgroundJob

COPIES = BackgroundJob(
    name="copies",
    done="saved a backup of itself on the nodes",
    every=timedelta(days=1),
    overdue_after=timedelta(days=2),
    retry=timedelta(minutes=15),
    deadline=timedelta(hours=1),
    covered_by=("recovery:failing", "recovery:overdue"),
    advice="Correct the cause, and run `provd recovery copy`.",
    label="Open Recovery",
    command="provd recovery status",
    href="/recovery#provd",
)
COPY_DIRECTORY = evolve(
    COPIES,
    name="copy_directory",
    done="saved a backup of itself in {subject}",
    covered_by=("recovery:{subject}",),
    advice='Start the NAS, name another directory, or go without one: `provd recovery directory ""`.',
)

"""Tells an owner who disconnects the cluster how to undo what provd has paused."""

from collections.abc import Iterator
from shlex import join

from provd.domain.recovery.paused_replication import PausedReplication


def by_hand(paused: PausedReplication) -> Iterator[str]:
    """Yield a sentence without a full stop for each paused job of a guest, and for its HA service."""
    for job in paused.pending_jobs:
        verb = ["create-local-job", *job.arguments] if job.is_removed else ["enable", job.id]
        yield (
            f"The replication of {paused.label} to {job.target} stays paused until you connect again, or run "
            f"`{join(['pvesr', *verb])}`. That job can overwrite newer data on {job.target}"
        )
    if paused.ignored_service:
        yield (
            f"HA ignores {paused.label}. When its replicas are complete, run "
            f"`ha-manager set {paused.ignored_service} --state {paused.former_ha_state}`"
        )

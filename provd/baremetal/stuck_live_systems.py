"""Remembers on which machines the live system gets stuck, so that their boot loader starts the installer."""

from contextlib import suppress

from attrs import evolve, frozen

from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.domain.activity import Event
from provd.domain.baremetal.live_attempt import LiveAttempt
from provd.domain.errors import NotFound
from provd.domain.hosts import Host, OperationId
from provd.domain.operations import Outcome
from provd.store import activity, operations
from provd.store.database import Db, Store
from provd.store.images import Image


@frozen(eq=False)
class StuckLiveSystems:
    """A live system counts as stuck from each of its downloads until it, or its installer, reaches provd."""

    _store: Store
    _records: LoaderRecords

    def loads(self, host: Host, operation_id: OperationId, image: Image) -> None:
        """Record that the machine has requested the live system."""
        self._records.set_live_attempt(host, LiveAttempt(operation_id=operation_id, image=image.sha256))

    def skips(self, host: Host, operation_id: OperationId) -> None:
        """Record that the boot loader has requested the installer's initrd."""
        if (attempt := self._records.of(host).live_attempt) is not None:
            self._records.set_live_attempt(host, evolve(attempt, skipped_in=operation_id))

    def set_stuck(self, host: Host, is_stuck: bool) -> None:
        """Record that the machine has reached provd, or has yet to. Only a boot of the live system counts."""
        attempt = self._records.of(host).live_attempt
        if attempt is not None and attempt.skipped_in is None:
            self._records.set_live_attempt(host, evolve(attempt, is_stuck=is_stuck))

    def forget(self, host: Host) -> None:
        """Let the machine try the live system again."""
        self._records.set_live_attempt(host, None)

    def is_stuck(self, host: Host, image: Image) -> bool:
        """Whether the live system of this image got stuck at its last boot on the machine."""
        attempt = self._records.of(host).live_attempt
        if attempt is None or not attempt.is_stuck or attempt.image != image.sha256:
            return False
        return not self._store.read(lambda db: _was_interrupted(db, attempt.operation_id))

    def is_skipped(
        self, host: Host, image: Image, operation_id: OperationId, *, knows_kept_disks: bool
    ) -> bool:
        """Whether the next boot of this operation does without the live system.

        If that boot fails too, the one after it tries the live system again. So does a later operation that
        needs it to read the disks.
        """
        attempt = self._records.of(host).live_attempt
        if attempt is None or attempt.skipped_in == operation_id or not self.is_stuck(host, image):
            return False
        return knows_kept_disks or attempt.operation_id == operation_id


def _was_interrupted(db: Db, operation_id: OperationId) -> bool:
    """Whether the owner has cancelled the operation before its boot showed any trouble."""
    with suppress(NotFound):
        is_cancelled = operations.get(db, operation_id).outcome is Outcome.CANCELLED
        troubles = [Event.BOOT_MISSING_HOP, Event.BOOT_DIRECT, Event.HOST_OLD_SYSTEM_BOOTED]
        return is_cancelled and not activity.has_in(db, operation_id, troubles)
    return False

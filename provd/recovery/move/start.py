"""Checks the request to move a running node, and starts its preparation. See `operation.py`."""

from attrs import evolve, frozen

from provd.domain.cluster.untested import Untested
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.hosts import HostId
from provd.domain.operations import Kind, Operation
from provd.domain.provisioning.restore import Restore
from provd.domain.text.printable import AnyText
from provd.operations.runner import Operations
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.losses import lost_files, with_interrupted_guests
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.rebuild.start import RebuildRequest, options_of
from provd.recovery.move.checks import LEFT_BEHIND, run_move_checks
from provd.store.database import Store
from provd.store.host_os import config_backup
from provd.store.recovery import move


@frozen(kw_only=True)
class MoveRequest:
    restart_guests: bool = False
    """As in a rebuild."""
    back_up_guests: bool = False
    """As in a rebuild. These guests are off until the new system has restored them."""
    backup_storage: str = ""
    """The storage for these backups. Default: provd chooses one."""
    leave_behind: bool = False
    """Go on although files, keys or backups will only be on the old disk. It discards no guest."""
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""


@frozen(eq=False)
class MoveStarter:
    """Checks and starts the preparation of a node's move to new hardware."""

    store: Store
    preflight: Preflight
    operations: Operations

    async def check(self, host_id: HostId, request: MoveRequest) -> tuple[PreflightReport, RebuildFacts]:
        """Run the checks of a move without starting it, and return the report with the facts behind it."""
        facts = await self.preflight.collect(
            host_id,
            drain=True,
            restart_guests=request.restart_guests,
            final_backup_plan=FinalBackupPlan.asked(
                request.backup_storage, is_allowed=request.back_up_guests
            ),
            restore=Restore.EVERYTHING,
            is_move=True,
        )
        facts = evolve(
            facts, choices=evolve(facts.choices, accept_untested=tuple(Untested))
        )  # The replacement asks for that consent.
        report = run_move_checks(
            facts,
            self.store.read(lambda db: move.of(db, host_id)),
            is_half_restored=self.store.read(lambda db: config_backup.pinned(db, host_id)) is not None,
            leave_behind=request.leave_behind,
        )
        left_behind = tuple(lost_files(facts.restoration.forecast))
        return evolve(with_interrupted_guests(report, facts), erased=left_behind), facts

    async def start(self, host_id: HostId, request: MoveRequest, by: str) -> Operation:
        """Run the checks, and start the operation that prepares the move.

        Raises `BlockedByChecks`, and `Conflict` if the host is busy.
        """
        report, facts = await self.check(host_id, request)
        report.raise_if_grown(request.shown_losses)
        report.raise_if_blocked()
        options = options_of(RebuildRequest(), report, facts)
        if request.leave_behind:
            options = evolve(options, safeguards=evolve(options.safeguards, overridden=LEFT_BEHIND))
        return await self.operations.start(host_id, Kind.MOVE, by, options)

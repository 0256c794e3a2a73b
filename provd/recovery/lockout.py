"""Notices that the cluster refuses both of provd's credentials, as it does after a takeover."""

import trio
from attrs import define, field

from provd.cluster.access import ClusterAccess
from provd.cluster.connect.revoke import Verifier
from provd.cluster.connection import ClusterConnection
from provd.cluster.status.monitor import ClusterMonitor
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import OutsideFailed
from provd.store.host_changes import Fleet

SECONDS = 30.0
"""For each member."""
EVERY = 60.0

MESSAGE = (
    "The cluster refuses provd's API token and its SSH key. Most likely another provd has taken over with "
    "the recovery key. This one makes no more copies."
)
ADVICE = (
    "Shut this provd down. If there is no other one, run `provd cluster disconnect --force`, and connect "
    "the cluster again."
)


@define(eq=False)
class Lockout:
    access: ClusterAccess
    connection: ClusterConnection
    monitor: ClusterMonitor
    verifier: Verifier
    fleet: Fleet
    _refused: object = field(init=False, default=None)
    """The credentials that were refused last."""

    @property
    def is_locked_out(self) -> bool:
        return self._refused == self.access.credentials

    async def serve(self) -> None:
        """Look after each check of the cluster that has failed."""
        seen = None
        while True:
            changed = self.fleet.change_signal.next()
            if (last := self.monitor.last) is not None and last is not seen:
                seen = last
                if last.failure:
                    await self.look()
                else:
                    self._refused = None
            with trio.move_on_after(EVERY):
                await changed.wait()

    async def look(self) -> bool:
        """The first member that responds decides."""
        known = self.access.credentials
        if known.token is None or known.key is None:
            return False
        for member in self.connection.remembered():
            try:
                with trio.fail_after(SECONDS):
                    has_access = await self.verifier.accepts_token(
                        member, known.token
                    ) or await self.verifier.accepts_key(member, known.key)
            except (OutsideFailed, trio.TooSlowError):
                continue
            was_known, self._refused = self.is_locked_out, None if has_access else known
            if self.is_locked_out and not was_known:
                message = f"{MESSAGE} {ADVICE} The token was {known.token.name}"
                await self.fleet.note_once(
                    NewActivity(event=Event.RECOVERY_LOCKED_OUT, message=message, level=Level.ERROR)
                )
            break
        return self.is_locked_out

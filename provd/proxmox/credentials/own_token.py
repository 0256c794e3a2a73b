"""Gives provd a new API token over SSH, and renews one that expires."""

from datetime import datetime, timedelta
from functools import partial

import trio
from attrs import frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import ClusterFailed, SshFailed
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials import commands
from provd.proxmox.credentials.api_token import ApiToken
from provd.store.background_jobs.deferrals import cluster_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState, Change
from provd.store.retry import retry_delay
from provd.system.ssh.ssh_client import Session

SECONDS = 90.0
"""Time limit for renewing the token on one node."""
LONGEST_SLEEP = 3600.0
"""The longest sleep in seconds. Trio's clock stands still while the machine sleeps."""
QUIET_FAILURES = 5
"""The number of failures after which provd warns.

So many attempts take a little longer than a node's reboot.
"""

TOKEN = BackgroundJob(
    name="token",
    done="been able to renew its API token",
    every=timedelta(seconds=LONGEST_SLEEP),
    overdue_after=timedelta(days=1),
    catch_up=timedelta(seconds=2 * LONGEST_SLEEP),
    covered_by=("quorum",),
    advice="It needs SSH to a node with quorum.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)


async def create_token(session: Session, user: str, present: ApiToken | None = None) -> ApiToken:
    """Create an API token for `user` over SSH, and the user if it is missing.

    Raises `ClusterFailed` and `SshFailed`.
    """
    done = await session.run(commands.add_token_command(user, present))
    token = commands.parse_token(done.stdout)
    if token is None:
        raise ClusterFailed(f"{session.peer} could not create an API token: {done.last_lines}")
    return token


@frozen(eq=False)
class OwnToken:
    """The background job that renews provd's API token."""

    access: ClusterAccess
    connection: ClusterConnection
    admin: ClusterAdmin
    app_state: AppState
    logins: ApiLogins

    def __attrs_post_init__(self) -> None:
        deferral = partial(cluster_deferral, self.app_state.store)
        self.app_state.background_jobs.add(
            ScheduledJob(TOKEN, subjects=lambda: [""] if self._lifetime else [], deferral=deferral)
        )

    @property
    def _lifetime(self) -> tuple[datetime, datetime] | None:
        """The start and end of the current token's validity, or None if there is no token that expires."""
        token = self.access.credentials.token
        return token.lifetime if token is not None else None

    async def issue(self, session: Session) -> ApiToken:
        """Create provd's user if it is missing, and a new token, and use that from now on.

        `session` is root's, on a node with quorum. Raises `ClusterFailed` and `SshFailed`.
        """
        present = self.access.credentials.token
        token = await create_token(session, present.user if present else self.access.own_user, present)

        def save(change: Change) -> None:
            """Store and log the new token. Raises `ClusterFailed` if the old one has changed meanwhile."""
            if self.access.credentials.token != present:
                raise ClusterFailed("provd's access to the cluster has changed meanwhile")
            self.access.set_token(change.db, token)
            message = f"provd has the new API token {token.name}"
            change.note(NewActivity(event=Event.CLUSTER_TOKEN_RENEWED, message=message))

        await self.app_state.change(save, deletes_secrets=True)
        self.logins.stand_ins.clear()
        return token

    async def serve(self) -> None:
        """Renew the token whenever half of its lifetime is over, forever.

        That needs only SSH, so it also works after the token has expired.
        """
        failures = 0
        while True:
            changed = self.app_state.change_signal.next()
            if (lifetime := self._lifetime) is None:
                await changed.wait()
                continue
            start, end = lifetime
            if (left := (start + (end - start) / 2 - now()).total_seconds()) > 0:
                await self.app_state.background_jobs.report(TOKEN)
                with trio.move_on_after(min(left, LONGEST_SLEEP)):
                    await changed.wait()
                continue
            problem = await self._renew(needs_ticket=failures > 0 or end <= now())
            await self.app_state.background_jobs.report(TOKEN, error=problem)
            failures = failures + 1 if problem else 0
            if failures == QUIET_FAILURES:
                await self._warn(end, problem)
            # Also after a success: with a clock that is far ahead, the new token is due at once.
            pause = (end - start).total_seconds() / 4
            await trio.sleep(retry_delay(failures) if failures else min(pause, LONGEST_SLEEP))

    async def _renew(self, *, needs_ticket: bool) -> str:
        """Try to get a new token from each node in turn. Returns an empty string on success, or else all
        errors.

        With `needs_ticket`, it first fetches a ticket to use until then.
        """
        problems = []
        for node in self.connection.remembered():
            try:
                with trio.fail_after(SECONDS):
                    async with self.admin.open_node(node.name) as session:
                        if needs_ticket:
                            await self._fetch_ticket(session)
                        await self.issue(session)
            except (ClusterFailed, SshFailed, trio.TooSlowError) as exc:
                problems.append(str(exc) or f"{node.name} did not respond")
            else:
                return ""
        return "; ".join(problems) or "provd knows no node"

    async def _fetch_ticket(self, session: Session) -> None:
        """Get a login ticket over SSH, to use in place of the token.

        Without quorum there is no new token, but provd has to read the cluster to replace a dead node.
        """
        if (token := self.access.credentials.token) is not None:
            done = await session.run(commands.ticket_command(token.user))
            if (ticket := commands.parse_ticket(done.stdout)) is not None:
                self.logins.stand_ins[token.name] = ticket

    async def _warn(self, end: datetime, problem: str) -> None:
        """Write a warning to the activity log that the token, which expires at `end`, cannot be renewed."""
        message = (
            f"provd cannot renew its API token, which is valid until {end:%Y-%m-%d %H:%M} UTC: {problem}"
        )
        await self.app_state.note(
            NewActivity(event=Event.CLUSTER_TOKEN_NOT_RENEWED, message=message, level=Level.WARNING)
        )

"""Ends the sessions of accounts that Proxmox VE has disabled or deleted, or that have expired there."""

from datetime import timedelta
from functools import partial

from attrs import frozen

from provd.domain.activity import Event, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.users import login_refusal, read_users
from provd.store.admin import auth as rows
from provd.store.admin.auth import BrowserSession
from provd.store.background_jobs.deferrals import cluster_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState, Change
from provd.web.http.auth import is_valid

ACCOUNTS = BackgroundJob(
    name="accounts",
    done="checked whether the signed-in accounts are still enabled",
    every=timedelta(minutes=3),
    deadline=timedelta(minutes=2),
    overdue_after=timedelta(hours=1),
    can_accept=True,
    covered_by=("unknown", "survey", "quorum"),
    advice="A disabled account would keep its session. Give provd's API token and its user the role "
    "PVEAuditor on /access/groups, or end the sessions on the page Access.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)


@frozen(eq=False)
class AccountSessions:
    """The background job that compares the sessions of Proxmox VE accounts with the cluster's users."""

    _app_state: AppState
    _connection: ClusterConnection

    @property
    def scheduled_job(self) -> ScheduledJob:
        """The job, which runs only while an account has a session."""
        return ScheduledJob(
            ACCOUNTS,
            lambda _: self.check(),
            lambda: [""] if self._sessions() else [],
            partial(cluster_deferral, self._app_state.store),
        )

    async def check(self) -> str:
        """End the sessions of accounts that could not sign in now. If provd cannot tell, all sessions stay.

        Then it returns the reason, or raises `ClusterFailed`.
        """
        sessions = self._sessions()  # A later one can belong to an account that is newer than the list.
        reached = await self._connection.reach_again()
        status = reached.status
        if not (status.is_of_cluster and status.quorate):
            return "no node has quorum, so its list of accounts may be outdated"
        users = await read_users(reached.api)
        refusals = {
            session.id: refusal
            for session in sessions
            if (refusal := login_refusal(users.get(session.user.account or ""), now()))
        }

        def end(change: Change) -> None:
            for session in rows.sessions(change.db):
                if refusal := refusals.get(session.id):
                    rows.end_session(change.db, session.id)
                    message = f"session {session.id} of {session.name} ended: the account {refusal}"
                    change.note(
                        NewActivity(event=Event.ACCESS_SIGNED_OUT, message=f"{message} in Proxmox VE")
                    )

        if refusals:
            await self._app_state.change(end)
        return ""

    def _sessions(self) -> list[BrowserSession]:
        """Return the valid sessions that began with an account, and not with a link."""
        sessions = self._app_state.store.read_cached(rows.sessions)
        return [session for session in sessions if session.user.account and is_valid(session, now())]

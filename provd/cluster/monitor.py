"""Checks the cluster every few minutes, keeps the last result, and reports changes in the activity log."""

import math
from collections.abc import Awaitable, Callable, Mapping, Sequence
from datetime import datetime, timedelta
from functools import partial
from typing import Annotated, TypedDict

import trio
from attrs import frozen

from provd.cluster.connect.address import read_fingerprint
from provd.cluster.final_backup.hold import forget_outdated
from provd.cluster.health import Access, health_checks, problems_to_log
from provd.config.provisioning import ProxmoxSection, SshSection
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.checks import Check, CheckView, Result, blocked, checks_view, healthy, ok, warning
from provd.domain.cluster.cluster import Cluster, Survey
from provd.domain.errors import ClusterFailed, Invalid, SshFailed
from provd.domain.health import lost_votes
from provd.proxmox.access import ClusterAccess
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.qdevice import with_stopped_qdevice
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.store.background_jobs.deferrals import cluster_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.cluster import departures
from provd.store.cluster.nodes import KnownNode
from provd.store.database import now, timestamp
from provd.store.guests import final_backup, guest_orders
from provd.store.host_changes import AppState
from provd.store.monitoring import node_readings
from provd.store.retry import retry_delay
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import connect

# Seconds until the first check, and between checks. After an incomplete one, the next one is sooner.
SOON = 3.0
EVERY = 300.0


EACH_NODE_EVERY = 3600.0
"""Seconds for which periodic checks reuse each node's release, processor, Ceph data and certificate expiry.
"""

AGAIN = 15.0
"""Seconds until a second check after an operation. The nodes publish the state of their guests every 10 s."""

SURVEY_SECONDS = 90.0
"""Time limit for a survey. A node that hangs takes 30 seconds, before another one is used."""

SSH_SECONDS = 15.0
"""Time limit for the SSH login on a node."""

UNREACHABLE = "unreachable"
FINGERPRINT = "proxmox.join_fingerprint"

SURVEY = BackgroundJob(
    name="survey",
    done="checked the cluster",
    every=timedelta(seconds=EVERY),
    overdue_after=timedelta(hours=6),
    covered_by=("quorum",),
    advice="Restart provd if a check does not finish.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)


@frozen(kw_only=True)
class ClusterReport:
    """The result of one check of the cluster: what was read, and the health checks made from it."""

    at: datetime
    survey: Survey | None
    failure: str
    """The error if there is no survey; empty without a cluster or credentials."""
    checks: Sequence[Check]
    settled: Survey | None = None
    """`survey` without the temporary effects of provd's running operations. The checks use it."""

    @property
    def complete(self) -> bool:
        """Whether the check has read everything.

        It may not, for example if a new node's API has just started.
        """
        return not self.failure and not (self.survey is not None and self.survey.unseen)

    @property
    def worst(self) -> Check | None:
        """The first blocking check, for other pages to show. None if nothing blocks."""
        return next((check for check in self.checks if check.result is Result.BLOCKED), None)


class ClusterMonitor:
    """Runs the periodic and on-demand checks of the cluster, and keeps the last report."""

    def __init__(
        self,
        access: ClusterAccess,
        ssh: SshSection,
        connection: ClusterConnection,
        keys: NodeKeys,
        app_state: AppState,
        learn: Callable[[Cluster], Awaitable[object]] | None = None,
    ) -> None:
        """`learn` is called after each periodic check."""
        self._learn = learn
        self.last: ClusterReport | None = None
        self.lock = trio.Lock()
        """Held during each check."""
        self._access = access
        self._ssh = ssh
        self._connection = connection
        self._keys = keys
        self._app_state = app_state
        self._ssh_results: Mapping[str, SshFailed | None] | None = None
        self._pause = trio.CancelScope()
        self._each_node_at = -math.inf
        """When a periodic check has to ask each node again."""
        self._reported: Mapping[str, tuple[str, str]] = {}
        """The problems in the activity log that have not ended, as `troubles` returns them."""
        deferral = partial(cluster_deferral, app_state.store)
        app_state.background_jobs.add(
            ScheduledJob(SURVEY, subjects=lambda: [""] if self.can_check else [], deferral=deferral)
        )

    @property
    def can_check(self) -> bool:
        """Whether a cluster is connected, and provd has an API token or a password to read it."""
        known = self._access.credentials
        return self._access.exists and (known.token is not None or known.password is not None)

    @property
    def busy(self) -> bool:
        """Whether a check is running."""
        return self.lock.locked()

    @property
    def trouble(self) -> str:
        """The message of the last report's first blocking check. Empty if there is none."""
        return self.last.worst.message if self.last is not None and self.last.worst is not None else ""

    @property
    def cluster(self) -> Cluster | None:
        """The cluster at the last check, if it has answered."""
        survey = self.last.survey if self.last is not None else None
        return survey.cluster if survey is not None else None

    def has_online(self, name: str) -> bool:
        """Whether the cluster had an online node with this name at the last check."""
        node = self.cluster.node(name) if self.cluster is not None else None
        return node is not None and node.online

    async def serve(self) -> None:
        """Check the cluster periodically until cancelled, as soon as there are a cluster and credentials.

        The next check comes sooner after an incomplete one, and after an operation has changed the cluster.
        """
        while not self.can_check:
            changed = self._app_state.change_signal.next()
            if not self.can_check:
                await changed.wait()
        await trio.sleep(SOON)
        failures = 0
        again_at = -math.inf
        while True:
            before = self._app_state.store.read_cached(departures.affected)
            is_early = trio.current_time() < again_at
            if not self.busy:
                report = await self.observe(is_routine=True)
                failures = 0 if report.complete else failures + 1
                if self._learn and report.survey is not None and report.survey.cluster is not None:
                    await self._learn(report.survey.cluster)
            pause = min(retry_delay(failures), EVERY) if failures else EVERY
            deadline = min(trio.current_time() + pause, again_at if is_early else math.inf)
            with trio.move_on_at(deadline) as self._pause:
                await self._wait_for_node_change(before)
                self._each_node_at = -math.inf
                again_at = trio.current_time() + AGAIN

    def check_soon(self) -> None:
        """Start the next periodic check at once, and have it query each node again."""
        self._each_node_at = -math.inf
        self._pause.cancel(reason="a node went offline or came back")

    async def _wait_for_node_change(self, before: frozenset[str]) -> None:
        """Wait until an operation has finished changing a node of the cluster, or its guests.

        `before` has the nodes that operations were changing at the start.
        """
        while True:
            changed = self._app_state.change_signal.next()
            changing = self._app_state.store.read_cached(departures.affected)
            if before - changing:
                return
            before = changing
            await changed.wait()

    async def observe(self, *, check_ssh: bool = False, is_routine: bool = False) -> ClusterReport:
        """Check the cluster with `examine`, log the problems that began or ended, and return the report.

        It also records the run of the background job. If the cluster has quorum, it drops the stored guest
        tasks and final backups that the current guest list makes obsolete.
        """
        report = await self.examine(check_ssh=check_ssh, is_routine=is_routine)
        await self._log_changes(report)
        if self.can_check:
            await self._app_state.background_jobs.report(SURVEY, error=report.failure)
        survey = report.survey
        if survey is not None and survey.cluster is not None and survey.cluster.quorate:
            guests = survey.guests
            at = survey.at
            if guests is not None and self._app_state.store.read(guest_orders.counts):
                await self._app_state.change(lambda change: guest_orders.drop_settled(change.db, guests, at))
            if guests is not None and self._app_state.store.read(final_backup.vmids):
                await self._app_state.change(lambda change: forget_outdated(change.db, guests))
        return report

    async def examine(self, *, check_ssh: bool = False, is_routine: bool = False) -> ClusterReport:
        """Check the cluster, keep the report as `last`, and return it. Nothing goes to the activity log.

        With `check_ssh`, also try SSH on every online node. A routine check may reuse earlier data of each
        node. Waits for a running check. Safe to cancel.
        """
        async with self.lock:
            changing = self._app_state.store.read(departures.changing)
            survey, failure = await self._survey(is_routine=is_routine)
            changing |= self._app_state.store.read(departures.changing)
            lost = lost_votes(self._app_state.store.read_cached(node_readings.everyone))
            survey = with_stopped_qdevice(survey, lost)
            if survey is not None and survey.cluster and survey.cluster.with_off(changing).is_frozen:
                changing = frozenset()  # The operations do not explain why there is no quorum.
            settled = survey.with_back(changing) if survey is not None else None
            if check_ssh and survey is not None and survey.cluster is not None:
                self._ssh_results = await self._check_ssh(survey.cluster)
            known = self._access.credentials
            access = Access(
                password=known.password is not None,
                token=known.token.name if known.token else "",
                public_key=known.key.public_line if known.key else "",
                ssh_results=self._ssh_results,
            )
            at = now()
            checks = health_checks(self._access.section, access, settled, failure, at, lost)
            if self._access.exists and self._access.created is None and not self.can_check:
                checks.append(
                    await check_fingerprint(
                        self._connection.confirmed_section,
                        is_known=self._access.is_configured,
                        has_others=len(self._connection.remembered()) > 1,
                    )
                )
            self.last = ClusterReport(at=at, survey=survey, failure=failure, checks=checks, settled=settled)
            self._app_state.page_signal.notify()
            return self.last

    async def _survey(self, *, is_routine: bool) -> tuple[Survey | None, str]:
        """Read the state of the cluster within a time limit. Return the survey, or None and the error.

        The error is empty without a cluster or credentials. A routine survey reuses the data of each node for
        `EACH_NODE_EVERY` seconds.
        """
        if not self.can_check:
            return None, ""
        earlier = self.last.survey if self.last is not None else None
        if not is_routine or trio.current_time() >= self._each_node_at:
            earlier = None
            self._each_node_at = trio.current_time() + EACH_NODE_EVERY
        with trio.move_on_after(SURVEY_SECONDS):
            try:
                return await self._connection.survey(earlier=earlier), ""
            except ClusterFailed as exc:
                return None, str(exc)
        return None, f"it did not respond within {SURVEY_SECONDS:.0f} s"

    async def _log_changes(self, report: ClusterReport) -> None:
        """Add an activity row for each problem that appeared or ended since the last check."""
        if report.settled is not None:
            problems = dict(problems_to_log(report.settled))
        else:  # the other problems are unknown
            problems = dict(self._reported)
            if report.failure:
                began_now = f"the cluster is unreachable: {report.failure}"
                problems[UNREACHABLE] = (began_now, "the cluster is reachable again")
        began = [problems[key][0] for key in problems if key not in self._reported]
        ended = [self._reported[key][1] for key in self._reported if key not in problems]
        self._reported = problems
        for messages, level in ((began, Level.WARNING), (ended, Level.INFO)):
            for message in messages:
                await self._app_state.note(
                    NewActivity(event=Event.CLUSTER_CHANGED, message=message, level=level)
                )

    async def _check_ssh(self, cluster: Cluster) -> Mapping[str, SshFailed | None] | None:
        """Try an SSH login on all online nodes at once, and return each one's error, or None for a success.

        Returns None if provd has no SSH key.
        """
        key = self._access.credentials.key
        if key is None:
            return None
        online = {node.name.lower() for node in cluster.nodes if node.online}
        results: dict[str, SshFailed | None] = {}

        async def try_ssh(node: KnownNode) -> None:
            """Record the result of the SSH login on one node. A timeout counts as an error."""
            results[node.name] = SshFailed(f"no response within {SSH_SECONDS:.0f} s")
            with trio.move_on_after(SSH_SECONDS):
                results[node.name] = await self._try_ssh(node, key)

        async with trio.open_nursery() as nursery:
            for known in self._connection.remembered():
                if known.name.lower() in online:
                    nursery.start_soon(try_ssh, known)
        return results

    async def _try_ssh(self, node: KnownNode, key: KeyPair) -> SshFailed | None:
        """Log in to the node and run `true`. Return the error, or None if that works."""
        try:
            host_keys = await self._keys.of(node)
            connection = connect(node.address, self._ssh.port, self._ssh.user, key, host_keys)
            async with connection as session:
                done = await session.run("true")
        except SshFailed as exc:
            return exc
        return SshFailed(f"`true` failed with exit status {done.exit_status}") if done.exit_status else None


async def check_fingerprint(
    section: ProxmoxSection, *, is_known: Callable[[str], bool] = lambda _: False, has_others: bool = False
) -> Check:
    """Compare the certificate of the configured node with `proxmox.join_fingerprint`, without a login.

    `is_known` accepts other certificates of the cluster. With `has_others`, provd knows other nodes, so a
    failure is only a warning.
    """
    address = section.existing_node
    assert address is not None
    failure = warning if has_others else blocked
    try:
        actual = await read_fingerprint(address, section.api_port)
    except Invalid as exc:
        return failure(
            FINGERPRINT,
            f"provd could not read the certificate of {address}: {exc}.",
            advice="Start that node, or correct proxmox.existing_node. Then check again.",
        )
    if actual == section.join_fingerprint or is_known(actual):
        return ok(FINGERPRINT, f"{address} has the expected certificate.")
    return failure(
        FINGERPRINT,
        f"The certificate of {address} does not match {FINGERPRINT}. It has {actual}.",
        advice="Compare that with the output of `pvenode cert info` on the node. If it is the same, "
        f"set {FINGERPRINT} to it, and restart provd.",
    )


class MemberView(TypedDict):
    name: str
    nodeid: int
    address: str | None
    votes: int
    online: bool
    release: str | None
    maintenance: bool | None
    fingerprint: str | None
    certificate_ends: Annotated[str, datetime] | None


class RememberedView(TypedDict):
    name: str
    address: str
    seen_at: Annotated[str, datetime]


class SnapshotView(TypedDict):
    asked_at: Annotated[str, datetime] | None
    asked: str | None
    """The node that answered."""
    failure: str
    healthy: bool | None
    name: str | None
    standalone: bool
    """The only node is in no cluster. Then `name` is null, and the node counts as quorate."""
    quorate: bool | None
    frozen: bool
    """The node that answered has probably lost corosync. Then `votes` and `online` are what it saw last."""
    votes: int | None
    expected_votes: int | None
    quorum: int | None
    spare_votes: int | None
    """How many more votes can be lost."""
    qdevice_votes: int | None
    ha_services: int | None
    members: Sequence[MemberView]
    remembered: Sequence[RememberedView]
    """Nodes with which provd can reach the cluster."""
    checks: Sequence[CheckView]


def cluster_report_view(report: ClusterReport | None, remembered: Sequence[KnownNode]) -> SnapshotView:
    """Return the report as JSON data for the API and `provd cluster check -o json`.

    Unknown values are None.
    """
    survey = report.survey if report is not None else None
    cluster = survey.cluster if survey is not None else None
    return {
        "asked_at": timestamp(report.at) if report is not None else None,
        "asked": survey.asked if survey is not None else None,
        "failure": report.failure if report is not None else "",
        "healthy": healthy(report.checks) if report is not None else None,
        "name": cluster.name or None if cluster is not None else None,
        "standalone": cluster is not None and cluster.is_standalone,
        "quorate": cluster.quorate if cluster is not None else None,
        "frozen": cluster is not None and cluster.is_frozen,
        "votes": cluster.votes_without() if cluster is not None else None,
        "expected_votes": cluster.expected_votes if cluster is not None else None,
        "quorum": cluster.quorum if cluster is not None else None,
        "spare_votes": cluster.spare_votes() if cluster is not None else None,
        "qdevice_votes": cluster.qdevice_votes if cluster is not None else None,
        "ha_services": _count(survey.ha_services if survey is not None else None),
        "members": node_views(survey) if survey is not None else [],
        "remembered": [
            {"name": node.name, "address": node.address, "seen_at": timestamp(node.seen_at)}
            for node in remembered
        ],
        "checks": checks_view(report.checks) if report is not None else [],
    }


def node_views(survey: Survey) -> list[MemberView]:
    """Return the surveyed nodes as JSON data, sorted by name, with votes, release and certificate."""
    certificates = {certificate.node: certificate for certificate in survey.certificates}
    return [
        {
            "name": node.name,
            "nodeid": node.nodeid,
            "address": str(node.address) if node.address is not None else None,
            "votes": node.votes,
            "online": node.online,
            "release": survey.releases.get(node.name),
            "maintenance": node.name in survey.ha_maintenance if survey.ha_maintenance is not None else None,
            "fingerprint": known.fingerprint if (known := certificates.get(node.name)) else None,
            "certificate_ends": timestamp(known.not_after) if known and known.not_after else None,
        }
        for node in sorted(survey.cluster.nodes if survey.cluster else (), key=lambda node: node.name)
    ]


def _count(things: Sequence[object] | None) -> int | None:
    return len(things) if things is not None else None

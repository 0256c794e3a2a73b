"""Connects to the cluster through the configured node, or through any other known one.

The cluster reports the names, addresses and certificates of its nodes. provd stores them at every
connection, so that the configured node can be offline or in the middle of a rebuild. Only certificates that
are configured, or were reported by a trusted node, are accepted.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import timedelta
from functools import partial
from itertools import product

import trio
from attrs import evolve, frozen

from provd.config.provisioning import ProxmoxSection
from provd.domain.cluster.cluster import Guest, Survey
from provd.domain.errors import ClusterFailed, Invalid
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import CLOCK_TOLERANCE, CLOCK_WRONG
from provd.domain.recovery.paused_replication import PausedReplication
from provd.domain.text.secrets import Secret
from provd.domain.text.wording import duration
from provd.proxmox.access import ClusterAccess
from provd.proxmox.api.client import (
    ApiClient,
    CertificateChanged,
    ClusterStatus,
    LoginRefused,
    read_clock,
)
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.certificate_changes import CertificateChanges
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.known_nodes import ApiEndpoint, KnownNodes
from provd.proxmox.read.cache import is_dry_run, once_per_dry_run
from provd.proxmox.read.cluster.survey import survey
from provd.proxmox.read.own_guest import OwnGuest
from provd.proxmox.read_limit import ReadTimedOut, reading
from provd.proxmox.ssh.kept_login import KeptLogins
from provd.store.cluster import paused_replication
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Store, now
from provd.store.guests import infrastructure_guests as servers
from provd.store.guests import known_guests
from provd.store.guests.future_dates import FutureDates
from provd.store.host_changes import AppState

NODE_TIMEOUT_SECONDS = 30
"""Time limit for one node, before the next one is tried. A machine that hangs can still accept
connections."""

LAST_LOGIN_SECONDS = 3
"""Time limit for a node on which provd is logged in, before it connects again."""

RECENT_SECONDS = 10.0
"""For so long after a search, `reader` and `reach_again` do not read the addresses and certificates again."""

OWN_GUEST_SECONDS = 5
"""Time limit for finding provd's own guest: a node that has just failed may take 30 s to be reported."""

CLOCK_SECONDS = 3

PASSWORD_SECONDS = 10
"""Time limit for trying an entered password. A node takes 3 s to refuse one."""


@frozen
class Reached:
    """An API client for a node, and what the node has just reported.

    Ask again after any wait before a decision.
    """

    api: ApiClient
    status: ClusterStatus
    fingerprints: Mapping[str, str] | None = None
    """The certificate of each node, or None if they were not requested."""


@frozen
class _Search:
    """A search that has found a node with quorum, and has stored what it lists."""

    reached: Reached
    candidates: frozenset[ApiEndpoint]
    recent_until: float


class ClusterConnection:
    """Finds a node whose API answers, logs in, and keeps the list of known nodes up to date."""

    def __init__(
        self,
        access: ClusterAccess,
        store: Store,
        app_state: AppState,
        logins: ApiLogins,
    ) -> None:
        self._access = access
        self._store = store
        self._logins = logins
        self.ssh_logins = KeptLogins()
        self.future_dates = FutureDates(store)
        self.own_guest = OwnGuest()
        """The guest in which provd runs, as of the last survey."""
        self.known = KnownNodes(access, store)
        self.certificates = CertificateChanges(access, self.known, store, app_state)
        self._searches: dict[str, _Search] = {}
        """The last search that has found each address."""
        self._offline: set[str] = set()
        self.listed_online: set[str] = set()
        """The nodes that the last status has listed as online, with or without quorum."""
        self._refused: set[tuple[str, str]] = set()
        """Nodes that refused the configured password, by address and certificate: each try takes 3 s."""

    @property
    def section(self) -> ProxmoxSection:
        return self._access.section

    @property
    def cluster_name(self) -> str:
        return self._access.cluster_name

    @property
    def is_standalone(self) -> bool:
        return self._access.is_standalone

    @property
    def confirmed_section(self) -> ProxmoxSection:
        """The `proxmox` settings with the certificate the cluster last listed for the configured node."""
        section = self.section
        known = (node.fingerprint for node in self.remembered() if node.address == str(section.existing_node))
        return evolve(section, join_fingerprint=next(known, section.join_fingerprint))

    async def api_client(self, password: Secret | None = None, *, avoid: Collection[str] = ()) -> ApiClient:
        """Return a logged-in API client for an online node not in `avoid`, if possible one with quorum.

        Logs in as root@pam with `password` or the configured one, else with the read-only token: a node that
        provd rebuilt has another root password. Raises `ClusterFailed` with the errors of all nodes, or
        `LoginRefused` if all of them rejected the login.
        """
        return (await self._find(self._logins_for(password), avoid)).api

    async def reach(
        self,
        password: Secret | None = None,
        *,
        avoid: Collection[str] = (),
        before: ClusterStatus | None = None,
    ) -> Reached:
        """Connect to a node like `api_client`, and also return the cluster status that it reports.

        If that is still `before`, the certificates are not read again.
        """
        found = await self._find(self._logins_for(password), avoid, before)
        if _is_in_quorate_cluster(found.status):
            return found
        return Reached(found.api, await self._status(found.api))  # Trying the others took time.

    async def reach_again(self, password: Secret | None = None, *, avoid: Collection[str] = ()) -> Reached:
        """Connect to a node like `reach`, but skip the certificates if the status matches a recent search."""
        recent = self._recent(password, avoid)
        return await self.reach(password, avoid=avoid, before=recent.status if recent is not None else None)

    async def reader(
        self, password: Secret | None = None, *, avoid: Collection[str] = ()
    ) -> tuple[ApiClient, object]:
        """Return an API client like `api_client`, and the node's current `ClusterStatus.ha_reply` or None.

        The node of a recent search is only asked whether it still has quorum.
        """
        if (recent := self._recent(password, avoid)) is not None:
            quorate = False
            ha_reply = None
            with suppress(ClusterFailed), trio.move_on_after(LAST_LOGIN_SECONDS):
                quorate, ha_reply = await recent.api.quorum()
            if quorate:
                return recent.api, ha_reply
            if ha_reply is None:  # The search would wait for this login once more.
                self._logins.forget(recent.api)
        found = await self._find(self._logins_for(password), avoid)
        return found.api, found.status.ha_reply if _is_in_quorate_cluster(found.status) else None

    def open_login(self, nodes: Collection[str]) -> ApiClient | None:
        """Return a client that has recently logged in to one of these nodes, or None. It sends nothing."""
        with suppress(ClusterFailed):
            for login, candidate in self._attempts(self._logins_for(None), ()):
                api = self._logins.last(
                    candidate.address, self.section.api_port, candidate.fingerprint, login
                )
                if api is not None and api.node_name in nodes:
                    return api
        return None

    def _recent(self, password: Secret | None, avoid: Collection[str]) -> Reached | None:
        """Return the result of a recent search, if a new one would begin with the same node and login."""
        avoid = {name.lower() for name in avoid if name}
        if (first := next(self._attempts(self._logins_for(password), avoid), None)) is None:
            return None
        login, candidate = first
        search = self._searches.get(candidate.address)
        if search is None or trio.current_time() >= search.recent_until:
            return None
        api = self._logins.last(candidate.address, self.section.api_port, candidate.fingerprint, login)
        is_same = api is search.reached.api and search.candidates == frozenset(self.known.candidates())
        return search.reached if is_same and search.reached.api.node_name.lower() not in avoid else None

    def _attempts(
        self, logins: Sequence[Secret | ApiToken], avoid: Collection[str]
    ) -> Iterator[tuple[Secret | ApiToken, ApiEndpoint]]:
        """Yield the logins and nodes in the order of a search. `avoid` is in lower case."""
        # Each attempt on a dead machine costs seconds, so nodes that were offline come last.
        candidates = sorted(self.known.candidates(), key=lambda candidate: candidate.name in self._offline)
        for login, candidate in product(logins, candidates):
            if candidate.name.lower() in avoid:
                continue
            # The second login is only for nodes that refused the first one.
            refused = (candidate.address, candidate.fingerprint) in self._refused
            is_applicable = not refused if login is logins[0] else refused
            if len(logins) == 1 or is_applicable:
                yield login, candidate

    def _logins_for(self, password: Secret | None) -> Sequence[Secret | ApiToken]:
        """Return the passwords and tokens to try, in order. A password that was entered is the only one.

        Raises `ClusterFailed` if there is none, or if the cluster has not been created yet.
        """
        configured = self._access.credentials
        logins: list[Secret | ApiToken] = [
            login for login in (configured.password, configured.token) if login is not None
        ]
        if password not in (None, configured.password):  # someone has just entered it, and wants to know
            logins = [password]
        if (planned := self._access.created) is not None and not planned.exists:
            raise ClusterFailed(f"the cluster {planned.name} has not been created yet")
        if not logins:
            raise ClusterFailed(
                "provd has neither the root password nor an API token for the cluster: run "
                "`provd cluster connect`"
            )
        return logins

    async def survey(
        self,
        password: Secret | None = None,
        *,
        avoid: Collection[str] = (),
        earlier: Survey | None = None,
        node_details: bool = True,
    ) -> Survey:
        """Read the state of the whole cluster through a node that is not in `avoid`, once per dry run.

        With `earlier`, it may reuse old details of the nodes, so nothing may be decided on the result. Raises
        `ClusterFailed` like `api_client`.
        """
        node_details = node_details or is_dry_run()  # There, one survey serves all checks.
        reached = await (self.reach if node_details else self.reach_again)(password, avoid=avoid)
        # The status names the node that answers, so no node is checked with its own survey.
        question = ("survey", reached.api.user, frozenset(reached.status.nodes), reached.status.quorate)
        read = partial(self._survey, reached, earlier, node_details=node_details)
        return await once_per_dry_run(question, read)

    async def _survey(self, reached: Reached, earlier: Survey | None, *, node_details: bool) -> Survey:
        """Survey the cluster via this node, look for provd's own guest, and store the guests if quorate."""
        found = await survey(
            reached.api, reached.status, reached.fingerprints, earlier, node_details=node_details
        )
        with trio.move_on_after(OWN_GUEST_SECONDS):
            await self.own_guest.update(reached.api, found.guests or ())
        if found.guests is not None and found.cluster is not None and found.cluster.quorate:
            await self._remember_guests(found.guests)
        return evolve(found, infrastructure_guests=self.infrastructure_guests)

    @property
    def infrastructure_guests(self) -> InfrastructureGuests:
        """What provd has stored about the infrastructure guests."""
        return self._store.read_cached(servers.get)

    @property
    def paused_replication(self) -> Mapping[int, PausedReplication]:
        return self._store.read_cached(paused_replication.by_guest)

    async def _remember_guests(self, listed: Sequence[Guest]) -> None:
        guests = self._store.read(lambda db: known_guests.after(db, listed))
        if guests != self._store.read(known_guests.everyone):
            await self._store.write(lambda db: known_guests.remember(db, guests))

    def last_guests(self, node: str) -> Sequence[Guest] | None:
        """Return the guests that a node had when the cluster last listed them, or None if it is unknown."""
        if not any(known.name.lower() == node.lower() for known in self.remembered()):
            return None
        return [
            guest for guest in self._store.read(known_guests.everyone) if guest.node.lower() == node.lower()
        ]

    async def check_password(self, password: Secret | None, hostname: str) -> None:
        """Raise `Invalid` if the cluster refuses a password that was entered for an operation on `hostname`.

        The other nodes decide, because they do the work. The host itself counts only if none of them
        responds. If nobody responds, the checks of the operation report that.
        """
        own = self._access.credentials
        if (
            password is None
            or not self._access.exists
            or (password == own.password and own.token is not None)
        ):
            return
        refusals: dict[bool, LoginRefused] = {}

        async def ask(candidate: ApiEndpoint) -> None:
            """Try the password on one node.

            Record a refusal, and end the check if another node than the host accepts it.
            """
            is_other = candidate.name.lower() != hostname.lower()
            try:
                await self._ask(candidate, password)
            except LoginRefused as exc:
                refusals[is_other] = exc
            except ClusterFailed:
                pass
            else:
                if is_other:
                    accepted.cancel(reason="one node is enough")

        with trio.move_on_after(PASSWORD_SECONDS), trio.CancelScope() as accepted:
            async with trio.open_nursery() as nursery:
                for candidate in self.known.candidates():
                    nursery.start_soon(ask, candidate)
        refusal = refusals.get(True) or refusals.get(False)
        if refusal is not None and not accepted.cancel_called:
            advice = "Leave it out: provd has its own access" if own.has_own_access else "Enter it again"
            raise Invalid(f"{refusal.reason.cause}. {advice}", "cluster_password")

    async def clock_difference(self) -> timedelta | None:
        """Return how far the cluster's clock is ahead of provd's, or None if no known node responded in time.

        A container has the clock of its node. So two nodes decide, and of one against one, the worse.
        """
        near: list[timedelta] = []
        far: list[timedelta] = []
        with trio.move_on_after(CLOCK_SECONDS):
            async with trio.open_nursery() as nursery:

                async def ask(cluster_node: KnownNode) -> None:
                    """Read one node's clock, and end the check once two nodes agree."""
                    with suppress(ClusterFailed):
                        there = await read_clock(
                            cluster_node.address, self.section.api_port, cluster_node.fingerprint
                        )
                        alike = near if abs(there - now()) <= CLOCK_TOLERANCE else far
                        alike.append(there - now())
                        if len(alike) > 1:
                            nursery.cancel_scope.cancel(reason="two nodes agree")

                for node in self.remembered():
                    nursery.start_soon(ask, node)
        return next(iter(near if len(near) > len(far) else far), None)

    async def clock_doubt(self) -> str:
        """Return why provd's clock cannot be trusted to start or delete anything.

        Empty if the cluster's clock agrees, or no node is known.
        """
        if not self.remembered():
            return ""
        if (difference := await self.clock_difference()) is None:
            return "no node answers, so provd cannot compare its clock with the cluster's"
        if abs(difference) <= CLOCK_WRONG:
            return ""
        apart = duration(abs(difference).total_seconds())
        return f"the clock of provd's machine differs from the cluster's by {apart}"

    def remembered(self) -> tuple[KnownNode, ...]:
        """Return the stored nodes of the current cluster, with their addresses and certificates."""
        return self.known.remembered()

    async def _find(
        self, logins: Sequence[Secret | ApiToken], avoid: Collection[str], before: ClusterStatus | None = None
    ) -> Reached:
        """Try the known nodes in turn, and return the first that has quorum, or else the first that answered.

        It stores the nodes and certificates that a node with quorum lists, unless its status is still
        `before`. Raises `ClusterFailed` if no node outside of `avoid` answers.
        """
        avoid = {name.lower() for name in avoid if name}
        failures: list[ClusterFailed] = []
        changed: list[tuple[ApiEndpoint, CertificateChanged]] = []
        second_best: Reached | None = None
        postponed = self._offline
        for login, candidate in self._attempts(logins, avoid):
            try:
                with reading(f"the node {candidate}", "the cluster's status", silence=NODE_TIMEOUT_SECONDS):
                    api, status = await self._ask(candidate, login)
                    is_known = status.is_like(before) and self.known.has_all(status)
                    fingerprints = None if is_known else await api.fingerprints()
            except ReadTimedOut as exc:
                failures.append(ClusterFailed(f"the node {candidate} did not respond in time: {exc}"))
                continue
            except CertificateChanged as exc:
                changed.append((candidate, exc))
                failures.append(self.certificates.explain(candidate, exc))
                continue
            except ClusterFailed as exc:
                failures.append(exc)
                if isinstance(exc, LoginRefused) and login is logins[0] and len(logins) > 1:
                    self._refused.add((candidate.address, candidate.fingerprint))
                continue
            if api.node_name.lower() in avoid:
                continue
            if not _is_in_quorate_cluster(status):
                # It may have been removed, or be offline for the others.
                self._searches.pop(candidate.address, None)
                second_best = second_best or Reached(api, status)
                continue
            self._offline = {node.name for node in status.nodes if not node.online}
            if postponed - self._offline:  # A node is back, so search in the usual order.
                self._offline = set()
                return await self._find(logins, avoid, before)
            reached = Reached(api, status, fingerprints)
            if fingerprints is not None:
                await self.known.remember(candidate, api, status, fingerprints)
                await self.certificates.warn(changed, api)
                known = frozenset(self.known.candidates())
                until = trio.current_time() + RECENT_SECONDS
                self._searches[candidate.address] = _Search(reached, known, until)
            return reached
        if second_best is not None:
            return second_best
        raise _no_node_error(failures, avoid)

    async def _ask(self, candidate: ApiEndpoint, login: Secret | ApiToken) -> tuple[ApiClient, ClusterStatus]:
        """Log in to one node, and return the client and the cluster status.

        It reuses a login that is still accepted.
        """
        place = (candidate.address, self.section.api_port, candidate.fingerprint)
        if (api := self._logins.last(*place, login)) is not None:
            with suppress(ClusterFailed), trio.move_on_after(LAST_LOGIN_SECONDS):
                return api, await self._status(api)
            self._logins.forget(api)
        api = await self._logins.log_in(*place, login)
        return api, await self._status(api)

    async def _status(self, api: ApiClient) -> ClusterStatus:
        """Read the cluster status from a node, and find out whether that node is standalone.

        A node whose corosync does not run still has a configuration. One that has left is not the only one.
        """
        status = await api.status()
        self.listed_online = {node.name for node in status.nodes if node.online}
        if status.name is None and self.known.has_only(api.node_name) and not await api.config_nodes():
            return evolve(status, is_standalone=True)
        return status


def _is_in_quorate_cluster(status: ClusterStatus) -> bool:
    return status.is_of_cluster and status.quorate


def _no_node_error(failures: Sequence[ClusterFailed], avoid: Collection[str]) -> ClusterFailed:
    """Return the error for a search that reached no node.

    It is a `LoginRefused` if all rejected the login.
    """
    if not failures:
        return ClusterFailed(
            f"provd knows no other cluster node than {', '.join(sorted(avoid))}: run `provd cluster "
            "check` while it is online, so that provd learns the others"
        )
    kind = LoginRefused if all(isinstance(exc, LoginRefused) for exc in failures) else ClusterFailed
    return kind("; ".join(dict.fromkeys(str(exc) for exc in failures)))

"""Connects to the cluster through the configured member, or through any other known one.

The cluster reports the names, addresses and certificates of its members. provd stores them at every
connection, so that the configured member can be offline or in the middle of a rebuild. Only certificates that
are configured, or were reported by a trusted member, are accepted.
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
from provd.domain.guests.infrastructure_guests import Servers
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
from provd.proxmox.api.logins import Logins
from provd.proxmox.certificate_changes import CertificateChanges
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.known_nodes import Candidate, KnownNodes
from provd.proxmox.read.cache import is_dry_run, once_per_dry_run
from provd.proxmox.read.own_guest import OwnGuest
from provd.proxmox.read.survey import survey
from provd.proxmox.ssh.kept_login import KeptLogins
from provd.store.cluster import paused_replication
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Store, now
from provd.store.guests import infrastructure_guests as servers
from provd.store.guests import known_guests
from provd.store.host_changes import Fleet

PATIENCE_SECONDS = 30
"""Time limit for one member, before the next one is tried. A machine that hangs can still accept
connections."""

LAST_LOGIN_SECONDS = 3
"""Time limit for a member on which provd is logged in, before it connects again."""

RECENT_SECONDS = 10.0
"""For so long after a search, `reader` and `reach_again` do not read the addresses and certificates again."""

OWN_GUEST_SECONDS = 5
"""Time limit for finding provd's own guest: a node that has just failed may take 30 s to be reported."""

CLOCK_SECONDS = 3

PASSWORD_SECONDS = 10
"""Time limit for trying an entered password. A member takes 3 s to refuse one."""


@frozen
class Reached:
    """A member, and what it has just said. Whoever waits before a decision has to ask again."""

    member: ApiClient
    status: ClusterStatus
    fingerprints: Mapping[str, str] | None = None
    """None: it was not asked for them."""


@frozen
class _Search:
    """A search that has found a member with quorum, and has stored what it lists."""

    reached: Reached
    candidates: frozenset[Candidate]
    recent_until: float


class ClusterConnection:
    def __init__(
        self,
        access: ClusterAccess,
        store: Store,
        fleet: Fleet,
        logins: Logins,
    ) -> None:
        self._access = access
        self._store = store
        self._logins = logins
        self.ssh_logins = KeptLogins()
        self.own_guest = OwnGuest()
        """As of the last survey."""
        self.known = KnownNodes(access, store)
        self.certificates = CertificateChanges(access, self.known, store, fleet)
        self._searches: dict[str, _Search] = {}
        """The last one that has found each address."""
        self._offline: set[str] = set()
        self._refused: set[tuple[str, str]] = set()
        """Members that refused the configured password, by address and certificate: each try takes 3 s."""

    @property
    def section(self) -> ProxmoxSection:
        return self._access.section

    @property
    def confirmed_section(self) -> ProxmoxSection:
        """With the certificate that the cluster has last listed for the configured member."""
        section = self.section
        known = (one.fingerprint for one in self.remembered() if one.address == str(section.existing_node))
        return evolve(section, join_fingerprint=next(known, section.join_fingerprint))

    async def member(self, password: Secret | None = None, *, avoid: Collection[str] = ()) -> ApiClient:
        """An online member that is not in `avoid`, if possible one with quorum.

        Logs in as root@pam with `password` or the configured one, else with the read-only token: a member
        that provd rebuilt has another root password. Raises `ClusterFailed` with the errors of all members,
        or `LoginRefused` if all of them rejected the login.
        """
        return (await self._find(self._logins_for(password), avoid)).member

    async def reach(
        self,
        password: Secret | None = None,
        *,
        avoid: Collection[str] = (),
        before: ClusterStatus | None = None,
    ) -> Reached:
        """Like `member`, with its present status. If that is still `before`, it learns no certificates."""
        found = await self._find(self._logins_for(password), avoid, before)
        if _speaks_for_cluster(found.status):
            return found
        return Reached(found.member, await found.member.status())  # Trying the others took time.

    async def reach_again(self, password: Secret | None = None, *, avoid: Collection[str] = ()) -> Reached:
        """Like `reach`, but it learns no certificates if the status is still that of a recent search."""
        recent = self._recent(password, avoid)
        return await self.reach(password, avoid=avoid, before=recent.status if recent is not None else None)

    async def reader(
        self, password: Secret | None = None, *, avoid: Collection[str] = ()
    ) -> tuple[ApiClient, object]:
        """Like `member`, but the member of a recent search is only asked whether it still has quorum.

        Also returns its present `ClusterStatus.ha_reply`, or None.
        """
        if (recent := self._recent(password, avoid)) is not None:
            quorate, ha_reply = False, None
            with suppress(ClusterFailed), trio.move_on_after(LAST_LOGIN_SECONDS):
                quorate, ha_reply = await recent.member.quorum()
            if quorate:
                return recent.member, ha_reply
            if ha_reply is None:  # The search would wait for this login once more.
                self._logins.forget(recent.member)
        found = await self._find(self._logins_for(password), avoid)
        return found.member, found.status.ha_reply if _speaks_for_cluster(found.status) else None

    def _recent(self, password: Secret | None, avoid: Collection[str]) -> Reached | None:
        """Return the result of a recent search, if a new one would begin with the same member and login."""
        avoid = {name.lower() for name in avoid if name}
        if (first := next(self._attempts(self._logins_for(password), avoid), None)) is None:
            return None
        login, candidate = first
        search = self._searches.get(candidate.address)
        if search is None or trio.current_time() >= search.recent_until:
            return None
        member = self._logins.last(candidate.address, self.section.api_port, candidate.fingerprint, login)
        is_same = member is search.reached.member and search.candidates == frozenset(self.known.candidates())
        return search.reached if is_same and search.reached.member.node_name.lower() not in avoid else None

    def _attempts(
        self, logins: Sequence[Secret | ApiToken], avoid: Collection[str]
    ) -> Iterator[tuple[Secret | ApiToken, Candidate]]:
        """Yield the logins and members in the order of a search. `avoid` is in lower case."""
        # Each attempt on a dead machine costs seconds, so members that were offline come last.
        candidates = sorted(self.known.candidates(), key=lambda candidate: candidate.name in self._offline)
        for login, candidate in product(logins, candidates):
            if candidate.name.lower() in avoid:
                continue
            # The second login is only for members that refused the first one.
            refused = (candidate.address, candidate.fingerprint) in self._refused
            if len(logins) == 1 or refused is not (login is logins[0]):
                yield login, candidate

    def _logins_for(self, password: Secret | None) -> Sequence[Secret | ApiToken]:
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
        """Raises `ClusterFailed` like `member`. Nothing may be decided on a survey with `earlier`."""
        node_details = node_details or is_dry_run()  # There, one survey serves all checks.
        reached = await (self.reach if node_details else self.reach_again)(password, avoid=avoid)
        # The status names the member that answers, so no node is judged by its own survey.
        question = ("survey", reached.member.user, frozenset(reached.status.nodes), reached.status.quorate)
        read = partial(self._survey, reached, earlier, node_details=node_details)
        return await once_per_dry_run(question, read)

    async def _survey(self, reached: Reached, earlier: Survey | None, *, node_details: bool) -> Survey:
        found = await survey(
            reached.member, reached.status, reached.fingerprints, earlier, node_details=node_details
        )
        with trio.move_on_after(OWN_GUEST_SECONDS):
            await self.own_guest.update(reached.member, found.guests or ())
        if found.guests is not None and found.cluster is not None and found.cluster.quorate:
            await self._remember_guests(found.guests)
        return evolve(found, servers=self.servers)

    @property
    def servers(self) -> Servers:
        return self._store.read_cached(servers.get)

    @property
    def paused_replication(self) -> Mapping[int, PausedReplication]:
        return self._store.read_cached(paused_replication.by_guest)

    async def _remember_guests(self, listed: Sequence[Guest]) -> None:
        guests = self._store.read(lambda db: known_guests.after(db, listed))
        if guests != self._store.read(known_guests.everyone):
            await self._store.write(lambda db: known_guests.remember(db, guests))

    def last_guests(self, node: str) -> Sequence[Guest] | None:
        """Those of a member when the cluster last listed them. None: provd knows no such member."""
        if not any(one.name.lower() == node.lower() for one in self.remembered()):
            return None
        return [one for one in self._store.read(known_guests.everyone) if one.node.lower() == node.lower()]

    async def check_password(self, password: Secret | None, hostname: str) -> None:
        """Raises `Invalid` if the cluster refuses a password that was entered for an operation on `hostname`.

        The other members decide, because they do the work. The host itself counts only if none of them
        responds. If nobody responds, the checks of the operation report that.
        """
        has = self._access.credentials
        if (
            password is None
            or not self._access.exists
            or (password == has.password and has.token is not None)
        ):
            return
        refusals: dict[bool, LoginRefused] = {}

        async def ask(candidate: Candidate) -> None:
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
            advice = "Leave it out: provd has its own access" if has.has_own_access else "Enter it again"
            raise Invalid(f"{refusal.reason.cause}. {advice}", "cluster_password")

    async def clock_difference(self) -> timedelta | None:
        """How far the cluster's clock is ahead of ours. None: no known member responded in time.

        A container has the clock of its node. So two members decide, and of one against one, the worse.
        """
        near: list[timedelta] = []
        far: list[timedelta] = []
        with trio.move_on_after(CLOCK_SECONDS):
            async with trio.open_nursery() as nursery:

                async def ask(member: KnownNode) -> None:
                    with suppress(ClusterFailed):
                        there = await read_clock(member.address, self.section.api_port, member.fingerprint)
                        alike = near if abs(there - now()) <= CLOCK_TOLERANCE else far
                        alike.append(there - now())
                        if len(alike) > 1:
                            nursery.cancel_scope.cancel(reason="two nodes agree")

                for member in self.remembered():
                    nursery.start_soon(ask, member)
        return next(iter(near if len(near) > len(far) else far), None)

    async def clock_doubt(self) -> str:
        """Why nothing may be started or deleted by provd's clock now. Empty: no cluster contradicts it."""
        if not self.remembered():
            return ""
        if (difference := await self.clock_difference()) is None:
            return "no node answers, so provd cannot compare its clock with the cluster's"
        if abs(difference) <= CLOCK_WRONG:
            return ""
        apart = duration(abs(difference).total_seconds())
        return f"the clock of provd's machine differs from the cluster's by {apart}"

    def remembered(self) -> tuple[KnownNode, ...]:
        return self.known.remembered()

    async def _find(
        self, logins: Sequence[Secret | ApiToken], avoid: Collection[str], before: ClusterStatus | None = None
    ) -> Reached:
        avoid = {name.lower() for name in avoid if name}
        failures: list[ClusterFailed] = []
        changed: list[tuple[Candidate, CertificateChanged]] = []
        second_best: Reached | None = None
        postponed = self._offline
        for login, candidate in self._attempts(logins, avoid):
            answered = False
            try:
                with trio.move_on_after(PATIENCE_SECONDS):
                    member, status = await self._ask(candidate, login)
                    is_known = status.is_like(before) and self.known.has_all(status)
                    fingerprints = None if is_known else await member.fingerprints()
                    answered = True
            except CertificateChanged as exc:
                changed.append((candidate, exc))
                failures.append(self.certificates.explain(candidate, exc))
                continue
            except ClusterFailed as exc:
                failures.append(exc)
                if isinstance(exc, LoginRefused) and login is logins[0] and len(logins) > 1:
                    self._refused.add((candidate.address, candidate.fingerprint))
                continue
            if not answered:
                failures.append(
                    ClusterFailed(f"the node {candidate} did not respond within {PATIENCE_SECONDS} s")
                )
                continue
            if member.node_name.lower() in avoid:
                continue
            if not _speaks_for_cluster(status):
                # It may have been removed, or be offline for the others.
                self._searches.pop(candidate.address, None)
                second_best = second_best or Reached(member, status)
                continue
            self._offline = {one.name for one in status.nodes if not one.online}
            if postponed - self._offline:  # One is back, and gets its turn again.
                self._offline = set()
                return await self._find(logins, avoid, before)
            reached = Reached(member, status, fingerprints)
            if fingerprints is not None:
                await self.known.remember(candidate, member, status, fingerprints)
                await self.certificates.warn(changed, member)
                known, until = frozenset(self.known.candidates()), trio.current_time() + RECENT_SECONDS
                self._searches[candidate.address] = _Search(reached, known, until)
            return reached
        if second_best is not None:
            return second_best
        raise _nobody(failures, avoid)

    async def _ask(self, candidate: Candidate, login: Secret | ApiToken) -> tuple[ApiClient, ClusterStatus]:
        """With its last login, if the member still accepts it."""
        place = (candidate.address, self.section.api_port, candidate.fingerprint)
        if (member := self._logins.last(*place, login)) is not None:
            with suppress(ClusterFailed), trio.move_on_after(LAST_LOGIN_SECONDS):
                return member, await member.status()
            self._logins.forget(member)
        member = await self._logins.log_in(*place, login)
        return member, await member.status()


def _speaks_for_cluster(status: ClusterStatus) -> bool:
    return status.name is not None and status.quorate


def _nobody(failures: Sequence[ClusterFailed], avoid: Collection[str]) -> ClusterFailed:
    if not failures:
        return ClusterFailed(
            f"provd knows no other cluster node than {', '.join(sorted(avoid))}: run `provd cluster "
            "check` while it is online, so that provd learns the others"
        )
    kind = LoginRefused if all(isinstance(exc, LoginRefused) for exc in failures) else ClusterFailed
    return kind("; ".join(dict.fromkeys(str(exc) for exc in failures)))

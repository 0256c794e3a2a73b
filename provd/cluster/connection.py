"""Connects to the cluster through the configured member, or through any other known one.

The cluster reports the names, addresses and certificates of its members. provd stores them at every
connection, so that the configured member can be offline or in the middle of a rebuild. Only certificates that
are configured, or were reported by a trusted member, are accepted.
"""

from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from itertools import product

import trio
from attrs import evolve, frozen

from provd.cluster.access import ClusterAccess
from provd.cluster.api.logins import Logins
from provd.cluster.api.member import (
    CertificateChanged,
    ClusterStatus,
    LoginRefused,
    Member,
    NodeStatus,
    read_clock,
)
from provd.cluster.credentials.api_token import ApiToken
from provd.cluster.status.own_guest import OwnGuest
from provd.cluster.status.survey import survey
from provd.config.provisioning import ProxmoxSection
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import Guest, Survey
from provd.domain.errors import ClusterFailed, Invalid, NotFound
from provd.domain.lifecycle import ANSWERED
from provd.domain.text.secrets import Secret
from provd.store import hosts
from provd.store.cluster import accounts, departures, known_guests, member_machines, members
from provd.store.cluster.members import RememberedMember
from provd.store.database import Db, Store, now
from provd.store.host_changes import Fleet

REMEMBER_AGAIN = timedelta(minutes=10)
"""How old `seen_at` can be if nothing else has changed: each write is an fsync."""

WARN_AGAIN = timedelta(days=1)

RELOADS_FOR = timedelta(minutes=1)
"""How long after a join some workers of pveproxy may still serve the certificate from before it. 5 s were
measured."""

PATIENCE_SECONDS = 30
"""Time limit for one member, before the next one is tried. A machine that hangs can still accept
connections."""

LAST_LOGIN_SECONDS = 3
"""Time limit for a member on which provd is logged in, before it connects again."""

OWN_GUEST_SECONDS = 5
"""Time limit for finding provd's own guest: a node that has just failed may take 30 s to be reported."""

CLOCK_SECONDS = 3

PASSWORD_SECONDS = 10
"""Time limit for trying an entered password. A member takes 3 s to refuse one."""


@frozen
class Candidate:
    """A possible member."""

    name: str
    """Empty for the configured member until its name is known."""
    address: str
    fingerprint: str
    configured: bool = False

    def __str__(self) -> str:
        return f"{self.name} ({self.address})" if self.name else self.address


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
        self._fleet = fleet
        self._logins = logins
        self.own_guest = OwnGuest()
        """As of the last survey."""
        self._warned: dict[tuple[str, str], datetime] = {}
        """When provd last warned about a certificate at an address."""
        self._joined: dict[str, datetime] = {}
        """When the member at an address joined."""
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

    async def member(self, password: Secret | None = None, *, avoid: Collection[str] = ()) -> Member:
        """An online member that is not in `avoid`, if possible one with quorum.

        Logs in as root@pam with `password` or the configured one, else with the read-only token: a member
        that provd rebuilt has another root password. Raises `ClusterFailed` with the errors of all members,
        or `LoginRefused` if all of them rejected the login.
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
        return await self._find(logins, {name.lower() for name in avoid if name})

    async def survey(self, password: Secret | None = None, *, avoid: Collection[str] = ()) -> Survey:
        """Raises `ClusterFailed` like `member`."""
        member = await self.member(password, avoid=avoid)
        found = await survey(member)
        with trio.move_on_after(OWN_GUEST_SECONDS):
            await self.own_guest.update(member, found.guests or ())
        if found.guests is not None and found.cluster is not None and found.cluster.quorate:
            await self._remember_guests(found.guests)
        return found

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
                for candidate in self._candidates():
                    nursery.start_soon(ask, candidate)
        refusal = refusals.get(True) or refusals.get(False)
        if refusal is not None and not accepted.cancel_called:
            advice = "Leave it out: provd has its own access" if has.has_own_access else "Enter it again"
            raise Invalid(f"{refusal.reason.cause}. {advice}", "cluster_password")

    async def clock_difference(self) -> timedelta | None:
        """How far the cluster's clock is ahead of ours. None: no known member responded in time."""
        found: list[timedelta] = []
        with trio.move_on_after(CLOCK_SECONDS):
            async with trio.open_nursery() as nursery:

                async def ask(member: RememberedMember) -> None:
                    with suppress(ClusterFailed):
                        there = await read_clock(member.address, self.section.api_port, member.fingerprint)
                        found.append(there - now())
                        nursery.cancel_scope.cancel(reason="one response is enough")

                for member in self.remembered():
                    nursery.start_soon(ask, member)
        return found[0] if found else None

    def listed_last(self) -> list[RememberedMember]:
        """`remembered` also keeps some that have left."""
        known = self.remembered()
        newest = max((one.seen_at for one in known), default=None)
        return [one for one in known if one.seen_at == newest]

    def remembered(self) -> tuple[RememberedMember, ...]:
        """The known members; none if they belong to another cluster than the configured one.

        Those that are leaving, or have just been removed, come last.
        """
        everyone = self._store.read(members.everyone)
        if not any(is_configured(self.section, one) for one in everyone):
            return ()
        leaving = self._leaving()
        return tuple(sorted(everyone, key=lambda one: one.name.lower() in leaving))

    def _leaving(self) -> set[str]:
        return {name.lower() for name in self._store.read(departures.released)}

    async def _find(self, logins: Sequence[Secret | ApiToken], avoid: set[str]) -> Member:
        failures: list[ClusterFailed] = []
        changed: list[tuple[Candidate, CertificateChanged]] = []
        second_best: Member | None = None
        for login, candidate in product(logins, self._candidates()):
            if candidate.name.lower() in avoid:
                continue
            # The second login is only for members that refused the first one.
            refused = (candidate.address, candidate.fingerprint) in self._refused
            if len(logins) > 1 and refused is (login is logins[0]):
                continue
            answered = False
            try:
                with trio.move_on_after(PATIENCE_SECONDS):
                    member, status = await self._ask(candidate, login)
                    fingerprints = await member.fingerprints()
                    answered = True
            except CertificateChanged as exc:
                changed.append((candidate, exc))
                failures.append(self._explain(candidate, exc))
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
            if status.name is None or not status.quorate:
                # It may have been removed, or be offline for the others.
                second_best = second_best or member
                continue
            await self._remember(candidate, member, status, fingerprints)
            await self._warn(changed, member)
            return member
        if second_best is not None:
            return second_best
        raise _nobody(failures, avoid)

    def _explain(self, candidate: Candidate, exc: CertificateChanged) -> ClusterFailed:
        if not candidate.configured:
            return exc
        if self._access.created is None:
            return _outdated(str(candidate), exc)
        return ClusterFailed(f"{exc}. If no other node confirms it, disconnect and connect the cluster again")

    async def _ask(self, candidate: Candidate, login: Secret | ApiToken) -> tuple[Member, ClusterStatus]:
        """With its last login, if the member still accepts it."""
        place = (candidate.address, self.section.api_port, candidate.fingerprint)
        if (member := self._logins.last(*place, login)) is not None:
            with suppress(ClusterFailed), trio.move_on_after(LAST_LOGIN_SECONDS):
                return member, await member.status()
            self._logins.forget(member)
        member = await self._logins.log_in(*place, login)
        return member, await member.status()

    def has_joined(self, address: str) -> None:
        """Do not warn if the new member at `address` still serves its former certificate."""
        self._joined[address] = now()

    async def forget(self, name: str) -> None:
        """Forget a member with its machine and SSH host key. Raises `NotFound`.

        The configured member only loses its host key, because it identifies the cluster.
        """
        known = self._store.read(members.everyone)
        one = next((one for one in known if one.name.lower() == name.lower()), None)
        had_machine = await self._store.write(lambda db: member_machines.forget(db, name))
        if one is None:
            if had_machine:
                return
            names = ", ".join(one.name for one in known) or "none"
            raise NotFound(f"provd knows no node {name}; known nodes: {names}")

        def write(db: Db) -> None:
            if is_configured(self.section, one):
                members.pin_host_keys(db, one.name, [])
            else:
                members.forget(db, [one.name])

        await self._store.write(write)

    def _candidates(self) -> Sequence[Candidate]:
        """The configured member first, then the known ones, without duplicates."""
        address = self.section.existing_node
        if address is None:
            raise ClusterFailed("there is no cluster: connect or create one")
        others = self.remembered()
        name = next((one.name for one in others if one.address == str(address)), "")
        first = Candidate(name, str(address), self.section.join_fingerprint, configured=True)
        ways = {(first.address, first.fingerprint): first}
        for one in others:
            ways.setdefault((one.address, one.fingerprint), Candidate(one.name, one.address, one.fingerprint))
        return list(ways.values())

    async def _remember(
        self, candidate: Candidate, member: Member, status: ClusterStatus, fingerprints: dict[str, str]
    ) -> None:
        known = {one.name.lower(): one for one in self.remembered()}
        ours = str(self.section.existing_node)
        configured = next((name for name, one in known.items() if one.address == ours), "")
        if candidate.configured:
            configured = member.node_name.lower()
        at = now()
        seen: list[RememberedMember] = []
        for node in status.nodes:
            old = known.get(node.name.lower())
            address = str(node.ip) if node.ip is not None else old.address if old is not None else None
            if node.name.lower() == configured and (
                candidate.configured or not await self._has_moved(node, ours, fingerprints.get(node.name))
            ):
                address = ours  # its address in the cluster's own network can differ
            # Members without a certificate or address are unusable.
            if address is not None and (fingerprint := fingerprints.get(node.name)):
                seen.append(
                    RememberedMember(name=node.name, address=address, fingerprint=fingerprint, seen_at=at)
                )
        # Keep the configured member even after its removal: it shows that the others belong to this cluster.
        # Also keep those that are leaving, because their old system must still be restarted.
        listed = {node.name.lower() for node in status.nodes}
        kept = (listed | self._leaving()) & set(known) | {configured}
        gone = [one.name for one in self._store.read(members.everyone) if one.name.lower() not in kept]
        identity = self._new_identity(seen, member)
        certificates = self._new_certificates(candidate, seen)

        def write(db: Db) -> None:
            members.forget(db, gone)
            members.remember(db, seen)
            accounts.add_certificates(db, certificates)
            if identity is not None:
                self._access.identify_by(db, identity)

        is_changed = any(_is_changed(one, known.get(one.name.lower())) for one in seen)
        if gone or identity is not None or is_changed or certificates or len(self.listed_last()) != len(seen):
            await self._store.write(write)

    async def _has_moved(self, node: NodeStatus, former: str, fingerprint: str | None) -> bool:
        """Whether it answers only at its listed address. One from the configuration file always stays."""
        if self._access.created is None or not (node.online and node.ip and fingerprint):
            return False

        async def answers(address: str) -> bool:
            with suppress(ClusterFailed), trio.move_on_after(LAST_LOGIN_SECONDS):
                await read_clock(address, self.section.api_port, fingerprint)
                return True
            return False

        return str(node.ip) != former and await answers(str(node.ip)) and not await answers(former)

    def _new_certificates(self, asked: Candidate, seen: Sequence[RememberedMember]) -> set[str]:
        """None if `asked` belongs to a former cluster, which had a node at the same address."""
        known = self._store.read(accounts.certificates)
        return {one.fingerprint for one in seen} - known if asked.fingerprint in known else set()

    def _new_identity(self, seen: Sequence[RememberedMember], served_by: Member) -> RememberedMember | None:
        """The member that identifies a created or connected cluster, if the former one has changed or left.

        For other clusters, the administrator has to change the configuration.
        """
        address, fingerprint = str(self.section.existing_node), self.section.join_fingerprint
        if self._access.created is None or any(
            (one.address, one.fingerprint) == (address, fingerprint) for one in seen
        ):
            return None
        rebuilt = next((one for one in seen if one.address == address), None)
        return rebuilt or next((one for one in seen if one.name == served_by.node_name), None)

    async def _warn(self, changed: Iterable[tuple[Candidate, CertificateChanged]], served_by: Member) -> None:
        """Report changed certificates, each once per day."""
        confirmed = {(one.address, one.fingerprint) for one in self.remembered()}
        for candidate, exc in changed:
            key = (candidate.address, exc.actual)
            if candidate.configured and key in confirmed and self._access.created is not None:
                continue  # `_remember` has stored it
            joined = self._joined.get(candidate.address)
            is_new = joined is not None and now() - joined < RELOADS_FOR
            if key not in confirmed and (is_new or candidate.address in self._store.read(being_installed)):
                continue
            if now() - self._warned.get(key, datetime.min.replace(tzinfo=now().tzinfo)) < WARN_AGAIN:
                continue
            self._warned[key] = now()
            if candidate.configured and key in confirmed:
                message = (
                    f"{candidate} has a new certificate, which the cluster confirms. provd now "
                    f"accepts {exc.actual}"
                )
            else:
                reason = self._explain(candidate, exc)
                message = f"{reason}; using {served_by.node_name} instead"
            await self._fleet.note(
                NewActivity(
                    event=Event.CLUSTER_CERTIFICATE_CHANGED,
                    message=message,
                    level=Level.INFO if candidate.configured and key in confirmed else Level.WARNING,
                )
            )


def is_configured(section: ProxmoxSection, one: RememberedMember) -> bool:
    return one.address == str(section.existing_node) or one.fingerprint == section.join_fingerprint


def _is_changed(one: RememberedMember, old: RememberedMember | None) -> bool:
    if old is None or one.seen_at - old.seen_at > REMEMBER_AGAIN:
        return True
    return evolve(one, ssh_host_keys=old.ssh_host_keys, seen_at=old.seen_at) != old


def _outdated(member: str, exc: CertificateChanged) -> ClusterFailed:
    return ClusterFailed(
        f"the certificate of {member} does not match proxmox.join_fingerprint: expected {exc.expected}, but "
        f"it has {exc.actual}. If it was renewed, compare it with the output of `pvenode cert info` on that "
        "node, then update proxmox.join_fingerprint"
    )


def _nobody(failures: Sequence[ClusterFailed], avoid: Collection[str]) -> ClusterFailed:
    if not failures:
        return ClusterFailed(
            f"provd knows no other cluster node than {', '.join(sorted(avoid))}: run `provd cluster "
            "check` while it is online, so that provd learns the others"
        )
    kind = LoginRefused if all(isinstance(exc, LoginRefused) for exc in failures) else ClusterFailed
    return kind("; ".join(dict.fromkeys(str(exc) for exc in failures)))


def being_installed(db: Db) -> set[str]:
    """The addresses of hosts whose new system has a certificate of its own until it has joined."""
    installed = [one for one in hosts.everyone(db) if one.state in ANSWERED]
    static = (one.options.address.cidr.ip for one in installed if one.options.address is not None)
    return {str(address) for address in (*static, *(one.ip for one in installed)) if address is not None}

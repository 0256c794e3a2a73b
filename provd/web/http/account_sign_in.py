"""Decides whether a Proxmox VE account gets a session. `sign_in.py` has the page.

Neither the password nor the ticket outlives its request. Only a login that waits for its second factor is
kept, in memory.
"""

import logging
import math
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress

import trio
from attrs import field, frozen

from provd.cluster.connect import login
from provd.domain.accounts import ROOT, realm_of
from provd.domain.errors import ClusterFailed, Refused
from provd.domain.text.secrets import Secret
from provd.proxmox.account_login import AccountLogin, LoginNode, Realm
from provd.proxmox.api.client import Ticket
from provd.proxmox.known_nodes import Candidate
from provd.store.admin import accounts
from provd.web.http.attempts import Attempts
from provd.web.http.auth import Authenticator

log = logging.getLogger("provd.web.http.account_sign_in")

REFUSAL_SECONDS = 3.5
"""The least time for a refusal. A node takes 3 s, and an account without a role must look the same."""
AT_ONCE = 2
"""A wrong password keeps one of the three workers of pvedaemon busy. Operations need one too."""
MOST_NODES = 3
"""How many are asked for one sign-in."""
HALF_LOGIN_SECONDS = 300
MOST_HALF_LOGINS = 64
REALMS_SECONDS = 10.0
"""How long the page shows the same realms, because anyone can open it."""

_TICKET = re.compile(r"PVE:\S+:[0-9A-F]{8}::\S+")
"""Proxmox VE accepts a ticket in place of the password and the second factor."""


class NotSignedIn(Refused):
    """The message is for the page, and has nothing that was typed."""

    status = 401


class NoNode(NotSignedIn):
    status = 503

    def __init__(self) -> None:
        super().__init__("No node of the cluster could check the password. Use a sign-in link.")


class NoQuorum(NotSignedIn):
    def __init__(self) -> None:
        super().__init__(
            "provd cannot confirm that the cluster has quorum, so a node may not know that an account was "
            "disabled. Sign in as root@pam, or use a sign-in link. `provd cluster check` shows the cause."
        )


class TooManyAttempts(NotSignedIn):
    status = 429

    def __init__(self, seconds: int) -> None:
        super().__init__(f"Too many failed sign-ins. Try again in {seconds} s, or use a sign-in link.")
        self.seconds = seconds


@frozen
class Browser:
    address: str
    name: str


@frozen(kw_only=True)
class HalfLogin:
    """The password was right, and the second factor is missing."""

    account: str
    node: Candidate
    ticket: Ticket
    secret: Secret = field(factory=Secret.random)
    """The cookie of the browser that has sent the password."""
    expires_at: float = field(factory=lambda: trio.current_time() + HALF_LOGIN_SECONDS)

    @property
    def kinds(self) -> Sequence[str]:
        return login.offered(self.ticket)


class AccountSignIn:
    def __init__(self, cluster: AccountLogin, authenticator: Authenticator) -> None:
        self.cluster = cluster
        self._authenticator = authenticator
        self._attempts = Attempts()
        self._at_once = trio.CapacityLimiter(AT_ONCE)
        self._half: dict[bytes, HalfLogin] = {}
        self._finding = trio.Lock()
        self._found: LoginNode | None = None
        self._found_at = -math.inf

    async def realms(self) -> Sequence[str]:
        """For the page. Empty if no node responds."""
        async with self._finding:
            if trio.current_time() - self._found_at >= REALMS_SECONDS:
                await self._find()
        return sorted(self._found.realms) if self._found is not None else []

    async def with_password(
        self, user: str, realm: str, password: Secret, browser: Browser
    ) -> Secret | HalfLogin:
        """Returns the secret of a session, unless a second factor is needed. Raises `NotSignedIn`."""
        self._need_quorum(user if user == ROOT else f"{user}@{realm}")
        with self._attempt(browser):
            found = await self._find()
            if found is None:
                raise NoNode
            name = user if "@" in user and realm_of(user) in found.realms else f"{user}@{realm}"
            chosen = found.realms.get(realm_of(name))
            if chosen is not None and not chosen.has_passwords:
                raise NotSignedIn(
                    "This realm uses OpenID Connect, which works only on the pages of Proxmox VE. "
                    "Use an account of another realm, or a sign-in link."
                )
            account = _with_role(name, chosen, self.cluster.store.read(accounts.roles))
            refuse_at = trio.current_time() + REFUSAL_SECONDS
            with self._recorded(f"a sign-in as {account or 'an account without a role'}", browser):
                if account is not None and password and not _TICKET.search(password.reveal()):
                    found, ticket = await self._ask_any(found, account, password)
                    if ticket is not None and ticket.NeedTFA:
                        return self._keep(HalfLogin(account=account, node=found.node, ticket=ticket))
                    if ticket is not None and (session := await self._open(found.node, ticket, browser)):
                        return session
                await trio.sleep_until(refuse_at)
                raise NotSignedIn(
                    f"Sign-in failed on {found.node.name or found.node.address}. Check the user name, realm "
                    "and password. Accounts other than root@pam also need a role from an administrator."
                )

    def half_login(self, secret: Secret) -> HalfLogin | None:
        self._half = {key: one for key, one in self._half.items() if one.expires_at > trio.current_time()}
        return self._half.get(secret.digest())

    async def with_code(self, half: HalfLogin, code: Secret, browser: Browser) -> Secret:
        """Returns the secret of a session. Raises `NotSignedIn`."""
        response = login.response_to(half.ticket, code)
        if response is None:
            raise NotSignedIn(f"This is not a valid code. Enter {login.describe(half.kinds)}.")
        self._need_quorum(half.account)
        with self._attempt(browser), self._recorded(f"the second factor of {half.account}", browser):
            ticket = await self._ask(half.node, half.account, response, half.ticket.ticket)
            if ticket is not None and not ticket.NeedTFA:
                self._half.pop(half.secret.digest(), None)
                if session := await self._open(half.node, ticket, browser):
                    return session
            raise NotSignedIn(
                "The code was not accepted. Try a new one. Proxmox VE accepts codes only with quorum, and "
                "locks TOTP after 8 wrong ones."
            )

    def _need_quorum(self, account: str) -> None:
        """Called before an attempt counts, so that the refusal does not lock out root@pam."""
        if account != ROOT and not self.cluster.sees_quorum:
            self._authenticator.report_refusal("accounts other than root@pam", "provd sees no quorum")
            raise NoQuorum

    async def _find(self) -> LoginNode | None:
        self._found = await self.cluster.find()
        self._found_at = trio.current_time()
        return self._found

    async def _ask_any(
        self, first: LoginNode, account: str, password: Secret
    ) -> tuple[LoginNode, Ticket | None]:
        """A node can respond although it cannot check a password. A refusal is final."""
        failed: list[Candidate] = []
        found: LoginNode | None = first
        while found is not None:
            with suppress(NoNode):
                return found, await self._ask(found.node, account, password)
            failed.append(found.node)
            found = await self.cluster.find(failed) if len(failed) < MOST_NODES else None
        raise NoNode

    async def _ask(self, node: Candidate, account: str, secret: Secret, challenge: str = "") -> Ticket | None:
        try:
            async with self._at_once:
                self._need_quorum(account)  # It can be lost while other nodes are asked.
                return await self.cluster.request_ticket(node, account, secret, challenge)
        except ClusterFailed as exc:
            log.warning("could not check the sign-in of %s: %s", account, exc)
            raise NoNode from None

    async def _open(self, node: Candidate, ticket: Ticket, browser: Browser) -> Secret | None:
        if not self.cluster.is_on():  # It can be turned off while a node checks the password.
            return None
        return await self._authenticator.open_account_session(
            ticket.username, node.fingerprint, browser.address, browser.name
        )

    def _keep(self, half: HalfLogin) -> HalfLogin:
        if not half.kinds:
            raise NotSignedIn(
                "This account has only a security key or passkey (WebAuthn), which works only on the pages "
                "of Proxmox VE. Add TOTP there under Datacenter > Permissions > Two Factor, or use a "
                "sign-in link."
            )
        self._half[half.secret.digest()] = half
        if len(self._half) > MOST_HALF_LOGINS:
            del self._half[next(iter(self._half))]
        return half

    @contextmanager
    def _attempt(self, browser: Browser) -> Iterator[None]:
        """It counts as failed unless the block ends without an exception."""
        if seconds := self._attempts.begin(browser.address):
            self._authenticator.report_refusal(
                "more sign-ins", f"too many have failed, last {browser.address}"
            )
            raise TooManyAttempts(seconds)
        yield
        self._attempts.take_back(browser.address)

    @contextmanager
    def _recorded(self, what: str, browser: Browser) -> Iterator[None]:
        """Records a refusal, also if the browser does not wait for it."""
        try:
            yield
        except BaseException as exc:
            reason = "no node responded" if isinstance(exc, NoNode) else "it was not accepted"
            self._authenticator.report_refusal(f"{what} from {browser.address}", reason)
            raise


def _with_role(name: str, realm: Realm | None, roles: Mapping[str, object]) -> str | None:
    """The account with a role that `name` means. Only its password is sent to the cluster."""
    if name in roles:
        return name
    if realm is None or not realm.may_ignore_case:
        return None
    return next((one for one in roles if one.lower() == name.lower() and realm_of(one) == realm.realm), None)

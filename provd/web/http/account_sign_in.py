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
from provd.proxmox.known_nodes import ApiEndpoint
from provd.store.admin import accounts
from provd.web.http.attempts import Attempts
from provd.web.http.auth import Authenticator

log = logging.getLogger("provd.web.http.account_sign_in")

REFUSAL_SECONDS = 3.5
"""The minimum time for a refusal. A node takes 3 s, and an account without a role must look the same."""
AT_ONCE = 2
"""The maximum number of password checks at a time.

A wrong password keeps one of the three workers of pvedaemon busy. Operations need one too.
"""
MOST_NODES = 3
"""The maximum number of nodes that are asked for one sign-in."""
HALF_LOGIN_SECONDS = 300
MOST_HALF_LOGINS = 64
REALMS_SECONDS = 10.0
"""How long the list of realms is cached, because anyone can open the sign-in page."""

_TICKET = re.compile(r"PVE:\S+:[0-9A-F]{8}::\S+")
"""The form of a Proxmox VE ticket, which a node would accept in place of password and second factor."""


class NotSignedIn(Refused):
    """A sign-in has failed. The message is for the page, and has nothing that was typed."""

    status = 401


class NoNode(NotSignedIn):
    """No node of the cluster could check the password."""

    status = 503

    def __init__(self) -> None:
        super().__init__("No node of the cluster could check the password. Use a sign-in link.")


class NoQuorum(NotSignedIn):
    """The sign-in is refused because provd cannot confirm that the cluster has quorum."""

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
    """The client that signs in: its IP address, and a name such as "Firefox on Linux"."""

    address: str
    name: str


@frozen(kw_only=True)
class HalfLogin:
    """A sign-in whose password was right, and that waits for its second factor."""

    account: str
    node: ApiEndpoint
    ticket: Ticket
    secret: Secret = field(factory=Secret.random)
    """The cookie of the browser that has sent the password."""
    expires_at: float = field(factory=lambda: trio.current_time() + HALF_LOGIN_SECONDS)

    @property
    def kinds(self) -> Sequence[str]:
        """The kinds of second factor that the account can enter, such as `totp`."""
        return login.offered(self.ticket)


class AccountSignIn:
    """Checks passwords and second factors with a cluster node, with rate limits, and opens sessions."""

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
        """Return the sorted names of the cluster's authentication realms, for the sign-in page.

        The list is cached for `REALMS_SECONDS`, and is empty if no node responds.
        """
        async with self._finding:
            if trio.current_time() - self._found_at >= REALMS_SECONDS:
                await self._find_node()
        return sorted(self._found.realms) if self._found is not None else []

    async def with_password(
        self, user: str, realm: str, password: Secret, browser: Browser
    ) -> Secret | HalfLogin:
        """Have a node check the password, and return the secret of a new session.

        Returns a `HalfLogin` instead if a second factor is needed. Raises `NotSignedIn` for a wrong password,
        an account without a role, too many attempts, no quorum or no node.
        """
        self._require_quorum(user if user == ROOT else f"{user}@{realm}")
        with self._attempt(browser):
            found = await self._find_node()
            if found is None:
                raise NoNode
            name = user if "@" in user and realm_of(user) in found.realms else f"{user}@{realm}"
            known_realm = found.realms.get(realm_of(name))
            if known_realm is not None and not known_realm.has_passwords:
                raise NotSignedIn(
                    "This realm uses OpenID Connect, which works only on the pages of Proxmox VE. "
                    "Use an account of another realm, or a sign-in link."
                )
            account = _with_role(name, known_realm, self.cluster.store.read(accounts.roles))
            refuse_at = trio.current_time() + REFUSAL_SECONDS
            with self._log_refusal(f"a sign-in as {account or 'an account without a role'}", browser):
                if account is not None and password and not _TICKET.search(password.reveal()):
                    found, ticket = await self._ask_any_node(found, account, password)
                    if ticket is None and account == ROOT:
                        found, ticket = await self._ask_other_system(found, password)
                    if ticket is not None and ticket.NeedTFA:
                        return self._keep_half_login(
                            HalfLogin(account=account, node=found.node, ticket=ticket)
                        )
                    if ticket is not None and (
                        session := await self._open_session(found.node, ticket, browser)
                    ):
                        return session
                await trio.sleep_until(refuse_at)
                raise NotSignedIn(self._refusal(found.node, name))

    def _refusal(self, node: ApiEndpoint, name: str) -> str:
        """Return the message for a refused password. It does not depend on whether the account has a role."""
        failed = f"Sign-in failed on {node.name or node.address}."
        if realm_of(name) == realm_of(ROOT) and self.cluster.was_reinstalled(node):
            return (
                f"{failed} provd has installed {node.name}. Unless you kept the old root password then, root "
                "has the one that is set in provd for new hosts. Other Linux users may be gone. For a link "
                "that needs no password, run `provd sign-in` on provd's machine."
            )
        return (
            f"{failed} Check the user name, realm and password. Accounts other than root@pam also need a "
            "role from an administrator."
        )

    def half_login(self, secret: Secret) -> HalfLogin | None:
        """Return the sign-in with this cookie that waits for its second factor.

        None if unknown or expired.
        """
        self._half = {key: half for key, half in self._half.items() if half.expires_at > trio.current_time()}
        return self._half.get(secret.digest())

    async def with_code(self, half: HalfLogin, code: Secret, browser: Browser) -> Secret:
        """Have the node check the second factor of `half`, and return the secret of a new session.

        Raises `NotSignedIn` if it is not accepted.
        """
        response = login.response_to(half.ticket, code)
        if response is None:
            raise NotSignedIn(f"This is not a valid code. Enter {login.describe(half.kinds)}.")
        self._require_quorum(half.account)
        with self._attempt(browser), self._log_refusal(f"the second factor of {half.account}", browser):
            ticket = await self._ask_node(half.node, half.account, response, half.ticket.ticket)
            if ticket is not None and not ticket.NeedTFA:
                self._half.pop(half.secret.digest(), None)
                if session := await self._open_session(half.node, ticket, browser):
                    return session
            raise NotSignedIn(
                "The code was not accepted. Try a new one. Proxmox VE accepts codes only with quorum, and "
                "locks TOTP after 8 wrong ones."
            )

    def _require_quorum(self, account: str) -> None:
        """Record a refusal and raise `NoQuorum` if provd sees no quorum, unless `account` is root@pam.

        It is called before an attempt counts, so that the refusal does not lock out root@pam.
        """
        if account != ROOT and not self.cluster.sees_quorum:
            self._authenticator.report_refusal("accounts other than root@pam", "provd sees no quorum")
            raise NoQuorum

    async def _find_node(self) -> LoginNode | None:
        """Find a node that responds, and cache it with its realms. None if no node responds."""
        self._found = await self.cluster.find()
        self._found_at = trio.current_time()
        return self._found

    async def _ask_any_node(
        self, first: LoginNode, account: str, password: Secret
    ) -> tuple[LoginNode, Ticket | None]:
        """Send the password to `first`, then to other nodes until one can check it.

        Returns that node and its ticket, which is None for a refusal. A refusal is final. A node can respond
        although it cannot check a password. Raises `NoNode` after at most `MOST_NODES` have failed.
        """
        failed: list[ApiEndpoint] = []
        found: LoginNode | None = first
        while found is not None:
            with suppress(NoNode):
                return found, await self._ask_node(found.node, account, password)
            failed.append(found.node)
            found = await self.cluster.find(failed) if len(failed) < MOST_NODES else None
        raise NoNode

    async def _ask_other_system(
        self, refused: LoginNode, password: Secret
    ) -> tuple[LoginNode, Ticket | None]:
        """Try root's password on one more node: one that provd installed if `refused` is not, or the reverse.

        Root has its own password on each node. Returns that node and its ticket, or else `refused` and None.
        """
        was_reinstalled = self.cluster.was_reinstalled
        alike = [
            node for node in self.cluster.nodes() if was_reinstalled(node) == was_reinstalled(refused.node)
        ]
        with suppress(NoNode):
            if (other := await self.cluster.find(alike)) and (
                ticket := await self._ask_node(other.node, ROOT, password)
            ):
                return other, ticket
        return refused, None

    async def _ask_node(
        self, node: ApiEndpoint, account: str, secret: Secret, challenge: str = ""
    ) -> Ticket | None:
        """Send a password or second factor to `node`, and return its ticket, or None if it refuses.

        Raises `NoNode` if the request fails, and `NoQuorum` if the quorum was lost meanwhile.
        """
        try:
            async with self._at_once:
                self._require_quorum(account)  # It can be lost while other nodes are asked.
                return await self.cluster.request_ticket(node, account, secret, challenge)
        except ClusterFailed as exc:
            log.warning("could not check the sign-in of %s: %s", account, exc)
            raise NoNode from None

    async def _open_session(self, node: ApiEndpoint, ticket: Ticket, browser: Browser) -> Secret | None:
        """Open a session for the ticket's account, and return its secret.

        None if the sign-in with accounts is turned off, or the account has no role in the node's cluster.
        """
        if not self.cluster.is_on():  # It can be turned off while a node checks the password.
            return None
        return await self._authenticator.open_account_session(
            ticket.username, node.fingerprint, browser.address, browser.name
        )

    def _keep_half_login(self, half: HalfLogin) -> HalfLogin:
        """Store and return a sign-in that waits for its second factor. The oldest goes if there are too many.

        Raises `NotSignedIn` if the account has only WebAuthn.
        """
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
        """Count the block as a failed sign-in of the browser's address, unless it ends without an exception.

        Raises `TooManyAttempts` if no attempts are left.
        """
        if seconds := self._attempts.begin(browser.address):
            self._authenticator.report_refusal(
                "more sign-ins", f"too many have failed, last {browser.address}"
            )
            raise TooManyAttempts(seconds)
        yield
        self._attempts.take_back(browser.address)

    @contextmanager
    def _log_refusal(self, what: str, browser: Browser) -> Iterator[None]:
        """Record a refused sign-in in the activity log if the block raises, even if the browser has left."""
        try:
            yield
        except BaseException as exc:
            reason = "no node responded" if isinstance(exc, NoNode) else "it was not accepted"
            self._authenticator.report_refusal(f"{what} from {browser.address}", reason)
            raise


def _with_role(name: str, realm: Realm | None, roles: Mapping[str, object]) -> str | None:
    """Return the account in `roles` that the typed `name` means, or None if it has no role.

    Case is ignored if the realm may ignore it. Only the password of such an account is sent to the cluster.
    """
    if name in roles:
        return name
    if realm is None or not realm.may_ignore_case:
        return None
    return next(
        (
            account
            for account in roles
            if account.lower() == name.lower() and realm_of(account) == realm.realm
        ),
        None,
    )

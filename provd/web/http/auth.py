"""API tokens for programs, sign-in links and sessions for browsers.

provd has no passwords: anyone who can run `provd token` on this machine can create tokens and links. A link
or a Proxmox VE account starts one session in one browser. All secrets have 256 random bits, and the database
stores only hashes, so that a stolen backup is useless. `request_security.py` decides which paths need which
role.
"""

import logging
import re
from collections.abc import Callable
from datetime import datetime, timedelta

from attrs import field, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import ConfigError, Invalid, StoreError
from provd.domain.operations import BY_PROVD
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.store.admin import accounts
from provd.store.admin import auth as rows
from provd.store.admin.auth import BrowserSession, Token, User
from provd.store.database import Db, Store, now
from provd.store.host_changes import AppState, Change
from provd.system.rate_limit import RateLimit

log = logging.getLogger("provd.web.http.auth")

TOKEN_PREFIX = "provd_"  # noqa: S105  # lets secret scanners and people recognise one
COOKIE = "provd_session"

LINK_LIFETIME = timedelta(minutes=15)
LONGEST_LINK_LIFETIME = timedelta(hours=24)
SESSION_LIFETIME = timedelta(days=30)
SESSION_IDLE = timedelta(days=7)
"""A session ends after this time without a request."""
TOUCH_EVERY = timedelta(minutes=1)
"""How often "last used" is updated at most, to limit the writes."""

ENVIRONMENT = "environment"
"""The name of the token in the environment of provd."""
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9 ._@-]{0,63}")
_FOREIGN_TOKEN = re.compile(r"[!-~]{32,200}")


def _unlike_the_daemon(name: str) -> str:
    """Return a user's name, unless that means provd itself. In the container, commands run as that user."""
    return f"user {name}" if name == BY_PROVD else name


@frozen(kw_only=True)
class Actor:
    """The user or token that has sent a request, with its role."""

    name: str = field(converter=_unlike_the_daemon)
    """The name under which the activity log records it."""
    role: Role = Role.ADMIN
    session: BrowserSession | None = None
    """The browser session, if the request was authenticated by its cookie.

    Browsers also send cookies for requests of other websites, so `request_security.py` checks their origin.
    """
    by_token: bool = False
    """Whether it has used an API token or the Unix socket, which another website cannot cause."""
    token: str = ""
    """The name of the API token."""
    still_valid: Callable[[], bool] = lambda: True
    """Whether the credential is still valid, for responses that take longer."""


NOBODY = Actor(name="nobody (auth off)")


# --- for the command line, the daemon's start, and admins ---


async def create_token(
    app_state: AppState, name: str, *, by: str, role: Role = Role.ADMIN, lifetime: timedelta | None = None
) -> Secret:
    """Create an API token. It is shown only once. Raises `Invalid` or `Conflict` for the name."""
    check_name(name)
    if name == ENVIRONMENT:
        raise Invalid(f"provd itself uses the token name {name!r}: use another one", "name")
    token = Secret(TOKEN_PREFIX + Secret.random().reveal())

    def work(change: Change) -> None:
        expires_at = change.at + lifetime if lifetime is not None else None
        rows.add_token(change.db, name, token.digest(), change.at, role=role, expires_at=expires_at)
        until = f", valid until {expires_at:%Y-%m-%d %H:%M} UTC" if expires_at is not None else ""
        message = f"token {name} with the role {role} created by {by}{until}"
        change.note(NewActivity(event=Event.ACCESS_TOKEN_CREATED, message=message))

    await app_state.change(work)
    return token


def is_name(text: str) -> bool:
    """Whether `text` is a valid name for a token or user: 1 to 64 letters, digits, spaces and `._@-`."""
    return _NAME.fullmatch(text) is not None


def check_name(name: str) -> None:
    """Raise `Invalid` unless `name` is a valid name for a token or user."""
    if not is_name(name):
        raise Invalid(
            f"{name[:70]!r} is not a valid name: use 1 to 64 letters, digits, spaces and ._@-", "name"
        )


async def accept_token(app_state: AppState, name: str, token: Secret) -> bool:
    """Store a token from the configuration as an admin token. Repeating this changes nothing.

    It replaces another token of that name. A token from `create_token` keeps its own name and role. Returns
    False if this token was revoked, so that a restart does not undo that. Raises `ConfigError` for a weak
    token.
    """
    if _FOREIGN_TOKEN.fullmatch(token.reveal()) is None:
        raise ConfigError(
            f"the token {name!r} must be 32 to 200 visible ASCII characters; try: openssl rand -hex 32"
        )
    known = app_state.store.read(lambda db: rows.token_of(db, token.digest()))
    if known is not None:
        if known.name != name:
            await end_token(app_state, name)
        return known.revoked_at is None

    def work(change: Change) -> None:
        rows.replace_token(change.db, name, token.digest(), change.at)
        message = f"token {name} with the role {Role.ADMIN} set by the configuration"
        change.note(NewActivity(event=Event.ACCESS_TOKEN_CREATED, message=message))

    await app_state.change(work)
    return True


async def end_token(app_state: AppState, name: str) -> None:
    """Delete the token `name`, which the configuration does not have any more, and log that.

    It can be configured again, unless it was revoked. A revoked or unknown token is left alone.
    """
    if not any(token.name == name and token.revoked_at is None for token in list_tokens(app_state.store)):
        return

    def work(change: Change) -> None:
        rows.delete_token(change.db, name)
        message = f"token {name} ended: it is no longer configured"
        change.note(NewActivity(event=Event.ACCESS_TOKEN_REVOKED, message=message))

    await app_state.change(work)


def list_tokens(store: Store) -> list[Token]:
    return store.read(rows.tokens)


async def revoke_token(app_state: AppState, name: str, by: str) -> None:
    """Revoke a token from the next request on. Raises `NotFound`."""

    def work(change: Change) -> None:
        rows.revoke_token(change.db, name, change.at)
        message = f"token {name} revoked by {by}"
        change.note(NewActivity(event=Event.ACCESS_TOKEN_REVOKED, message=message))

    await app_state.change(work)


async def create_sign_in_link(
    store: Store, public_url: str, lifetime: timedelta = LINK_LIFETIME, user: User | None = None
) -> Secret:
    """Create and return a URL that starts one session, once. Raises `Invalid` for a bad user name.

    `lifetime` is capped at `LONGEST_LINK_LIFETIME`.
    """
    user = user or User()
    if user.name:
        check_name(user.name)
    token = Secret.random()
    at = now()
    expires_at = at + min(lifetime, LONGEST_LINK_LIFETIME)
    await store.write(lambda db: rows.add_link(db, token.digest(), at, expires_at, user))
    return Secret(f"{public_url.rstrip('/')}/sign-in?token={token.reveal()}")


def list_sessions(store: Store, at: datetime) -> list[BrowserSession]:
    """Return the browser sessions that are still valid at `at`."""
    return [session for session in store.read(rows.sessions) if is_valid(session, at)]


def is_valid(session: BrowserSession, at: datetime) -> bool:
    """Whether the session is neither older than `SESSION_LIFETIME` nor idle for over `SESSION_IDLE`."""
    return at - session.created_at <= SESSION_LIFETIME and at - session.last_seen_at <= SESSION_IDLE


async def end_session(app_state: AppState, session_id: int, by: str = "") -> None:
    """Sign a browser out, and log that. `by` is who did it, if not the user. Raises `NotFound`."""

    def work(change: Change) -> None:
        session = rows.end_session(change.db, session_id)
        ended = f"session {session.id} of {session.name} ended by {by}"
        message = ended if by else f"{session.name} signed out"
        change.note(NewActivity(event=Event.ACCESS_SIGNED_OUT, message=message))

    await app_state.change(work)


# --- for request_security.py ----------------------------------------------------------------------


class Authenticator:
    """Identifies users, and starts sessions."""

    def __init__(self, app_state: AppState, *, auth: bool, clock: Callable[[], datetime] = now) -> None:
        self.auth = auth
        self.app_state = app_state
        self._clock = clock
        self._touch_after: datetime | None = None
        self._refusals = RateLimit(burst=1, seconds=600)

    async def authenticate(self, authorization: str | None, cookie: str | None) -> Actor | None:
        """Return who has this bearer token or session cookie, or None without a valid credential.

        With authentication off, it is `NOBODY`, an admin. An invalid bearer token is not replaced by a valid
        cookie. Other schemes belong to a reverse proxy.
        """
        if not self.auth:
            return NOBODY
        if authorization is not None and (cookie is None or is_bearer(authorization)):
            return await self._by_token(bearer_token(authorization))
        return await self._by_cookie(cookie) if cookie else None

    async def open_session(self, link_token: Secret, address: str = "", browser: str = "") -> Secret | None:
        """Use up a sign-in link, and return the secret of a new session.

        None if the link is unknown, used or expired.
        """
        at = self._clock()
        return await self._open(lambda db: rows.use_link(db, link_token.digest(), at), address, browser)

    async def open_account_session(
        self, account: str, fingerprint: str, address: str, browser: str
    ) -> Secret | None:
        """Open a session for a Proxmox VE account that a node has accepted, and return its secret.

        `fingerprint` is that of the node's certificate. None if the account has no role in that cluster.
        """

        def user(db: Db) -> User | None:
            """Return the account as a user with its role, or None if it has none in this cluster."""
            role = accounts.roles(db).get(account) if accounts.belong_to(db, fingerprint) else None
            return User(name=account, role=role, account=account) if role is not None else None

        return await self._open(user, address, browser)

    async def _open(self, find: Callable[[Db], User | None], address: str, browser: str) -> Secret | None:
        """Open and log a session for the user that `find` returns, and return its secret.

        None if `find` returns no user. Expired sessions are deleted in the same transaction.
        """
        secret = Secret.random()
        at = self._clock()

        def work(change: Change) -> bool:
            user = find(change.db)
            if user is None:
                return False
            rows.forget_sessions(
                change.db, created_before=at - SESSION_LIFETIME, seen_before=at - SESSION_IDLE
            )
            session = rows.add_session(change.db, secret.digest(), at, user, address, browser)
            how = " through Proxmox VE" if user.account else ""
            message = f"{session.name} signed in{how} with the role {user.role} from {address} ({browser})"
            change.note(NewActivity(event=Event.ACCESS_SIGNED_IN, message=message))
            return True

        return secret if await self.app_state.change(work) else None

    def report_refusal(self, who: str, what: str) -> None:
        """Write a refusal to the activity log, at most once in ten minutes for each `who`."""
        if self._refusals.allows(who):
            message = f"refused {who}: {what}"
            self.app_state.note_soon(
                NewActivity(event=Event.ACCESS_REFUSED, message=message, level=Level.WARNING)
            )

    def report_token(self, authorization: str, address: str) -> None:
        """Write a request with an unknown, expired or revoked token to the activity log, as a refusal.

        All unknown tokens share one rate limit, because anyone can send them.
        """
        token = self._token(bearer_token(authorization))
        if token is None:
            self.report_refusal("an unknown token", f"last used from {address}")
        else:
            self.report_refusal(f"token {token.name!r}", f"it is {token.state(self._clock())}")

    def _token(self, secret: Secret) -> Token | None:
        """Return the stored token with this secret, even if it has expired or is revoked, or None."""
        return self.app_state.store.read_cached(rows.token_of, secret.digest())

    async def _by_token(self, secret: Secret) -> Actor | None:
        """Return the actor for a valid API token and record its use, or None if the token is not valid."""

        def valid_token() -> Token | None:
            token = self._token(secret)
            return token if token is not None and token.state(self._clock()) == "valid" else None

        token = valid_token()
        if token is None:
            return None
        at = self._clock()
        token_id = token.id
        await self._record_use(token.last_used_at, at, lambda db: rows.touch_token(db, token_id, at))
        return Actor(
            name=f"token {token.name!r}",
            role=token.role,
            by_token=True,
            token=token.name,
            still_valid=lambda: valid_token() is not None,
        )

    async def _by_cookie(self, text: str) -> Actor | None:
        """Return the actor for a valid session cookie and record its use, or None if it is not valid."""
        digest = Secret(text).digest()

        def valid_session() -> BrowserSession | None:
            session = self.app_state.store.read_cached(rows.session, digest)
            return session if session is not None and is_valid(session, self._clock()) else None

        session = valid_session()
        if session is None:
            return None
        at = self._clock()
        await self._record_use(session.last_seen_at, at, lambda db: rows.touch_session(db, digest, at))
        return Actor(
            name=session.name,
            role=session.user.role,
            session=session,
            still_valid=lambda: valid_session() is not None,
        )

    async def _record_use(self, last: datetime | None, at: datetime, work: Callable[[Db], None]) -> None:
        """Run `work` to save that a credential was used at `at`, unless `last` is less than a minute old.

        A database error is only logged, and suspends these writes for a minute.
        """
        if last is not None and at - last < TOUCH_EVERY:
            return
        if self._touch_after is not None and at < self._touch_after:
            return
        try:
            await self.app_state.store.write(work)
        except StoreError as exc:
            # Do not delay every request if the database is locked.
            self._touch_after = at + TOUCH_EVERY
            # The operator must be able to sign in with a full disk, to free some space.
            log.warning("could not save the last use of a credential: %s", exc)


def is_bearer(authorization: str) -> bool:
    """Whether an Authorization header has the scheme Bearer."""
    return authorization.partition(" ")[0].lower() == "bearer"


def bearer_token(authorization: str) -> Secret:
    """Return the token in an Authorization header. It is empty for another scheme than Bearer."""
    return Secret(authorization.partition(" ")[2].strip() if is_bearer(authorization) else "")

"""Logins of the command line on other machines: `provd login` shows a code, and an admin confirms it.

Like OAuth's device flow (RFC 8628). Requests are kept in memory, because they expire after ten minutes.
"""

import secrets
from typing import Annotated, TypedDict

import trio
from attrs import define, field, frozen
from quart import Blueprint, g, request

from provd.domain.errors import Conflict, NotFound
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.store.host_changes import AppState
from provd.web.http import auth
from provd.web.http.endpoints import Created, endpoint

LETTERS = "BCDFGHJKLMNPQRSTVWXZ"
"""The letters of a login code: no vowels, so that no code is a word, and none that looks like a digit."""
LIFETIME = 600.0
"""The seconds after which a login request expires."""
MOST_LOGINS = 16
"""The maximum number of login requests that are kept, because anyone can send them."""


def parse_token_name(text: str) -> str:
    """Return `text` if it is a valid name for a token or user. Raises `Invalid` otherwise."""
    auth.check_name(text)
    return text


@frozen(kw_only=True)
class LoginRequest:
    """POST /api/logins"""

    name: Annotated[str, parse_token_name]
    """Of the user and machine."""


@frozen(kw_only=True)
class PickUpRequest:
    """POST /api/logins/token"""

    secret: Secret


@frozen(kw_only=True)
class ConfirmRequest:
    """POST /api/logins/{code}"""

    role: Role = Role.OPERATE


@define(eq=False, kw_only=True)
class Login:
    """A request of `provd login` for an API token, which an admin has to confirm."""

    name: str
    address: str
    code: str = field(factory=lambda: "-".join(_letters(4) for _ in range(2)))
    secret: Secret = field(factory=Secret.random)
    """The secret that picks up the token. Only the waiting command knows it."""
    expires_at: float = field(factory=lambda: trio.current_time() + LIFETIME)
    token: Secret | None = None
    """The API token, once an admin has confirmed the login."""


class Logins:
    """The open requests of `provd login`, in memory."""

    def __init__(self) -> None:
        self._waiting: list[Login] = []

    def waiting(self) -> list[Login]:
        """Return the unexpired login requests that no admin has confirmed or refused yet."""
        return [login for login in self._current() if login.token is None]

    def add(self, name: str, address: str) -> Login:
        """Create and return a login request.

        It replaces an earlier request of this address, and the oldest one if there are too many.
        """
        login = Login(name=name, address=address)
        others = [other for other in self._current() if other.address != address]
        self._waiting = [*others[-MOST_LOGINS + 1 :], login]
        return login

    def with_code(self, code: str) -> Login:
        """Return the unconfirmed login request with this code, in either case. Raises `NotFound`."""
        found = next((login for login in self.waiting() if login.code == code.upper()), None)
        if found is None:
            raise NotFound(f"there is no login request with the code {code[:20]}. Run `provd login` again")
        return found

    def with_secret(self, secret: Secret) -> Login:
        """Return the login request with this secret, confirmed or not. Raises `NotFound` if it is gone."""
        found = next((login for login in self._current() if login.secret == secret), None)
        if found is None:
            raise NotFound("the login was refused, or nobody confirmed it within 10 minutes")
        return found

    def remove(self, login: Login) -> None:
        self._waiting.remove(login)

    def _current(self) -> list[Login]:
        """Drop the expired login requests, and return the others."""
        self._waiting = [login for login in self._waiting if login.expires_at > trio.current_time()]
        return self._waiting


class LoginSecretView(TypedDict):
    code: str
    """For the admin who confirms the login."""
    secret: Annotated[str, Secret]
    """Picks up the token."""


class PickUpView(TypedDict):
    token: Annotated[str, Secret] | None
    """null: nobody has decided yet."""


class LoginView(TypedDict):
    code: str
    name: str
    address: str


def blueprint(app_state: AppState, logins: Logins) -> Blueprint:
    """Return the API routes that request, confirm and refuse a login, and that hand out its token."""
    routes = Blueprint("command_logins", __name__)

    @routes.post("/api/logins")
    @endpoint
    async def request_login(body: LoginRequest) -> Created[LoginSecretView]:
        """Ask an admin for a token."""
        login = logins.add(body.name, request.remote_addr or "")
        return Created({"code": login.code, "secret": login.secret.reveal()})

    @routes.post("/api/logins/token")
    @endpoint
    async def collect_token(body: PickUpRequest) -> PickUpView:
        """Get the token of a confirmed login, once."""
        login = logins.with_secret(body.secret)
        if login.token is None:
            return {"token": None}
        logins.remove(login)
        return {"token": login.token.reveal()}

    @routes.post("/api/logins/<code>")
    @endpoint
    async def confirm_login(code: str, body: ConfirmRequest) -> None:
        """Give a waiting command a token."""
        login = logins.with_code(code)
        login.token = await _create_token(app_state, login.name, body.role, g.actor)

    @routes.delete("/api/logins/<code>")
    @endpoint
    async def refuse_login(code: str) -> None:
        """Refuse a waiting command."""
        logins.remove(logins.with_code(code))

    return routes


def login_view(login: Login) -> LoginView:
    return {"code": login.code, "name": login.name, "address": login.address}


async def _create_token(app_state: AppState, name: str, role: Role, by: str) -> Secret:
    """Create an API token, with a number after its name if the name is taken.

    Anyone can choose the name, so an existing token is not replaced. Raises `Conflict` if 99 names are taken.
    """
    for number in range(1, 100):
        try:
            suffix = f" {number}" if number > 1 else ""
            return await auth.create_token(app_state, name[:60] + suffix, by=by, role=role)
        except Conflict:
            continue
    raise Conflict(f"there are too many tokens with the name {name}. Revoke some of them")


def _letters(count: int) -> str:
    return "".join(secrets.choice(LETTERS) for _ in range(count))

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
from provd.store.host_changes import Fleet
from provd.web.http import auth
from provd.web.http.endpoints import Created, endpoint

LETTERS = "BCDFGHJKLMNPQRSTVWXZ"
"""No vowels, so that no code is a word, and nothing that looks like a digit."""
LIFETIME = 600.0
MOST = 16
"""Anyone can send requests."""


def parse_token_name(text: str) -> str:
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
    name: str
    address: str
    code: str = field(factory=lambda: "-".join(_letters(4) for _ in range(2)))
    secret: Secret = field(factory=Secret.random)
    """Known only to the command that waits for its token."""
    expires_at: float = field(factory=lambda: trio.current_time() + LIFETIME)
    token: Secret | None = None
    """Set when an admin has confirmed the login."""


class Logins:
    def __init__(self) -> None:
        self._waiting: list[Login] = []

    def waiting(self) -> list[Login]:
        """Those without a decision."""
        return [login for login in self._current() if login.token is None]

    def add(self, name: str, address: str) -> Login:
        """Replaces an earlier request of this address, and the oldest one if there are too many."""
        login = Login(name=name, address=address)
        others = [other for other in self._current() if other.address != address]
        self._waiting = [*others[-MOST + 1 :], login]
        return login

    def with_code(self, code: str) -> Login:
        found = next((login for login in self.waiting() if login.code == code.upper()), None)
        if found is None:
            raise NotFound(f"there is no login request with the code {code[:20]}. Run `provd login` again")
        return found

    def with_secret(self, secret: Secret) -> Login:
        found = next((login for login in self._current() if login.secret == secret), None)
        if found is None:
            raise NotFound("the login was refused, or nobody confirmed it within 10 minutes")
        return found

    def remove(self, login: Login) -> None:
        self._waiting.remove(login)

    def _current(self) -> list[Login]:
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


def blueprint(fleet: Fleet, logins: Logins) -> Blueprint:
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
        login.token = await _create_token(fleet, login.name, body.role, g.actor)

    @routes.delete("/api/logins/<code>")
    @endpoint
    async def refuse_login(code: str) -> None:
        """Refuse a waiting command."""
        logins.remove(logins.with_code(code))

    return routes


def login_view(login: Login) -> LoginView:
    return {"code": login.code, "name": login.name, "address": login.address}


async def _create_token(fleet: Fleet, name: str, role: Role, by: str) -> Secret:
    """With a number after the name if there is such a token. Anyone can choose the name, so an existing
    token is not replaced."""
    for number in range(1, 100):
        try:
            suffix = f" {number}" if number > 1 else ""
            return await auth.create_token(fleet, name[:60] + suffix, by=by, role=role)
        except Conflict:
            continue
    raise Conflict(f"there are too many tokens with the name {name}. Revoke some of them")


def _letters(count: int) -> str:
    return "".join(secrets.choice(LETTERS) for _ in range(count))

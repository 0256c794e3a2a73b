"""The access page and its API: who can use provd, and ending their sessions and tokens."""

from collections.abc import Sequence
from datetime import timedelta
from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.config.provisioning import Config
from provd.domain.errors import Invalid, NotFound
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.store.admin.auth import BrowserSession, Token, User
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.web.admin.accounts import account_views
from provd.web.admin.command_logins import Logins, login_view, parse_token_name
from provd.web.http import auth
from provd.web.http.endpoints import Created, endpoint
from provd.web.http.tls import fingerprint_to_compare
from provd.web.json_views import Time, rfc3339
from provd.web.rendering import Pages


def parse_hours(hours: int) -> int:
    """Return a token's lifetime in hours. Raises `Invalid` unless it is between one hour and ten years."""
    if not 0 < hours <= 24 * 3650:
        raise Invalid("must be at most ten years")
    return hours


@frozen(kw_only=True)
class TokenRequest:
    """POST /api/tokens"""

    name: Annotated[str, parse_token_name]
    role: Role = Role.OPERATE
    hours: Annotated[int, parse_hours] | None = None
    """Until it expires; null: never."""


@frozen(kw_only=True)
class LinkRequest:
    """POST /api/sign-in-links"""

    user: Annotated[str, parse_token_name] | None = None
    """For the history."""
    role: Role = Role.ADMIN


class SessionView(TypedDict):
    id: int
    name: str
    role: Role
    account: str | None
    """The Proxmox VE account that has signed in; null: a sign-in link."""
    address: str
    browser: str
    signed_in_at: Time
    last_seen_at: Time


class TokenView(TypedDict):
    id: int
    name: str
    role: Role
    state: str
    """`valid`, `expired` or `revoked`."""
    created_at: Time
    expires_at: Time | None
    last_used_at: Time | None


class SessionList(TypedDict):
    sessions: Sequence[SessionView]


class TokenList(TypedDict):
    tokens: Sequence[TokenView]


class NewTokenView(TypedDict):
    name: str
    role: Role
    token: Annotated[str, Secret]
    """No other response has it."""


class LinkView(TypedDict):
    url: Annotated[str, Secret]
    """It works once."""
    fingerprint: str
    """Of provd's own certificate, to compare with the browser's warning. Empty if it is not in use."""


def blueprint(config: Config, app_state: AppState, pages: Pages, logins: Logins) -> Blueprint:
    """Return the routes of the access page, and of the API for sessions, tokens and sign-in links."""
    access = Blueprint("access", __name__)

    def sessions() -> list[SessionView]:
        """Return the valid browser sessions as JSON."""
        return [session_view(session) for session in auth.list_sessions(app_state.store, now())]

    def tokens() -> list[TokenView]:
        return [token_view(token) for token in auth.list_tokens(app_state.store)]

    @access.get("/api/sessions")
    @endpoint
    async def list_sessions() -> SessionList:
        """List signed-in browsers."""
        return {"sessions": sessions()}

    @access.delete("/api/sessions/<id:session_id>")
    @endpoint
    async def end_session(session_id: int) -> None:
        """Sign a browser out."""
        await auth.end_session(app_state, session_id, g.actor)

    @access.get("/api/tokens")
    @endpoint
    async def list_tokens() -> TokenList:
        """List API tokens, without their secrets."""
        return {"tokens": tokens()}

    @access.post("/api/tokens")
    @endpoint
    async def create_token(body: TokenRequest) -> Created[NewTokenView]:
        """Create an API token."""
        lifetime = timedelta(hours=body.hours) if body.hours is not None else None
        token = await auth.create_token(app_state, body.name, by=g.actor, role=body.role, lifetime=lifetime)
        return Created({"name": body.name, "role": body.role, "token": token.reveal()})

    @access.post("/api/sign-in-links")
    @endpoint
    async def create_sign_in_link(body: LinkRequest) -> Created[LinkView]:
        """Create a link that signs in one browser."""
        user = User(name=body.user or "", role=body.role)
        link = await auth.create_sign_in_link(app_state.store, config.dashboard_url, user=user)
        return Created({"url": link.reveal(), "fingerprint": fingerprint_to_compare(config)})

    @access.delete("/api/tokens/<id:token_id>")
    @endpoint
    async def revoke_token(token_id: int) -> None:
        """Revoke an API token."""
        names = [token.name for token in auth.list_tokens(app_state.store) if token.id == token_id]
        if not names:
            raise NotFound(f"there is no token {token_id}")
        await auth.revoke_token(app_state, names[0], g.actor)

    @access.delete("/api/tokens/own")
    @endpoint
    async def revoke_own_token() -> None:
        """Revoke the token of this request."""
        await auth.revoke_token(app_state, g.visitor.token, g.actor)

    @access.get("/access")
    async def show_page() -> Response:
        page = pages.open("service/access.html")
        own = g.visitor.session.id if g.visitor.session is not None else None
        waiting = [login_view(login) for login in logins.waiting()]
        accounts = app_state.store.read(account_views)
        return page.draw(
            accounts=accounts,
            accounts_on=config.proxmox.sign_in,
            sessions=sessions(),
            tokens=tokens(),
            logins=waiting,
            own_session=own,
        )

    return access


def session_view(session: BrowserSession) -> SessionView:
    return {
        "id": session.id,
        "name": session.name,
        "role": session.user.role,
        "account": session.user.account,
        "address": session.address,
        "browser": session.browser,
        "signed_in_at": rfc3339(session.created_at),
        "last_seen_at": rfc3339(session.last_seen_at),
    }


def token_view(token: Token) -> TokenView:
    return {
        "id": token.id,
        "name": token.name,
        "role": token.role,
        "state": token.state(now()),
        "created_at": rfc3339(token.created_at),
        "expires_at": rfc3339(token.expires_at) if token.expires_at else None,
        "last_used_at": rfc3339(token.last_used_at) if token.last_used_at else None,
    }

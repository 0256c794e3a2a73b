"""API tokens, sign-in links and sessions: validity, expiry and storage."""

import re
from datetime import datetime, timedelta
from urllib.parse import parse_qs, urlsplit

import pytest
from quart_trio import QuartTrio

from provd.domain.errors import ConfigError, Conflict, Invalid, NotFound, StoreError
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.store import activity
from provd.store.admin.auth import User
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, now
from provd.store.host_changes import AppState
from provd.web.http import auth as http_auth
from provd.web.http.auth import (
    NOBODY,
    Authenticator,
    accept_token,
    create_sign_in_link,
    create_token,
    end_session,
    end_token,
    list_sessions,
    list_tokens,
    revoke_token,
)
from provd.web.http.request_security import SecurityConfig, install
from provd.web.http.sign_in import browser_name

SECOND = timedelta(seconds=1)


class Clock:
    def __init__(self) -> None:
        self.at = now()

    def __call__(self) -> datetime:
        return self.at


@pytest.fixture
def app_state(store: Store) -> AppState:
    return AppState(store, ChangeSignal())


def history(app_state: AppState) -> list[str]:
    return [line.message for line in app_state.store.read(lambda db: activity.after(db, 0, 100))]


def token_in(link: Secret) -> Secret:
    return Secret(parse_qs(urlsplit(link.reveal()).query)["token"][0])


def bearer(token: Secret) -> str:
    return f"Bearer {token.reveal()}"


# --- tokens ---


async def test_a_token_identifies_its_user(app_state: AppState) -> None:
    """Actions are logged with the name of the token."""
    token = await create_token(app_state, "laptop", by="a test")
    assert re.fullmatch(r"provd_[A-Za-z0-9_-]{43}", token.reveal())
    visitor = await Authenticator(app_state, auth=True).authenticate(bearer(token), None)
    assert visitor is not None
    assert visitor.name == "token 'laptop'"
    assert visitor.by_token is True
    assert visitor.session is None
    assert visitor.still_valid()


async def test_a_revoked_token_is_invalid(app_state: AppState) -> None:
    """At once, for new requests and for open event streams."""
    token = await create_token(app_state, "laptop", by="a test")
    visitor = await Authenticator(app_state, auth=True).authenticate(bearer(token), None)
    await revoke_token(app_state, "laptop", "a test")
    assert await Authenticator(app_state, auth=True).authenticate(bearer(token), None) is None
    assert visitor is not None
    assert not visitor.still_valid()
    with pytest.raises(NotFound):
        await revoke_token(app_state, "laptop", "a test")


@pytest.mark.parametrize(
    ("header", "is_token"),
    [
        *((header, True) for header in ("Bearer", "Bearer ", "Bearer x", "Bearer \udcff", "Bearer ÿ")),
        *((header, False) for header in ("", "Basic eDp5", "provd_x")),
    ],
)
async def test_other_credentials_are_invalid(
    store: Store, app_state: AppState, header: str, *, is_token: bool
) -> None:
    """A wrong token even together with a valid cookie. Other schemes are those of a reverse proxy."""
    authenticator = Authenticator(app_state, auth=True)
    session = await authenticator.open_session(token_in(await create_sign_in_link(store, "http://x")))
    assert session is not None
    assert await authenticator.authenticate(header, None) is None
    assert (await authenticator.authenticate(header, session.reveal()) is None) == is_token


async def test_rejects_invalid_token_names(app_state: AppState) -> None:
    """Also names that are in use, or reserved for provd."""
    for name in ("", " x", "a" * 65, "a\nb", "<b>", "environment"):
        with pytest.raises(Invalid):
            await create_token(app_state, name, by="a test")
    await create_token(app_state, "laptop", by="a test")
    with pytest.raises(Conflict):
        await create_token(app_state, "laptop", by="a test")


async def test_the_database_contains_no_secret(store: Store, app_state: AppState) -> None:
    """Neither tokens, links nor sessions."""
    token = await create_token(app_state, "laptop", by="a test")
    link = token_in(await create_sign_in_link(store, "http://x"))
    session = await Authenticator(app_state, auth=True).open_session(link)
    assert session is not None
    held = b"".join(path.read_bytes() for path in store.path.parent.iterdir())
    assert b"laptop" in held
    for secret in (token, link, session):
        assert secret.reveal().encode() not in held


async def test_records_the_last_use_once_per_minute(store: Store, app_state: AppState) -> None:
    """Not for each request."""
    clock = Clock()
    authenticator = Authenticator(app_state, auth=True, clock=clock)
    token = await create_token(app_state, "laptop", by="a test")
    start = clock.at
    for later, noted in ((0, 0), (59, 0), (60, 60), (61, 60)):
        clock.at = start + later * SECOND
        await authenticator.authenticate(bearer(token), None)
        assert list_tokens(store)[0].last_used_at == start + noted * SECOND


async def test_users_can_sign_in_with_a_full_disk(store: Store, app_state: AppState) -> None:
    """The last use is not saved then, and only the first request waits for it."""
    token = await create_token(app_state, "laptop", by="a test")
    await store.write(lambda db: db.execute("PRAGMA query_only = ON"))
    with pytest.raises(StoreError):
        await create_token(app_state, "another", by="a test")
    authenticator = Authenticator(app_state, auth=True)
    tries = []
    store._writer.set_trace_callback(lambda sql: tries.append(sql) if sql == "BEGIN IMMEDIATE" else None)
    for _ in range(3):
        assert await authenticator.authenticate(bearer(token), None) is not None
    assert len(tries) == 1


async def test_a_configured_token_is_stored_once(store: Store, app_state: AppState) -> None:
    """Another token with its name replaces it."""
    authenticator = Authenticator(app_state, auth=True)
    first = Secret("a" * 40)
    second = Secret("b" * 40)
    for _ in range(2):
        assert await accept_token(app_state, "environment", first)
    assert len(list_tokens(store)) == 1
    assert await authenticator.authenticate(bearer(first), None) is not None
    assert await accept_token(app_state, "environment", second)
    assert await authenticator.authenticate(bearer(first), None) is None
    assert await authenticator.authenticate(bearer(second), None) is not None


async def test_a_created_token_can_be_configured(app_state: AppState) -> None:
    """It keeps its role, and the token that was configured before is refused."""
    authenticator = Authenticator(app_state, auth=True)
    old = Secret("a" * 40)
    await accept_token(app_state, "environment", old)
    created = await create_token(app_state, "ci", by="a test", role=Role.VIEW)
    assert await accept_token(app_state, "environment", created)
    visitor = await authenticator.authenticate(bearer(created), None)
    assert visitor is not None
    assert visitor.name == "token 'ci'"
    assert visitor.role == Role.VIEW
    assert await authenticator.authenticate(bearer(old), None) is None


async def test_restart_does_not_undo_a_revocation(app_state: AppState) -> None:
    """A configured token that was revoked remains revoked."""
    token = Secret("a" * 40)
    await accept_token(app_state, "environment", token)
    await revoke_token(app_state, "environment", "a test")
    assert not await accept_token(app_state, "environment", token)
    assert await Authenticator(app_state, auth=True).authenticate(bearer(token), None) is None


async def test_a_token_ends_when_it_is_no_longer_configured(app_state: AppState) -> None:
    """It is valid again with the configuration. A revoked one is not."""
    authenticator = Authenticator(app_state, auth=True)
    token = Secret("a" * 40)
    for _ in range(2):
        assert await accept_token(app_state, "environment", token)
        assert await authenticator.authenticate(bearer(token), None) is not None
        await end_token(app_state, "environment")
        assert await authenticator.authenticate(bearer(token), None) is None
    await accept_token(app_state, "environment", token)
    await revoke_token(app_state, "environment", "a test")
    await end_token(app_state, "environment")
    assert not await accept_token(app_state, "environment", token)


@pytest.mark.parametrize("text", ["", "secret", "a" * 31, "a" * 201, "a" * 40 + "\n", "ä" * 40, "a " * 20])
async def test_rejects_weak_configured_tokens(app_state: AppState, text: str) -> None:
    """Short tokens, and those that are invalid in a header."""
    with pytest.raises(ConfigError) as caught:
        await accept_token(app_state, "environment", Secret(text))
    assert not text or text not in str(caught.value)


async def test_a_token_expires(app_state: AppState) -> None:
    """Also for open event streams."""
    clock = Clock()
    authenticator = Authenticator(app_state, auth=True, clock=clock)
    token = await create_token(app_state, "ci", by="a test", role=Role.VIEW, lifetime=timedelta(days=1))
    visitor = await authenticator.authenticate(bearer(token), None)
    assert visitor is not None
    assert visitor.role == Role.VIEW
    assert visitor.still_valid() is True
    clock.at = now() + timedelta(days=1)
    assert not visitor.still_valid()
    assert await authenticator.authenticate(bearer(token), None) is None


# --- links and sessions ---


async def test_the_history_has_who_changed_what(app_state: AppState) -> None:
    """Sign-ins and changes of tokens and sessions, without secrets."""
    token = await create_token(app_state, "ci", by="anna", role=Role.VIEW)
    link = token_in(await create_sign_in_link(app_state.store, "http://x", user=User(name="ben")))
    session = await Authenticator(app_state, auth=True).open_session(link, "10.0.0.9", "Firefox on Linux")
    await end_session(app_state, 1, "anna")
    await revoke_token(app_state, "ci", "anna")
    lines = history(app_state)
    assert lines == [
        "token ci with the role view created by anna",
        "ben signed in with the role admin from 10.0.0.9 (Firefox on Linux)",
        "session 1 of ben ended by anna",
        "token ci revoked by anna",
    ]
    assert session is not None
    assert not any(secret.reveal() in line for secret in (token, link, session) for line in lines)


async def test_a_link_works_once(store: Store, app_state: AppState) -> None:
    """Within its lifetime. It starts a session."""
    authenticator = Authenticator(app_state, auth=True)
    link = await create_sign_in_link(store, "http://192.168.1.100:8080/")
    assert link.reveal().startswith("http://192.168.1.100:8080/sign-in?token=")
    session = await authenticator.open_session(token_in(link))
    assert session is not None
    visitor = await authenticator.authenticate(None, session.reveal())
    assert visitor is not None
    assert visitor.name == "admin (browser 1)"
    assert visitor.role == Role.ADMIN
    assert visitor.by_token is False
    assert await authenticator.open_session(token_in(link)) is None
    assert await authenticator.open_session(Secret("x")) is None


@pytest.mark.parametrize(
    ("asked", "given"),
    [
        (http_auth.LINK_LIFETIME, timedelta(minutes=15)),
        (timedelta(days=300), http_auth.LONGEST_LINK_LIFETIME),
    ],
)
async def test_a_link_expires(store: Store, app_state: AppState, asked: timedelta, given: timedelta) -> None:
    """After one day at the latest."""
    clock = Clock()
    authenticator = Authenticator(app_state, auth=True, clock=clock)
    link = await create_sign_in_link(store, "http://x", asked)
    clock.at = now() + given
    assert await authenticator.open_session(token_in(link)) is None
    clock.at = now() + given - 5 * SECOND
    assert await authenticator.open_session(token_in(link)) is not None


async def test_a_session_expires(store: Store, app_state: AppState) -> None:
    """After seven days without a request, thirty days in total, or a sign-out."""
    clock = Clock()
    authenticator = Authenticator(app_state, auth=True, clock=clock)
    start = clock.at

    async def opened() -> str:
        clock.at = start
        session = await authenticator.open_session(token_in(await create_sign_in_link(store, "http://x")))
        assert session is not None
        return session.reveal()

    idle = await opened()
    clock.at = start + http_auth.SESSION_IDLE + SECOND
    assert await authenticator.authenticate(None, idle) is None

    seen_daily = await opened()
    for day in range(30):
        clock.at = start + timedelta(days=day)
        visitor = await authenticator.authenticate(None, seen_daily)
        assert visitor is not None
    clock.at = start + http_auth.SESSION_LIFETIME + SECOND
    assert await authenticator.authenticate(None, seen_daily) is None
    assert visitor is not None
    assert not visitor.still_valid()

    left = await opened()
    session = list_sessions(app_state.store, clock.at)[-1]
    await end_session(app_state, session.id)
    assert await authenticator.authenticate(None, left) is None


async def test_with_auth_off_everyone_is_accepted(app_state: AppState) -> None:
    """The activity log says so instead of a name."""
    authenticator = Authenticator(app_state, auth=False)
    assert await authenticator.authenticate(None, None) is NOBODY
    assert await authenticator.authenticate("Bearer nonsense", None) is NOBODY


# --- the pages ---


def app(store: Store, *, public_url: str = "http://provd.lan:8080", auth: bool = True) -> QuartTrio:
    app = QuartTrio("test", static_folder=None)
    install(app, SecurityConfig(public_url=public_url, auth=auth), AppState(store, ChangeSignal()))
    return app


HOST = {"Host": "provd.lan:8080"}
ORIGIN = {**HOST, "Origin": "http://provd.lan:8080"}


async def test_sign_in_by_link_and_form(store: Store) -> None:
    """The page of a link posts its token and gets a cookie. Opening the page does not use up the link."""
    client = app(store).test_client()
    link = urlsplit((await create_sign_in_link(store, "http://provd.lan:8080")).reveal())
    for _ in range(3):
        page = await client.get(f"{link.path}?{link.query}", headers=HOST)
        assert page.status_code == 200
    html = await page.get_data(as_text=True)
    assert '<form method="post" action="/sign-in">' in html
    assert "<script" not in html
    assert page.headers["Cache-Control"] == "no-store"
    [token] = re.findall(r'name="token" value="([^"]+)"', html)

    signed_in = await client.post("/sign-in", form={"token": token}, headers=ORIGIN)
    assert signed_in.status_code == 303
    assert signed_in.headers["Location"] == "/"
    cookie = signed_in.headers["Set-Cookie"]
    for attribute in ("provd_session=", "HttpOnly", "SameSite=Lax", "Path=/", "Max-Age=2592000"):
        assert attribute in cookie
    assert "Secure" not in cookie
    again = await client.get("/sign-in", headers=HOST)
    assert again.status_code == 302
    assert again.headers["Location"] == "/"

    other = app(store).test_client()
    refused = await other.post("/sign-in", form={"token": token}, headers=ORIGIN)
    assert refused.status_code == 401
    assert "Set-Cookie" not in refused.headers
    assert "provd sign-in" in await refused.get_data(as_text=True)


async def test_sign_out_ends_the_session_itself(store: Store, app_state: AppState) -> None:
    """The old cookie is invalid afterwards."""
    client = app(store).test_client()
    link = token_in(await create_sign_in_link(store, "http://x"))
    signed_in = await client.post("/sign-in", form={"token": link.reveal()}, headers=ORIGIN)
    session = signed_in.headers["Set-Cookie"].partition(";")[0].partition("=")[2]
    assert await Authenticator(app_state, auth=True).authenticate(None, session) is not None
    left = await client.post("/sign-out", headers=ORIGIN)
    assert left.status_code == 303
    assert left.headers["Location"] == "/sign-in"
    assert "Max-Age=0" in left.headers["Set-Cookie"]
    assert await Authenticator(app_state, auth=True).authenticate(None, session) is None


async def test_the_cookie_is_secure_with_https(store: Store) -> None:
    """If the public URL has https."""
    client = app(store, public_url="https://provd.lan").test_client()
    link = token_in(await create_sign_in_link(store, "https://provd.lan"))
    response = await client.post(
        "/sign-in",
        form={"token": link.reveal()},
        headers={"Host": "provd.lan", "Origin": "https://provd.lan"},
    )
    assert "Secure" in response.headers["Set-Cookie"]


async def test_token_in_the_url_is_escaped(store: Store) -> None:
    """On the sign-in page."""
    client = app(store).test_client()
    page = await client.get("/sign-in?token=%22%3E%3Cscript%3Ealert(1)%3C/script%3E", headers=HOST)
    assert b"<script" not in await page.get_data()


async def test_the_sign_in_page_has_instructions(store: Store) -> None:
    """How to get a link. With `auth: off` it says that no sign-in is needed."""
    page = await app(store).test_client().get("/sign-in", headers=HOST)
    assert "provd sign-in" in await page.get_data(as_text=True)
    open_target = await app(store, auth=False).test_client().get("/sign-in", headers=HOST)
    assert open_target.headers["Location"] == "/"


@pytest.mark.parametrize("body", [b"", b"token", b"token=", b"\xff", b"&".join([b"a=b"] * 50), b"token=%ff"])
async def test_invalid_form_data_is_a_401(store: Store, body: bytes) -> None:
    """Whatever is posted."""
    response = (
        await app(store)
        .test_client()
        .post(
            "/sign-in",
            data=body,
            headers={**ORIGIN, "Content-Type": "application/x-www-form-urlencoded"},
        )
    )
    assert response.status_code == 401


@pytest.mark.parametrize(
    ("user_agent", "name"),
    [
        ("Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", "Firefox on Linux"),
        (
            "Mozilla/5.0 (Windows NT 10.0) Chrome/140.0 Safari/537.36 Edg/140",
            "Edge on Windows",
        ),
        (
            "Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) Safari/604.1",
            "Safari on iPhone",
        ),
        ("curl/8", "unknown browser"),
    ],
)
def test_sessions_have_the_name_of_their_browser(user_agent: str, name: str) -> None:
    assert browser_name(user_agent) == name

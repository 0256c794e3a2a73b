"""Which requests are accepted, and the security headers of all responses."""

import json
from typing import Any

import pytest
import trio
from quart import g, request
from quart_trio import QuartTrio

from package.web.http.route_classes import unclassified
from provd.domain.activity import Event
from provd.domain.roles import Role
from provd.domain.text.secrets import Secret
from provd.store import activity
from provd.store.admin.auth import User
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store
from provd.store.host_changes import AppState
from provd.web.http import anonymous_limit, errors, request_security
from provd.web.http.auth import Authenticator, create_sign_in_link, create_token, revoke_token
from provd.web.http.request_security import (
    Plane,
    SecurityConfig,
    allowed_names,
    class_of,
    host_without_port,
    install,
)

HERE = "provd.lan:8080"


def app_state_of(store: Store) -> AppState:
    return AppState(store, ChangeSignal())


def make_app(store: Store, *, auth: bool = True) -> QuartTrio:
    app = QuartTrio("test", static_folder=None)
    errors.install(app)
    install(
        app,
        SecurityConfig(public_url=f"http://{HERE}", allowed_hosts=["10.0.0.5"], auth=auth),
        app_state_of(store),
    )

    async def who(**_: object) -> dict[str, Any]:
        body = await request.get_data(cache=True, as_text=False, parse_form_data=False)
        return {"actor": g.actor, "auth_off": g.auth_off, "body": len(body)}

    for number, (rule, methods) in enumerate(
        {
            "/ipxe/<mac>": ["GET"],
            "/api/boot/answer": ["POST"],
            "/api/hosts/<int:id>/installed": ["POST"],
            "/api/hosts/<int:id>/phone-home": ["POST"],
            "/api/hosts/<int:id>/first-boot-script": ["GET"],
            "/api/hosts": ["GET", "POST"],
            "/api/hosts/<int:id>": ["GET", "DELETE"],
            "/api/hosts/<int:id>/rebuild": ["POST"],
            "/events": ["GET"],
            "/": ["GET"],
            "/hosts/<int:id>": ["GET"],
            "/ops/<int:id>": ["GET"],
            "/healthz": ["GET"],
            "/static/<path:name>": ["GET"],
            "/forgotten": ["GET"],
        }.items()
    ):
        app.add_url_rule(rule, f"r{number}", who, methods=methods)
    return app


async def ask(app: QuartTrio, method: str, path: str, **more: Any) -> Any:
    headers = {"Host": HERE, **more.pop("headers", {})}
    return await app.test_client().open(path, method=method, headers=headers, **more)


async def cookie_of(store: Store, role: Role = Role.ADMIN) -> dict[str, str]:
    link = await create_sign_in_link(store, f"http://{HERE}", user=User(role=role))
    session = await Authenticator(app_state_of(store), auth=True).open_session(
        Secret(link.reveal().partition("=")[2])
    )
    assert session is not None
    return {"Cookie": f"provd_session={session.reveal()}"}


async def bearer_of(store: Store, role: Role = Role.ADMIN) -> dict[str, str]:
    token = await create_token(app_state_of(store), f"laptop {role}", by="a test", role=role)
    return {"Authorization": f"Bearer {token.reveal()}"}


OPERATORS = [("GET", "/api/hosts"), ("POST", "/api/hosts"), ("DELETE", "/api/hosts/1"), ("GET", "/events")]
PAGES = ["/", "/hosts/1", "/ops/1"]
MACHINES = [
    ("GET", "/ipxe/52:54:00:00:00:01"),
    ("POST", "/api/boot/answer"),
    ("POST", "/api/hosts/1/installed"),
    ("POST", "/api/hosts/1/phone-home"),
    ("GET", "/api/hosts/1/first-boot-script"),
]


# --- whom was it sent to ---


@pytest.mark.parametrize(
    "name",
    [
        HERE,
        "PROVD.LAN",
        "10.0.0.5",
        "10.0.0.5:99",
        "192.0.2.77:8080",
        "localhost:1",
        "127.0.0.1",
        "[::1]:8",
        "localhost:",
        "localhost:99999",
    ],
)
async def test_accepts_configured_hosts_with_any_port(store: Store, name: str) -> None:
    """Firmware omits ports, and port forwarding changes them."""
    assert (await ask(make_app(store), "GET", "/healthz", headers={"Host": name})).status_code == 200


async def test_rejects_other_hosts(store: Store) -> None:
    """With 421 on any path, against DNS rebinding."""
    app = make_app(store, auth=False)
    for name in (
        "evil.example",
        "provd.lan.evil",
        "",
        ":80",
        f"{HERE}x",
        "a@provd.lan",
        "\xff",
        "::1",
        "a:b:c",
    ):
        for path in ("/healthz", "/api/hosts", "/ipxe/52:54:00:00:00:01", "/nowhere"):
            response = await ask(app, "GET", path, headers={"Host": name})
            assert response.status_code == 421
            assert response.headers["X-Content-Type-Options"] == "nosniff"


@pytest.mark.parametrize("hosts", [[], [HERE, HERE], [HERE, "evil.example"]])
async def test_needs_exactly_one_host_header(store: Store, hosts: list[str]) -> None:
    """None or several are rejected."""
    app = make_app(store)
    answers: list[int] = []

    async def receive() -> Any:
        await trio.sleep_forever()

    async def send(message: Any) -> None:
        if message["type"] == "http.response.start":
            answers.append(message["status"])

    scope: Any = {
        "type": "http",
        "http_version": "1.1",
        "method": "GET",
        "scheme": "http",
        "path": "/healthz",
        "query_string": b"",
        "root_path": "",
        "headers": [(b"host", name.encode()) for name in hosts],
    }
    await app(scope, receive, send)
    assert answers == [421]


def test_names_are_compared_without_ports() -> None:
    """The end of an IPv6 address is not a port."""
    assert host_without_port(b"Provd.LAN:8080") == b"provd.lan"
    assert host_without_port(b"[fe80::1]:80") == b"[fe80::1]"
    assert host_without_port(b"[fe80::1]") == b"[fe80::1]"
    assert allowed_names(["a:1"]) == {b"a", b"localhost"}


# --- what is it for ---


async def test_a_route_without_a_class_is_a_404(store: Store, caplog: pytest.LogCaptureFixture) -> None:
    """Even for operators. The log has the reason."""
    app = make_app(store)
    assert (await ask(app, "GET", "/forgotten", headers=await bearer_of(store))).status_code == 404
    assert "/forgotten has no class" in caplog.text
    assert unclassified(app) == ["/forgotten"]


@pytest.mark.parametrize(
    ("rule", "plane"),
    [
        ("/ipxe/<mac>", Plane.MACHINE),
        ("/api/boot/answer", Plane.MACHINE),
        ("/api/hosts/<id:host_id>/installed", Plane.MACHINE),
        ("/api/hosts/<id:host_id>/installed/more", Plane.OPERATOR),
        ("/api/hosts/installed", Plane.OPERATOR),
        ("/api/hosts/<id:host_id>", Plane.OPERATOR),
        ("/api/hosts/<path:anything>", Plane.OPERATOR),
        ("/events", Plane.OPERATOR),
        ("/", Plane.OPERATOR),
        ("/sign-in", Plane.PUBLIC),
        ("/sign-in/more", None),
        ("/static/<path:name>", Plane.PUBLIC),
        ("/ipxe", None),
        ("//api/hosts", None),
        ("", None),
    ],
)
def test_access_classes(rule: str, plane: Plane | None) -> None:
    """Of important routes."""
    route = class_of(rule)
    assert (route.plane if route is not None else None) == plane


# --- who asks ---


@pytest.mark.parametrize(("method", "path"), OPERATORS)
async def test_api_needs_a_credential(store: Store, method: str, path: str) -> None:
    """A 401 says what is needed."""
    response = await ask(make_app(store), method, path)
    assert response.status_code == 401
    assert response.headers["WWW-Authenticate"] == "Bearer"
    assert json.loads(await response.get_data())["status"] == 401


@pytest.mark.parametrize("path", PAGES)
async def test_pages_redirect_to_the_sign_in_page(store: Store, path: str) -> None:
    """Without a session."""
    response = await ask(make_app(store), "GET", path)
    back = "" if path == "/" else f"?next={path}"
    assert response.status_code == 302
    assert response.headers["Location"] == f"/sign-in{back}"


@pytest.mark.parametrize("bad", [{"Authorization": "Bearer provd_x"}, {"Cookie": "provd_session=x"}])
async def test_invalid_credentials_get_a_401(store: Store, bad: dict[str, str]) -> None:
    """The same as missing ones."""
    app = make_app(store)
    outsider = await (await ask(app, "GET", "/api/hosts")).get_data()
    response = await ask(app, "GET", "/api/hosts", headers=bad)
    assert response.status_code == 401
    assert await response.get_data() == outsider


async def test_limits_anonymous_requests(
    store: Store, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    """On all paths, with one line in the log. Other addresses and signed-in users are served."""
    monkeypatch.setattr(anonymous_limit, "OWN_BURST", 2)
    monkeypatch.setattr(anonymous_limit, "OWN_SECONDS", 1e6)
    monkeypatch.setattr(anonymous_limit, "SHARED_BURST", 3)
    monkeypatch.setattr(anonymous_limit, "SHARED_SECONDS", 1e6)
    app = make_app(store)
    bad = {"headers": {"Authorization": "Bearer provd_x"}, "scope_base": {"client": ("192.0.2.6", 1)}}
    for path in ("/ipxe/x", "/healthz", "/sign-in", "/nowhere", "/api/hosts"):
        assert (await ask(app, "GET", path, **bad)).status_code != 429
    for path in ("/ipxe/x", "/healthz", "/sign-in", "/nowhere", "/api/hosts"):
        response = await ask(app, "GET", path, **bad)
        assert response.status_code == 429
        assert response.headers["Retry-After"] == "10"
    assert [line.count("too many requests") for line in caplog.messages] == [1]
    other = {"client": ("192.0.2.7", 1)}
    assert (await ask(app, "GET", "/ipxe/x", scope_base=other)).status_code == 200
    for operator in (await cookie_of(store), await bearer_of(store)):
        for path in ("/api/hosts", "/", "/static/x"):
            assert (await ask(app, "GET", path, **bad | {"headers": operator})).status_code == 200


async def test_handlers_know_the_user(store: Store) -> None:
    """And whether a sign-in was needed."""
    app = make_app(store)
    for headers, actor in (
        (await bearer_of(store), "token 'laptop admin'"),
        (await cookie_of(store), "admin (browser 1)"),
    ):
        seen = await (await ask(app, "GET", "/api/hosts", headers=headers)).get_json()
        assert seen["actor"] == actor
        assert seen["auth_off"] is False
    seen = await (await ask(make_app(store, auth=False), "GET", "/api/hosts")).get_json()
    assert seen["actor"] == "nobody (auth off)"
    assert seen["auth_off"] is True


@pytest.mark.parametrize(("method", "path"), MACHINES)
async def test_machines_need_neither_cookie_nor_origin(store: Store, method: str, path: str) -> None:
    """Machine endpoints accept any headers and media types."""
    more = {"data": b"x", "headers": {"Content-Type": "text/plain"}} if method == "POST" else {}
    assert (await ask(make_app(store), method, path, **more)).status_code == 200
    headers = {"Origin": "http://evil.example", "Authorization": "Bearer x", "Cookie": "provd_session=x"}
    assert (await ask(make_app(store), method, path, headers=headers)).status_code == 200


@pytest.mark.parametrize(
    ("rule", "read", "write"),
    [
        ("/api/hosts/<id:host_id>/rebuild", Role.VIEW, Role.OPERATE),
        ("/api/operations", Role.VIEW, Role.OPERATE),
        ("/", Role.VIEW, Role.OPERATE),
        ("/events", Role.VIEW, Role.OPERATE),
        ("/api/images", Role.VIEW, Role.ADMIN),
        ("/api/images/<name>", Role.VIEW, Role.ADMIN),
        ("/api/images/uploads/<upload_id>", Role.VIEW, Role.ADMIN),
        ("/api/sessions", Role.ADMIN, Role.ADMIN),
        ("/api/tokens/<id:token_id>", Role.ADMIN, Role.ADMIN),
        ("/access", Role.ADMIN, Role.OPERATE),
    ],
)
def test_roles_of_important_routes(rule: str, read: Role, write: Role) -> None:
    """Reading and changing."""
    route = class_of(rule)
    assert route is not None
    assert route.read == read
    assert route.write == write


@pytest.mark.parametrize("credential", [bearer_of, cookie_of])
async def test_the_role_decides_what_a_user_can_do(store: Store, credential: Any) -> None:
    """The error names both roles, and the history has the refusal."""
    app = make_app(store)
    for role, status in ((Role.VIEW, 403), (Role.OPERATE, 200), (Role.ADMIN, 200)):
        headers = {**await credential(store, role), **OURS}
        assert (await ask(app, "GET", "/api/hosts", headers=headers)).status_code == 200
        assert (await ask(app, "GET", "/", headers=headers)).status_code == 200
        response = await ask(app, "POST", "/api/hosts/1/rebuild", headers=headers)
        assert response.status_code == status
        if status == 403:
            detail = json.loads(await response.get_data())["detail"]
            assert "has the role view, but this needs operate" in detail
            assert detail.endswith("--role operate`")


async def test_repeated_refusals_are_in_the_history_once(store: Store) -> None:
    """Whatever number of requests there are."""
    app = QuartTrio("test", static_folder=None)
    app_state = app_state_of(store)
    install(app, SecurityConfig(public_url=f"http://{HERE}"), app_state)
    app.add_url_rule("/api/hosts", "hosts", lambda: "", methods=["POST"])
    viewer = await bearer_of(store, Role.VIEW)
    revoked = await bearer_of(store)
    await revoke_token(app_state, "laptop admin", "a test")
    for headers in (viewer, revoked, {"Authorization": "Bearer x"}, {"Authorization": "Bearer y"}) * 2:
        await ask(app, "POST", "/api/hosts", headers=headers)
    await app_state.write_pending()
    lines = store.read(lambda db: activity.after(db, 0, 100))
    assert [line.message for line in lines if line.event == Event.ACCESS_REFUSED] == [
        "refused token 'laptop view': POST /api/hosts needs operate",
        "refused token 'laptop admin': it is revoked",
        "refused an unknown token: last used from <local>",
    ]


# --- over HTTPS ---

SECURE = f"https://{HERE}"


async def ask_from(store: Store, client: str, path: str, method: str = "GET", **headers: str) -> Any:
    """With HTTPS required, and a reverse proxy at 10.0.0.2."""
    app = QuartTrio("test", static_folder=None)
    config = SecurityConfig(
        public_url=SECURE, https_only=True, https_url=lambda: SECURE, trusted_proxies=["10.0.0.2"], auth=False
    )
    install(app, config, app_state_of(store))
    for rule in ("/", "/api/hosts", "/ipxe/<mac>", "/healthz"):
        app.add_url_rule(rule, rule, lambda **_: request.remote_addr, methods=["GET", "POST"])
    return await app.test_client().open(
        path, method=method, headers={"Host": HERE, **headers}, scope_base={"client": (client, 9)}
    )


async def test_people_need_https(store: Store) -> None:
    """Pages redirect. Machines, health checks and requests of this machine itself can use HTTP."""
    for path in ("/", "/sign-in?token=x"):
        response = await ask_from(store, "10.0.0.9", path)
        assert response.status_code == 302
        assert response.headers["Location"] == SECURE + path
    for method, path in (("GET", "/api/hosts"), ("POST", "/api/hosts"), ("POST", "/sign-in")):
        response = await ask_from(store, "10.0.0.9", path, method)
        assert response.status_code == 403
        assert SECURE in await response.get_data(as_text=True)
    for path in ("/healthz", "/ipxe/52:54:00:00:00:01"):
        assert (await ask_from(store, "10.0.0.9", path)).status_code == 200
    assert (await ask_from(store, "127.0.0.1", "/api/hosts")).status_code == 200


async def test_only_trusted_proxies_report_client_and_scheme(store: Store) -> None:
    """The last address counts, which the proxy has added."""
    headers = {"X-Forwarded-For": "127.0.0.1, 10.0.0.9", "X-Forwarded-Proto": "https"}
    assert (await ask_from(store, "10.0.0.3", "/api/hosts", **headers)).status_code == 403
    response = await ask_from(store, "10.0.0.2", "/api/hosts", **headers)
    assert response.status_code == 200
    assert await response.get_data(as_text=True) == "10.0.0.9"
    headers["X-Forwarded-Proto"] = "http"
    assert (await ask_from(store, "10.0.0.2", "/api/hosts", **headers)).status_code == 403


# --- does it come from our own page ---

OURS = {"Origin": f"http://{HERE}"}


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({}, 403),
        (OURS, 200),
        ({"Origin": "http://PROVD.lan:8080"}, 200),
        ({**OURS, "Sec-Fetch-Site": "same-origin"}, 200),
        ({**OURS, "Sec-Fetch-Site": "cross-site"}, 403),
        ({**OURS, "Sec-Fetch-Site": "same-site"}, 403),
        ({"Origin": "http://evil.example"}, 403),
        ({"Origin": "http://provd.lan"}, 403),
        ({"Origin": "http://provd.lan:3000"}, 403),
        ({"Origin": f"ftp://{HERE}"}, 403),
        ({"Origin": "null"}, 403),
        ({"Origin": ""}, 403),
        ({"Origin": "\xff"}, 403),
    ],
)
async def test_changes_with_a_session_need_the_same_origin(
    store: Store, headers: dict[str, str], status: int
) -> None:
    """Protects against cross-site requests."""
    cookie = await cookie_of(store)
    response = await ask(make_app(store), "POST", "/api/hosts/1/rebuild", headers={**cookie, **headers})
    assert response.status_code == status


async def test_accepts_the_origin_of_the_requested_host(store: Store) -> None:
    """Through a tunnel or an HTTPS proxy, it differs from the public URL."""
    cookie = await cookie_of(store)
    for host, origin in (("localhost:9", "http://localhost:9"), (HERE, f"https://{HERE}")):
        headers = {**cookie, "Host": host, "Origin": origin}
        response = await ask(make_app(store), "POST", "/api/hosts/1/rebuild", headers=headers)
        assert response.status_code == 200


async def test_auth_off_does_not_accept_other_origins(store: Store) -> None:
    """Programs need no credentials, but other websites cannot start a rebuild."""
    app = make_app(store, auth=False)
    for headers, status in (({}, 200), (OURS, 200), ({"Origin": "http://evil.example"}, 403)):
        assert (await ask(app, "POST", "/api/hosts/1/rebuild", headers=headers)).status_code == status
    assert (await ask(app, "GET", "/events", headers={"Origin": "http://evil.example"})).status_code == 403


async def test_tokens_work_with_any_origin(store: Store) -> None:
    """Websites cannot make a browser send a bearer token."""
    headers = {**await bearer_of(store), "Origin": "http://evil.example"}
    assert (await ask(make_app(store), "POST", "/api/hosts/1/rebuild", headers=headers)).status_code == 200


async def test_sign_in_and_sign_out_need_the_same_origin(store: Store) -> None:
    """Although they need no session."""
    for path in ("/sign-in", "/sign-out"):
        response = await ask(make_app(store), "POST", path, headers={"Origin": "http://evil.example"})
        assert response.status_code == 403


# --- how large is it ---


@pytest.mark.parametrize(
    ("path", "limit"),
    [
        ("/api/hosts", 64),
        ("/api/boot/answer", 256),
        ("/api/hosts/1/installed", 512),
        ("/api/hosts/1/phone-home", 16),
        ("/sign-in", 4),
    ],
)
async def test_limits_the_size_of_request_bodies(store: Store, path: str, limit: int) -> None:
    """One byte more than the limit is a 413."""
    app = make_app(store, auth=False)
    kind = "application/x-www-form-urlencoded" if path == "/sign-in" else "application/json"
    for size, refused in ((limit * 1024, False), (limit * 1024 + 1, True)):
        for announced in ({"Content-Length": str(size)}, {"Transfer-Encoding": "chunked"}):
            headers = {"Content-Type": kind, **announced}
            response = await ask(app, "POST", path, data=b"x" * size, headers=headers)
            assert (response.status_code == 413) is refused


@pytest.mark.parametrize("path", ["/api/hosts", "/events", "/", "/healthz", "/ipxe/52:54:00:00:00:01"])
async def test_rejects_large_bodies_of_get_requests(store: Store, path: str) -> None:
    """For every route."""
    app = make_app(store, auth=False)
    headers = {"Content-Type": "application/json", "Content-Length": "70000"}
    assert (await ask(app, "GET", path, data=b"x" * 70_000, headers=headers)).status_code == 413


async def test_the_api_accepts_json_only(store: Store) -> None:
    """Other media types get a 415. An empty body needs none, and a charset is accepted."""
    app = make_app(store, auth=False)
    for headers, data, status in (
        ({"Content-Type": "text/plain"}, b"{}", 415),
        ({"Content-Type": "application/x-www-form-urlencoded"}, b"{}", 415),
        ({}, b"{}", 415),
        ({"Content-Type": "application/json; charset=utf-8"}, b"{}", 200),
        ({}, b"", 200),
    ):
        response = await ask(app, "POST", "/api/hosts", data=data, headers=headers)
        assert response.status_code == status


async def test_slow_request_bodies_time_out(store: Store, monkeypatch: pytest.MonkeyPatch) -> None:
    """With 408, whatever the handler does."""
    monkeypatch.setattr(request_security, "BODY_SECONDS", 0.1)
    app = make_app(store)
    async with app.test_client().request(
        "/api/boot/answer", method="POST", headers={"Host": HERE, "Content-Length": "9"}
    ) as connection:
        await connection.send(b"x")  # the rest of the body never comes
    assert (await connection.as_response()).status_code == 408


# --- what goes out ---


@pytest.mark.parametrize(
    ("path", "status"),
    [("/", 302), ("/api/hosts", 401), ("/sign-in", 200), ("/nope", 404), ("/healthz", 200)],
)
async def test_every_response_has_the_security_headers(store: Store, path: str, status: int) -> None:
    """Pages, errors and rejections."""
    response = await ask(make_app(store), "GET", path)
    assert response.status_code == status
    for name, value in request_security.HEADERS.items():
        assert response.headers[name] == value
    assert "default-src 'none'" in response.headers["Content-Security-Policy"]
    assert "unsafe" not in response.headers["Content-Security-Policy"]
    assert not any(name.lower().startswith("access-control") for name in response.headers.keys())  # noqa: SIM118  # pairs


async def test_only_static_files_can_be_cached(store: Store) -> None:
    """All other responses have no-store."""
    app = make_app(store, auth=False)
    for path in ("/", "/api/hosts", "/ipxe/52:54:00:00:00:01", "/nowhere"):
        assert (await ask(app, "GET", path)).headers["Cache-Control"] == "no-store"
    assert "Cache-Control" not in (await ask(app, "GET", "/static/common/base.css")).headers

"""Checks all requests, and adds security headers to all responses.

A table assigns each route to a class: for machines, for operators with a certain role, or public. A route
without a class is rejected, in case somebody forgot to add it. The checks run in this order: Host header,
number of anonymous requests, class, HTTPS, credential, role, origin, body.

Machines have neither cookies nor accounts. Their handlers check their tokens.
"""

import logging
import re
from collections.abc import Callable, Collection
from enum import StrEnum
from functools import cache
from ipaddress import ip_address
from urllib.parse import urlsplit

from attrs import frozen
from hypercorn.typing import ASGIReceiveCallable, ASGISendCallable, Scope
from quart import Quart, Request, Response, g, redirect, request
from quart.typing import ResponseReturnValue
from werkzeug.wrappers import Response as WerkzeugResponse

from provd.domain.roles import Role
from provd.proxmox.account_login import AccountLogin
from provd.store.host_changes import AppState
from provd.system.own_machine import is_own
from provd.web.http import sign_in
from provd.web.http.anonymous_limit import AnonymousLimit, App
from provd.web.http.auth import COOKIE, Actor, Authenticator, is_bearer, is_name
from provd.web.http.connection_limit import SIGN_IN
from provd.web.http.errors import problem, refusal
from provd.web.http.server import LOCAL_USER

log = logging.getLogger("provd.web.http.request_security")

KIB = 1024
BODY_SECONDS = 20
"""Time limit for the whole body."""
LARGEST_BODY = 1024 * KIB
RETRY_AFTER = {"Retry-After": "10"}
"""The header for status 429, in seconds. iPXE and curl repeat the request after that time."""
SAFE_METHODS = frozenset({"GET", "HEAD", "OPTIONS"})

HEADERS = {
    "Content-Security-Policy": (
        "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src 'self' data:; "
        "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
    ),
    "X-Content-Type-Options": "nosniff",
    # Not "no-referrer": browsers would then send our own forms with "Origin: null" (Fetch, "append a request
    # Origin header"), and over plain HTTP there is no Sec-Fetch-Site to distinguish them from other websites.
    "Referrer-Policy": "same-origin",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Cross-Origin-Resource-Policy": "same-origin",
}
"""The security headers of every response."""


MISDIRECTED = """\
421 Misdirected Request

provd does not accept this host name. Open provd by its IP address, and add the name on the page Settings
(server.allowed_hosts).
"""
TOO_MANY = """\
429 Too Many Requests

Too many requests without signing in. Try again later.
"""


class Plane(StrEnum):
    """Who a route is for, which decides how its requests are authenticated."""

    MACHINE = "machine"
    """Firmware, installers and first-boot scripts: no cookie, no API token, and no Origin."""
    OPERATOR = "operator"
    """People and programs that need a session or an API token."""
    PUBLIC = "public"
    """Anyone: the sign-in page and its static files, `/healthz`, and requests of `provd login`."""


BYTES = "application/octet-stream"
"""The only media type for binary data that all generated clients know."""


class Body(StrEnum):
    """The accepted media types of a body. Handlers must still validate it."""

    ANYTHING = ""
    JSON = "application/json"
    FORM = "application/x-www-form-urlencoded"
    CHUNK = "application/offset+octet-stream"

    @property
    def names(self) -> tuple[str, ...]:
        """The media types that are accepted for this kind of body. A chunk can also be sent as `BYTES`."""
        return (self, BYTES) if self is Body.CHUNK else (self,)


@frozen
class RouteClass:
    """The access rules for a group of routes: who may call them, and with which body."""

    rules: str
    """A pattern for complete URL rules, in which each <placeholder> is written as {}."""
    plane: Plane
    largest_body: int
    body: Body = Body.ANYTHING
    read: Role = Role.VIEW
    """The role for GET requests of operators."""
    write: Role = Role.OPERATE
    """The role for all other requests of operators."""
    page: bool = False
    """Whether people open it in a browser. Without a session or HTTPS they are redirected."""
    secrets: bool = False
    """Whether its pages and documents can contain secrets. They are then not compressed."""


ROUTES = (
    RouteClass(r"/ipxe/{}(/hello)?|/boot//?{}|/grub/.+", Plane.MACHINE, 0),
    RouteClass(r"/api/boot/answer", Plane.MACHINE, 256 * KIB),
    RouteClass(r"/api/boot/.+", Plane.MACHINE, 16 * KIB),
    RouteClass(r"/api/hosts/{}/installed", Plane.MACHINE, 512 * KIB),
    RouteClass(r"/api/hosts/{}/first-boot-script", Plane.MACHINE, 0),
    RouteClass(r"/api/hosts/{}/phone-home", Plane.MACHINE, 16 * KIB),
    RouteClass(r"/api/hosts/{}/live-system/installer-disks", Plane.MACHINE, 512 * KIB),
    RouteClass(r"/api/hosts/{}/live-system/{}", Plane.MACHINE, 128 * KIB),
    RouteClass(r"/sign-in|/sign-out", Plane.PUBLIC, 4 * KIB, Body.FORM, page=True),
    RouteClass(r"/static/.+|/favicon\.ico|/healthz", Plane.PUBLIC, 0),
    RouteClass(r"/api/images/uploads/{}", Plane.OPERATOR, 1024 * KIB, Body.CHUNK, write=Role.ADMIN),
    RouteClass(r"/api/images(/.+)?", Plane.OPERATOR, 64 * KIB, Body.JSON, write=Role.ADMIN),
    RouteClass(r"/api/cluster/connection(/.+)?", Plane.OPERATOR, 4 * KIB, Body.JSON, write=Role.ADMIN),
    RouteClass(r"/api/recovery/upload", Plane.OPERATOR, 1024 * KIB, Body.CHUNK, write=Role.ADMIN),
    RouteClass(r"/api/recovery/(forecast|sheet|check|expendable/{})", Plane.OPERATOR, 4 * KIB, Body.JSON),
    RouteClass(r"/api/recovery", Plane.OPERATOR, 32 * KIB, Body.JSON, write=Role.ADMIN),
    RouteClass(
        r"/api/recovery/.+",
        Plane.OPERATOR,
        32 * KIB,
        Body.JSON,
        read=Role.ADMIN,
        write=Role.ADMIN,
        secrets=True,
    ),
    RouteClass(r"/api/logins(/token)?", Plane.PUBLIC, 1 * KIB, Body.JSON),
    RouteClass(r"/api/tokens/own", Plane.OPERATOR, 0, write=Role.VIEW),
    RouteClass(
        r"/api/(accounts|sessions|tokens|sign-in-links|logins|backup)(/{})?",
        Plane.OPERATOR,
        1 * KIB,
        Body.JSON,
        read=Role.ADMIN,
        write=Role.ADMIN,
    ),
    RouteClass(
        r"/api/settings(/.+)?", Plane.OPERATOR, 256 * KIB, Body.JSON, read=Role.ADMIN, write=Role.ADMIN
    ),
    RouteClass(r"/api/docs|/manual(/.+)?", Plane.OPERATOR, 0, page=True),
    RouteClass(r"/api/operations/{}/old-settings", Plane.OPERATOR, 0, read=Role.ADMIN),
    RouteClass(r"/api/operations/{}/script-output", Plane.OPERATOR, 0, read=Role.ADMIN, secrets=True),
    RouteClass(r"/api/hosts/{}/files(/.+)?", Plane.OPERATOR, 0, read=Role.ADMIN, secrets=True),
    RouteClass(r"/api/saved-files(/{})?", Plane.OPERATOR, 0, read=Role.ADMIN, write=Role.ADMIN),
    RouteClass(r"/hosts/{}/files", Plane.OPERATOR, 0, read=Role.ADMIN, page=True, secrets=True),
    # These name each host or guest.
    RouteClass(
        r"/api/hosts/(apply|rebuild|{}/(guests(/check)?|install|rebuild|recovery/check|rehearse|replace|rescue|return))"
        r"|/api/hosts/{}/(maintenance|move|restart|update)|/api/cluster/(create|renewal|restart|update)",
        Plane.OPERATOR,
        1024 * KIB,
        Body.JSON,
    ),
    RouteClass(r"/api/.+", Plane.OPERATOR, 64 * KIB, Body.JSON),
    RouteClass(r"/extension/.+", Plane.OPERATOR, 0),
    RouteClass(r"/events|/metrics", Plane.OPERATOR, 0),
    RouteClass(r"/access|/settings", Plane.OPERATOR, 0, read=Role.ADMIN, page=True),
    RouteClass(
        r"/|/add|/updates|/hosts/.+|/ops(/.+)?|/images|/doctor|/cluster|/security|/recovery|/recovery/sheet",
        Plane.OPERATOR,
        64 * KIB,
        Body.FORM,
        page=True,
    ),
)
"""The classes of all routes. The first match applies."""


@frozen(kw_only=True)
class SecurityConfig:
    public_url: str
    """Where people reach provd. Its host is always accepted."""
    https_only: bool = False
    """Refuse people who use plain HTTP."""
    https_url: Callable[[], str] = lambda: ""
    """Returns the URL to which they are sent instead, or an empty text if provd knows none."""
    may_have_proxy: bool = False
    """Whether a reverse proxy may serve people although it is not in `trusted_proxies`."""
    trusted_proxies: Collection[str] = ()
    allowed_hosts: Collection[str] = ()
    """Other accepted names and addresses, without ports."""
    auth: bool = True


def install(
    app: Quart, config: SecurityConfig, app_state: AppState, cluster: AccountLogin | None = None
) -> None:
    """Add the request checks, the security headers and the sign-in pages to `app`.

    `cluster` checks passwords. Handlers get `g.actor` (the user, for the activity log), `g.visitor`,
    `g.auth_off`, and `g.still_valid` for long responses. The body has been read and its size checked.
    """
    app.config["BODY_TIMEOUT"] = BODY_SECONDS
    app.config["MAX_CONTENT_LENGTH"] = LARGEST_BODY
    public = urlsplit(config.public_url)
    hosts = allowed_names([*config.allowed_hosts, public.netloc])
    own_origin = f"{public.scheme}://{public.netloc}".lower()
    authenticator = Authenticator(app_state, auth=config.auth)
    anonymous = AnonymousLimit()

    # Outside of Quart, which parses the Host header before its hooks run, and fails for some values.
    inner = anonymous.protect(app.asgi_app, fixed_response(429, TOO_MANY, RETRY_AFTER), authenticator)
    inner = behind_proxies(inner, config.trusted_proxies)
    app.asgi_app = check_host_header(inner, hosts)  # type: ignore[assignment,method-assign]

    @app.before_request
    async def before() -> ResponseReturnValue | None:
        """Authenticate a request, and check its route class, HTTPS, role, origin and body.

        Returns the refusal or redirect, or None if the handler may run.
        """
        route = class_of(request.url_rule.rule if request.url_rule is not None else "")
        credentials = request.headers.get("Authorization"), request.cookies.get(COOKIE)
        visitor: Actor | None = None
        if route is None or route.plane is not Plane.MACHINE:
            visitor = local_user(request) or await authenticator.authenticate(*credentials)
        if visitor is not None and (extension := request.scope.get("extensions", {}).get(SIGN_IN)):
            extension["call"]()
        if visitor is None:
            anonymous.count(request.remote_addr)
        if request.routing_exception is not None:
            if visitor is not None:  # the error gets a page
                g.visitor = visitor
                g.actor = visitor.name
                g.auth_off = not config.auth
            raise request.routing_exception
        if route is None:
            log.error(
                "%s has no class in provd/web/http/request_security.py, so it is closed", request.url_rule
            )
            return refusal(404, "Not found.")
        g.route = route
        g.actor = ""
        g.auth_off = not config.auth
        if (request.content_length or 0) > route.largest_body:
            return too_large(route)
        confidential = route.plane is Plane.OPERATOR or (
            route.plane is Plane.PUBLIC and (route.page or request.method not in SAFE_METHODS)
        )
        if config.https_only and confidential and not uses_https(request, config):
            return use_https(route, config.https_url())
        if route.plane is Plane.OPERATOR:
            if visitor is None:
                if credentials[0] is not None and is_bearer(credentials[0]):
                    authenticator.report_token(credentials[0], request.remote_addr or "")
                return unauthorized(route)
            g.visitor = visitor
            g.actor = visitor.name
            g.still_valid = visitor.still_valid
            needed = route.read if request.method in SAFE_METHODS else route.write
            if not visitor.role.includes(needed):
                authenticator.report_refusal(visitor.name, f"{request.method} {request.path} needs {needed}")
                lacks = f"{visitor.name} has the role {visitor.role}, but this needs {needed}"
                command = "token create NAME" if visitor.by_token else "sign-in"
                if visitor.session is not None and visitor.session.user.account:
                    command = f"account add {visitor.name}"
                return refusal(403, f"{lacks}. Use `provd {command} --role {needed}`")
        if route.plane is not Plane.MACHINE and not is_same_origin(request, visitor, own_origin):
            return refusal(403, "this request comes from a page that is not provd's")
        return await read_body(route)

    @app.after_request
    async def after(response: Response) -> Response:
        """Add the security headers, and forbid caching of all but public routes other than `/sign-in`."""
        response.headers.update(HEADERS)
        route: RouteClass | None = g.get("route")
        if route is None or route.plane is not Plane.PUBLIC or request.path == "/sign-in":
            response.headers.setdefault("Cache-Control", "no-store")
        return response

    app.register_blueprint(sign_in.blueprint(authenticator, own_origin, cluster, is_private))


def fixed_response(status: int, text: str, headers: dict[str, str]) -> App:
    """Return an ASGI app that always responds with this status and plain text, without Quart."""
    body = text.encode()
    content = {"Content-Type": "text/plain; charset=utf-8", "Content-Length": str(len(body))}
    raw = [(name.lower().encode(), value.encode()) for name, value in (HEADERS | content | headers).items()]

    async def respond(_: Scope, __: ASGIReceiveCallable, send: ASGISendCallable) -> None:
        await send({"type": "http.response.start", "status": status, "headers": raw})
        await send({"type": "http.response.body", "body": body, "more_body": False})

    return respond


# --- the Host header ------------------------------------------------------------------------------


ADDRESS = re.compile(rb"[0-9.]+|\[[0-9a-f:.]+\]")
"""An IP address in a Host header. Browsers never resolve such a name (WHATWG URL, "ends in a number")."""


def allowed_names(hosts: Collection[str]) -> frozenset[bytes]:
    """Return the names that a Host header may have: `hosts` in lower case without ports, and `localhost`."""
    return frozenset({*(host_without_port(host.encode()) for host in hosts), b"localhost"})


def host_without_port(host: bytes) -> bytes:
    """Return the value of a Host header in lower case and without its port."""
    return re.sub(rb":[0-9]{0,5}\Z", b"", host.lower())


def check_host_header(app: App, allowed: frozenset[bytes]) -> App:
    """Wrap `app` so that a request gets 421 unless its only Host header is an allowed name or an address.

    This prevents DNS rebinding: another website can resolve its name to our address, but not use our name. An
    address needs no resolving. Firmware uses it, and people do if `public_url` is wrong. Ports are ignored,
    because UEFI HTTP boot omits them and port forwarding changes them. The comparison uses bytes, so nothing
    needs decoding.
    """
    refuse = fixed_response(421, MISDIRECTED, {})

    async def gate(scope: Scope, receive: ASGIReceiveCallable, send: ASGISendCallable) -> None:
        """Pass a request to `app` if its only Host header is an allowed name or an address, else send 421."""
        if scope["type"] == "http":
            hosts = [value for name, value in scope["headers"] if name == b"host"]
            if len(hosts) != 1 or not (
                (name := host_without_port(hosts[0])) in allowed or ADDRESS.fullmatch(name)
            ):
                await refuse(scope, receive, send)
                return
        await app(scope, receive, send)

    return gate


# --- HTTPS ----------------------------------------------------------------------------------------


def behind_proxies(app: App, trusted: Collection[str]) -> App:
    """Wrap `app` so that requests from trusted proxies get the address and scheme of the real client.

    They come from X-Forwarded-For and -Proto. Only the last address counts, because clients can send the
    header too and proxies append to it.
    """

    async def gate(scope: Scope, receive: ASGIReceiveCallable, send: ASGISendCallable) -> None:
        """Pass a request to `app`, with the forwarded address and scheme if a trusted proxy has sent it."""
        if scope["type"] == "http" and (proxy := scope.get("client")) and proxy[0] in trusted:
            headers = dict(scope["headers"])
            client = headers.get(b"x-forwarded-for", b"").rpartition(b",")[2].strip().decode("latin-1")
            scheme = "https" if headers.get(b"x-forwarded-proto") == b"https" else "http"
            scope = {**scope, "scheme": scheme, "client": (client or proxy[0], 0)}
        await app(scope, receive, send)

    return gate


def is_private(request: Request) -> bool:
    """Whether nobody on the network can read the request: it was sent over HTTPS, or by this machine."""
    has_address = request.scope.get("client") is not None  # In ASGI, each network connection has one.
    if request.scheme == "https" or not has_address:
        return True
    try:
        address = ip_address(request.remote_addr or "")
    except ValueError:
        return False
    return address.is_loopback or is_own(address)


def uses_https(request: Request, config: SecurityConfig) -> bool:
    """Whether the request is private, or comes through a proxy that is not configured and reports HTTPS.

    That report grants nothing: a client that forges it exposes only its own credential.
    """
    is_reported = request.headers.get("X-Forwarded-Proto") == "https"
    return is_private(request) or (config.may_have_proxy and is_reported)


def use_https(route: RouteClass, https_url: str) -> Response | WerkzeugResponse:
    """Return the response to plain HTTP where HTTPS is required: a redirect to open a page, else 403.

    Without a known `https_url`, a redirect could lead back to the same proxy for ever.
    """
    if not https_url:
        return refusal(
            403,
            "this needs HTTPS: use https:// with the address and port of provd itself. If "
            f"{request.remote_addr} is a reverse proxy with HTTPS, let it send `X-Forwarded-Proto: https`. "
            "To allow plain HTTP, set `https: off` in provisioning.yaml, and restart provd",
        )
    if route.page and request.method in SAFE_METHODS:
        return redirect(https_url + request.full_path.removesuffix("?"), 302)
    return refusal(403, f"this needs HTTPS: use {https_url}, or set `https: off` in provisioning.yaml")


# --- class and credential -------------------------------------------------------------------------


@cache
def class_of(rule: str) -> RouteClass | None:
    """Return the first class in `ROUTES` that matches a URL rule, or None if the route has none."""
    plain = re.sub(r"<[^>]*>", "{}", rule)
    return next((route for route in ROUTES if _pattern(route).fullmatch(plain)), None)


def _pattern(route: RouteClass) -> re.Pattern[str]:
    """Compile the pattern for the URL rules of a route class, in which `{}` matches literally."""
    return re.compile(route.rules.replace("{}", r"\{\}"))


def local_user(request: Request) -> Actor | None:
    """Return the user on the Unix socket as an admin, or None for other connections.

    Whoever may open the socket is an admin. sudo hides the user from the kernel, so root's commands may name
    them in the header `Sudo-User`.
    """
    extension = request.scope.get("extensions", {}).get(LOCAL_USER)
    if extension is None:
        return None
    user = extension["name"]
    sudo_user = request.headers.get("Sudo-User", "")
    name = f"{sudo_user} with sudo" if user == "root" and is_name(sudo_user) else user
    return Actor(name=name, by_token=True)


def unauthorized(route: RouteClass) -> Response | WerkzeugResponse:
    """Respond to a request without a valid credential: a redirect to the sign-in for a page, else 401."""
    if route.page:
        return redirect(sign_in.url_for_request(), 302)
    response = problem(
        401, detail="a token is needed: Authorization: Bearer provd_…, created with `provd token create`"
    )
    response.headers["WWW-Authenticate"] = "Bearer"
    return response


# --- the origin -----------------------------------------------------------------------------------


def is_same_origin(request: Request, visitor: Actor | None, own_origin: str) -> bool:
    """Whether the request was not caused by another website.

    Browsers send cookies, and requests to an unprotected provd, for any website. But they always name it in
    Origin for changing requests, and in Sec-Fetch-Site over HTTPS. Programs send neither. Requests with a
    token are safe, because a website cannot make a browser add one.
    """
    if visitor is not None and visitor.by_token:
        return True
    unsafe = request.method not in SAFE_METHODS
    if unsafe and request.headers.get("Sec-Fetch-Site", "same-origin") != "same-origin":
        return False
    origin = request.headers.get("Origin")
    if origin is None:
        has_session = visitor is not None and visitor.session is not None
        return not (unsafe and has_session)
    scheme, _, authority = origin.lower().partition("://")
    here = scheme in ("http", "https") and authority == request.headers["Host"].lower()
    return here or origin.lower() == own_origin


# --- the body -------------------------------------------------------------------------------------


async def read_body(route: RouteClass) -> Response | None:
    """Read the request's body, and return 413 if it is too large, 415 for a wrong media type, else None.

    This limits its time and size before any handler runs.
    """
    announced = bool(request.content_length) or "Transfer-Encoding" in request.headers
    if request.method in SAFE_METHODS and not announced:
        return None
    body = await request.get_data(cache=True, as_text=False, parse_form_data=False)
    if len(body) > route.largest_body:
        return too_large(route)
    if body and route.body and request.mimetype not in route.body.names:
        return refusal(415, f"the body must be {route.body}")
    return None


def too_large(route: RouteClass) -> Response:
    """Return the 413 response that names the route's size limit."""
    return refusal(413, f"the body can have at most {route.largest_body} bytes")

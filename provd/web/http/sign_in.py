"""The sign-in page: exchanges a link, or the login of a Proxmox VE account, for a session in this browser."""

import re
from collections.abc import Callable, Mapping
from datetime import timedelta
from urllib.parse import parse_qsl, quote, urlencode

from quart import Blueprint, Request, make_response, redirect, render_template, request
from quart.typing import ResponseReturnValue
from werkzeug.sansio.response import Response as ResponseBase
from werkzeug.wrappers import Response

from provd.cluster.connect.login import describe
from provd.domain.text.secrets import Secret
from provd.proxmox.account_login import AccountLogin
from provd.system.installation import own_command
from provd.web.http.account_sign_in import (
    HALF_LOGIN_SECONDS,
    AccountSignIn,
    Browser,
    HalfLogin,
    NoNode,
    NotSignedIn,
    TooManyAttempts,
)
from provd.web.http.auth import COOKIE, SESSION_LIFETIME, Authenticator, end_session
from provd.web.rendering import chosen_theme
from provd.web.words import prose

Form = Mapping[str, str]

BROWSERS = {"Edg/": "Edge", "Firefox/": "Firefox", "Chrome/": "Chrome", "Safari/": "Safari"}
SYSTEMS = {
    "Android": "Android",
    "iPhone": "iPhone",
    "iPad": "iPad",
    "Windows": "Windows",
    "Mac OS X": "macOS",
    "Linux": "Linux",
}
"""Words in User-Agent headers. The first match applies."""

HALF_LOGIN_COOKIE = "provd_half_login"
UNAUTHORIZED = {"WWW-Authenticate": "Bearer"}
OWN_PAGE = re.compile(r"/(?!/)[!-\[\]-~]{0,1000}")
"""A path on this server. Browsers read a backslash as a slash, and skip tabs."""


def blueprint(
    authenticator: Authenticator,
    own_origin: str,
    cluster: AccountLogin | None,
    is_private: Callable[[Request], bool],
) -> Blueprint:
    """Return the routes `/sign-in` and `/sign-out`, which work without JavaScript.

    A GET does not use the link, because mail and chat programs preview links. The page posts the token back.
    `own_origin` is the scheme, host and port of the URL for people.
    """
    pages = Blueprint("sign_in", __name__, template_folder="../templates")
    accounts = AccountSignIn(cluster, authenticator) if cluster is not None and authenticator.auth else None

    def secure() -> bool:
        """Whether the cookie is only sent over HTTPS. An unknown reverse proxy does not tell the scheme."""
        return request.scheme == "https" or own_origin == f"https://{request.host}".lower()

    def with_cluster() -> AccountSignIn | None:
        """Return the sign-in for Proxmox VE accounts, or None if it is off or there is no cluster."""
        return accounts if cluster is not None and cluster.has_cluster and cluster.is_on() else None

    async def first_step(**values: object) -> str:
        """Render the sign-in page. It has a form for the password only if that can work."""
        offered = with_cluster()
        if offered is None:
            return await _page(**values)
        if not is_private(request):
            return await _page(**values, needs_https=True)
        realms = await offered.realms()
        return await _page(**values, realms=realms, no_node=not realms)

    def set_secret(
        response: ResponseBase, name: str, secret: Secret, seconds: timedelta | int, path: str, samesite: str
    ) -> None:
        """Set an HttpOnly cookie with `secret` on the response. Over HTTPS it is also Secure."""
        response.set_cookie(
            name,
            secret.reveal(),
            max_age=seconds,
            path=path,
            secure=secure(),
            httponly=True,
            samesite=samesite,
        )

    def signed_in(session: Secret) -> Response:
        """Return a redirect to the page that the user wanted, and set the session cookie."""
        response = redirect(_next_page(), 303)
        set_secret(response, COOKIE, session, SESSION_LIFETIME, "/", "Lax")
        return response

    @pages.get("/sign-in")
    async def show() -> ResponseReturnValue:
        if token := request.args.get("token", ""):
            return await _page(token=token)
        if await authenticator.authenticate(None, request.cookies.get(COOKIE)) is not None:
            return redirect(_next_page())
        return await first_step()

    @pages.post("/sign-in")
    async def sign_in() -> ResponseReturnValue:
        browser = Browser(request.remote_addr or "", browser_name(request.headers.get("User-Agent", "")))
        form = await _posted()
        if "username" not in form and "code" not in form:
            return await with_link(Secret(form.get("token", "")), browser)
        if cluster is not None and not cluster.is_on():
            return await first_step(problem="The sign-in with Proxmox VE accounts is turned off."), 403
        offered = with_cluster()
        if offered is None:
            return await first_step(problem="provd has no cluster that could check an account."), 409
        if not is_private(request):
            return await first_step(), 403
        if "code" in form:
            return await with_code(offered, form, browser)
        return await with_password(offered, form, browser)

    async def with_link(token: Secret, browser: Browser) -> ResponseReturnValue:
        """Exchange the token of a sign-in link for a session, or show the sign-in page with status 401."""
        session = await authenticator.open_session(token, browser.address, browser.name)
        if session is None:
            authenticator.report_refusal("a sign-in", f"the link from {browser.address} is not valid")
            return await first_step(refused=True), 401, UNAUTHORIZED
        return signed_in(session)

    async def with_password(offered: AccountSignIn, form: Form, browser: Browser) -> ResponseReturnValue:
        """Sign in with the posted account and password, or show the second-factor form or the error."""
        user = form["username"].strip()
        realm = form.get("realm", "pam")
        try:
            result = await offered.with_password(user, realm, Secret(form.get("password", "")), browser)
        except NotSignedIn as exc:
            return _refusal(await first_step(problem=prose(str(exc)), user=user, realm=realm), exc)
        if isinstance(result, Secret):
            return signed_in(result)
        response = await make_response(await _second_step(result))
        set_secret(response, HALF_LOGIN_COOKIE, result.secret, HALF_LOGIN_SECONDS, "/sign-in", "Strict")
        return response

    async def with_code(offered: AccountSignIn, form: Form, browser: Browser) -> ResponseReturnValue:
        """Complete a sign-in with the posted second factor, or show the form again with the error."""
        half = offered.half_login(Secret(request.cookies.get(HALF_LOGIN_COOKIE, "")))
        if half is None:
            problem = "This sign-in has expired. Enter your password again."
            return await first_step(problem=problem), 401, UNAUTHORIZED
        try:
            return signed_in(await offered.with_code(half, Secret(form["code"]), browser))
        except NoNode:
            problem = "The node that has checked your password no longer responds. Enter it again."
            return await first_step(problem=problem, user=half.account), NoNode.status
        except NotSignedIn as exc:
            return _refusal(await _second_step(half, prose(str(exc))), exc)

    @pages.post("/sign-out")
    async def sign_out() -> ResponseReturnValue:
        visitor = await authenticator.authenticate(None, request.cookies.get(COOKIE))
        if visitor is not None and visitor.session is not None:
            await end_session(authenticator.app_state, visitor.session.id)
        response = redirect("/sign-in", 303)
        response.delete_cookie(COOKIE, path="/", secure=secure(), httponly=True, samesite="Lax")
        return response

    return pages


def url_for_request() -> str:
    """Return the URL of the sign-in page that leads back to this request's page, or to `/` unless GET."""
    query = request.query_string.decode("latin-1")
    if request.method != "GET":
        return _url("/")
    return _url(quote(request.path) + (f"?{query}" if query else ""))


def _url(next_page: str) -> str:
    return "/sign-in" if next_page == "/" else f"/sign-in?{urlencode({'next': next_page}, safe='/')}"


def _next_page() -> str:
    """Return the page to open after the sign-in: the query's `next` if it is a local path, else `/`."""
    wanted = request.args.get("next", "")
    return wanted if OWN_PAGE.fullmatch(wanted) else "/"


async def _page(**values: object) -> str:
    here = _url(_next_page())
    return await render_template(
        "service/sign-in.html", here=here, theme=chosen_theme(), command=own_command("sign-in"), **values
    )


async def _second_step(half: HalfLogin, problem: str = "") -> str:
    """Render the sign-in page with the form for the second factor."""
    only_digits = half.kinds == ["totp"]
    return await _page(account=half.account, wanted=describe(half.kinds), digits=only_digits, problem=problem)


def _refusal(page: str, error: NotSignedIn) -> ResponseReturnValue:
    """Return `page` with the error's status, and with `Retry-After` or `WWW-Authenticate`."""
    if isinstance(error, TooManyAttempts):
        return page, error.status, {"Retry-After": str(error.seconds)}
    return page, error.status, UNAUTHORIZED


async def _posted() -> Form:
    """Return the fields of the posted form. Empty if the body is not a valid form."""
    # Not `request.form`, which is empty in Quart 0.23 after request_security.py has read the body.
    body = await request.get_data(cache=True, as_text=False, parse_form_data=False)
    try:
        return dict(parse_qsl(body.decode("ascii"), keep_blank_values=True, max_num_fields=10))
    except ValueError:
        return {}


def browser_name(user_agent: str) -> str:
    """Return a name like "Firefox on Linux" for a User-Agent, so that users recognize their sessions."""
    names = [
        next((name for word, name in known.items() if word in user_agent), "")
        for known in (BROWSERS, SYSTEMS)
    ]
    return " on ".join(filter(None, names)) or "unknown browser"

"""Errors as HTTP responses: problem documents (RFC 9457) for programs, pages for people.

The class of an error (`provd/domain/errors.py`) decides the status. Unexpected errors are bugs: they are
logged with their traceback and get a response without details.
"""

import logging
from collections.abc import Mapping
from http import HTTPStatus

from quart import Quart, Response, current_app, g, request
from quart.json import dumps
from werkzeug.exceptions import HTTPException, InternalServerError, MethodNotAllowed

from provd.domain.errors import (
    BadPeer,
    Changed,
    Conflict,
    Duplicate,
    Invalid,
    MachineRefused,
    NeedsAnswer,
    NotFound,
    OutsideFailed,
    ProvdError,
    Refused,
    StoreError,
)
from provd.domain.text.channels import Channel, in_words_of
from provd.system.rate_limit import RateLimit

log = logging.getLogger("provd.web.http.errors")

STATUS: Mapping[type[ProvdError], int] = {
    NotFound: 404,
    Conflict: 409,
    Changed: 412,
    Invalid: 422,
    Refused: 409,
    BadPeer: 400,
    OutsideFailed: 502,
    StoreError: 503,
    ProvdError: 500,
}
"""The HTTP status for each class of error. That of the most specific class applies."""

FOR_PROGRAMS = ("/api/", "/events", "/healthz", "/metrics")
"""The path prefixes whose errors are problem documents instead of text."""

ERROR_PAGE = "error_page"
"""The key in `app.extensions` of the function that draws a status and its detail as a page."""

NOTHING_HERE = (
    "provd has nothing for this machine now, and does not change it. The reason and the next step are on "
    "provd's dashboard, in `provd status` and in its journal. If provd does not list the machine, register "
    "it with the MAC address of this network card. In a rehearsal, this response is expected."
)
"""The same response for all rejected machines, whether unknown, too late, or with a wrong token. The
Proxmox installer shows it on the console."""


def problem(status: int, title: str | None = None, detail: str = "", **members: object) -> Response:
    """Return an error response with a JSON problem document (RFC 9457). `members` are additional fields.

    The title defaults to the status phrase, as for the type "about:blank" (§4.2.1).
    """
    document: dict[str, object] = {"title": title or HTTPStatus(status).phrase, "status": status}
    if detail:
        document["detail"] = detail
    return Response(dumps(document | members) + "\n", status=status, content_type="application/problem+json")


def plain(status: int, detail: str) -> Response:
    """Return an error response for a page. It is plain text, so that text from the URL is never markup."""
    text = f"{status} {HTTPStatus(status).phrase}\n\n{detail}\n"
    return Response(text, status=status, content_type="text/plain; charset=utf-8")


def refusal(status: int, detail: str, **members: object) -> Response:
    """Return an error response: a problem document for the paths that programs use, else a page.

    It is plain text for those who have not signed in, and if the page fails too.
    """
    if request.path.startswith(FOR_PROGRAMS):
        return problem(status, None, detail, **members)
    if "visitor" in g and ERROR_PAGE in current_app.extensions:
        try:
            page: Response = current_app.extensions[ERROR_PAGE](status, detail)
        except Exception:
            log.exception("the error page is unavailable")
        else:
            return page
    return plain(status, detail)


def request_channel() -> Channel:
    """Return who has sent the current request. It only decides the wording of advice."""
    if request.headers.get("User-Agent") == "provd":
        return Channel.COMMAND
    return Channel.PAGE if "Origin" in request.headers else Channel.API


def status_of(error: ProvdError) -> int:
    """Return the HTTP status for an error, by its most specific class in `STATUS`."""
    return next(STATUS[kind] for kind in type(error).__mro__ if kind in STATUS)


def install(app: Quart) -> None:
    """Register the handlers that turn exceptions into error responses.

    quart-trio finds the first matching error in exception groups.
    """
    # Tests also need a 500 for bugs.
    app.config["PROPAGATE_EXCEPTIONS"] = False
    log_limit = RateLimit(burst=30, seconds=2)

    @app.errorhandler(ProvdError)
    async def expected_error(error: ProvdError) -> Response:
        """Respond with the status and message of a `ProvdError`, and log it if the status is 5xx."""
        status = status_of(error)
        if status >= 500:
            log.warning("%s %s failed: %s", request.method, request.path, error)
        members: dict[str, object] = {}
        if isinstance(error, Invalid):
            errors = [{"path": path, "detail": reason} for path, reason in error.errors]
            members = {"field": error.field, "errors": errors}
        elif isinstance(error, Duplicate):
            members = {"field": error.field}
        elif isinstance(error, NeedsAnswer):
            members = {"field": error.field, "cause": error.reason.cause}
        detail = in_words_of(request_channel(), str(error))
        return refusal(status, detail, **{name: value for name, value in members.items() if value})

    @app.errorhandler(MachineRefused)
    async def machine_refused(error: MachineRefused) -> Response:
        """Log why a machine's request was rejected, within a rate limit, and send the uniform 404."""
        if log_limit.allows(request.remote_addr):
            log.info(
                "%s %s from %s got nothing: %s", request.method, request.path, request.remote_addr, error
            )
        return Response(NOTHING_HERE, status=404, content_type="text/plain; charset=utf-8")

    @app.errorhandler(HTTPException)
    async def http(error: HTTPException) -> Response:
        """Turn an HTTP error of Quart into provd's error response, with an `Allow` header for 405."""
        response = refusal(error.code or 500, error.description or "")
        if isinstance(error, MethodNotAllowed) and error.valid_methods:
            response.headers["Allow"] = ", ".join(sorted(error.valid_methods))
        return response

    @app.errorhandler(InternalServerError)
    async def unexpected_error(error: InternalServerError) -> Response:
        """Respond to a bug with a 500 that has no details."""
        # Quart has logged the traceback. The error itself could contain secrets.
        return refusal(500, "Internal error. See provd's log.")

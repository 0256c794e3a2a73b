"""Errors as HTTP responses."""

import json
import logging

import pytest
from quart import abort
from quart_trio import QuartTrio

from provd.domain.errors import (
    BadDocument,
    ClusterFailed,
    Conflict,
    Invalid,
    MachineRefused,
    NotFound,
    ProvdError,
    Refused,
    StoreError,
)
from provd.web.http import errors
from provd.web.http.errors import problem


def app_raising(error: BaseException) -> QuartTrio:
    app = QuartTrio("test")
    errors.install(app)

    @app.get("/api/it")
    @app.get("/page")
    @app.get("/events")
    async def it() -> str:
        raise error

    return app


@pytest.mark.parametrize(
    ("error", "status"),
    [
        (NotFound("there is no host 7"), 404),
        (Conflict("busy"), 409),
        (Refused("no"), 409),
        (Invalid("bad mac", "mac"), 422),
        (BadDocument("not JSON"), 400),
        (ClusterFailed("no quorum"), 502),
        (StoreError("locked"), 503),
        (ProvdError("something foreseen"), 500),
    ],
)
async def test_expected_errors_are_problem_documents(error: ProvdError, status: int) -> None:
    """Each class has a status, and its message becomes the detail (RFC 9457)."""
    response = await app_raising(error).test_client().get("/api/it")
    assert response.status_code == status
    assert response.mimetype == "application/problem+json"
    document = json.loads(await response.get_data())
    assert document["status"] == status
    assert document["detail"] == str(error)
    assert document.get("field") == getattr(error, "field", None)


async def test_unwraps_exception_groups() -> None:
    """A nursery in a handler wraps errors, to any depth."""
    error = ExceptionGroup("outer", [ExceptionGroup("inner", [Conflict("busy")])])
    response = await app_raising(error).test_client().get("/api/it")
    assert response.status_code == 409


@pytest.mark.parametrize("error", [KeyError("hunter2"), ExceptionGroup("", [KeyError("hunter2")])])
@pytest.mark.parametrize("path", ["/api/it", "/page"])
async def test_an_unexpected_error_is_a_500_without_details(
    error: Exception, path: str, caplog: pytest.LogCaptureFixture
) -> None:
    """The log has the traceback."""
    response = await app_raising(error).test_client().get(path)
    assert response.status_code == 500
    body = await response.get_data()
    assert b"hunter2" not in body
    assert b"KeyError" not in body
    assert any(record.exc_info for record in caplog.records)
    assert "hunter2" in caplog.text


async def test_errors_of_pages_are_text() -> None:
    """Markup in messages is escaped."""
    client = app_raising(NotFound("there is no <script>")).test_client()
    response = await client.get("/page")
    assert response.status_code == 404
    assert response.mimetype == "text/plain"
    assert b"there is no <script>" in await response.get_data()
    assert (await client.get("/events")).mimetype == "application/problem+json"


async def test_routing_errors_are_problems_too() -> None:
    """For unknown paths and methods, with the valid methods."""
    client = app_raising(NotFound("")).test_client()
    unknown = await client.get("/api/other")
    assert unknown.status_code == 404
    assert unknown.mimetype == "application/problem+json"
    wrong = await client.post("/api/it")
    assert wrong.status_code == 405
    assert wrong.mimetype == "application/problem+json"
    assert set(wrong.headers["Allow"].split(", ")) == {"GET", "HEAD", "OPTIONS"}
    assert (await client.get("/other")).mimetype == "text/plain"


async def test_aborts_keep_their_status() -> None:
    """Those of Werkzeug's HTTP errors."""
    app = QuartTrio("test")
    errors.install(app)

    @app.get("/api/<int:status>")
    async def it(status: int) -> str:
        abort(status)

    for status in (400, 408, 413, 415, 429, 503):
        response = await app.test_client().get(f"/api/{status}")
        assert json.loads(await response.get_data())["status"] == status


async def test_all_errors_for_machines_are_identical(caplog: pytest.LogCaptureFixture) -> None:
    """Byte for byte. The reason is in the log."""
    caplog.set_level(logging.INFO, "provd")
    answers = []
    for reason in ("unknown MAC", "wrong token"):
        response = await app_raising(MachineRefused(reason)).test_client().get("/api/it")
        answers.append((response.status_code, dict(response.headers), await response.get_data()))
        assert f"got nothing: {reason}" in caplog.text
    assert answers[0] == answers[1]
    assert answers[0][0] == 404
    assert answers[0][1]["content-type"] == "text/plain; charset=utf-8"
    assert b"does not change it" in answers[0][2]


async def test_a_problem_has_the_nodes_of_the_rfc() -> None:
    """Title, status and detail, and provd's own. The default title is that of the status."""
    async with QuartTrio("test").app_context():
        response = problem(503, detail="too many", limit=3)
    assert json.loads(await response.get_data()) == {
        "title": "Service Unavailable",
        "status": 503,
        "detail": "too many",
        "limit": 3,
    }

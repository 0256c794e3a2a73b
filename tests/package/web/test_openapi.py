"""The API and its OpenAPI document agree."""

from collections.abc import Mapping
from http import HTTPStatus

import requests
import schemathesis
import trio
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis.strategies import SearchStrategy, binary
from quart import Quart
from schemathesis import Case
from schemathesis.checks import CheckContext
from schemathesis.core.transport import Response
from schemathesis.generation import GenerationMode
from schemathesis.specs.openapi.checks import (
    content_type_conformance,
    response_headers_conformance,
    response_schema_conformance,
    status_code_conformance,
)

from package.web.page_lab import EVIL, Page, get, host_in, html, sighted
from provd.domain.hosts import Mac
from provd.domain.lifecycle import State
from provd.parts import Parts
from provd.store import operations
from provd.web.admin.api_docs import generate_documentation
from provd.web.app import create_app
from provd.web.http import boot_routes, server
from provd.web.http.endpoints import endpoint, routes_of
from provd.web.http.openapi import document
from provd.web.http.request_security import Body

EXAMPLES = 5
"""For each endpoint, twice: valid and invalid requests. They are the same in each run."""


def is_no_bug(context: CheckContext, response: Response, case: Case) -> None:
    """502 is no bug: the cluster does not exist."""
    assert response.status_code != HTTPStatus.INTERNAL_SERVER_ERROR


CHECKS = [
    is_no_bug,
    status_code_conformance,
    content_type_conformance,
    response_schema_conformance,
    response_headers_conformance,
]

NOT_SENT = {
    "/events": "It does not end.",
    "/api/images/downloads": "It contacts any URL.",
    "/api/cluster/connection": "It contacts any address.",
    "/api/cluster/connection/fingerprint": "It contacts any address.",
    "/api/fresh-system/fingerprint": "It contacts any address.",
    "/api/fresh-system/join": "It contacts any address.",
    "/healthz": "No request is invalid.",
    "/api/hosts/{host_id}/power": "It sends packets to the network.",
}

MAC = "52:54:00:00:00:07"
BODIES = {
    "/api/hosts": {"mac": MAC, "server_type": "compute"},
    "/api/hosts/apply": {"hosts": [{"mac": MAC, "server_type": "mirror"}]},
    "/api/hosts/{host_id}/protection": {"reason": "it has the photos"},
    "/api/images/uploads": {"name": "pve.iso", "size": 1_000_000},
    "/api/logins": {"name": "anna@laptop"},
    "/api/settings/root-password": {"password": "correct horse"},
    "/api/tokens": {"name": "ci"},
}
"""Valid ones where random texts are not."""

schemathesis.openapi.media_type(Body.CHUNK, binary(max_size=100))


async def test_every_endpoint_is_documented(parts: Parts) -> None:
    app = create_app(parts)
    missing = [rule.rule for rule, _, signature in routes_of(app) if signature is None or not signature.doc]
    assert not missing, (
        f"Add @endpoint, types and a docstring to the function of {', '.join(missing)}, "
        "as in the example in provd/web/http/endpoints.py."
    )
    ids = [
        operation["operationId"]
        for path in document(app, "1")["paths"].values()
        for operation in path.values()
    ]
    assert len(ids) == len(set(ids)), "Two endpoints have functions with the same name."


async def test_page_describes_all_endpoints_and_types(parts: Parts) -> None:
    page = Page(await html(parts, "/api/docs"))
    openapi = await (await get(parts, "/api/openapi.json")).get_json()
    endpoints = {
        operation["operationId"] for path in openapi["paths"].values() for operation in path.values()
    }
    types = {f"type-{name}" for name in openapi["components"]["schemas"]}
    assert endpoints | types <= set(page.all("id"))
    links = {link.removeprefix("#") for link in page.all("href") if link.startswith("#")}
    assert links <= set(page.all("id"))


async def test_only_requests_have_enums_that_can_grow(parts: Parts) -> None:
    schemas = document(create_app(parts), "1")["components"]["schemas"]
    kind = schemas["Operation"]["properties"]["kind"]
    assert "enum" not in kind
    assert "rebuild" in kind["examples"]
    assert "ready" in schemas["Host"]["properties"]["state"]["enum"]
    assert "everything" in str(schemas["RebuildRequest"]["properties"]["restore"])
    assert "examples" not in str(schemas["RebuildRequest"]["properties"]["restore"])


async def test_page_escapes_texts() -> None:
    async def handler() -> None: ...

    handler.__doc__ = f"{EVIL}\n\n{EVIL} `{EVIL}`"
    app = Quart("test")
    app.post("/api/test")(endpoint(handler))
    shown = Page(generate_documentation(app, f"http://{EVIL}").html)
    assert "evil" not in {tag for tag, _ in shown.elements}
    assert shown.text.count("<evil") == 5 + len(boot_routes.PATHS)  # The example of each has the URL.


async def test_requests_get_documented_responses(parts: Parts) -> None:
    """Valid and invalid requests. None of them causes an internal error."""
    host = await host_in(parts, State.INSTALLING)
    [operation] = parts.store.read(operations.active)
    await sighted(parts, Mac.parse("52:54:00:aa:00:01"), "192.0.2.7", "PXE")
    existing = {"host_id": host.id, "operation_id": operation.id, "mac": "52:54:00:aa:00:01"}
    async with trio.open_nursery() as nursery:
        [address] = await nursery.start(server.serve, create_app(parts), [server.listen("127.0.0.1:0")])
        await trio.to_thread.run_sync(send_requests, f"http://127.0.0.1:{address[1]}", existing)
        nursery.cancel_scope.cancel()


def send_requests(url: str, existing: Mapping[str, object]) -> None:
    schema = schemathesis.openapi.from_url(f"{url}/api/openapi.json")
    operations = [found.ok() for found in schema.get_all_operations()]
    with requests.Session() as session:
        # First those that change nothing.
        for operation in sorted(operations, key=lambda operation: operation.method != "get"):
            if operation.path not in NOT_SENT:
                known = {
                    parameter.name: existing[parameter.name]
                    for parameter in operation.path_parameters
                    if parameter.name in existing
                }
                valid: dict[str, object] = {"path_parameters": known} if known else {}
                if operation.method in ("post", "put") and operation.path in BODIES:
                    valid["body"] = BODIES[operation.path]
                send(session, operation.as_strategy(GenerationMode.POSITIVE, **valid))
                send(session, operation.as_strategy(GenerationMode.NEGATIVE))


def send(session: requests.Session, cases: SearchStrategy[Case]) -> None:
    @given(case=cases)
    @settings(
        max_examples=EXAMPLES,
        derandomize=True,
        database=None,
        phases=[Phase.generate],
        suppress_health_check=list(HealthCheck),
    )
    def send_one(case: Case) -> None:
        if isinstance(case.body, dict):
            case.body.pop("onto", None)  # provd would contact that address.
        # The HTTP server answers for these itself. Hypothesis takes names from the modules that are loaded.
        for name in ("Connection", "Content-Length", "Expect", "Host", "Transfer-Encoding", "Upgrade"):
            case.headers.pop(name, None)
        case.call_and_validate(checks=CHECKS, session=session)

    send_one()

"""The inventory client over real HTTP: requests, success, errors and retries."""

import json
import math
import socket
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import h11
import pytest
import trio
import yaml
from attrs import frozen
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from provd.domain.errors import InventoryFailed, RegistrationFailed
from provd.domain.text.secrets import Secret
from provd.inventory.client import InventoryClient
from provd.inventory.requests import OWN_CREATE, Values
from provd.store.retry import retry_delay
from provd.system.http.http_client import open_client
from support.timeouts import TIMEOUT

CONTRACT = Path(__file__).parents[4] / "deploy" / "inventory-openapi.yaml"
TOKEN = Secret("token-which-nobody-may-see")
GONE = (200, 202, 204, 404, 410)
HARDWARE_ID = "4c4c4544-0042-3510-8050-b4c04f564433"
PVE4 = {
    "hardware_id": HARDWARE_ID,
    "hostname": "pve4",
    "ip": "192.168.1.14",
    "mac": "52:54:00:12:34:56",
    "server_type_id": "compute-small",
}


@frozen
class Request:
    method: str
    target: str
    headers: dict[str, str]
    body: bytes

    @property
    def document(self) -> dict[str, Any]:
        document = json.loads(self.body)
        assert isinstance(document, dict)
        return document


@frozen
class Inventory:
    base_url: str
    requests: list[Request]


@asynccontextmanager
async def inventory(
    status: int = 204, body: bytes = b"", headers: tuple[tuple[str, str], ...] = (), raw: bytes | None = None
) -> AsyncIterator[Inventory]:
    """An HTTP server that records requests and sends the same response to all."""
    requests: list[Request] = []

    async def serve(stream: trio.SocketStream) -> None:
        http = h11.Connection(h11.SERVER)
        head = None
        content = b""
        async with stream:
            while not isinstance(event := http.next_event(), h11.EndOfMessage | h11.ConnectionClosed):
                if event is h11.NEED_DATA:
                    http.receive_data(bytes(await stream.receive_some(65536)))
                elif isinstance(event, h11.Request):
                    head = event
                elif isinstance(event, h11.Data):
                    content += event.data
            if head is None:
                return
            fields = {name.decode(): value.decode() for name, value in head.headers}
            requests.append(Request(head.method.decode(), head.target.decode(), fields, content))
            if raw is not None:
                await stream.send_all(raw)
                return
            answer = h11.Response(
                status_code=status,
                reason=b"Because",
                headers=[("Content-Length", str(len(body))), ("Connection", "close"), *headers],
            )
            for part in (answer, h11.Data(data=body), h11.EndOfMessage()):
                await stream.send_all(http.send(part) or b"")

    async with trio.open_nursery() as nursery:
        [listener] = await nursery.start(partial(trio.serve_tcp, serve, 0, host="127.0.0.1"))
        yield Inventory(f"http://127.0.0.1:{listener.socket.getsockname()[1]}/api", requests)
        nursery.cancel_scope.cancel()


async def send_server(
    base_url: str, registration: Values = PVE4, token: Secret | None = TOKEN
) -> RegistrationFailed | None:
    """One attempt. Returns None or the error."""
    failed = None
    with trio.fail_after(TIMEOUT):
        async with open_client(fingerprint="") as client:  # spares loading the system's authorities
            try:
                await InventoryClient(client, base_url, token).register(registration)
            except RegistrationFailed as exc:
                failed = exc
    assert failed is None or isinstance(failed, InventoryFailed)
    assert TOKEN.reveal() not in str(failed)
    return failed


@pytest.mark.parametrize("status", [200, 201, 204])
async def test_success(status: int) -> None:
    """For each successful status. The request matches the OpenAPI description."""
    async with inventory(status) as server:
        assert await send_server(server.base_url) is None
    [request] = server.requests
    assert request.method == "PUT"
    assert request.target == f"/api/servers/{HARDWARE_ID}"
    assert request.headers["authorization"] == f"Bearer {TOKEN.reveal()}"
    assert request.headers["content-type"] == "application/json"
    assert request.body == (
        b'{"hostname": "pve4", "ip": "192.168.1.14", "mac": "52:54:00:12:34:56", '
        b'"server_type_id": "compute-small"}'
    )


def test_the_openapi_description_has_the_same_fields() -> None:
    """And the same path."""
    contract = yaml.safe_load(CONTRACT.read_text())
    server = contract["components"]["schemas"]["Server"]
    assert isinstance(OWN_CREATE.body, dict)
    sent = set(OWN_CREATE.body)
    assert set(server["required"]) == set(server["properties"]) == sent
    assert set(contract["paths"]) == {"/servers/{hardware_id}"}
    methods = contract["paths"]["/servers/{hardware_id}"]
    assert set(methods) == {"put", "delete"}
    assert {"200", "201", "204"} <= set(methods["put"]["responses"])
    assert {*map(str, GONE), "default"} == set(methods["delete"]["responses"])


@pytest.mark.parametrize("token", [None, Secret("")])
async def test_sends_no_empty_token(token: Secret | None) -> None:
    """The inventory can work without authentication."""
    async with inventory() as server:
        assert await send_server(server.base_url + "/", token=token) is None
    assert "authorization" not in server.requests[0].headers
    assert server.requests[0].target.startswith("/api/servers/")


@pytest.mark.parametrize(
    ("status", "permanent"),
    [
        (400, True),
        (401, True),
        (403, True),
        (404, True),
        (409, True),
        (422, True),
        (408, False),
        (429, False),
        (500, False),
        (502, False),
        (503, False),
        (202, False),
        (299, False),
        (304, False),
    ],
)
async def test_which_errors_are_permanent(status: int, permanent: bool) -> None:
    """Only those caused by the request itself."""
    body = b"" if status == 304 else b"line one\n\x1b[31mline two " + TOKEN.reveal().encode()
    async with inventory(status, body) as server:
        failed = await send_server(server.base_url)
    assert failed is not None
    assert failed.permanent is permanent
    assert f"answered {status} Because" in str(failed)
    assert str(failed).isprintable()
    assert status == 304 or "line two ***" in str(failed)


@pytest.mark.parametrize("status", [301, 302, 307, 308])
async def test_redirects_are_not_followed(status: int) -> None:
    """The error has the target, which never receives the token."""
    async with inventory() as other, inventory(status, headers=(("Location", other.base_url),)) as server:
        failed = await send_server(server.base_url)
    assert other.requests == []
    assert failed is not None
    assert not failed.permanent
    assert f"{status} Because (not followed) {other.base_url}" in str(failed)


@pytest.mark.parametrize(
    "raw",
    [b"", b"\x00\xff" * 50, b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nab", b"HTTP/1.1 99999 No\r\n\r\n"],
)
async def test_retries_after_invalid_responses(raw: bytes) -> None:
    """They can come from a proxy."""
    async with inventory(raw=raw) as server:
        failed = await send_server(server.base_url)
    assert failed is not None
    assert not failed.permanent
    assert "cannot be reached: " in str(failed)


async def test_retries_if_the_inventory_is_down() -> None:
    """The error has its address and the reason."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    failed = await send_server(f"http://127.0.0.1:{port}")
    assert failed is not None
    assert not failed.permanent
    assert str(failed) == f"the inventory at http://127.0.0.1:{port} cannot be reached: Connection refused"


@pytest.mark.parametrize("token", ["two words", "line\nbreak", "größe", "\x7f", "a\r\nX-Evil: 1"])
async def test_rejects_a_token_that_is_no_valid_header(token: str) -> None:
    """No request is sent, and the error does not show the token."""
    async with inventory() as server:
        failed = await send_server(server.base_url, token=Secret(token))
    assert server.requests == []
    assert failed is not None
    assert failed.permanent
    assert token not in str(failed)


@pytest.mark.parametrize("base_url", ["http://[", "http://127.0.0.1:99999", "ftp://127.0.0.1", "127.0.0.1"])
async def test_an_invalid_base_url(base_url: str) -> None:
    """The registration fails like for other errors."""
    assert await send_server(base_url) is not None


@pytest.mark.parametrize("hardware_id", ["", ".", "..", "...", " . ", "a\nb", "a\x00", "\ud800", "\u202e"])
async def test_rejects_a_hardware_id_that_is_no_path_segment(hardware_id: str) -> None:
    """No request is sent."""
    async with inventory() as server:
        failed = await send_server(server.base_url, {**PVE4, "hardware_id": hardware_id})
    assert server.requests == []
    assert failed is not None
    assert failed.permanent


@settings(max_examples=50, suppress_health_check=[HealthCheck.too_slow])
@given(
    st.text(min_size=1, max_size=40)
    | st.sampled_from(["../../admin", "a/b?c#d", "%2e%2e", "a%2Fb", "ü", "..;"])
)
async def test_any_hardware_id_is_one_segment(hardware_id: str) -> None:
    """Any other id is rejected."""
    async with inventory() as server:
        failed = await send_server(server.base_url, {**PVE4, "hardware_id": hardware_id})
    if failed is not None:
        assert failed.permanent
        assert server.requests == []
    else:
        *before, last = server.requests[0].target.split("/")
        assert before == ["", "api", "servers"]
        assert unquote(last) == hardware_id
        assert not set(last) & set("?#")


@settings(max_examples=20)
@given(st.text(max_size=20))
async def test_the_body_contains_any_text_unchanged(text: str) -> None:
    """For any characters."""
    async with inventory() as server:
        assert await send_server(server.base_url, {**PVE4, "server_type_id": text}) is None
    assert server.requests[0].document["server_type_id"] == text


def test_delays_double_up_to_15_minutes() -> None:
    """Starting with 5 seconds."""
    assert [retry_delay(n) for n in range(1, 11)] == [5, 10, 20, 40, 80, 160, 320, 640, 900, 900]


@given(st.integers())
def test_any_number_of_attempts_has_a_delay(attempts: int) -> None:
    """It is bounded and never decreases."""
    assert 5 <= retry_delay(attempts) <= retry_delay(attempts + 1) <= 900
    assert math.isfinite(retry_delay(attempts))


# --- taking it back -------------------------------------------------------------------------------


async def delete_server(base_url: str, hardware_id: str = HARDWARE_ID) -> RegistrationFailed | None:
    """One attempt to remove an entry. Returns None or the error."""
    failed = None
    with trio.fail_after(TIMEOUT):
        async with open_client(fingerprint="") as client:
            try:
                await InventoryClient(client, base_url, TOKEN).unregister(hardware_id)
            except RegistrationFailed as exc:
                failed = exc
    assert TOKEN.reveal() not in str(failed)
    return failed


@pytest.mark.parametrize("status", GONE)
async def test_removes_an_entry(status: int) -> None:
    """A missing entry counts as success. The request has the token and no body."""
    async with inventory(status) as server:
        assert await delete_server(server.base_url) is None
    [request] = server.requests
    assert request.method == "DELETE"
    assert request.target == f"/api/servers/{HARDWARE_ID}"
    assert request.headers["authorization"] == f"Bearer {TOKEN.reveal()}"
    assert "content-type" not in request.headers
    assert request.body == b""


@pytest.mark.parametrize(
    ("status", "permanent"),
    [
        (400, True),
        (401, True),
        (403, True),
        (405, True),
        (409, True),
        (429, False),
        (500, False),
        (302, False),
    ],
)
async def test_an_inventory_that_rejects_delete(status: int, permanent: bool) -> None:
    """The error has its message."""
    async with inventory(status, b"because of " + TOKEN.reveal().encode()) as server:
        failed = await delete_server(server.base_url)
    assert failed is not None
    assert failed.permanent is permanent
    assert f"answered {status} Because because of ***" in str(failed)


async def test_retries_the_removal_if_the_inventory_is_down() -> None:
    """The error is not permanent."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    failed = await delete_server(f"http://127.0.0.1:{port}")
    assert failed is not None
    assert not failed.permanent


@pytest.mark.parametrize("hardware_id", ["", ".", "..", "a\nb"])
async def test_never_deletes_another_path(hardware_id: str) -> None:
    """An id that is no path segment is rejected, so that the collection itself is never deleted."""
    async with inventory() as server:
        failed = await delete_server(server.base_url, hardware_id)
    assert server.requests == []
    assert failed is not None
    assert failed.permanent


async def test_escapes_the_hardware_id() -> None:
    """Slashes and question marks are part of the id."""
    async with inventory() as server:
        assert await delete_server(server.base_url, "a/../b?c#d") is None
    assert server.requests[0].target == "/api/servers/a%2F..%2Fb%3Fc%23d"


async def test_a_refusal_has_the_request_and_the_reply() -> None:
    reply = json.dumps({f"field_{number}": ["This field is required."] for number in range(10)})
    async with inventory(422, reply.encode()) as server:
        failed = await send_server(server.base_url)
    [request] = server.requests
    assert f"answered 422 Because {reply}" in str(failed)
    assert f"with a token, was: PUT {request.target} {request.body.decode()}" in str(failed)

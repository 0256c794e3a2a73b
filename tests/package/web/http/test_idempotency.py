"""POST requests with an `Idempotency-Key` are executed once."""

from typing import Any

import trio
from quart import Response, g
from quart_trio import QuartTrio

from package.web.page_lab import register
from provd.parts import Parts
from provd.store.database import open_store
from provd.web.app import create_app
from provd.web.http.idempotency import IdempotencyKeys, digest
from support.timeouts import TIMEOUT

HOST = {"mac": "52:54:00:00:00:01", "server_type": "compute"}
KEY = "c0ffee"


async def post(app: QuartTrio, path: str, body: object, key: str = KEY) -> Response:
    return await app.test_client().post(path, json=body, headers={"Idempotency-Key": key})


async def read(response: Response) -> tuple[int, Any]:
    return response.status_code, await response.get_json()


async def test_repeated_request_gets_the_same_response(parts: Parts) -> None:
    """Also if it arrives while the first one is executed. Another request cannot use its key."""
    app = create_app(parts)
    responses = []

    async def send() -> None:
        responses.append(await post(app, "/api/hosts", HOST))

    async with trio.open_nursery() as nursery:
        for _ in range(3):
            nursery.start_soon(send)
    found = [await read(response) for response in responses]
    assert found[0][0] == 201
    assert found == [found[0]] * 3
    assert [response.headers["Location"] for response in responses] == ["/api/hosts/1"] * 3
    assert sum("Idempotent-Replayed" in response.headers for response in responses) == 2
    other = await read(await post(app, "/api/hosts", {**HOST, "mac": "52:54:00:00:00:02"}))
    assert other[0] == 422
    assert other[1]["field"] == "Idempotency-Key"


async def test_failed_request_can_be_repeated(parts: Parts) -> None:
    """It has changed nothing, so the same request may succeed later."""
    app = create_app(parts)
    other = await register(parts, "pve1", 2)
    assert (await post(app, "/api/hosts", {**HOST, "hostname": "pve1"})).status_code == 409
    await parts.provisioning.registry.remove(other.id, "a test")
    assert (await post(app, "/api/hosts", {**HOST, "hostname": "pve1"})).status_code == 201


async def test_request_from_before_a_restart_is_refused(parts: Parts) -> None:
    """Its response is lost, but a second execution could erase a disk."""
    assert (await post(create_app(parts), "/api/sign-in-links", {})).status_code == 201
    status, problem = await read(await post(create_app(parts), "/api/sign-in-links", {}))
    assert status == 409
    assert "received this request before" in problem["detail"]


async def test_the_database_has_no_plain_hash_of_a_request(parts: Parts) -> None:
    """That of an older provd is deleted at the next start, and its key still prevents a second execution."""
    path = "/api/sign-in-links"
    plain = digest("POST", f"{path}?", b"{}".hex())

    def is_stored() -> bool:
        return any(plain.encode() in file.read_bytes() for file in parts.store.path.parent.glob("provd*.db*"))

    assert (await post(create_app(parts), path, {})).status_code == 201
    assert not is_stored()
    await parts.store.write(lambda db: db.execute("UPDATE idempotency_keys SET request = ?", (plain,)))
    assert is_stored()
    with open_store(parts.store.path):
        assert not is_stored()
    assert (await post(create_app(parts), path, {})).status_code == 409


async def test_request_continues_after_its_client_has_gone(parts: Parts) -> None:
    """The client gets the response when it sends the request again."""
    started = trio.Event()
    client_gone = trio.Event()
    executed = 0

    async def work() -> Response:
        nonlocal executed
        started.set()
        await client_gone.wait()
        await trio.lowlevel.checkpoint()  # ends here if it is cancelled
        executed += 1
        return Response(b"done")

    view = IdempotencyKeys(parts.store, parts.seal).once(work)
    request = create_app(parts).test_request_context("/", method="POST", headers={"Idempotency-Key": KEY})
    async with request:
        g.actor = "a test"
        with trio.fail_after(TIMEOUT):
            async with trio.open_nursery() as nursery:
                nursery.start_soon(view)
                await started.wait()
                nursery.cancel_scope.cancel()
                client_gone.set()
        response = await view()
    assert await response.get_data() == b"done"
    assert executed == 1

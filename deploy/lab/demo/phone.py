"""The owner's notification target. It writes what it gets into the log of the lab."""

from collections.abc import Callable
from typing import Any

from hypercorn.config import Config
from hypercorn.trio import serve


async def listen(port: int, say: Callable[[str], None]) -> None:
    """Serve until cancelled."""

    async def app(scope: Any, receive: Any, send: Any) -> None:
        while scope["type"] == "lifespan":
            await send({"type": f"{(await receive())['type']}.complete"})
        body = b""
        has_more = True
        while has_more:
            part = await receive()
            body = body + part.get("body", b"")
            has_more = part.get("more_body", False)
        say(f"the owner's phone got {body.decode(errors='replace')}")
        await send({"type": "http.response.start", "status": 204, "headers": []})
        await send({"type": "http.response.body", "body": b""})

    config = Config()
    config.bind = [f"127.0.0.1:{port}"]
    config.errorlog = config.accesslog = None
    await serve(app, config)

"""Smart plugs for simulated machines: `GET /MAC/on`, `/MAC/off` and `/MAC/state`."""

from collections.abc import Callable, Mapping
from typing import Any

import trio
from hypercorn.config import Config
from hypercorn.trio import serve

from deploy.lab.machine.machine import Machine, Phase


def driver(port: int, mac: str) -> dict[str, str]:
    """The power driver of a host, for its options."""
    urls = {action: f"http://127.0.0.1:{port}/{mac}/{action}" for action in ("on", "off", "state")}
    return {"driver": "http", **urls, "is_on": "power=1", "is_off": "power=0"}


async def serve_plugs(
    machines: Mapping[str, Machine],
    power_on: Callable[[Machine], None],
    port: int,
    *,
    task_status: trio.TaskStatus[list[str]] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve until cancelled. `machines` are those with a plug, by MAC address."""

    async def app(scope: Any, receive: Any, send: Any) -> None:
        while scope["type"] == "lifespan":
            await send({"type": f"{(await receive())['type']}.complete"})
        mac, _, action = scope["path"].removeprefix("/").partition("/")
        machine = machines.get(mac)
        if machine is not None and action == "on":
            power_on(machine)
        elif machine is not None and action == "off":
            machine.power_off()
            await machine.wait_phase(Phase.OFF)
        body = f"power={int(machine.phase is not Phase.OFF)}" if machine is not None else "no such plug"
        await send({"type": "http.response.start", "status": 200 if machine else 404, "headers": []})
        await send({"type": "http.response.body", "body": body.encode()})

    config = Config()
    config.bind = [f"127.0.0.1:{port}"]
    config.errorlog = config.accesslog = None
    await serve(app, config, task_status=task_status)

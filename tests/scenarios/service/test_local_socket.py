"""provd's Unix socket: who can use it, and who is in the history."""

import getpass
import os
import stat

import httpx
import pytest

from provd.system.http.local_socket import NAME
from support.daemon.world import World
from support.timeouts import TIMEOUT

pytestmark = pytest.mark.real


async def test_local_users_need_no_token(world: World) -> None:
    """They are admins under their own names. Only root can name the user behind sudo."""
    await world.start()
    path = world.lab.directory / "run" / NAME
    assert stat.S_IMODE(path.stat().st_mode) == 0o660
    transport = httpx.AsyncHTTPTransport(uds=str(path))
    async with httpx.AsyncClient(transport=transport, base_url="http://localhost", timeout=TIMEOUT) as client:
        body = {"mac": "02:00:00:00:09:09", "server_type": "nuc"}
        assert (await client.post("/api/hosts", json=body)).status_code == 201
        assert (await client.get("/api/tokens")).status_code == 200
        await client.put("/api/hosts/1/protection", json={"reason": "x"}, headers={"Sudo-User": "anna"})
    [protected, registered] = (await world.call("GET", "/api/activity?host_id=1"))["activity"]
    user = getpass.getuser()
    assert f"registered by {user}: " in registered["message"]
    assert ("by anna with sudo: x" if os.geteuid() == 0 else f"by {user}: x") in protected["message"]
    await world.stop()
    assert not path.exists()

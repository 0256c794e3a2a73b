"""Fetches the boot script of a host."""

from support.daemon.world import Json, World


async def script_of(world: World, host: Json) -> str:
    """The boot script that iPXE would get now."""
    response = await world.request_script(host["mac"])
    assert response.status_code == 200
    return response.text

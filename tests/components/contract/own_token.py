"""The API as provd's own token sees it."""

from provd.proxmox.api.client import ApiClient
from provd.proxmox.credentials import commands

PROVD = "provd-contract@pve"


async def with_token(pve, scratch):
    """A client with a token as provd creates it."""
    node = pve.nodes[0]
    token = commands.parse_token(await node.output(commands.add_token_command(PROVD, None)))
    scratch.afterwards(node.run, commands.remove_user_command(PROVD))
    api = ApiClient(pve.api.name, pve.api.client)
    await api.use_token(token)
    return api

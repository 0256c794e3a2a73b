"""The ticket with which provd reads a cluster while it cannot renew its token."""

from provd.proxmox.api.client import ApiClient
from provd.proxmox.credentials import commands
from provd.proxmox.read.cluster.survey import survey


async def test_a_ticket_from_the_shell_reads_the_cluster_and_changes_nothing(pve, scratch):
    node = pve.nodes[0]
    user = "provd-contract@pve"
    token = commands.parse_token(await node.output(commands.add_token_command(user, None)))
    scratch.afterwards(node.run, commands.remove_user_command(user))
    ticket = commands.parse_ticket(await node.output(commands.ticket_command(user)))
    api = ApiClient(pve.api.name, pve.api.client)
    assert await api.use_fallback_ticket(token, ticket)
    assert (await survey(api)).ha_services is not None
    assert (await api.send("DELETE", f"/access/users/{user}")).status_code == 401

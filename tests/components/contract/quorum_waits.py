"""Reads the votes of a cluster, and waits for them to change."""

from components.contract.scratch import until
from provd.cluster.ok_to_stop.replies import parse_votes, votes_command

HA_IDLE_SECONDS = 20 * 60
"""HA keeps its watchdogs for a quarter of an hour after its last service."""


async def votes(node):
    return parse_votes(await node.run(votes_command()))


async def until_spare(pve, spare):
    async def is_there():
        is_quorate = (await pve.api.status()).quorate
        return ((await votes(pve.nodes[0])).spare, is_quorate) == (spare, spare >= 0)

    await until(is_there)

"""Removes a node from HA groups (pve-ha-manager 4.0) and rules (5.0)."""

from collections.abc import Awaitable, Callable

from provd.domain.cluster.cluster import HaRule
from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import read_response
from provd.proxmox.ssh.shell import shell


async def forget_node(
    api: ApiClient, rule: HaRule, node: str, run: Callable[[str], Awaitable[object]] | None
) -> str:
    """Remove `node` from the rule, or delete a rule without other nodes. Returns a description.

    `run` runs a command on a node. Without it, the API is used, which needs the privilege Sys.Console.
    """
    path = f"/cluster/ha/{rule.kind}s/{rule.id}"
    remaining = rule.written_without(node)
    form = {"nodes": remaining} | ({"type": "node-affinity"} if rule.kind == "rule" else {})
    try:
        if run is None:
            response = await api.send("PUT", path, form) if remaining else await api.send("DELETE", path)
            read_response(response, f"{api.name}{path}")
        elif remaining:
            options = (word for key, value in form.items() for word in (f"--{key}", value))
            await run(shell('pvesh set "$@"', path, *options))
        else:
            await run(shell('pvesh delete "$1"', path))
    except ClusterFailed as exc:
        raise ClusterFailed(f"the HA {rule.kind} {rule.id} still names {node}: {exc}") from exc
    done = "no longer names it" if remaining else "was removed, because it named no other node"
    return f"the HA {rule.kind} {rule.id} (nodes: {rule.written}) {done}"

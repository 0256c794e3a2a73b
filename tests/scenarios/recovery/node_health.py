"""Waits for the health of the nodes."""


async def health(world, *, look=True):
    if look:
        await world.call("POST", "/api/cluster")
    found = await world.call("GET", "/api/health")
    return {node["node"]: node for node in found["nodes"]}, {
        alert["name"]: alert for alert in found["attention"]
    }

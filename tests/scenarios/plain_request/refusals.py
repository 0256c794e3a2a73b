"""Reads why provd refuses a plain rebuild."""


async def refusal(world, host):
    """Return the message and the advice of each check that blocks, by its name."""
    problem = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {}, expect=409)
    return {check["name"]: f"{check['message']} {check['advice']}" for check in problem["checks"]}

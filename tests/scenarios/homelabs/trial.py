"""One homelab from Connect to the return of its guests."""

from pathlib import Path

from attrs import evolve

from scenarios.homelabs.builder import build
from scenarios.homelabs.generator import Homelab
from scenarios.homelabs.judge import Judge, doubles
from scenarios.homelabs.owner import DeadEnd, Owner
from scenarios.homelabs.precautions import close_gaps


async def findings_in(directory: Path, home: Homelab) -> list[str]:
    """Empty: the forecast was right, and nothing was harmed. It prints all that happens."""
    print(home)
    found: list[str] = []
    async with build(directory, home) as site:
        owner = Owner(site)
        try:
            await _live_through(owner, found)
        except DeadEnd as end:
            found.append(f"dead end: {end}")
    return [*dict.fromkeys(found), *(f"dead end: {failure}" for failure in owner.failures)]


async def _live_through(owner: Owner, found: list[str]) -> None:
    site = owner.site
    home = owner.site.home
    cluster = owner.world.cluster
    await owner.connect()
    forecast = await owner.forecast()
    if home.prepares:
        forecast = await close_gaps(owner, forecast)
        found += [f"open gap: {gap['message']}" for gap in forecast["gaps"] if gap["commands"]]
    [node] = forecast["nodes"]
    if node["problem"]:
        raise DeadEnd(f"no forecast: {node['problem']}")
    [guests] = (scenario["guests"] for scenario in node["scenarios"] if scenario["failure"] == home.failure)
    if home.loses_provd:
        await owner.keep_copy_of_provd()

    site.work()
    before = cluster.read()
    await site.kill()
    judge = evolve(Judge.at_death(before, cluster.read(), site.writes, guests), home=home)
    found += [*judge.false_forecasts(home.victim), *judge.older_sources()]
    await owner.world.nursery.start(site.run_ha)

    if home.loses_provd:
        await owner.get_provd_back()
    if rescued := {guest["vmid"] for guest in guests if guest["way"] == "rescue"}:
        await owner.rescue(rescued)
    found += judge.broken_promises(cluster.read(), after_rescue=True)
    for step in (owner.replace, owner.tend_guests, owner.bring_guests_home):
        found += doubles(cluster.read(), cluster.pve)
        await step()
    state = cluster.read()
    found += [*doubles(state, cluster.pve), *judge.harm(state), *judge.broken_promises(state)]
    if not state.quorate or {name for name, node in state.nodes.items() if node.online} != set(home.nodes):
        found.append("dead end: the cluster is not whole")
    if home.prepares:
        found += judge.losses(state)

"""A case whose first node has died."""

from contextlib import asynccontextmanager

from scenarios.cases.building import build_case, without_cds
from scenarios.cases.terminal import Terminal
from scenarios.homelabs.judge import Judge, doubles


@asynccontextmanager
async def after_death(tmp_path, case, *, loses_disk=True):
    """At the end, no data is lost that the forecast has promised."""
    async with build_case(tmp_path / "lab", case) as site:
        terminal = Terminal(site)
        cluster = site.world.cluster
        await terminal.connect()
        forecast = await terminal.read(f"recovery check {case.dies}")
        before = without_cds(cluster.read())
        await (site.kill() if loses_disk else site.world.power_off(site.machines[case.dies]))
        promises = forecast["nodes"][0]["scenarios"][0]["guests"]
        judge = Judge.at_death(before, cluster.read(), site.writes, promises)
        if loses_disk:
            site.world.nursery.start_soon(terminal.boot_when_asked, site.machines[case.dies])
        yield terminal
        state = without_cds(cluster.read())
        assert [*doubles(state, cluster.pve), *judge.harm(state), *judge.broken_promises(state)] == []

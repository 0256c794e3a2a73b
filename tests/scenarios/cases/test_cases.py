"""Runs each YAML file of this folder: a small homelab, with the right result at its top."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from deploy.lab.cluster.guests import ha
from deploy.lab.cluster.state import ClusterState
from scenarios.cases.building import build_case, without_cds
from scenarios.cases.case_file import Case, read_case
from scenarios.cases.running_guests import running
from scenarios.cases.terminal import Terminal
from scenarios.homelabs.builder import Site
from scenarios.homelabs.data import places
from scenarios.homelabs.judge import PROMISING, Judge, doubles
from scenarios.homelabs.owner import Owner


@pytest.mark.parametrize("file", sorted(Path(__file__).parent.glob("*.yaml")), ids=lambda file: file.stem)
async def test_the_case_has_the_right_result(tmp_path, file):
    case = read_case(file)
    async with build_case(tmp_path, case) as site:
        terminal = Terminal(site)
        await terminal.connect()
        status, output = await terminal.run("recovery check")
        forecast = await terminal.read("recovery check --last")
        assert not any(node["problem"] for node in forecast["nodes"])
        assert list(case.right.forecast.mismatches(output)) == []
        assert status == 0 or not case.right.forecast.green
        for step in case.steps:
            status, output = await terminal.take_step(step, case.new_machine.get("cards", ()))
            assert status in (step.status or [status])
            assert list(step.mismatches(output)) == []
        if case.dies:
            [scenarios] = (node["scenarios"] for node in forecast["nodes"] if node["node"] == case.dies)
            [guests] = (row["guests"] for row in scenarios if row["failure"] == site.home.failure)
            await recover(case, terminal, guests)


async def recover(case: Case, terminal: Terminal, promises: list[dict]) -> None:
    site = terminal.site
    cluster = terminal.site.world.cluster
    before = without_cds(cluster.read())
    mounted = await data_mounts(site)
    assert len(mounted) == len(case.nodes[case.dies].disks)
    await site.kill()
    judge = Judge.at_death(before, cluster.read(), site.writes, promises)
    assert list(judge.false_forecasts(case.dies)) == []
    with cluster.edit() as state:
        if state.quorate:
            ha.recover(state, case.dies)
    if has_rescue := any(guest["way"] == "rescue" for guest in promises):
        await terminal.rescue()
    assert running(cluster.read()) >= set(case.right.rescued)

    lost = [guest["vmid"] for guest in promises if guest["way"] == "none"]
    await terminal.replace(lost, takes_all_offers=case.takes_all_offers)
    await terminal.tend_guests(running(before))
    if has_rescue:
        await terminal.bring_guests_home()
    assert await terminal.unfinished_after_repair() == []

    state = without_cds(cluster.read())
    assert [*doubles(state, cluster.pve), *judge.harm(state), *judge.broken_promises(state)] == []
    assert list(lost_lines(before, state, promises)) == []
    assert await data_mounts(site) == mounted
    assert state.quorate is True
    assert site.world.node_states() == dict.fromkeys(case.nodes, True)
    assert list(case.right.recovery.mismatches(" ".join(terminal.outputs))) == []
    assert running(state) >= set(case.right.runs)
    assert {guest.vmid for guest in state.guests if guest.node == case.dies} >= set(case.right.at_home)


def lost_lines(before: ClusterState, after: ClusterState, promises: list[dict]) -> Iterator[str]:
    """Yield each setting that a promised or unaffected guest has lost. `Judge` checks the volumes."""
    unpromised = {guest["vmid"] for guest in promises if guest["way"] not in PROMISING}
    configs = {guest.vmid: guest.config for guest in after.guests}
    for guest in (guest for guest in before.guests if guest.vmid not in unpromised):
        for key, value in guest.config.items():
            if key not in places(guest) and configs[guest.vmid].get(key) != value:
                yield f"{guest.vmid} has lost `{key}: {value}`"


async def data_mounts(site: Site) -> set[str]:
    """Return the mount point and the source of each data disk that the victim has mounted."""
    table = await Owner(site).type_at(site.home.victim, "findmnt -rn -o TARGET,SOURCE,FSTYPE")
    return {row for row in table.splitlines() if row.endswith((" ext4", " zfs")) and not row.startswith("/ ")}

"""A node only leaves with evidence that it can boot from the network, or with the owner's word."""

from functools import partial

from deploy.lab.machine.firmware import DISK
from endtoend.cluster.test_connect import connect, hosts_of, unconnected  # noqa: F401
from endtoend.steps.faults import install
from endtoend.world import patch_daemons


async def test_a_boot_entry_the_word_or_one_network_boot_lets_it_leave(unconnected):  # noqa: F811
    world, machine = unconnected, unconnected.member_machine(2)
    machine.boot_order.put_first(DISK)
    await world.power_on_member(machine)
    await connect(world)
    path = f"/api/hosts/{(await hosts_of(world))['pve2']['id']}/rebuild?dry_run=true"

    async def results(**request):
        checks = (await world.call("POST", path, request))["checks"]
        return [one["result"] for one in checks if one["name"] == "network-boot"]

    assert await results() == []
    (machine.boot_order.directory / "entries").write_text("")
    assert await results() == ["blocked"]
    assert await results(accept_untested=["network-boot"]) == ["warning"]

    await world.power_off(machine)
    machine.boot_order.choose_network_once()
    await world.power_on_member(machine)
    await world.when(
        partial(world.call, "GET", "/api/activity"),
        lambda found: "host.script_fetched" in {one["event"] for one in found["activity"]},
    )
    assert (await results(), machine.wipes()) == ([], 0)


async def test_the_answer_counts_until_a_rebuild_fails(unconnected, tmp_path, monkeypatch):  # noqa: F811
    world, machine = unconnected, unconnected.member_machine(2)
    machine.boot_order.put_first(DISK)
    await world.power_on_member(machine)
    await connect(world)
    (machine.boot_order.directory / "entries").write_text("")
    host = (await hosts_of(world))["pve2"]

    async def results(**request):
        plan = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true", request)
        return [check["result"] for check in plan["checks"] if check["name"] == "network-boot"]

    await results(accept_untested=["network-boot"])
    assert await results() == ["blocked"]
    cancelled = await world.rebuild(host, accept_untested=["network-boot"])
    await world.call("POST", f"/api/operations/{cancelled['id']}/cancel")

    (faults := tmp_path / "faults").mkdir()
    (faults / "snapshot").write_text("fail before")
    patch_daemons(monkeypatch, install, faults)
    await world.restart_killed()
    assert await results() == ["warning"]
    assert (await world.until_over(await world.rebuild(host)))["outcome"] == "failed"
    assert await results() == ["blocked"]

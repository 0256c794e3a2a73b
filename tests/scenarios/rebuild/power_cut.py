"""Cuts the power of all nodes, and judges from the simulated machines what has not come back."""

import re

import trio

from deploy.lab.machine.machine import Phase
from scenarios.rebuild.failed_boots import NAME

STUCK = (Phase.HANGING, Phase.INSTALLER_SHELL, Phase.OFF)
"""The phases that only the owner can end."""
STEPS_THAT_START = ("bring_back_guests", "start_again")
"""The unfinished steps that list guests because they are off."""


async def cut_power(world, *machines):
    """Return when `machines` and the running nodes have started again. Nobody chooses a boot entry."""
    others = [name for name, node in world.nodes.items() if node.is_on]
    async with trio.open_nursery() as nursery:
        for machine in machines:
            nursery.start_soon(world.power_off, machine)
        for name in others:
            nursery.start_soon(world.node_down, name)
    assert not [guest.vmid for guest in world.cluster.read().guests if guest.status == "running"]
    for name in others:
        await world.node_up(name)
    for machine in machines:
        await switch_on(world, machine)
        await until_booted(world, machine)


async def switch_on(world, machine):
    world.nursery.start_soon(machine.run_until_off)
    await machine.wait_phase(Phase.FIRMWARE)


async def until_booted(world, machine):
    """Return when the machine runs a system, or is stuck."""
    with trio.fail_after(world.time_limit):
        await until_phase(machine, Phase.IDLE, *STUCK)


async def until_phase(machine, *phases):
    async def wait(phase):
        await machine.wait_phase(phase)
        nursery.cancel_scope.cancel()

    async with trio.open_nursery() as nursery:
        for phase in phases:
            nursery.start_soon(wait, phase)


def casualties(world, nodes):
    """Return those of `nodes` that lack quorum, and their guests with `onboot` or HA that are off."""
    state = world.cluster.read()
    with_quorum = {name for name, node in state.nodes.items() if node.online and state.quorate}
    # Only provd takes a service from HA here, so each counts, whatever its state is.
    managed = {service.vmid for service in state.ha_resources}
    wanted = [guest for guest in state.guests if guest.config.get("onboot") == "1" or guest.vmid in managed]
    off = [guest for guest in wanted if guest.node in nodes and guest.status != "running"]
    return sorted(set(nodes) - with_quorum), off


async def unnamed_casualties(world, nodes):
    """Return a sentence for each casualty that no alert names.

    An alert about a node that is down also stands for the guests that this keeps off. An alert about a host
    includes the unfinished steps on the page that it opens. One that names a guest for another reason,
    such as its replication, does not count unless it is urgent.
    """
    down, guests = casualties(world, nodes)
    alerts = (await world.call("GET", "/api/health"))["attention"]
    urgent = " ".join(alert["message"] for alert in alerts if alert["urgent"])
    steps = []
    for host_id in sorted({alert["host_id"] for alert in alerts} - {None}):
        steps += (await world.call("GET", f"/api/hosts/{host_id}/leftovers"))["leftovers"]
    for alert in alerts:
        print((alert["name"], alert["urgent"], alert["message"]))
    about_guests = [alert["message"] for alert in alerts if alert["urgent"] or alert["name"] == "guests"]
    about_guests += [step["message"] for step in steps if step["step"] in STEPS_THAT_START]
    has_hold = any("starts no guest" in step["message"] for step in steps)
    has_quorum_alert = any(alert["name"] == "quorum" for alert in alerts)
    found = [
        f"{name} has no quorum"
        for name in down
        if name not in urgent and not (has_quorum_alert and not world.cluster.read().quorate)
    ]
    for guest in guests:
        is_held = guest.node == NAME and has_hold
        is_named = re.search(rf"\b{guest.vmid}\b", " ".join(about_guests))
        if guest.node not in down and not is_held and not is_named:
            found.append(f"guest {guest.vmid} is off on {guest.node}")
    return found

"""A drawn profile changes, and its node becomes like a new one, with all that the owner has written."""

import base64
import random

import pytest

from deploy.lab.machine.hardware import gpu_node
from scenarios.cluster.connecting import hosts_of
from scenarios.homelabs.seeds import chosen_seeds
from support.daemon.world import open_world

pytestmark = pytest.mark.simulated


def key(name):
    blob = b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + name.encode().ljust(32, b".")
    return f"ssh-ed25519 {base64.b64encode(blob).decode()} {name}"


OWNED = {
    "ssh_keys": [key("laptop"), key("desktop")],
    "kernel_arguments": ["mitigations=off", "pcie_aspm=off", "nosmt", "modprobe.blacklist=radeon,nouveau"],
    "pci_passthrough": ["10de:2684", "10de:22ba"],
}
"""A node has only the values of its present profile."""
KEPT = {
    "dns": ["192.0.2.53"],
    "ntp": ["ntp.lan"],
    "repositories": "no-subscription",
    "network": [
        {"name": "vmbr0", "bridge_ports": ["enp2s0"], "address": "management"},
        {"name": "vmbr1", "bridge_ports": ["enp3s0"]},
    ],
}
KEPT_FILES = (
    "etc/resolv.conf",
    "etc/chrony/chrony.conf",
    "etc/chrony/sources.d/provd.sources",
    "etc/network/interfaces",
    "etc/apt/sources.list.d/provd-no-subscription.sources",
)


def drawn(rng):
    profile = {name: rng.sample(values, rng.randint(1, len(values))) for name, values in OWNED.items()}
    return {name: values for name, values in profile.items() if rng.random() < 0.5}


def written(machine, *but):
    """Return what the running node has of the settings that a profile owns."""

    def lines(path):
        return (machine.root / path).read_text().splitlines() if (machine.root / path).exists() else []

    return {
        "keys": {line for line in lines("root/.ssh/authorized_keys2") if line[:1] != "#"} - {*but},
        "running": {*lines("proc/cmdline")[0].split()} - {*but},
        "configured": {*lines("etc/kernel/cmdline")[0].split()} - {*but},
        "passthrough": lines("etc/modprobe.d/provd-passthrough.conf"),
        "drivers": [file.read_text() for file in sorted(machine.root.glob("sys/bus/pci/devices/*/uevent"))],
    }


async def installed(world, number, profile):
    machine = world.machine(number, hardware=gpu_node(f"02:00:00:00:01:0{number}", f"127.77.1.{number}"))
    host = await world.register(machine, server_type="gpu-node", options={"profile": profile})
    operation = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(operation))["unfinished_steps"] == [], await world.messages(operation)
    return machine, host


@pytest.mark.parametrize("seed", chosen_seeds("1,2"))
async def test_a_node_becomes_like_a_new_one(tmp_path, seed):
    rng = random.Random(seed)
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await world.start()
        machine, host = await installed(world, 1, OWNED | KEPT)
        path = f"/api/hosts/{host['id']}"
        with (machine.root / "root/.ssh/authorized_keys2").open("a") as keys:
            keys.write(f"{key('owner')}\n")
        with (machine.root / "etc/default/grub").open("a") as grub:
            grub.write('GRUB_CMDLINE_LINUX="hugepages=4"\n')
        kept = {name: (machine.root / name).read_text() for name in KEPT_FILES}

        async def take(action):
            ended = await world.until_over(await world.call("POST", f"{path}/{action}", {}, expect=202))
            assert (ended["outcome"], ended["unfinished_steps"]) == ("done", []), await world.messages(ended)

        # The second way rebuilds a node whose kernel still has the removed arguments.
        ways = [("apply-profile", "restart"), ("apply-profile", "rebuild"), ("rebuild",)]
        for actions in rng.sample(ways, 2):
            profile = drawn(rng)
            options = (await world.host(host))["options"] | {"profile": profile}
            await world.call("PATCH", path, {"options": options})
            for action in actions:
                await take(action)
            drift = await world.call("GET", f"{path}/drift")
            assert (drift["differences"], drift["unread"], drift["reboot_for"]) == ([], [], [])
            now = written(machine)
            assert "hugepages=4" in now["running"]
            assert now["keys"] == {key("owner"), *profile.get("ssh_keys", ())}
            assert now["running"] & {*OWNED["kernel_arguments"]} == {*profile.get("kernel_arguments", ())}
            assert {name: (machine.root / name).read_text() for name in KEPT_FILES} == kept

        new, _ = await installed(world, 2, profile)
        assert written(machine, key("owner"), "hugepages=4") == written(new)


async def test_an_imported_node_keeps_its_keys_until_its_profile_has_some(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        machine = world.node_machine(3)
        await world.start()
        await world.power_on_node(machine)
        await world.call("POST", "/api/cluster/import", {})
        host = (await hosts_of(world))["pve3"]
        keys = machine.root / "root/.ssh/authorized_keys2"
        keys.write_text(f"# Profile in provd\n{key('laptop')}\n# End of the profile\n")
        path = f"/api/hosts/{host['id']}"
        for profile, stays in (({"dns": ["192.0.2.53"]}, True), ({"ssh_keys": []}, False)):
            await world.call("PATCH", path, {"options": host["options"] | {"profile": profile}})
            await world.until_over(await world.call("POST", f"{path}/apply-profile", {}, expect=202))
            assert (key("laptop") in keys.read_text()) == stays

"""Whole rebuilds with real HTTP, real SSH and a real database."""

from pathlib import Path

from provd.domain.activity import Event
from provd.domain.lifecycle import REBUILD_STATES
from scenarios.join.joins import assert_nothing_lingers
from support.daemon.world import Json, World, open_world


async def test_a_machine_becomes_a_node(world: World) -> None:
    """It passes all states in order, is erased once, and boots from its local disk from then on."""
    await world.start()
    machine = world.machine()
    host, operation = await world.whole_rebuild(machine)
    assert operation["outcome"] == "done", await world.messages(operation)
    assert host["state"] == "ready"
    assert host["hostname"] == "nuc1"
    assert host["ip"] == machine.ip
    assert host["operation_id"] is None
    assert world.node_states() == {"pve1": True, "nuc1": True}
    states = [line["after"] for line in await world.activity(operation) if line["after"] != line["before"]]
    assert states == [str(state) for state in REBUILD_STATES]
    assert world.rows("SELECT sealed_key, sealed_answer FROM operations") == [(None, None)]
    [image] = (await world.call("GET", "/api/images"))["images"]
    assert image["proven_by"] == operation["id"]
    await assert_nothing_lingers(world, machine)
    await world.power_off(machine)
    await world.power_on_node(machine)
    assert machine.wipes("nvme0n1") == machine.wipes() == 1


PROFILE = {
    "network": [
        {"name": "vmbr0", "address": "management", "bridge_ports": ["enp2s0"], "bridge_vlan_aware": True},
        {"name": "vmbr0.40", "address": "192.0.2.0/24", "corosync_link": True},
    ],
    "repositories": "no-subscription",
    "packages": ["htop"],
    "kernel_arguments": ["pcie_aspm=off"],
    "ntp": ["ntp.lab.example"],
    "dns": ["192.0.2.53"],
    "storage": [{"id": "data", "path": "/var/log", "content": ["backup"]}],
}


async def test_a_profile_is_applied_before_the_join(world: World) -> None:
    """It needs one restart, together with GPU passthrough. The rebuild continues if a step fails."""
    await world.start()
    machine = world.machine()
    profile = {**PROFILE, "packages": ["no-such-package"]}
    host = await world.register(machine, server_type="gpu-node", options={"profile": profile})
    operation = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    assert (await world.host(host))["hostname"] == "gpu1"
    assert "vfio_pci" in (machine.root / "etc/modules-load.d/provd-vfio.conf").read_text()
    cmdline = (machine.root / "proc/cmdline").read_text().split()
    assert {"iommu=pt", "pcie_aspm=off"} <= set(cmdline)
    assert sum("was told to reboot" in line for line in machine.console) == 1

    etc = machine.root / "etc"
    assert "Enabled: no" in (etc / "apt/sources.list.d/pve-enterprise.sources").read_text()
    free = (etc / "apt/sources.list.d/provd-no-subscription.sources").read_text()
    assert "URIs: http://download.proxmox.com/debian/pve" in free
    assert "Components: pve-no-subscription" in free
    assert "iface vmbr0.40 inet static\n\taddress 192.0.2." in (etc / "network/interfaces").read_text()
    assert "nameserver 192.0.2.53" in (etc / "resolv.conf").read_text()
    assert (etc / "chrony/sources.d/provd.sources").read_text() == "server ntp.lab.example iburst\n"
    progress = await world.call("GET", f"/api/operations/{operation['id']}/progress")
    assert {step["title"]: step["outcome"] for step in progress["profile"]} == {
        "network": "done",
        "data disks": "done",
        "DNS servers": "done",
        "time servers": "done",
        "package repositories": "done",
        "packages": "failed",
        "kernel arguments": "done",
        "IOMMU and vfio": "done",
        "storage data": "done",
    }
    [failed] = [step["detail"] for step in progress["profile"] if step["outcome"] == "failed"]
    assert "Unable to locate package no-such-package" in failed


async def test_a_profile_can_be_applied_again(tmp_path: Path) -> None:
    """To a running node, without a restart. This also repeats failed steps."""
    async with open_world(tmp_path, trusted=True) as world:
        await world.start()
        machine = world.machine()
        profile = {"packages": ["no-such-package"], "ntp": ["ntp.lab.example"]}
        host = await world.register(machine, options={"profile": profile})
        operation = await world.rebuild(host)
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
        boots = machine.boots

        profile |= {"packages": ["htop"], "kernel_arguments": ["pcie_aspm=off"]}
        await world.call("PATCH", f"/api/hosts/{host['id']}", {"options": {"profile": profile}})
        again = await world.call("POST", f"/api/hosts/{host['id']}/apply-profile", expect=202)
        assert (await world.until_over(again))["outcome"] == "done", await world.messages(again)
        steps = (await world.call("GET", f"/api/operations/{again['id']}/progress"))["profile"]
        assert {step["title"]: step["outcome"] for step in steps} == dict.fromkeys(
            ("data disks", "time servers", "packages", "kernel arguments"), "done"
        )
        assert [step["detail"] for step in steps[:2]] == ["no change needed"] * 2
        assert "reboot nuc1" in (await world.own_messages(again))[-2]
        assert machine.boots == boots
        assert machine.wipes() == 1
        assert (await world.host(host))["state"] == "ready"


async def test_five_rebuilds_join_one_at_a_time(world: World) -> None:
    """Each join starts after an existing node has confirmed the previous one."""
    await world.start()
    machines = [world.machine(number) for number in range(1, 6)]
    operations: list[Json] = []
    for machine in machines:
        operations.append(await world.rebuild(await world.register(machine)))
        world.power_on(machine)
    for operation in operations:
        over = await world.until_over(operation)
        assert over["outcome"] == "done", await world.messages(operation)
    lines = await world.call("GET", "/api/activity?limit=1000")
    joins = [
        (line["event"], line["host_id"])
        for line in reversed(lines["activity"])
        if line["event"] in (Event.HOST_JOIN_STARTED, Event.JOIN_VERIFIED)
    ]
    begins = joins[::2]
    ends = joins[1::2]
    assert [what for what, _ in begins] == [Event.HOST_JOIN_STARTED] * 5
    assert [what for what, _ in ends] == [Event.JOIN_VERIFIED] * 5
    assert [host for _, host in begins] == [host for _, host in ends]
    assert sum(world.node_states().values()) == 6
    assert world.cluster.read().config_version == 6


async def test_a_lost_webhook_is_only_a_warning(world: World) -> None:
    """The first boot of the new system also proves that the host was installed."""
    await world.start()
    machine = world.machine()
    machine.faults.webhook_lost = True
    host, operation = await world.whole_rebuild(machine)
    assert host["state"] == "ready", await world.messages(operation)
    assert operation["outcome"] == "done", await world.messages(operation)
    assert Event.HOST_INSTALL_REPORTED not in await world.events(operation)
    assert "the installer's report never came" in " ".join(await world.messages(operation))


async def test_repeated_requests_change_nothing(world: World) -> None:
    """If a response is lost, the installer gets the same answer file again. Repeated reports are logged.

    provd ignores a host key that the installer could not read.
    """
    await world.start()
    machine = world.machine()
    machine.faults.answer_response_lost = True
    machine.faults.duplicate_webhook = machine.faults.duplicate_phone_home = True
    machine.faults.unreadable_host_key = True
    host, operation = await world.whole_rebuild(machine)
    assert host["state"] == "ready", await world.messages(operation)
    assert operation["outcome"] == "done", await world.messages(operation)
    assert machine.wipes() == 1
    messages = " ".join(await world.messages(operation))
    assert "the same answer sent once more" in messages
    assert "(state stays " in messages
    assert "2 SSH host keys pinned" in messages


async def test_another_machine_at_the_address_does_not_join(world: World) -> None:
    """provd does not log in if the host keys differ from those that the installer reported."""
    await world.start()
    machine = world.machine()
    machine.faults.wrong_host_keys_in_webhook = True
    host, operation = await world.whole_rebuild(machine)
    assert host["state"] == "failed"
    assert operation["outcome"] == "failed"
    assert "host key" in operation["detail"]
    assert world.node_states() == {"pve1": True}

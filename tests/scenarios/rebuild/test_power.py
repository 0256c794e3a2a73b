"""Rebuilds that switch their machine on."""

from pathlib import Path

from support.bmc.emulators import open_redfish
from support.daemon.world import World


async def test_a_rebuild_starts_the_machine(world: World, tmp_path: Path) -> None:
    """From the network, through its BMC. The BMC's password is not stored in plain text."""
    machine = world.machine()

    class Power:
        on = False

        async def power_on(self) -> None:
            self.on = True
            world.power_on(machine)

    async with open_redfish(tmp_path / "bmc", Power()) as bmc:
        await world.start()
        host = await world.register(machine, options={"power": [bmc.settings]})
        assert "password" not in host["options"]["power"][0]
        operation = await world.rebuild(host)
        assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
        assert bmc.orders == ["boot pxe", "power 1"]
    state = world.lab.directory / "state"
    for file in (world.log, *state.glob("provd.db*")):
        assert bmc.settings["password"].encode() not in file.read_bytes()

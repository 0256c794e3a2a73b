"""A node uses the whole of a larger disk, and keeps the sizes that its owner has changed by hand."""

import re

import pytest
import trio
from attrs import evolve

from deploy.lab.machine.hardware import nuc
from deploy.lab.machine.volumes import GIB, read_volumes, write_volumes
from scenarios.replace.lost_nodes import install
from support.daemon.world import open_world


def disks(number, size):
    return (evolve(nuc(f"02:00:00:00:03:0{number}", "127.0.0.1").disks[0], size=size),)


def sizes(machine):
    """The GiB of root, swap, data and free space."""
    volumes = read_volumes(machine.directory)
    return pytest.approx([volumes[name] for name in ("root", "swap", "data", "free")], abs=1)


async def test_the_added_space_and_a_grown_root_are_usable(tmp_path):
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        await world.start()
        old = world.node_machine(3, disks=disks(3, 256 * 10**9))
        host = await world.register_node(old)
        await world.power_on_node(old)
        path = f"/api/hosts/{host['id']}"
        assert sizes(old) == [69, 8, 141, 16]

        await world.until_over(await world.call("POST", f"{path}/move", {}, expect=202))
        new = world.machine(4, disks=disks(4, 2 * 10**12))
        request = {"mac": new.mac, "serial": new.serial}
        plan = await world.call("POST", f"{path}/replace?dry_run=true", request)
        assert "the system also uses the added space" in str(plan)
        request["cards"] = {new.hardware.nics[0].name: new.mac}
        over = await install(
            world, host, new, await world.call("POST", f"{path}/replace", request, expect=202)
        )
        assert (over["outcome"], over["detail"]) == ("done", "")
        assert sizes(new) == [96, 8, 1710, 16]
        assert "96 GiB for root, 8 GiB for swap, 1741 GiB for the thin pool" in str(
            await world.messages(over)
        )

        by_hand = {"root": (900 * GIB,), "swap": (8 * GIB,), "data": (98 * GIB, GIB), "free": (853 * GIB,)}
        write_volumes(new.directory, by_hand)
        over = await world.until_over(
            await world.call("POST", f"{path}/rebuild", {"restore": "clean"}, expect=202)
        )
        assert over["outcome"] == "done"
        assert sizes(new) == [900, 8, 98, 853]
        [command] = re.findall(r"854 GiB of the .* are unused. To use them, run `(.*)`", over["detail"])
        await trio.run_process([new.root / "usr/local/bin" / command.split()[0], *command.split()[1:]])
        assert read_volumes(new.directory)["data"] > 900

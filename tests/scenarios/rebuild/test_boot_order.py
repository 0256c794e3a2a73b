"""The installer puts its disk first in the UEFI boot order."""

import pytest

from deploy.lab.machine.boot.firmware import DISK, NETWORK


@pytest.mark.parametrize(("first", "no_live_driver"), [(NETWORK, False), (NETWORK, True), (DISK, False)])
async def test_what_was_first_is_first_after_a_rebuild(world, first, no_live_driver):
    await world.start()
    machine = world.machine()
    machine.faults.no_live_driver = no_live_driver
    machine.boot_order.put_first(first)
    operation = await world.rebuild(await world.register_with_disk(machine, cluster="none"))
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    assert machine.boot_order.first == first
    assert "vmlinuz" not in (machine.root / "boot/grub/cmdline").read_text()

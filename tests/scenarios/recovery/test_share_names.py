"""Storages whose settings are not ASCII."""

from attrs import evolve

from scenarios.recovery.dead_nodes import container, died_with, rescue, share


async def test_no_name_of_a_share_blocks_a_rescue(tmp_path):
    storages = (
        share("nas", [100], export="/Öffentlich/Фото"),
        evolve(share("old", [], export="/Öffentlich"), encoding="latin-1"),
        share("odd", [], export="/a\tb\x1b"),
    )
    async with died_with(tmp_path, [container(100)], *storages) as (world, _):
        assert (await world.until_over(await rescue(world, {100: "pve1"})))["outcome"] == "done"

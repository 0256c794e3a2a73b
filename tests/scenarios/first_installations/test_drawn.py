"""A few drawn first installations. PROVD_HOMELABS=1-200 runs more."""

import re

import pytest
from attrs import evolve

from scenarios.first_installations.generator import BY_API, BY_COMMAND, DAY, ROUTER, YEAR, Draw, draw
from scenarios.first_installations.judge import findings, refusal_findings
from scenarios.first_installations.site import FREE_ADDRESS, open_site
from scenarios.homelabs.seeds import chosen_seeds

pytestmark = pytest.mark.simulated

REPORTED = Draw(
    repositories=("no-subscription",),
    second_bridge="used",
    former="guests",
    lease_owner="guest",
    clock=14 * YEAR,
)
"""All that the public reports had at once."""


async def install_and_judge(directory, drawn):
    print(drawn)
    async with open_site(directory, drawn) as site:
        await site.install()
        if drawn.lease_owner:
            assert list(refusal_findings(site)) == []
            await follow_the_advice(site)
        assert list(findings(site)) == []


async def follow_the_advice(site):
    """Give the host a free address. A refused start has changed nothing, and is simply repeated."""
    name = site.host["hostname"]
    address = f"--address {FREE_ADDRESS}/24 --gateway {ROUTER} --dns {ROUTER}"
    if site.result:
        [advised] = re.findall(r"`provd (host edit \S+) --address CIDR --gateway IP --dns IP`", site.said)
        assert advised == f"host edit {name}"
        assert f"Then run `provd host rebuild {name}`" in site.said
    assert (await site.command(f"host edit {name} {address}"))[0] == 0
    await site.world.power_off(site.machine)
    await site.start("rebuild API" if site.result else site.draw.way)
    assert (await site.world.host(site.host))["ip"] == FREE_ADDRESS


@pytest.mark.parametrize("seed", chosen_seeds("4"))
async def test_a_new_node_fits_or_the_reason_is_named(tmp_path, seed):
    await install_and_judge(tmp_path, draw(seed))


@pytest.mark.parametrize("way", [*BY_COMMAND, *BY_API])
async def test_the_reported_faults_on_each_way_in(tmp_path, way):
    await install_and_judge(tmp_path, evolve(REPORTED, way=way, has_key=way != "file"))


async def test_the_address_of_a_node_that_is_off_erases_nothing(tmp_path):
    await install_and_judge(tmp_path, Draw(nodes=4, lease_owner="node", clock=-DAY, has_key=False))


async def test_the_chosen_name_of_a_removed_node_is_planned_with_its_guests(tmp_path):
    await install_and_judge(
        tmp_path, Draw(former="guests", takes_former_name=True, timezones=("Asia/Tokyo",))
    )

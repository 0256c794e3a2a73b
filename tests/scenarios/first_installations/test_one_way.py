"""Each way to install a new machine makes the same plan, and has the same events."""

import pytest
from attrs import evolve

from scenarios.first_installations.generator import CREATE, draw
from scenarios.first_installations.site import open_site
from scenarios.homelabs.seeds import chosen_seeds

pytestmark = pytest.mark.simulated


async def installed(directory, drawn, way):
    """Returns what the plan has said, and what the operation has done."""
    async with open_site(directory, drawn) as site:
        world = site.world
        await site.register()
        await site.inspect()
        inspection = await world.call("GET", f"{site.path}/inspection")
        path, request = {
            "rebuild": (f"{site.path}/rebuild", {}),
            "install": (
                f"{site.path}/install",
                {
                    "inspection": inspection["operation_id"],
                    "hostname": site.host["hostname"],
                    "disks": inspection["proposal"]["disks"],
                    "new_cluster": "home" if drawn.way == CREATE else None,
                },
            ),
            "create": ("/api/cluster/create", {"name": "home", "hosts": [site.host["id"]]}),
        }[way]
        plan = await world.call("POST", f"{path}?dry_run=true", request)
        await site.start_by_api(path, request | plan["as_shown"])
        assert site.result["outcome"] == "done", site.said
        [of_host] = plan.get("hosts", [plan])
        # With an installation, the owner has answered what these are about.
        findings = [check for check in of_host["findings"] if check["name"] not in ("address", "name")]
        shown = {field: of_host[field] for field in ("steps", "effect", "losses")}
        return shown, findings, await world.events(site.result)


@pytest.mark.parametrize("seed", chosen_seeds("4"))
@pytest.mark.parametrize("other", ["rebuild", "create"])
async def test_the_other_ways_do_what_an_installation_does(tmp_path, seed, other):
    drawn = evolve(draw(seed), lease_owner="", way="install API")
    if other == "create":
        drawn = evolve(drawn, way=CREATE, nodes=0, has_key=False, former="", takes_former_name=False)
    elif not drawn.nodes:
        drawn = evolve(drawn, nodes=2)
    assert await installed(tmp_path / "a", drawn, other) == await installed(tmp_path / "b", drawn, "install")

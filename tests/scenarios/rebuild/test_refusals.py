"""Whoever follows the first advice of a refusal loses nothing."""

import json
import re

from scenarios.rebuild.failed_boots import HOST, node_of, observe


async def test_a_script_that_sends_the_advised_fields_keeps_all_guests(tmp_path):
    async with node_of(tmp_path, 3) as node:
        world = node.world
        body = {}
        while (response := await world.client.post(f"{HOST}/rebuild", json=body)).status_code == 409:
            assert not body, "a second refusal"
            detail = response.json()["detail"]
            assert not re.search("`--|“", detail)
            for check in response.json().get("checks", ()):
                if "`" in check["advice"]:
                    assert f"{check['message']} {check['advice'].split()[0]}" in detail
            advised = json.loads("{" + re.findall("To go on, send `(.*?)`", detail)[0] + "}")
            assert "force" not in detail
            body |= advised
        assert body == {"restart_guests": True, "accept_untested": ["replication"]}
        over = await world.until_over(response.raise_for_status().json())
        assert over["outcome"] == "done", over["detail"]
        after = observe(world, node.machine)
        assert after["erasures"] == 1
        assert after["data"] == node.before["data"]
        assert {vmid: guest[:2] for vmid, guest in after["guests"].items()} == {
            vmid: guest[:2] for vmid, guest in node.before["guests"].items()
        }

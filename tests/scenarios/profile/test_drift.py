"""`provd host apply-profile` on several nodes, and a script that fails or prepares a storage."""

import json
from functools import partial

import pytest
import yaml

from support.daemon.command import provd
from support.daemon.world import open_world

pytestmark = pytest.mark.simulated

SCRIPT = """\
#!/bin/sh
echo "the token is hunter2 on $PROVD_HOSTNAME at $PROVD_ADDRESS"
[ "$PROVD_HOSTNAME" != "${PROVD_VAR_BROKEN:-}" ] || exit 32
mkdir -p "$PROVD_ROOT/mnt/data"
"""


async def test_all_stops_at_a_failure_whose_output_only_administrators_see(tmp_path):
    async with open_world(tmp_path, trusted=True) as world:
        await world.start()
        command = partial(provd, "host", "apply-profile", config=world.lab.configuration)
        (world.lab.directory / "scripts").mkdir()
        (world.lab.directory / "scripts/setup.sh").write_text(SCRIPT)
        machines = [world.machine(number) for number in (1, 2, 3)]
        hosts = [(await world.whole_rebuild(machine))[0] for machine in machines]
        storage = {"id": "data", "path": "/mnt/data", "content": ["iso"]}

        async def describe(**variables):
            profile = {"storage": [storage], "script": "setup.sh", "variables": variables}
            for host in hosts:
                await world.call("PATCH", f"/api/hosts/{host['id']}", {"options": {"profile": profile}})

        def nodes_of_storage():
            return [row.nodes for row in world.cluster.read().storages if row.storage == "data"]

        await describe(BROKEN="nuc2")
        assert (await command("--all", "--dry-run")).status == 5
        assert nodes_of_storage() == []
        failed = await command("--all")

        assert (failed.status, nodes_of_storage()) == (1, [["nuc1"]])
        assert "the token is hunter2 on nuc2 at 127.77.1.2" in failed.err
        assert "Stopped at nuc2. Not changed: nuc3" in failed.err
        [operation] = (await world.call("GET", "/api/operations?limit=1"))["operations"]
        token = (await world.call("POST", "/api/tokens", {"name": "ci", "role": "operate"}, expect=201))[
            "token"
        ]
        get = partial(world.client.get, headers={"Authorization": f"Bearer {token}"})
        assert (await get(f"/api/operations/{operation['id']}/script-output")).status_code == 403
        assert "hunter2" in (await world.client.get(f"/ops/{operation['id']}")).text
        for path in ("/ops/{}", "/api/operations/{}/progress", "/api/activity?operation_id={}"):
            assert "hunter2" not in (await get(path.format(operation["id"]))).raise_for_status().text
        assert "hunter2" not in world.log.read_text()
        assert b"hunter2" not in b"".join(file.read_bytes() for file in world.database.parent.glob("*.db*"))

        await describe()
        done = await command("--all", "-o", "json")
        assert [ended["outcome"] for ended in json.loads(done.out)] == ["done"] * 3
        assert nodes_of_storage() == [["nuc1", "nuc2", "nuc3"]]
        assert (await command("--all", "--dry-run")).status == 0

        await world.power_off(machines[2])
        unread = await command("nuc3", "--dry-run")
        assert (unread.status, unread.out.splitlines()[0]) == (1, "nuc3 was not compared completely.")


async def test_what_provd_cannot_know_or_change_is_never_a_success(tmp_path):
    async with open_world(tmp_path, trusted=True) as world:
        await world.start()
        command = partial(provd, "host", "apply-profile", config=world.lab.configuration)
        machine = world.machine()
        host, _ = await world.whole_rebuild(machine)
        file = world.lab.directory / "server-types.yaml"
        types = yaml.safe_load(file.read_text())

        async def with_profile(profile, *arguments, key=host["server_type"]):
            described = types["server_types"][host["server_type"]] | {"profile": profile}
            file.write_text(yaml.safe_dump({"server_types": {key: described}}))
            return await command(*arguments)

        assert (await with_profile({"ntp": ["ntp.lan"]}, "--all", "--dry-run")).status == 5
        for arguments in (["--all"], ["nuc1"], ["nuc1", "--dry-run"]):
            for failed, words in (
                (await with_profile({"ntpp": ["ntp.lan"]}, *arguments), "ntpp"),
                (await with_profile({}, *arguments, key="renamed"), "is no server type"),
            ):
                assert failed.status != 0
                assert words in failed.out + failed.err

        nas = {"id": "nas", "server": "nas.lan", "export": "/a", "content": ["iso"]}
        assert (await with_profile({"storage": [nas]}, "--all")).status == 0
        kept = await with_profile({"storage": [nas | {"export": "/b"}]}, "--all")
        remains = "storage nas is still nfs nas.lan:/a, not nfs nas.lan:/b"
        assert (kept.status, remains in " ".join(kept.err.split())) == (1, True)
        by_api = await world.call("POST", f"/api/hosts/{host['id']}/apply-profile", {}, expect=202)
        assert (await world.until_over(by_api))["outcome"] == "failed"
        [step] = (await world.call("GET", f"/api/hosts/{host['id']}/leftovers"))["leftovers"]
        assert remains in step["message"]

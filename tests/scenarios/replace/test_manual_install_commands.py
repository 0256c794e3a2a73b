"""The commands for a system from a USB stick, followed as the installer sheet gives them."""

import json
import re
from functools import partial

from deploy.lab.cluster.guests.infrastructure_guests import server
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.following_advice import until
from scenarios.replace.lost_nodes import destroy
from scenarios.steps import faults
from support.daemon.command import provd
from support.daemon.world import patch_daemons


async def test_the_sheets_lead_to_a_new_node_and_to_a_replacement(tmp_path, monkeypatch):
    (orders := tmp_path / "faults").mkdir()
    patch_daemons(monkeypatch, faults.install, orders)
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [machine], [host]):
        run = partial(provd, "host", config=world.lab.configuration)
        file = tmp_path / "password"

        def login(manual_install):
            file.write_text(manual_install["password"])
            return "--password-file", str(file), "--yes", "--fingerprint", manual_install["fingerprint"]

        assert "`provd host join --onto ADDRESS`" in (await run("sheet")).out
        manual_install = await world.install_by_hand(new := world.machine(4), "pve4")
        join = partial(run, "join", "--onto", manual_install["address"], "--type", "nuc")
        with world.cluster.edit() as state:
            state.guests.append(server(150, "wiki", "pve1", manual_install["address"]))
        refused = await join(*login(manual_install), "--dry-run")
        assert f"{manual_install['address']} is the address of" in refused.err
        with world.cluster.edit() as state:
            state.guests.pop()
        await provd("cluster", "check", config=world.lab.configuration)

        (orders / "adapt_clock").write_text("fail before")
        assert faults.CAUSE in str(await join(*login(manual_install), "--name", "typo", "--wait"))
        (order := orders / "adapt_clock").write_text("cancel before")
        started = json.loads((await join(*login(manual_install), "-o", "json")).out)
        await until(lambda: not order.exists())
        assert "rebuild" not in (await run("cancel", "pve4", "-y")).err
        assert (await world.until_over(started))["kind"] == "addition"
        for page in (f"/hosts/{started['host_id']}", f"/ops/{started['id']}"):
            text = (await world.client.get(page)).text
            assert 'href="/hosts/join">Add again' in text
            assert 'class="trail"' not in text
        status = await provd("status", config=world.lab.configuration)
        [again] = re.findall(r"`provd host (join [^`]+)`", status.out)
        joined = await run(*again.split(), *login(manual_install), "--wait")
        assert joined.status == 0, joined.err
        assert world.node_states()["pve4"]
        assert not (new.root / "root/.ssh/authorized_keys2").exists()

        await world.call("POST", f"/api/hosts/{host['id']}/snapshots")
        running = await run("replace", "pve2", "--dry-run")
        assert running.status == 3
        assert running.out == ""
        assert "online" in running.err
        await destroy(world, machine)
        mistyped = await run(
            "replace", "pve2", "--onto", new.ip, *login(await world.with_fingerprint(manual_install))
        )
        assert "is the host pve4, not pve2. Check the name and the address" in mistyped.err
        command = ("replace", "pve2", "--onto", machine.ip)
        plan = await run("replace", "pve2", "--dry-run")
        assert " ".join(command) in plan.out
        too_early = await run(*command)
        assert too_early.status == 2
        assert "`provd host sheet pve2`" in too_early.err

        manual_install = await world.install_by_hand(machine, "pve2")
        unconfirmed = await run(*command, "--old-system-is-off", *login(manual_install)[:-2])
        assert unconfirmed.status == 2
        assert manual_install["fingerprint"] in unconfirmed.err
        started = await run(*command, "--old-system-is-off", *login(manual_install), "-o", "json")
        assert started.status == 0, started.err
        assert json.loads(started.out)["kind"] == "replacement"

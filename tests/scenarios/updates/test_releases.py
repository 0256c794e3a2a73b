"""Nodes get their updates with older and newer releases of Proxmox VE and Ceph."""

import re

from deploy.lab.cluster.releases import PROFILES
from deploy.lab.cluster.state import Guest
from deploy.lab.machine.packages import offer_updates
from scenarios.updates.small_clusters import cluster_of, dry_run, run, running
from scenarios.updates.update_results import places
from support.daemon.command import provd


async def test_a_newer_node_restarts_after_the_update_of_the_other_and_despite_old_ceph_keys(tmp_path):
    async with cluster_of(tmp_path, 2, 3) as (world, [_, older], [host, _]):
        (world.cluster.pve / "ceph.conf").touch()
        with world.cluster.edit() as state:
            state.nodes["pve2"].profile = "pve93"
            state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve2", type="lxc")]
            state.ceph_nodes = ["pve2"]
            state.ceph_mutes = ["AUTH_INSECURE_SERVICE_TICKETS"]
            state.ceph_errors = ["AUTH_INSECURE_SERVICE_KEY_TYPE", *state.ceph_mutes]
        (world.cluster.machine_root("pve2") / "var/lib/ceph/mon/ceph-pve2").mkdir(parents=True)
        offer_updates(older.root, [("pve-manager", "9.1.4", PROFILES["pve93"].version)])
        copied = older.root / "etc/apt/sources.list.d/provd-no-subscription.sources"
        copied.write_text("URIs: http://download.proxmox.com/debian/ceph-squid\nSuites: trixie\n")
        before = places(world)
        path = f"/api/hosts/{host['id']}/restart"
        body = {"restart_guests": True}

        _, problems = await dry_run(world, path, body)
        commands = re.findall(r"`provd (.+?)`", problems["guests"]["message"])
        assert commands == ["host update pve3 --no-restart"] * 2, problems["guests"]["message"]
        assert problems["ceph"]["message"].endswith(": AUTH_INSECURE_SERVICE_KEY_TYPE.")

        assert "ceph-squid" in copied.read_text()
        done = await provd(*commands[0].split(), "-y", "--wait", config=world.lab.configuration)
        assert "ceph-squid" not in copied.read_text()
        assert "download.proxmox.com/debian/ceph-squid" in copied.with_name("ceph.sources").read_text()
        assert done.status == 0, done.err
        said = await world.messages(await run(world, path, body))
        assert places(world) == before
        assert running(world) == {100, 101}
        assert [line for line in said if "AUTH_INSECURE" in line] == [
            "Ceph has recovered: HEALTH_ERR; AUTH_INSECURE_SERVICE_KEY_TYPE"
        ]


async def test_a_new_node_of_release_8_gets_the_free_repository(world):
    await world.start()
    machine = world.machine(release="8.4")
    host = await world.register(machine, options={"profile": {"repositories": "no-subscription"}})
    operation = await world.rebuild(host)
    world.power_on(machine)
    over = await world.until_over(operation)
    assert over["outcome"] == "done", await world.messages(over)
    assert world.rows("SELECT * FROM leftovers") == [], await world.messages(over)
    sources = machine.root / "etc/apt/sources.list.d"
    assert (sources / "pve-enterprise.list").read_text().startswith("# deb ")
    assert (
        "bookworm\nComponents: pve-no-subscription" in (sources / "provd-no-subscription.sources").read_text()
    )

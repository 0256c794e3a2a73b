"""provd says whether an offline node may be started, and an owner who follows that advice loses nothing."""

import re
from functools import partial

import pytest
import trio

from deploy.lab.cluster.state import HaResource
from deploy.lab.cluster.storage import contents
from provd.domain.errors import ClusterFailed
from provd.domain.recovery.paused_replication import MAY_STAY_OFF, WITHOUT_PROVD
from provd.proxmox.admin import ClusterAdmin
from scenarios.old_volumes.replicated_lab import DISK, replicated
from support.daemon.command import provd
from support.daemon.world import patch_daemons


async def until_health(lab, condition):
    health = partial(lab.world.call, "GET", "/api/health")
    return str(await lab.world.when(health, lambda found: condition(str(found))))


async def check_that_the_newest_data_outlives_the_start(lab):
    await lab.world.power_on_node(lab.machine)
    lab.run_jobs()
    assert "newest" in [volume.data for volume in contents.owned_by(lab.world.cluster.read(), "pve3", 100)]


async def follow_the_warning(lab):
    warning = await until_health(lab, lambda text: "Starting pve3 discards" in text)
    await lab.provd(re.search("`provd (host rescue .*?)`", warning)[1] + " -y --wait")
    await until_health(lab, lambda text: "pve3 discards" not in text)


async def take_over_without_provd(lab):
    await lab.world.kill()
    lab.write("newest")
    await lab.world.power_off(lab.machine)
    lab.take_over("pve2")


@pytest.mark.simulated
async def test_without_provd_the_advised_removal_of_the_job_keeps_the_newer_data(tmp_path):
    async with replicated(tmp_path) as lab:
        await take_over_without_provd(lab)
        [job] = [job for job in lab.world.cluster.read().replication if job.target == "pve3"]
        assert lab.type(WITHOUT_PROVD.split("`")[3].replace("JOBID", job.id)) == 0
        await lab.world.power_on_node(lab.machine)
        lab.run_jobs()
        lab.migrate("pve3")
        assert contents.read(lab.world.cluster.read(), "pve3", DISK) == "newest"


@pytest.mark.simulated
async def test_the_alert_the_notification_and_the_page_name_the_command_that_keeps_the_data(tmp_path):
    async with replicated(tmp_path) as lab:
        lab.add_to_ha()
        await lab.provd("cluster check")
        await lab.die()
        notification = await lab.until_notified()
        status = await lab.provd("status")
        page = (await lab.world.client.get("/hosts/1")).text
        for text in (notification, " ".join(status.split()), page):
            assert "starting pve3 discards what VM 100" in text
            assert "provd host rescue pve3" in text
            assert "Start pve3" not in text
        assert lab.targets == {"pve1": True, "pve2": True}
        lab.take_over("pve2")
        await follow_the_warning(lab)
        await check_that_the_newest_data_outlives_the_start(lab)


@pytest.mark.simulated
async def test_a_new_job_to_a_node_that_is_off_is_no_reason_to_warn_or_to_rescue(tmp_path):
    async with replicated(tmp_path) as lab:
        lab.migrate("pve2")
        assert lab.type("pvesr delete 100-1") == 0
        assert lab.type("pvesr create-local-job 100-1 pve3") == 0
        await lab.world.power_off(lab.machine)
        assert "Start pve3" in await lab.until_notified()
        await lab.provd("host rescue pve3 --old-system-is-off -y --wait")
        assert lab.targets == {"pve1": True, "pve3": True}


@pytest.mark.simulated
@pytest.mark.parametrize("state", ["migrated", "ignored"])
async def test_a_node_whose_jobs_are_harmless_may_be_started(tmp_path, state):
    async with replicated(tmp_path) as lab:
        await lab.provd("cluster check")
        if state == "migrated":
            lab.migrate("pve2")
        else:
            with lab.world.cluster.edit() as cluster:
                cluster.ha_resources.append(HaResource(sid="vm:100", node="pve3", state=state))
        await lab.world.power_off(lab.machine)
        assert "Start pve3" in await lab.until_notified()
        assert len(lab.targets) == 2


@pytest.mark.simulated
async def test_a_node_that_brings_the_quorum_back_may_be_started(tmp_path):
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        await lab.world.kill()
        await lab.world.node_down("pve1")
        await lab.world.power_off(lab.machine)
        await lab.world.start()
        assert "Leave" not in await until_health(lab, lambda text: "Start pve3" in text)


@pytest.mark.simulated
async def test_a_job_that_has_turned_is_found_without_quorum(tmp_path):
    async with replicated(tmp_path) as lab:
        await take_over_without_provd(lab)
        await lab.world.node_down("pve1")
        await lab.world.start()
        advice = await until_health(lab, lambda text: "Leave pve3 off if VM 100" in text)
        assert "Start pve3" not in advice
        assert "Otherwise you can start pve1" in advice
        refused = await provd("host", "rescue", "pve3", "--dry-run", config=lab.world.lab.configuration)
        assert MAY_STAY_OFF in refused.err
        assert "Leave pve3 off" in await lab.provd("status", status=3)
        await lab.world.node_up("pve1")
        await follow_the_warning(lab)
        await check_that_the_newest_data_outlives_the_start(lab)


@pytest.mark.simulated
async def test_a_warning_stays_when_no_node_answers(tmp_path):
    async with replicated(tmp_path) as lab:
        await take_over_without_provd(lab)
        await lab.world.node_down("pve1")
        await lab.world.start()
        await until_health(lab, lambda text: "Leave pve3 off" in text)
        await lab.world.node_down("pve2")
        await until_health(lab, lambda text: "None of the 3 nodes" in text)
        for text in (await lab.provd("status", status=3), (await lab.world.client.get("/hosts/1")).text):
            assert "Leave pve3 off" in " ".join(text.split())
            assert "Start pve3" not in text


@pytest.mark.simulated
async def test_jobs_that_provd_cannot_check_are_left_to_the_owner(tmp_path, monkeypatch):
    async def fail(_admin, node, _avoid):
        await trio.lowlevel.checkpoint()
        raise ClusterFailed(f"{node} does not answer")

    patch_daemons(monkeypatch, lambda patch: patch.setattr(ClusterAdmin, "jobs_without_run", fail))
    async with replicated(tmp_path) as lab:
        await take_over_without_provd(lab)
        await lab.world.start()
        notification = await lab.until_notified()
        for text in (notification, await lab.provd("status")):
            assert "not checked the replication to pve3" in text
            assert "Start pve3" not in text
        [job] = [job for job in lab.world.cluster.read().replication if job.target == "pve3"]
        assert lab.type(re.search("`(pvesr delete .*?)`", notification)[1].replace("JOBID", job.id)) == 0
        await until_health(lab, lambda text: "not checked the replication" not in text)
        await check_that_the_newest_data_outlives_the_start(lab)


async def test_a_provd_without_a_key_keeps_the_data_once_it_is_connected(tmp_path):
    async with replicated(tmp_path) as lab:
        await take_over_without_provd(lab)
        for key in ("cluster_token_file", "cluster_ssh_key_file"):
            lab.world.configure(lambda document, key=key: document["credentials"].pop(key))
        await lab.world.start()
        await until_health(lab, lambda text: "first run `provd cluster connect`" in text)
        (password := tmp_path / "password").write_text(lab.world.password)
        await lab.provd(f"cluster connect --password-file {password}")
        await follow_the_warning(lab)
        await check_that_the_newest_data_outlives_the_start(lab)

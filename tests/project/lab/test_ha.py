"""HA's failback and its shutdown policies."""

import pytest

from deploy.lab.cluster import HaRule
from deploy.lab.cluster.guests import ha, ha_rounds, ha_shutdown
from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.storage import contents
from project.lab.replicated_vm import DISK, replicated_cluster


def after_failover(directory, **options):
    """VM 100 runs on pve2, and prefers pve1, which is back."""
    state = replicated_cluster(directory, **options).read()
    state.ha_rules.append(HaRule(rule="home", nodes=["pve1:2", "pve2:1"], resources=["vm:100"]))
    state.nodes["pve1"].online = False
    ha.recover(state, "pve1")
    contents.write(state, "pve2", DISK, "new")
    state.nodes["pve1"].online = True
    return state


def test_a_failback_runs_the_job_and_turns_it_around(tmp_path):
    state = after_failover(tmp_path)
    state.guests[0].snapshots = ["before-upgrade"]
    assert ha_rounds.run_round(state, 2) == {}
    assert [volume.data for volume in state.volumes.values()] == ["new", "new"]
    assert state.replication[0].target == "pve2"


def test_a_failback_without_a_job_copies_the_disk_and_frees_the_source(tmp_path):
    state = after_failover(tmp_path)
    state.replication.clear()
    ha_rounds.run_round(state, 2)
    assert sorted(state.volumes) == [f"pve1 {DISK}", "pve1 tank:vm-100-disk-1"]


def test_a_vm_with_snapshots_and_no_job_stays_in_migrate_until_its_failback_is_off(tmp_path):
    state = after_failover(tmp_path)
    state.replication.clear()
    state.guests[0].snapshots = ["before-upgrade"]
    for now in (2, 3):
        ha_rounds.run_round(state, now)
        assert state.ha_resources[0].state == "migrate"
    state.ha_resources[0].failback = False
    ha_rounds.run_round(state, 4)
    assert state.ha_resources[0].state == "started"
    assert state.guests[0].node == "pve2"


@pytest.mark.parametrize(("nofailback", "node"), [(False, "pve1"), (True, "pve2")])
def test_the_group_decides_on_the_failback_in_pve_8(tmp_path, nofailback, node):
    state = after_failover(tmp_path, profile="pve84")
    state.ha_rules[0].nofailback = nofailback
    ha_rounds.run_round(state, 2)
    assert state.guests[0].node == node


@pytest.mark.parametrize("undo", ["--failback 1", "--delete failback"])
def test_ha_manager_sets_the_failback(tmp_path, undo):
    cluster = replicated_cluster(tmp_path)
    for options, expected in (("--failback 0", False), (undo, True)):
        assert run_program(cluster.machine_root("pve1"), "ha-manager", "set", "vm:100", *options.split()) == 0
        assert cluster.read().ha_resources[0].failback is expected


@pytest.mark.parametrize(
    ("policy", "reboot", "meanwhile", "afterwards"),
    [
        ("conditional", False, "pve2", "pve2"),
        ("conditional", True, "pve1", "pve1"),
        ("freeze", False, "pve1", "pve1"),
        ("failover", True, "pve2", "pve2"),
        ("migrate", False, "pve2", "pve1"),
    ],
)
def test_the_shutdown_policy_decides_where_a_service_is(tmp_path, policy, reboot, meanwhile, afterwards):
    state = replicated_cluster(tmp_path).read()
    assert ha_shutdown.before_shutdown(state, "pve1", 2, policy=policy, reboot=reboot)
    state.nodes["pve1"].online = False
    ha.recover(state, "pve1")
    assert state.guests[0].node == meanwhile
    state.nodes["pve1"].online = True
    ha_shutdown.after_boot(state, "pve1")
    ha_rounds.run_round(state, 3)
    assert state.guests[0].node == afterwards
    assert state.guests[0].status == "running"


def test_a_service_that_cannot_migrate_holds_up_the_shutdown(tmp_path):
    state = replicated_cluster(tmp_path).read()
    state.guests[0].config["hostpci0"] = "0000:01:00"
    assert not ha_shutdown.before_shutdown(state, "pve1", 2, policy="migrate")

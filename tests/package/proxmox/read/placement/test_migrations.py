"""What a node says about moving its guests, in the words of qemu-server 9.1 and pve-container 6.1."""

import json
import subprocess
from typing import Any

import pytest
from attrs import evolve

from provd.cluster.drain.placement import MigrationMode, plan
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.migration import Affinity, Capacity, Migration, Migrations, Needs
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.paths import Answers, paths_command
from provd.proxmox.read.placement.affinity import AffinityRow, StatusRow, affinities
from provd.proxmox.read.placement.capacity import RESERVE, parse_capacity
from provd.proxmox.read.placement.migrations import CLUSTER_PATHS, parse_migrations
from provd.proxmox.read.placement.preconditions import preconditions_path

GB = 1 << 30
SPACE = {"type": "storage", "status": "available", "maxdisk": 100 * GB, "disk": 60 * GB}
STORAGES = [
    {"storage": name, "node": node, "plugintype": kind, "shared": shared, **SPACE}
    for name, kind, shared in (("lvm", "lvmthin", 0), ("tank", "zfspool", 0), ("nas", "nfs", 1))
    for node in ("pve1", "pve2", "pve3")
    if (name, node) != ("tank", "pve2")
]


def machine(**changes: Any) -> str:
    """Nodes that are allowed are also in `not_allowed_nodes`."""
    answer = {"running": 1, "allowed_nodes": ["pve1", "pve2"], "not_allowed_nodes": {"pve1": {}, "pve2": {}}}
    return json.dumps({**answer, "local_disks": [], "local_resources": [], **changes})


def disk(volid: str, **more: Any) -> dict[str, Any]:
    return {"volid": volid, "cdrom": 0, "is_cloudinit": 0, "is_vmstate": 0, "size": 8 * GB, **more}


def parsed(
    answer="", config="memory: 512", kind="qemu", *, resources=(), status=(), rules=(), groups=None, jobs=()
):
    guest = Guest(vmid=101, kind=kind, node="pve3", name="db", status="running")
    output = f"""
/cluster/resources {json.dumps([*STORAGES, *resources])}
/cluster/ha/status/current {json.dumps(status)}
/storage [{{"storage": "tank", "pool": "tank/guests"}}]
/cluster/replication {json.dumps(jobs)}
/cluster/ha/rules {json.dumps(rules)}
/cluster/ha/groups {json.dumps(groups)}
/nodes/pve3/{kind}/101/migrate {answer}
"""
    return parse_migrations(Answers.parse(output, "pve3"), [guest], {101: GuestConfig.parse(config)})


def migration(answer: str, kind: str = "qemu") -> Migration:
    [found] = (parsed(answer) if kind == "qemu" else parsed("", answer, kind)).each
    return found


@pytest.mark.parametrize(
    ("answer", "shutdown", "obstacle"),
    [
        (machine(), "", ""),
        (machine(local_resources=["hostpci0"]), "", "it uses hostpci0 of pve3"),
        (machine(local_resources=["hostpci0"], running=0), "", ""),
        (
            machine(local_resources=["hostpci0"], **{"mapped-resource-info": {"hostpci0": {"name": "gpu"}}}),
            "it uses hostpci0",
            "",
        ),
        (machine(**{"mapped-resource-info": {"hostpci0": {"name": "gpu", "live-migration": 1}}}), "", ""),
        (machine(local_resources=["usb0"], **{"mapped-resources": ["usb0"]}), "it uses usb0", ""),
        (machine(local_resources=["virtiofs"]), "it uses virtiofs", ""),
        (
            machine(local_disks=[disk("local:iso/debian.iso", cdrom=1)]),
            "",
            "local:iso/debian.iso is in its",
        ),
        (machine(local_disks=[disk("lvm:vm-101-cloudinit", cdrom=1, is_cloudinit=1)]), "", ""),
        (
            machine(local_disks=[disk("tank:vm-101-disk-0", referenced_in_snapshot={"before": 1})]),
            "tank:vm-101-disk-0 has snapshots",
            "",
        ),
        (
            machine(local_disks=[disk("lvm:vm-101-disk-0", referenced_in_snapshot={"before": 1})]),
            "lvm:vm-101-disk-0 has snapshots",
            "lvm:vm-101-disk-0 has snapshots: delete them if you need no rollback",
        ),
        (machine(local_disks=[disk("lvm:base-100-disk-0/vm-101-disk-0")]), "", "linked clone"),
        (machine(local_disks=[disk("/dev/disk/by-id/usb-WD-0:0")]), "", "it uses the disk /dev/disk/by-id"),
        (machine(local_disks=[disk("local:9999/data.raw")]), "", "belongs to guest 9999"),
        ("VM is locked (backup)", "", "VM is locked (backup)"),
        ("", "", "it is gone"),
    ],
)
def test_virtual_machines(answer: str, shutdown: str, obstacle: str) -> None:
    found = migration(answer)
    assert found.shutdown == shutdown
    assert obstacle in found.obstacle
    assert bool(obstacle) == bool(found.obstacle)


@pytest.mark.parametrize(
    ("lines", "nodes", "obstacle"),
    [
        (["rootfs: nas:101/vm-101-disk-0.raw,size=8G"], {"pve1", "pve2", "pve3"}, ""),
        (["rootfs: tank:subvol-101-disk-0,size=8G"], {"pve1", "pve3"}, ""),
        (["mp0: /mnt/media,mp=/media,shared=1"], {"pve1", "pve2", "pve3"}, ""),
        (["mp0: lvm:vm-206-disk-1,mp=/data"], {"pve1", "pve2", "pve3"}, "belongs to guest 206"),
        (["mp0: nas:206/vm-206-disk-1.raw,mp=/data"], {"pve1", "pve2", "pve3"}, ""),
        (["mp0: /mnt/media,mp=/media"], {"pve1", "pve2", "pve3"}, "it uses /mnt/media of pve3 as mp0"),
        (
            ["rootfs: lvm:vm-101-disk-0,size=8G", "", "[before]"],
            {"pve1", "pve2", "pve3"},
            "snapshots",
        ),
        (["rootfs: lvm:vm-101-disk-0,size=8G", "", "[pve:pending]"], {"pve1", "pve2", "pve3"}, ""),
        (["rootfs: tank:subvol-101-disk-0,size=8G", "", "[before]"], {"pve1", "pve3"}, ""),
    ],
)
def test_containers(lines: list[str], nodes: set[str], obstacle: str) -> None:
    """They always restart."""
    found = migration("\t".join(["arch: amd64", *lines, ""]), "lxc")
    assert found.shutdown == "it is a container"
    assert found.nodes == nodes
    assert obstacle in found.obstacle
    assert bool(obstacle) == bool(found.obstacle)


def test_adds_up_local_volumes():
    lines = "rootfs: lvm:vm-101-disk-0,size=1.5G\tmp0: mp=/x,volume=lvm:vm-101-disk-1,size=512M\t"
    assert migration(lines, "lxc").copied == {"lvm": 2 * GB}


def test_reads_what_a_guest_needs():
    config = (
        "cpu: cputype=host,flags=+aes\tmemory: current=4096\tnet0: virtio=BC:24:11:00:00:02,bridge=vnet1\t"
        "ide2: none,media=cdrom\tscsi0: nas:101/a.raw\thookscript: local:snippets/a.sh\t"
        "cicustom: user=nas:snippets/b.yaml\t\t[old]\tnet1: virtio,bridge=gone\t"
    )
    assert parsed(machine(), config).each[0].needs == Needs(
        memory=4 * GB,
        cpu_type="host",
        bridges={"vnet1"},
        storages={"nas"},
        hook_script="local:snippets/a.sh",
        snippets={"local:snippets/a.sh", "nas:snippets/b.yaml"},
    )
    measured = [{"type": "qemu", "vmid": 101, "mem": GB, "memhost": 2 * GB}]
    assert parsed(machine(), config, resources=measured).each[0].needs.memory == 2 * GB
    assert parsed(machine(running=0), config).each[0].needs.memory == 0


@pytest.mark.parametrize(("lock", "under_way"), [("backup", False), ("migrate", True)])
def test_a_locked_container_stays(lock, under_way):
    found = migration(f"lock: {lock}", "lxc")
    assert found.obstacle == f"it is locked ({lock})"
    assert found.under_way == under_way


def test_reads_ha_groups_and_rules():
    status = [{"node": "pve1"}, {"sid": "vm:101", "node": "pve3", "group": "fast"}]
    groups = [{"group": "fast", "nodes": "pve1:2,pve3", "restricted": 1}]
    rules = [
        {"resources": "vm:101,ct:102", "affinity": "negative"},
        {"resources": "vm:101", "nodes": "pve3", "disable": 1},
    ]
    assert parsed(status=status, rules=rules).services == {101: Affinity(node="pve3", apart={102})}
    assert parsed(status=status, rules=None, groups=groups).services == {
        101: Affinity(node="pve3", priorities={"pve1": 2, "pve3": 0}, strict=True)
    }
    with pytest.raises(ClusterFailed, match="/cluster/ha/rules"):
        parsed(rules=None)


@pytest.mark.parametrize(("strict", "way"), [(True, MigrationMode.STAYS), (False, MigrationMode.MOVES)])
def test_a_negative_rule_excludes_its_nodes(strict, way):
    rule = AffinityRow(resources="vm:100", nodes="pve1", affinity="negative", strict=strict)
    migration = Migration(
        guest=Guest(vmid=100, kind="qemu", node="pve3", name="", status="running"), nodes={"pve1", "pve2"}
    )
    found = Migrations(
        each=[migration],
        room={},
        capacities={"pve1": Capacity(), "pve2": Capacity()},
        services=affinities([StatusRow(sid="vm:100", node="pve3", state="started")], [rule]),
    )
    assert plan(found, ["pve1", "pve2"], by_ha={100})[0].target == "pve2"
    assert plan(found, ["pve1"], by_ha={100})[0].way is way


def test_the_zfs_cache_counts_as_free_memory():
    output = f"Mem:  9 8 7 6 5 {GB}\narc c_min: {GB}\narc size: {8 * GB}\n"
    assert parse_capacity(output, {}).memory == 8 * GB - RESERVE
    assert parse_capacity("interfaces: lo\n", {}) == NoAnswer("it did not report its memory")


def test_pvesh_answers_if_the_perl_modules_fail(tmp_path):
    pvesh = f"case $2 in */migrate) echo '{machine()}';; *) echo '[]';; esac"
    for name, script in {"perl": "exit 2", "pvesh": pvesh}.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    guests = [Guest(vmid=101, kind="qemu", node="pve3", name="", status="running")]
    env = {"PATH": f"{tmp_path}:/usr/bin:/bin"}
    command = paths_command([*CLUSTER_PATHS, *map(preconditions_path, guests)])
    answers = Answers.parse(subprocess.check_output(["sh", "-c", command], env=env, text=True), "pve3")
    [found] = parse_migrations(answers, guests, {101: GuestConfig.parse("cpu: host")}).each
    assert found.nodes == {"pve1", "pve2"}
    assert found.needs.cpu_type == "host"


def test_a_strange_answer() -> None:
    with pytest.raises(ClusterFailed, match="pve3"):
        parse_migrations(Answers.parse("sh: pvesh: not found", "pve3"), [])


def test_a_replicated_guest_moves_live_to_its_replica_and_needs_no_space_there():
    job = {"id": "101-0", "guest": 101, "source": "pve3", "target": "pve1"}
    disks = [disk("tank:vm-101-disk-0", referenced_in_snapshot={"before": 1}), disk("tank:vm-101-disk-1")]
    config = "scsi0: tank:vm-101-disk-0\tscsi1: tank:vm-101-disk-1,replicate=0"
    found = parsed(machine(local_disks=disks), config, jobs=[job])
    found = evolve(found, capacities=dict.fromkeys(("pve1", "pve2"), Capacity(memory=GB)))
    assert found.each[0].copied == {"tank": 8 * GB}
    assert [(placement.way, placement.target) for placement in plan(found, ["pve1", "pve2"])] == [
        (MigrationMode.MOVES, "pve1")
    ]
    assert found.each[0].mirrored == {"tank/guests/vm-101-disk-1"}
    assert plan(found, ["pve2"])[0].reason == "no job replicates it to pve2"
    assert "being removed" in parsed(machine(), jobs=[job | {"remove_job": "full"}]).each[0].obstacle


def test_a_job_turns_around_when_ha_has_recovered_its_guest_on_the_target():
    job = {"id": "101-0", "guest": 101, "source": "pve1", "target": "pve3"}
    assert parsed(machine(), jobs=[job]).each[0].replicas == {"pve1"}


def placed(found, *targets):
    [placement] = plan(evolve(found, capacities=dict.fromkeys(targets, Capacity(memory=GB))), targets)
    return placement


@pytest.mark.parametrize("kind", ["qemu", "lxc"])
@pytest.mark.parametrize(
    ("why", "reason"),
    [
        (
            {"guest-identity-unsupported": {"version": "9.1.4", "required-version": "9.2.33"}},
            "9.2.33, but pve1 has 9.1.4: update pve1 first",
        ),
        ({"guest-identity-unsupported": {"required-version": "9.2.33"}}, "pve1 reports no version"),
        ({"unavailable_storages": ["tank"]}, "devices (tank)"),
        ({"of-a-later-release": ["x"]}, 'refuses pve1 as its target (of-a-later-release: ["x"])'),
        ({"blocking-ha-resources": [{"sid": "vm:7", "cause": "new-rule"}]}, "new-rule"),
        ({"blocking-ha-resources": [{"sid": "vm:7", "cause": "resource-affinity"}]}, None),
        ({"blocking-ha-resources": [{"sid": "vm:101", "cause": "node-affinity"}]}, None),
    ],
)
def test_the_reason_for_a_refused_target_is_passed_on(kind, why, reason):
    answer = machine(allowed_nodes=["pve2"], not_allowed_nodes={"pve1": why})
    found = parsed(
        answer if kind == "qemu" else answer.replace("allowed_", "allowed-").replace("not_", "not-"),
        kind=kind,
    )
    if reason is None:
        assert placed(found, "pve1").target == "pve1"
    else:
        assert reason in placed(found, "pve1").reason
        assert placed(found, "pve1", "pve2").target == "pve2"


@pytest.mark.parametrize(
    ("answer", "way"),
    [
        ("No 'get' handler defined for '/nodes/pve3/lxc/101/migrate'", MigrationMode.RESTARTS),
        ("cluster not ready - no quorum?", MigrationMode.STAYS),
    ],
)
def test_a_container_moves_without_preconditions_only_if_its_release_has_none(answer, way):
    assert placed(parsed(answer, kind="lxc"), "pve1").way is way

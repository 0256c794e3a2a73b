"""The forecast and the plan of a replacement name the room that a restore lacks."""

import pytest
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import NOW
from package.cluster.dead_node.dead_node_lab import lab as after_death
from package.recovery.forecast.forecast_lab import lab as lab
from package.recovery.replace.replacement_facts import dead
from provd.domain.cluster.cluster import Guest
from provd.domain.recovery.forecast.gaps import gaps_of
from provd.recovery.replace.checks import run_replacement_checks

__all__ = ["after_death"]

MOUNT = "mp0: nas:vm-100-disk-0,mp=/data,backup=1,size=4T"
STATUS = [{"active": 1, "avail": 1 << 40}]
SHORTAGE = "mp0, its restore needs up to 4096 GiB on nas, which lacks 3123 GiB"


@pytest.mark.parametrize("nodes", [1, 3])
@pytest.mark.parametrize(
    ("archive", "is_short"), [("ct/100/a", True), ("vzdump-lxc-100-a.tar.zst", False), ("vm/100/a", False)]
)
async def test_the_forecast_names_a_temporary_copy_that_is_needed_and_too_large(
    lab, nodes, archive, is_short
):
    lab.shrink(nodes)
    if archive.startswith("vm"):
        lab.machine(100, "scsi1: nas:vm-100-disk-0,size=4T", "#qmdump#map:scsi1:drive-scsi1:nas:raw:")
    else:
        lab.guest(100, MOUNT)
    volume = f"nas:backup/{archive}"
    lab.backups.append(("nas", "pve3", {"ctime": NOW - 60, "size": 4 << 40, "volid": volume}))
    lab._answer(f"vzdump/extractconfig{volume}", lab.configs[100])
    lab._answer("storagenas", STATUS)
    gaps = [gap for gap in gaps_of([await lab.observe()]) if gap.name == "restore room"]
    assert [(gap.severity, SHORTAGE in gap.message) for gap in gaps] == (
        [("obstacle", True)] if is_short else []
    )


@pytest.mark.parametrize(
    ("zfs", "expected"),
    [
        (f"printf 'tank/subvol-100-disk-0\\t{700 << 30}\\n'", []),
        (f"printf 'tank/subvol-100-disk-0\\t{900 << 30}\\n'", [("obstacle", "lacks up to 152 GiB on")]),
        ("exit 1", [("note", "could not read how large rootfs")]),
    ],
)
async def test_the_forecast_counts_the_files_of_a_container_that_leaves_zfs_uncompressed(lab, zfs, expected):
    lab.storages["tank"]["nodes"] = "pve3"
    listed = Guest(vmid=100, kind="lxc", node="pve3", name="ct100", status="running")
    lab._add(listed, "hostname: ct100\nrootfs: tank:subvol-100-disk-0,size=400G\n")
    lab.back_up(100, "nas", 1)
    lab.nodes["pve3"].program("zfs", f'case "$*" in *logicalreferenced) {zfs};; esac')
    [*_, dead_machine] = (await lab.observe()).scenarios
    found = [effect for effect in dead_machine.obstacles if effect.name == "restore room"]
    assert [effect.severity for effect in found] == [severity for severity, _ in expected]
    assert all(words in effect.message for effect, (_, words) in zip(found, expected, strict=True))


@pytest.mark.parametrize(("status", "words"), [(STATUS, SHORTAGE), ([], "free space is unknown")])
async def test_the_plan_of_a_replacement_warns_with_the_size(after_death, status, words):
    config = f"hostname: files\nrootfs: local-lvm:vm-100-disk-0,size=8G\n{MOUNT}\n"
    after_death.backup(1, config, kind="lxc")
    after_death.answer("storagenas", status)
    report = run_replacement_checks(evolve(dead(), guests=await after_death.recoveries(config, kind="lxc")))
    [check] = (check for check in report.checks if check.name == "restore room")
    assert words in check.message
    assert check.blocks is False

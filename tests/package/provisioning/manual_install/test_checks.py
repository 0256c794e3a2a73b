"""What provd accepts as a new installation."""

from ipaddress import ip_address
from itertools import product
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from package.provisioning.manual_install.installed_systems import FRESH, POOL, target, with_data_disk
from package.provisioning.preflight.networks import PLAIN, facts_of, system
from package.provisioning.preflight.rebuild_facts import GOOD, MAC, seen, with_facts
from package.recovery.replace.replacement_facts import dead, saved_place
from provd.baremetal import protection
from provd.cluster.dead_node.disks import DeadNode
from provd.config.provisioning import SshSection
from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.cluster import Storage
from provd.domain.disks.contents import RUNNING_SYSTEM, ZFS, Content
from provd.domain.errors import CannotInstall, ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import GuestCondition, Place
from provd.domain.guests.infrastructure_guests import InfrastructureRole
from provd.domain.guests.recovery_options import recovery_of
from provd.domain.provisioning.layout import Layout
from provd.host_os.config_backup.browse.diff_versions import with_machine
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.provisioning.manual_install import checks, installer_choices, steps
from provd.provisioning.manual_install.releases import Releases
from provd.provisioning.manual_install.system import read_system
from provd.provisioning.preflight.address_conflicts import AddressConflict
from provd.provisioning.preflight.fact_groups import Restoration
from provd.provisioning.preflight.run import run_checks
from provd.recovery.replace import guest_checks
from provd.recovery.replace.checks import data_disks
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot


def verdict(check):
    return "ok" if check is None else "final" if check.final else check.result


def test_only_the_unfinished_return_of_a_last_node_may_have_a_cluster():
    used = target(uses=["guests (100)"], is_revived=True)
    last = with_facts(GOOD, revives=True)
    resumed = evolve(used, system=evolve(used.system, is_resumed=True))
    assert verdict(checks.check_unused(last, resumed)) == "ok"
    for facts, installed in ((last, used), (GOOD, resumed), (GOOD, evolve(target(), known_as="pve1"))):
        assert verdict(checks.check_unused(facts, installed)) == "final"


@pytest.mark.parametrize(
    ("release", "result"), [((8, 4), "final"), ((9, 0), "warning"), ((9, 2), "ok"), ((10, 0), "blocked")]
)
def test_its_release_is_compared_with_the_cluster(release, result):
    assert verdict(checks.release(GOOD, target(release=release))) == result


@pytest.mark.parametrize(
    ("has", "result"), [("local-lvm", "ok"), ("local-zfs", "blocked"), ("local", "blocked")]
)
def test_a_replaced_node_needs_its_local_storage(has, result):
    facts = seen(facts_of(system(PLAIN)), storages=(Storage(id="local-lvm", kind="lvmthin"),))
    assert verdict(installer_choices.local_storage(facts, target(storages=frozenset({has})))) == result


@pytest.mark.parametrize(
    ("old", "address", "result"),
    [
        (PLAIN, "10.0.0.99", "ok"),
        (PLAIN, "192.168.100.2", "warning"),
        (PLAIN, "fd00::2", "final"),
        ("vmbr0: @, bridge-ports san", "10.0.0.3", "warning"),
        ("lan.40: @", "10.0.0.3", "warning"),
        ("lan.40: @", "192.168.100.2", "blocked"),
    ],
)
def test_its_switch_port_has_to_carry_the_address(old, address, result):
    assert verdict(installer_choices.switch_port(facts_of(system(old)), target(address))) == result


def test_later_rebuilds_take_its_disk_and_keep_the_domain():
    options = evolve(GOOD.host.options, disks=("DEAD1", "DEAD2"), filesystem="zfs", raid="raid1")
    host = target().system.given_to(evolve(GOOD.host, options=options, layout=Layout(domain="home.arpa")))
    assert host.options.disks == ("NEW",)
    assert host.options.filesystem is None
    assert host.options.raid is None
    assert host.layout.filesystem == "ext4"
    assert host.layout.domain == "home.arpa"


@pytest.mark.parametrize("said", ["", "name pve\n", "provd-next-part\n" * 2])
async def test_a_system_that_says_too_little_is_not_fresh(said):
    with pytest.raises(ClusterFailed):
        await read_system(AsyncMock(return_value=Completed(exit_status=0, stdout=said, stderr="")))


def test_a_system_that_has_joined_is_not_to_be_installed_again():
    used = target(uses=["guests (100)"])
    facts = evolve(GOOD, lookup=evolve(GOOD.lookup, survey=GOOD.survey))
    assert (
        "as ready"
        in checks.check_unused(facts, evolve(used, system=evolve(used.system, is_resumed=True))).advice
    )


@pytest.mark.parametrize("found", [evolve(FRESH, uses=["guests (100)"]), ClusterFailed("no answer")])
async def test_the_operation_looks_again_before_it_takes_the_system(monkeypatch, found):
    monkeypatch.setattr(steps, "read_system", AsyncMock(side_effect=[found]))
    monkeypatch.setattr(steps, "manual_install_of", lambda _: target().system)
    with pytest.raises(CannotInstall):
        await steps.TAKE_OVER.do(Mock(host=GOOD.host, app_state=AsyncMock()))


def blockers(system, facts=GOOD):
    return {blocker.name for blocker in run_checks(facts.taking(system)).blockers}


def test_provd_does_not_take_over_its_own_machine(monkeypatch):
    assert not blockers(target())
    monkeypatch.setattr(protection, "own_macs", lambda: {str(MAC)})
    assert blockers(target()) == {"protection"}


@pytest.mark.parametrize(
    ("usual", "ports", "refused"),
    [(22, [], False), (22, [2222, 22], False), (2222, [22], False), (22, [2222], True)],
)
def test_port_22_has_to_be_open_if_the_cluster_uses_it(usual, ports, refused):
    assert bool(blockers(target(ssh_ports=ports), evolve(GOOD, ssh=SshSection(port=usual)))) is refused


@pytest.mark.parametrize(
    ("who", "refused"),
    [("", False), (f"the machine {MAC}", False), ("the machine 02:00:00:00:00:99", True), ("guest 7", True)],
)
def test_it_can_have_been_installed_with_the_address_of_another_machine(who, refused):
    assert (
        bool(
            blockers(
                target(), with_facts(GOOD, address_conflicts=(AddressConflict(ip_address("10.0.0.3"), who),))
            )
        )
        is refused
    )


def upgrading(own, *others):
    files = {
        "provd/installed": "pve-manager installed optional\n",
        "provd/packages": f"pve-manager\tinstall\t{own}\t\n",
    }
    old = SystemFiles({path: Entry.of(text) for path, text in files.items()})
    facts = evolve(GOOD, restoration=Restoration(last_saved=old))
    return seen(facts, release=others[0], releases=dict(zip(("pve1", "pve2"), others, strict=False)))


def test_a_node_that_has_died_after_its_upgrade_gets_its_new_release():
    assert verdict(checks.release(upgrading("9.1.1", "8.4.1"), target())) == "warning"


@pytest.mark.parametrize("facts", [upgrading("8.4.1", "8.4.1", "9.1.1"), upgrading("9.1.1", "8.4.1")])
def test_no_update_to_another_major_release_is_promised(facts):
    check = checks.release(facts, target(release=(8, 4)))
    assert verdict(check) == "warning"
    assert "provd updates" not in check.advice


@pytest.mark.parametrize("releases", list(product(("8.4.1", "9.0.3", "9.1.1"), repeat=3)))
def test_the_release_on_the_sheet_is_accepted(releases):
    facts = upgrading(*releases)
    assert not checks.release(
        facts, target(release=Releases.of(facts.restoration.newest, facts.survey).best)
    ).blocks


DIRECTORY = Content("ext4", mount_point="/mnt/data")


@pytest.mark.parametrize(
    ("before", "now", "result"),
    [
        (POOL, [POOL], "ok"),
        (POOL, None, "warning"),
        (POOL, [RUNNING_SYSTEM], "blocked"),
        (POOL, [Content(ZFS, "rpool-OLD-1")], "blocked"),  # The owner has installed twice.
        (Content(ZFS, "rpool"), [Content(ZFS, "rpool-OLD-1")], "ok"),
        (DIRECTORY, [Content("ext4", "data")], "ok"),
        (DIRECTORY, None, "warning"),
        (DIRECTORY, [Content(ZFS, "rpool")], "blocked"),
        (evolve(DIRECTORY, kind="vfat"), [], "ok"),
    ],
)
def test_a_data_disk_counts_only_if_it_still_has_its_data(before, now, result):
    facts = with_data_disk(before, now)
    path = "/mnt/data/images" if before.mount_point else f"/dev/zvol/{before.label}/disk"
    place = saved_place(DeadNode(facts.old, facts.new_disks), path)
    assert verdict(data_disks(facts)) == result
    assert place is (Place.DATA_DISK if result == "ok" else Place.MISSING_DISK)


def test_a_data_disk_without_a_serial_number_is_not_called_intact():
    assert verdict(data_disks(with_data_disk(POOL, [RUNNING_SYSTEM], Disk(device="/dev/sda")))) == "warning"


@pytest.mark.parametrize(
    ("machine", "role", "result"),
    [
        ("q35", InfrastructureRole.GATEWAY, "ok"),
        ("pc-q35-10.0", InfrastructureRole.GATEWAY, "ok"),
        ("pc-q35-10.1,viommu=intel", InfrastructureRole.STORAGE, "warning"),
        ("pc-q35-10.1", InfrastructureRole.GATEWAY, "blocked"),
    ],
)
def test_an_old_stick_has_to_run_the_router_through_which_it_is_updated(machine, role, result):
    guest = GuestCondition(vmid=100, kind="qemu", node="pve3", volumes=(), machine=machine)
    recovery_option = evolve(
        recovery_of(guest, GOOD.at), guest=evolve(guest, serves=(SimpleNamespace(role=role),))
    )
    newcomer = GOOD.taking(target(versions={"pve-qemu-kvm": "10.0.2-4"}))
    assert (
        verdict(guest_checks.machine_types(evolve(dead(), newcomer=newcomer, guests=[recovery_option])))
        == result
    )


INSTALLED = {
    "etc/pve/pve-root-ca.pem": "",
    "etc/pve/user.cfg": "user:root@pam:1:0:::root@example.test::\n",
    "etc/pve/storage.cfg": "dir: local\n\tpath /var/lib/vz\n\nlvmthin: local-lvm\n\tvgname pve\n",
    "etc/hostname": "pve\n",
    "etc/machine-id": "1\n",
    "etc/network/interfaces": "auto lo\n",
    "etc/ssh/ssh_host_ed25519_key.pub": "ssh-ed25519 AAAA root@pve\n",
    "var/lib/dpkg/status": "Package: pve-manager\nVersion: 9.0.3\n\n"
    "Package: pve-qemu-kvm\nVersion: 10.0.2-4\n",
}


@pytest.mark.parametrize(
    ("files", "lvs", "use"),
    [
        ({"var/lib/vz/template/iso/debian.iso": ""}, "echo data", ""),
        ({"etc/corosync/authkey": ""}, "", "cluster"),
        ({"etc/pve/nodes/old/qemu-server/100.conf": ""}, "", "guests (100)"),
        ({"etc/pve/user.cfg": "user:ann@pve:1:0::::::\n"}, "", "ann@pve"),
        ({"etc/pve/jobs.cfg": "vzdump: nightly\n"}, "", "nightly"),
        ({"etc/pve/storage.cfg": "pbs: vault\n"}, "", "vault"),
        ({"var/lib/vz/dump/vzdump-lxc-100-2026.tar": ""}, "", "vzdump-lxc-100"),
        ({}, "echo '  vm-100-disk-0'", "vm-100-disk-0"),
        ({}, "exit 5", "cannot be listed"),
    ],
)
async def test_each_sign_of_use_is_found(tmp_path, monkeypatch, files, lvs, use):
    monkeypatch.setattr("provd.provisioning.manual_install.system.describe_command", lambda: "true")
    monkeypatch.setattr("provd.provisioning.manual_install.system.parse_description", lambda _: FRESH.machine)
    node = FakeRoot(tmp_path)
    node.program("lvs", lvs)
    node.program("zfs", "exit 1")
    for path, text in (INSTALLED | files).items():
        node.put(path, text)
    found = await read_system(node.run)
    assert [use in other for other in found.uses] == ([True] if use else [])
    assert found.release == (9, 0)
    assert found.versions["pve-qemu-kvm"] == "10.0.2-4"


@pytest.mark.parametrize(
    ("saved", "result"), [("local /var/lib/vz", "ok"), ("local-lvm pve", "blocked"), ("", "blocked")]
)
def test_the_last_node_needs_no_storage_that_its_owner_had_removed(saved, result):
    old = with_machine(system(files={"provd/storage-places": saved}), FRESH.machine)
    facts = evolve(facts_of(old), survey=NoAnswer("no node answers"))
    assert verdict(installer_choices.local_storage(facts, target(storages=frozenset({"local"})))) == result

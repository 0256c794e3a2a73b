"""Which storage for guests a node gets after its join."""

import pytest
from attrs import evolve

from package.provisioning.manual_install.installed_systems import target
from package.provisioning.preflight.networks import facts_of, system
from package.provisioning.preflight.rebuild_facts import GOOD, host, seen
from provd.domain.cluster.cluster import Storage
from provd.domain.provisioning.disk_options import LvmOptions
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.local_storage import (
    LOCAL_STORAGES,
    addition,
    of_other_systems,
    restriction,
)
from provd.domain.provisioning.profile import Profile
from provd.operations.step import Situation
from provd.provisioning.preflight.checks.joining.storage import adds_storage, unusable_storage
from provd.provisioning.preflight.fact_groups import Restoration
from provd.provisioning.rebuild.options import RebuildOptions
from provd.provisioning.rebuild.steps.storage import ADD_STORAGE

LVM = Storage(id="local-lvm", kind="lvmthin", pool="pve", thinpool="data", content=("images",))
ZFS = Storage(id="local-zfs", kind="zfspool", pool="rpool/data", content=("images",))
ADD = "pvesm add zfspool {} --pool rpool/data --sparse 1 --content images,rootdir --nodes new"
NEW = evolve(seen(storages=(ZFS,)), host=host(hostname="new"))


@pytest.mark.parametrize(
    ("storage", "command"),
    [
        (LVM, ADD.format("local-zfs")),
        (evolve(LVM, nodes=("pve1",)), ADD.format("local-zfs")),
        (evolve(ZFS, pool="tank"), ADD.format("local-zfs-new")),
        (evolve(ZFS, nodes=("pve1",)), "pvesm set local-zfs --nodes new,pve1"),
        (evolve(ZFS, id="fast", nodes=("pve1",)), "pvesm set fast --nodes new,pve1"),
        (evolve(LVM, content=("vm-vol",)), ADD.format("local-zfs")),
        (evolve(LVM, content=("ct-vol",)), ADD.format("local-zfs")),
        (evolve(LVM, content=("vm-state",)), None),
        (ZFS, None),
        (evolve(ZFS, id="fast"), None),
        (evolve(ZFS, nodes=("pve1",), disabled=True), None),
        (Storage(id="ceph", kind="rbd", shared=True, content=("images",)), None),
    ],
)
def test_a_place_gets_at_most_one_entry(storage, command):
    change = addition(LOCAL_STORAGES["zfs"], "new", [storage])
    assert (change and change.command) == command


@pytest.mark.parametrize(
    ("name", "nodes", "added", "is_missing"),
    [
        ("vms", ("pve1",), "local-lvm", False),
        ("vms", (), "local-lvm", True),
        ("local-lvm", (), "local-lvm-new", True),
    ],
)
def test_another_thin_pool_is_not_the_installers(name, nodes, added, is_missing):
    own = LOCAL_STORAGES["lvm"]
    other = evolve(LVM, id=name, thinpool="vms", nodes=nodes)
    assert addition(own, "new", [other]).command.startswith(
        f"pvesm add lvmthin {added} --vgname pve --thinpool data "
    )
    assert of_other_systems(own, "new", [other, LVM]) == [other] * is_missing


@pytest.mark.parametrize(
    ("nodes", "option"),
    [((), "--nodes pve1,pve2"), (("new", "pve2"), "--nodes pve2"), (("new",), "--disable 1")],
)
def test_a_restriction_gives_the_storage_to_no_further_node(nodes, option):
    change = restriction(evolve(LVM, nodes=nodes), "new", ["pve1", "new", "pve2"])
    assert change.command == f"pvesm set local-lvm {option}"


@pytest.mark.parametrize(("before", "adds"), [("zfs", True), ("ext4", False), ("xfs", False), (None, False)])
def test_a_rebuilt_node_only_gets_one_with_another_file_system(before, adds):
    assert adds_storage(evolve(NEW, host=host(layout=Layout(filesystem=before)))) is adds


def test_a_new_node_gets_one_if_its_installer_creates_it():
    assert adds_storage(NEW)
    assert adds_storage(NEW.taking(target()))
    assert not adds_storage(NEW.taking(target(storages=frozenset({"local"}))))
    assert not adds_storage(evolve(NEW, plan=evolve(GOOD.plan, disk_options=LvmOptions(maxvz=0))))


@pytest.mark.parametrize(
    ("announced", "earlier", "runs"),
    [
        (True, (), True),
        (False, ("planned",), False),
        (None, (), False),
        (None, ("planned",), True),
        (None, ("planned", "done"), False),
    ],
)
def test_only_an_announced_storage_is_added_also_by_a_retry(announced, earlier, runs):
    steps = dict.fromkeys(earlier, frozenset({ADD_STORAGE.name}))
    assert (
        ADD_STORAGE.when(Situation(options=RebuildOptions(adds_storage=announced), joins=True, **steps))
        is runs
    )


def test_a_former_node_is_new_unless_its_backup_is_restored():
    assert adds_storage(evolve(NEW, restoration=Restoration(last_saved=system())))
    assert not adds_storage(evolve(NEW, restoration=facts_of(system(), runs=False).restoration))


def test_the_plan_names_a_storage_that_the_new_node_cannot_use():
    def check(*storages, script=None):
        facts = evolve(seen(storages=storages), host=host(hostname="new"), profile=Profile(script=script))
        return unusable_storage(facts)

    assert "unless your script" in check(evolve(LVM, thinpool="vms"), script="own.sh").message
    other = check(evolve(LVM, thinpool="vms"))
    assert "no thin pool pve/vms" in other.message
    assert "pvesm set local-lvm --nodes" in other.advice
    assert "local-lvm is disabled" in check(evolve(LVM, disabled=True)).message
    assert check(LVM, ZFS, evolve(LVM, id="vms", thinpool="vms", nodes=("pve1",))) is None

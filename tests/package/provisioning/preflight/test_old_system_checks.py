"""The checks of what a running node says about itself, from its shell to the result."""

import re

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import CONTENTS, GOOD, HARDWARE, found, with_facts
from provd.cluster.ok_to_stop.facts import CephAnswer
from provd.cluster.ok_to_stop.replies import NodeView, Votes
from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Result
from provd.domain.cluster.recognition import Lookup
from provd.domain.errors import ClusterFailed
from provd.domain.failures import NoAnswer
from provd.domain.provisioning.profile import Profile, Repositories
from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore.plan import RestorePlan
from provd.provisioning.preflight.checks.data import old_system
from provd.provisioning.preflight.fact_groups import Restoration
from provd.proxmox.read.node.machine import CEPH
from provd.proxmox.read.node.risks import Risks, parse_risks, risks_command
from support.fake_root import FakeRoot

READ = with_facts(GOOD, machine=Identity(links=HARDWARE.links), contents=CONTENTS, risks=Risks())
SUBSCRIBED = Profile(repositories=Repositories.ENTERPRISE, subscription_key="pve2c-0123456789")


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path)
    node.put("etc/pve/corosync.conf", "quorum {\n}\n")
    node.put("sys/module/zfs/version", "2.3\n")
    node.program("zfs")
    node.program(
        "findmnt", 'case "$*" in */mnt/usb/*) echo /dev/sdc1;; *) echo /dev/mapper/pve-root;; esac\n'
    )
    return node


async def risks_of(node):
    return parse_risks(await node.run(risks_command("pve3")))


async def test_finds_the_keys_on_the_system_disk(node):
    assert await risks_of(node) == Risks()
    for file in (
        "root/my key",
        "etc/pve/priv/key",
        "mnt/usb/key",
        "etc/key",
        "etc/cryptsetup-keys.d/auto.key",
    ):
        node.put(file, "secret")
    node.program("zfs", r"printf 'tank\tfile:///root/my key\nb\tprompt\nc\tfile:///etc/pve/priv/key\n'")
    node.put("etc/crypttab", "#old a /etc/key\nusb b /mnt/usb/key\nauto c\nask d none\ndata e /etc/key luks")
    keys = (await risks_of(node)).keys
    assert keys == {"tank": "/root/my key", "data": "/etc/key", "auto": "/etc/cryptsetup-keys.d/auto.key"}


async def test_a_failing_program_is_no_empty_list(node):
    node.program("zfs", "echo 'pool I/O is currently suspended' >&2; exit 1\n")
    with pytest.raises(ClusterFailed, match="suspended"):
        await risks_of(node)


async def test_finds_ceph_and_guests(node):
    for file in ("etc/pve/ceph.conf", "var/lib/ceph/osd/ceph-1/whoami", "etc/pve/nodes/pve3/lxc/101.conf"):
        node.put(file, "")
    node.program("ceph", "echo 'ceph version 18.2.7 (c92aebb2) reef (stable)'\n")
    node.program("apt-get", r"printf 'repository\thttps://enterprise.proxmox.com/debian/ceph-reef\n'")
    assert await risks_of(node) == Risks(
        guests={101}, ceph_services={"osd"}, ceph_release="reef", ceph_enterprise=True
    )
    node.program("apt-get", "exit 100")
    assert (await risks_of(node)).ceph_enterprise is None


def asked_ceph(**answer):
    return evolve(with_ceph(), views={"pve3": NodeView(runs_ceph=True)}, ceph=CephAnswer(**answer))


def with_ceph(**changes):
    return with_facts(READ, risks=evolve(Risks(ceph_services={"osd"}, ceph_release="squid"), **changes))


def with_newer_ceph(release_of_node):
    facts = with_ceph(ceph_release="vampire")
    return evolve(facts, survey=evolve(facts.survey, releases={"pve3": release_of_node}))


@pytest.mark.parametrize(
    ("name", "facts", "result"),
    [
        ("system", READ, Result.OK),
        ("system", evolve(READ, contents={"/dev/sda": []}), Result.UNKNOWN),
        ("system", with_facts(READ, risks=Risks(guests={101})), Result.UNKNOWN),
        ("keys", with_facts(READ, risks=Risks(keys={"tank": "/root/key"})), Result.BLOCKED),
        ("qdevice", evolve(READ, votes=Votes(spare=2, qdevice=True)), "final"),
        ("name", evolve(GOOD, lookup=Lookup(namesake=Identity(links=HARDWARE.links[1:]))), Result.BLOCKED),
        ("backups", with_facts(GOOD, listed_backups=2), Result.BLOCKED),
        ("machine", evolve(GOOD, survey=None, lookup=Lookup(survey=NoAnswer("down"))), Result.UNKNOWN),
        ("ceph", evolve(READ, contents={**CONTENTS, "/dev/nvme0n1": [CEPH]}), "final"),
        ("ceph", with_ceph(), "final"),
        ("ceph redundancy", asked_ceph(objection="EBUSY"), Result.BLOCKED),
        ("ceph redundancy", asked_ceph(problems=("1 osds down",)), Result.WARNING),
        ("ceph packages", with_ceph(), Result.OK),
        ("ceph packages", with_ceph(ceph_enterprise=None), Result.UNKNOWN),
        ("ceph packages", evolve(with_ceph(ceph_enterprise=None), profile=SUBSCRIBED), Result.OK),
        ("ceph packages", with_ceph(ceph_release="reef"), "final"),
        ("ceph packages", with_ceph(ceph_release="umbrella"), Result.OK),
        ("ceph packages", with_newer_ceph("9.4.1"), Result.OK),
        ("ceph packages", with_newer_ceph("10.0.3"), Result.UNKNOWN),
        ("ceph packages", with_facts(with_ceph(ceph_release="reef"), image="8.4-1"), Result.OK),
        ("ceph packages", with_facts(with_ceph(), image="10.0-1"), Result.UNKNOWN),
        ("ceph packages", with_ceph(ceph_enterprise=True), "final"),
        ("ceph packages", evolve(with_ceph(ceph_enterprise=True), profile=SUBSCRIBED), Result.OK),
    ],
)
def test_results(name, facts, result):
    check = found(facts, name)
    assert ("final" if check.final else check.result) == result


def test_each_repository_that_is_advised_beside_a_key_works():
    facts = evolve(with_ceph(ceph_enterprise=True), profile=evolve(SUBSCRIBED, repositories=None))
    advised = re.findall(r"`repositories: (.+?)`", found(facts, "ceph packages").advice)
    assert advised
    for name in advised:
        profile = evolve(facts.profile, repositories=Repositories(name))
        assert not list(profile.validation_errors())
        assert found(evolve(facts, profile=profile), "ceph packages").result is Result.OK


@pytest.mark.parametrize(
    ("restore", "saved", "result"),
    [
        (Restore.ESSENTIALS, "key", Result.OK),
        (Restore.ESSENTIALS, "former key", Result.BLOCKED),
        (Restore.CLEAN, "key", Result.BLOCKED),
    ],
)
def test_a_key_blocks_unless_it_comes_back(restore, saved, result):
    def system(key):
        return SystemFiles({"etc/crypttab": Entry.of("data UUID=1 /root/key"), "root/key": Entry.of(key)})

    restoration = Restoration(present=system("key"), plan=RestorePlan(system(saved), restore))
    facts = with_facts(READ, risks=Risks(keys={"data": "/root/key"}), restoration=restoration)
    assert old_system.keys(facts).result is result


def test_disks_that_could_not_be_read_block_with_the_reason():
    check = old_system.system(with_facts(READ, contents={}, disks_unread="`pvs` failed"))
    assert check.result is Result.UNKNOWN
    assert "`pvs` failed" in check.message


def test_a_node_whose_disks_hang_twice_is_not_said_to_have_reported_them():
    assert "in time" in old_system.system(evolve(READ, machine=Identity(), contents={})).message

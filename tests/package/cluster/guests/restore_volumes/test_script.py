"""A restore that ends, fails or is killed, run by real shells. Each volume is a file."""

import shutil

import pytest
import trio

from deploy.lab.cluster.commands.backups import STUB_WITH_IDENTITY
from package.cluster.guests.restore_volumes.archives import CONTAINER, opened
from package.cluster.guests.restore_volumes.stand_in_storage import PVESM, volumes
from provd.cluster.guests import restore as restoring
from provd.cluster.guests.restore import restore, settle
from provd.domain.errors import ClusterFailed
from provd.proxmox.read.guests import read_guests
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot

CONFIG = "etc/pve/nodes/pve3/lxc/101.conf"
RULES = "etc/pve/firewall/101.fw"
ROOT = "ssd:vm-101-disk-0"
SPARE = "ssd:vm-101-disk-1"
SURVIVOR = "tank:subvol-101-disk-0"
ORPHAN = "ssd:vm-101-disk-7"
BEGIN = f"""\
[ ! -e {CONFIG} ] || exit 9
echo 'lock: create' >{CONFIG}; rm {RULES}; touch volumes/{ROOT} volumes/{SPARE}
"""
END = f"printf 'onboot: 0\\nrootfs: {ROOT},size=9G\\nmp0: {SPARE},mp=/srv\\n' >>{CONFIG}\n"
STUBS = ["lock: create\n", "memory: 128\n", STUB_WITH_IDENTITY, f"memory: 128\nunused0: {SURVIVOR}\n"]


@pytest.fixture
def node(tmp_path):
    node = FakeRoot(tmp_path)
    for name, body in {"hostname": "echo pve3", "pvesm": PVESM, "pct": BEGIN + END, "sync": ""}.items():
        node.program(name, body)
    node.program("pvesh", """ls volumes | sed 's/.*/"volid":"&"/'""")
    for name in ("var/lock/.keep", f"volumes/{SURVIVOR}", f"volumes/{ORPHAN}"):
        node.put(name, "")
    node.put(CONFIG, CONTAINER)
    node.put(RULES, "rules")
    return node


async def restore_root(node, guest=None, run=None, **more):
    [found] = await read_guests(node.run, "pve3")
    backup = opened(CONTAINER)[1]
    return await restore(
        run or node.run, guest or found, backup, storages={"rootfs": "ssd"}, is_home=True, **more
    )


def assert_unchanged(node):
    assert node.files("usr", "run", "var", "volumes") == {CONFIG: CONTAINER, RULES: "rules"}
    assert volumes(node) == {SURVIVOR, ORPHAN}


async def test_a_restore_never_forces_and_keeps_the_settings_of_today(node):
    kept = f"#notes\nonboot: 1\n{CONTAINER}mp1: /photos,mp=/p\nlxc.cap.drop:\n"
    old = f"{kept}dev0: /dev/x\nlock: backup\nunused0: {SPARE}\nunused1: {ORPHAN}\n\n[a]\n{CONTAINER}"
    node.put(CONFIG, old)
    [note] = await restore_root(node, dropped=["dev0"])
    assert "rolled back" in note
    assert await settle(node.run, 101) == []
    assert node.read(CONFIG) == f"{kept.replace('8G', '9G')}#dev0: /dev/x\nunused0: {ORPHAN}\n"
    assert volumes(node) == {ROOT, SURVIVOR, ORPHAN}
    assert node.read(RULES) == "rules"
    assert [text for name, text in node.files().items() if ".conf." in name] == [old]
    assert not any(word in call for call in node.calls() for word in ("--force", SURVIVOR, "/photos"))


@pytest.mark.parametrize(
    ("end", "words"),
    [
        (f"rm {CONFIG}; echo no space left >&2; exit 255", "no space left"),
        ("kill -9 $$", "its restore failed"),
        (END.replace(ROOT, ORPHAN), "rootfs is still missing"),
    ],
)
async def test_a_failed_restore_puts_configuration_and_firewall_back(node, end, words):
    node.program("pct", BEGIN + end)
    with pytest.raises(ClusterFailed, match=words):
        await restore_root(node)
    assert_unchanged(node)


@pytest.mark.parametrize(
    ("key", "planned", "found"),
    [("rootfs", ROOT, "other:vm-101-disk-0"), ("mp0", SURVIVOR, "tank:subvol-101-disk-9")],
)
async def test_a_restore_fails_if_the_guest_has_other_disks_afterwards(node, key, planned, found):
    async def run(command):
        done = await node.run(command)
        if ROOT in volumes(node):
            node.put(CONFIG, node.read(CONFIG).replace(planned, found))
        return done

    with pytest.raises(ClusterFailed, match=f"not as planned after the restore: {key}$"):
        await restore_root(node, run=run)


async def test_a_restore_stops_before_its_storage_is_full(node):
    node.program("pct", f"{BEGIN}exec sleep 600")
    has_begun = f"[ -e volumes/{SPARE} ] && [ -s var/lib/provd-restore/101/pid ]"
    soon = f'until {has_begun} || [ -e run/seen ]; do sleep 0.05; done; : >run/seen; set -- -w 0.1 "$3" true'
    node.program("flock", f'[ "$1" != -w ] || {{ {soon}; }}\nexec {shutil.which("flock")} "$@"')
    with pytest.raises(ClusterFailed, match="ssd is nearly full"):
        await restore_root(node)
    assert_unchanged(node)


async def test_a_survivor_that_appears_during_a_restore_is_not_freed(node):
    node.put(CONFIG, f"{CONTAINER}mp1: ssd:vm-101-disk-5,mp=/late\n")
    node.program("pct", f"{BEGIN}touch volumes/ssd:vm-101-disk-5; exit 1")
    with pytest.raises(ClusterFailed):
        await restore_root(node)
    assert volumes(node) == {SURVIVOR, ORPHAN, "ssd:vm-101-disk-5"}


async def interrupt(node):
    node.program("pvesm", f'[ "$1" != free ] || {{ kill -9 $PPID; exit; }}\n{PVESM}')
    with pytest.raises(ClusterFailed):
        await restore_root(node)
    node.program("pvesm", PVESM)


@pytest.mark.parametrize("left", [*STUBS, None])
async def test_an_interrupted_restore_shows_as_such_and_is_undone(node, left):
    await interrupt(node)
    (node.root / CONFIG).unlink()
    if left:
        node.put(CONFIG, left)
    [guest] = await read_guests(node.run, "", [101])
    assert guest.is_set_aside is True
    assert guest.config.settings["lock"] == "create"
    assert len(guest.disks) == 2
    assert await settle(node.run, 101) == []
    assert_unchanged(node)


async def test_a_volume_of_unknown_origin_stays_and_does_not_pass_for_the_lost_one(node):
    await interrupt(node)
    shutil.rmtree(node.root / "var/lib")
    assert f"`pvesm free {ROOT}` on pve3" in (await settle(node.run, 101))[0]
    assert ROOT in volumes(node)
    assert node.read(CONFIG) == CONTAINER.replace(ROOT, "ssd:vm-101-lost-0")


async def test_a_guest_that_its_owner_has_restored_meanwhile_is_left_alone(node):
    await interrupt(node)
    node.put(CONFIG, f"rootfs: {ROOT}\n")
    assert [guest.is_set_aside for guest in await read_guests(node.run, "pve3")] == [False]
    await settle(node.run, 101)
    assert ROOT in volumes(node)
    assert node.read(CONFIG) == f"rootfs: {ROOT}\n"


@pytest.mark.parametrize("left", [*STUBS, None])
async def test_the_configuration_comes_back_after_the_interrupted_restore_of_an_older_provd(node, left):
    (node.root / CONFIG).rename(node.root / f"{CONFIG}.before-restore")
    if left:
        node.put(CONFIG, left)
    await settle(node.run, 101)
    assert node.read(CONFIG) == ("lock: create\n" if left else "") + CONTAINER


async def test_a_guest_that_has_changed_since_the_look_at_its_disks_is_not_restored(node):
    with pytest.raises(ClusterFailed, match="has just changed"):
        await restore_root(node, opened(CONTAINER)[0])
    assert_unchanged(node)


async def test_progress_is_read_beside_the_restore(node, monkeypatch):
    monkeypatch.setattr(restoring, "PROGRESS_SECONDS", 0)
    node.put("var/lib/provd-restore/101/log", "progress 6% (read 1 bytes)\nprogress 7% (read 2 bytes)\n")
    send, receive = trio.open_memory_channel(0)

    async def run(command):
        if " provd restore 101 " in command:
            return Completed(1, "", f"stopped at {await receive.receive()}")
        return await node.run(command)

    with pytest.raises(ClusterFailed, match="stopped at 7 %"):
        await restore_root(node, run=run, progress=send.send)


async def test_a_file_that_is_uploaded_during_a_failed_restore_stays(node):
    """`pvesm list --vmid` also lists all snippets and files for an import."""
    uploads = '[ "$1" != list ] || [ ! -e run/up ] || printf "ssd:%s\\n" snippets/hook.sh import/a.ova\n'
    node.program("pvesm", uploads + PVESM)
    node.program("pct", f"{BEGIN}touch run/up; exit 1")
    with pytest.raises(ClusterFailed):
        await restore_root(node)
    assert not [call for call in node.calls() if "snippets" in call or "import" in call]


@pytest.mark.parametrize(
    ("is_listed", "pct"),
    [(f"[ ! -e {CONFIG} ]", "exit 255"), (f"[ -e {CONFIG} ]", f"{BEGIN}rm {CONFIG}; exit 255")],
    ids=["only images", "only rootdir"],
)
async def test_volumes_without_a_configuration_are_listed_as_images(node, is_listed, pct):
    node.program("pvesm", f'[ "$1" != list ] || {is_listed} || exit 0\n{PVESM}')
    node.program("pct", pct)
    with pytest.raises(ClusterFailed):
        await restore_root(node)
    assert_unchanged(node)


async def test_a_configuration_that_cannot_be_read_is_no_placeholder(node):
    await interrupt(node)
    node.put(CONFIG, f"rootfs: {ROOT}\n")
    node.program("grep", f'case "$*" in *101.conf) exit 2;; esac; exec {shutil.which("grep")} "$@"')
    with pytest.raises(ClusterFailed):
        await settle(node.run, 101)
    with pytest.raises(ClusterFailed):
        await read_guests(node.run, "pve3")
    assert ROOT in volumes(node)
    assert node.read(CONFIG) == f"rootfs: {ROOT}\n"


async def test_a_failed_read_does_not_empty_the_restored_configuration(node):
    node.program("grep", f'[ "$2" != ^mp0: ] || exit 2; exec {shutil.which("grep")} "$@"')
    with pytest.raises(ClusterFailed):
        await restore_root(node)
    assert_unchanged(node)

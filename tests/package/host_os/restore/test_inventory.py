"""Everything on the system disks has one fate, and what belongs together shares it."""

import os
import re
from pathlib import Path

import pytest
from attrs import evolve

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.profile import EarlierProfiles, Profile, Repositories
from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.read import unpackaged_files
from provd.host_os.config_backup.read.collect import read_settings
from provd.host_os.profile.steps import steps_of
from provd.host_os.restore import actions, coverage, network
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.kernel.next_boot import keep_nic_drivers, pin_nic_names
from provd.host_os.restore.plan import KEYS
from provd.host_os.restore.preview import NO_ROOM, ONLY_SAVED, forecast

BLACKLIST = "etc/modprobe.d/realtek.conf"
KERNEL = "6.17.2-1-pve"
PIN = '[ "$2" != pin ] || echo "$3" | install -D /dev/stdin "$PROVD_ROOT/etc/kernel/proxmox-boot-pin"'
BUILT = (
    f"var/lib/dkms/r8125/9.0/{KERNEL}/x86_64/module/r8125.ko",
    f"usr/lib/modules/{KERNEL}/updates/dkms/r8125.ko",
)


def names(items):
    return {item.title: item.names for item in items if not item.is_usual}


async def test_what_does_not_fit_into_the_archive_is_lost(old):
    for path, size in (("opt/app/config", 10), ("srv/film", 5000), ("etc/own.conf", 900), ("var/cache/x", 1)):
        old.add(path, "x" * size)
    choices = {"restore": Restore.ESSENTIALS, "archive_room": 1000}
    found = await old.forecast(**choices)
    assert names(found.archived) == {
        "added or changed files": ("/etc/own.conf",),
        coverage.DATA: ("/opt/app/config",),
    }
    assert names(found.lost) == {f"{coverage.DATA}, {NO_ROOM}": ("/srv/film",)}
    wanted = coverage.to_archive(await old.plan(**choices))
    assert wanted.promised == ["etc/own.conf", "opt/app/config"]
    assert wanted.unarchived == {"srv/film"}


@pytest.mark.parametrize(
    ("path", "blocks"),
    [
        ("home/anna/film", True),
        ("srv/photo", True),
        ("var/lib/unifi/backup/site.unf", True),
        ("var/lib/vz/images/100/vm-100-disk-0.qcow2", True),
        ("var/lib/vz/dump/renamed.vma.zst", True),
        ("var/lib/vz/template/iso/notes.txt", True),
        ("var/lib/vz/template/cache/keys.kdbx", True),
        ("var/lib/vz/template/iso/Debian 13.ISO", False),
        ("var/lib/vz/template/cache/debian-13-standard_13.1-1_amd64.tar.zst", False),
        ("var/lib/vz/dump/vzdump-qemu-100-2026_01_01-00_00_00.log", False),
        ("var/cache/apt/archives/x.deb", False),
        ("var/log/syslog", False),
    ],
)
async def test_only_the_owners_data_without_a_copy_blocks(old, path, blocks):
    old.add(path, "x")
    os.truncate(old.root / path, 2 << 20)
    found = await old.forecast(restore=Restore.EVERYTHING, archive_room=1000)
    assert [item.names for item in found.lost if item.blocks] == ([(f"/{path}",)] if blocks else [])
    with_room = await old.forecast(restore=Restore.EVERYTHING, archive_room=1 << 30)
    assert any(item.blocks for item in (*with_room.lost, *with_room.archived)) == ("/images/" in path)


async def test_a_disk_in_use_can_have_any_name(old):
    old.add("var/lib/vz/images/100/haos_ova-16.qcow2", "x")
    old.add("etc/pve/local/qemu-server/100.conf", "scsi0: local:100/haos_ova-16.qcow2,size=32G\n")
    assert not [item for item in (await old.forecast()).lost if item.blocks and "haos" in str(item)]


async def test_what_the_saved_settings_have_is_not_lost(old):
    for path in ("etc/own.conf", "srv/film", "var/lib/provd-restore/100/log"):
        old.add(path, "x")
    found = forecast(await old.plan(Restore.ESSENTIALS, is_saved=True), "trixie")
    assert names(found.saved) == {f"added or changed files, {ONLY_SAVED}": ("/etc/own.conf",)}
    assert names(found.lost) == {coverage.DATA: ("/srv/film",)}


async def test_one_large_file_does_not_cost_its_directory(old):
    for name in ("image", *range(300)):
        old.add(f"opt/app/{name}", "x")
    os.truncate(old.root / "opt/app/image", unpackaged_files.LARGE)
    old.add("var/tmp/thesis", "x")
    plan = await old.plan(archive_room=1 << 20)
    wanted = coverage.to_archive(plan)
    assert wanted.promised[0] == "opt/app/"
    assert wanted.unarchived == {"opt/app/image"}
    assert unpackaged_files.separately_listed_paths(plan.old) == ["opt/app/image"]
    assert "var/tmp/thesis" in wanted.usual


async def test_a_file_that_changes_while_it_is_saved_is_read_again(old):
    old.add("etc/own.conf", "whole")
    old.program(
        "tar",
        'case "$*" in *--create*) mkdir "$PROVD_ROOT/run/once" 2>/dev/null && '
        '{ echo "tar: etc/own.conf: file changed as we read it" >&2; exit 1; };; esac; /usr/bin/tar "$@"',
    )
    assert (await transfer.fetch(old.run, ["etc/own.conf"]))["etc/own.conf"].text == "whole"


async def test_the_keys_of_the_cluster_are_listed_but_never_archived(old):
    secrets = {"etc/corosync/authkey", "var/lib/pve-cluster/config.db"}
    for path in secrets:
        old.add(path, "secret")
    plan = await old.plan(archive_room=1 << 30)
    assert {coverage.files(plan, "trixie")[path].coverage for path in secrets} == {"lost"}
    assert not secrets & {
        *coverage.to_archive(plan).promised,
        *coverage.to_archive(plan).usual,
        *plan.old.entries,
    }


async def test_a_large_directory_hides_nothing_that_guests_use(old):
    old.add("etc/pve/storage.cfg", "dir: own\n\tpath /srv/all/pve\n")
    old.add("etc/pve/local/lxc/100.conf", "mp0: /srv/all/photos,mp=/a\nrootfs: own:100/vm-100-disk-0.raw\n")
    for number in range(300):
        old.add(f"srv/all/mail/{number}", "x")
    for path in (
        "photos/1",
        "pve/dump/vzdump-qemu-7-2026_01_04-16_30_00.vma",
        "pve/images/100/vm-100-disk-0.raw",
        "pve/images/7/vm-7-disk-0.raw",
    ):
        old.add(f"srv/all/{path}", "x")
    found = await old.forecast()
    assert {item.title: (*item.names, item.breaks) for item in found.lost if not item.is_usual} == {
        coverage.DATA: ("/srv/all/mail/", False),
        coverage.MOUNTED: ("/srv/all/photos/1", True),
        "backups": ("/srv/all/pve/dump/vzdump-qemu-7-2026_01_04-16_30_00.vma", True),
        "disks that none of its guests uses": ("/srv/all/pve/images/7/vm-7-disk-0.raw", False),
    }
    assert names(found.comes_back)[coverage.GUEST_DISKS] == ("/srv/all/pve/images/100/vm-100-disk-0.raw",)


async def test_a_large_directory_ends_at_another_file_system(old):
    """The archive takes a directory without the mounts in it."""
    old.program("findmnt", "echo / rpool/ROOT/pve-1; echo /srv/all/own rpool/own")
    for number in range(300):
        for directory in ("mail", "own"):
            old.add(f"srv/all/{directory}/{number}", "x")
    paths = coverage.to_archive(await old.plan(archive_room=1 << 20)).promised
    assert [path for path in paths if path.startswith("srv")] == ["srv/all/mail/", "srv/all/own/"]


async def test_logical_volumes_of_the_system_disk_are_listed(old):
    old.add("etc/pve/storage.cfg", "lvmthin: local-lvm\n\tvgname pve\nrbd: ceph\n\tpool pve\n")
    old.add(
        "etc/pve/local/qemu-server/100.conf", "scsi0: local-lvm:vm-100-disk-0\nsata0: ceph:vm-100-disk-01\n"
    )
    old.program(
        "lvs", "for one in root data vm-100-disk-0 vm-100-disk-01 own; do echo pve $one 9; done; echo hdd a 9"
    )
    found = await old.forecast()
    assert names(found.lost) == {
        "disks that none of its guests uses": ("pve/vm-100-disk-01",),
        "logical volumes": ("pve/own",),
    }
    assert names(found.comes_back)[coverage.GUEST_DISKS] == ("pve/vm-100-disk-0",)


@pytest.mark.parametrize(("size", "blocks"), [(4 << 20, False), (32 << 30, True)])
async def test_an_unused_cloud_init_drive_is_known_by_name_and_size(old, size, blocks):
    old.add(file := "var/lib/vz/images/100/vm-100-cloudinit.qcow2", "x")
    os.truncate(old.root / file, size)
    old.program("lvs", f"echo pve vm-101-cloudinit {size}; echo pve vm-101-cloudinit-own 4096")
    found = await old.forecast()
    blocking = [name for item in found.lost if item.blocks for name in item.names if "cloudinit" in name]
    assert len(blocking) == (3 if blocks else 1)


async def test_only_an_upload_of_proxmox_ve_is_litter(old):
    own = ("srv/pveupload-" + "0f" * 16, "var/tmp/pveupload-" + "1f" * 32, "var/tmp/pveupload-photos.tar")
    for path in (*own, "var/tmp/pveupload-" + "0f" * 16):
        old.add(path, "x")
        os.truncate(old.root / path, coverage.LARGE)
    found = await old.forecast(archive_room=1000)
    blocking = [name.split()[0] for item in found.lost if item.blocks for name in item.names]
    assert sorted(blocking) == [f"/{path}" for path in own]


async def test_a_locked_root_stays_locked(old, new):
    old.put("etc/shadow", locked := "root:!$6$own:1:0:99999:7:::\n")
    await new.restore(await old.plan(keep_root_password=True))
    assert new.read("etc/shadow") == locked


async def test_all_on_the_root_pool_is_listed(old):
    """The two files have what OpenZFS 2.3.9 and findmnt printed on a mirror from the installer."""
    printed = Path(__file__).with_name("zfs")
    old.program("zfs", f'[ "$1" != list ] || cat {printed}/zfs-list.txt')
    old.program("findmnt", f"cat {printed}/findmnt.txt")
    old.add("etc/pve/local/qemu-server/100.conf", "scsi0: local-zfs:vm-100-disk-0,size=64M\n")
    old.add("etc/pve/local/lxc/103.conf", "rootfs: local-zfs:subvol-103-disk-0\n")
    old.add("etc/pve/storage.cfg", "zfspool: local-zfs\n\tpool rpool/data\n")
    old.add("etc/pve/replication.cfg", "local: 101-0\n\ttarget pve3\nlocal: 102-0\n\ttarget pve1\n")
    for path in ("rpool/old mail/mbox", "rpool/data/subvol-103-disk-0/inside", "tank/media/film"):
        old.add(path, "x")
    found = await old.forecast(archive_room=1 << 20)
    assert names(found.archived) == {coverage.DATA: ("/rpool/old mail/mbox",)}
    assert names(found.lost) == {
        "disks that none of its guests uses": ("rpool/data/vm-102-disk-0",),
        "ZFS datasets that are not mounted": ("rpool/locked (6.2 MiB)", "rpool/received (6.1 MiB)"),
        "ZFS datasets, apart from their files": ("rpool/old mail", "rpool/photos"),
        "ZFS volumes": ("rpool/own",),
        "ZFS snapshots": ("rpool/photos@*",),
    }
    assert ("rpool/data/vm-101-disk-0",) in [item.names for item in found.lost if item.is_usual]
    guests = ("rpool/data/subvol-103-disk-0", "rpool/data/vm-100-disk-0")
    assert names(found.comes_back)[coverage.GUEST_DISKS] == guests


@pytest.mark.parametrize("program", ["dpkg-query", "apt-cache", "vgs", "lvs", "zpool", "zfs"])
async def test_a_program_that_fails_leaves_no_snapshot(old, program):
    old.add("sys/module/zfs/version", "")
    old.program(program, "echo 'Input/output error' >&2; exit 1")
    with pytest.raises(ProfileFailed, match="failed: Input/output error"):
        await read_settings(old.run)


@pytest.mark.parametrize(("path", "fails"), [("opt/a", True), ("mnt/nas", False)])
async def test_a_directory_that_cannot_be_listed_leaves_no_snapshot(old, path, fails):
    old.program("findmnt", "echo /mnt/nas nas:/export")
    error = f"find: './{path}': Input/output error"
    old.program("find", f'/usr/bin/find "$@"; case "$*" in ". "*) echo "{error}" >&2; exit 1;; esac')
    old.add("var/lib/dpkg/info/base.list", "/usr/local/bin/find\n")
    if fails:
        with pytest.raises(ProfileFailed, match=path):
            await read_settings(old.run)
    else:
        assert "etc/hosts" in (await read_settings(old.run)).files


async def test_a_disk_that_was_not_listed_in_time_blocks(old):
    old.program("timeout", 'case "$*" in "15 find "*) exit 124;; esac; exec /usr/bin/timeout "$@"')
    [item] = [item for item in (await old.forecast()).lost if item.blocks]
    assert "could not list in time" in item.title


async def test_it_is_said_if_provd_cannot_look_beneath_a_mount(old):
    old.program("findmnt", "echo /mnt/nas nas:/export")
    old.program("unshare", "exit 1")
    assert any("could not look there" in title for title in names((await old.forecast()).lost))


async def test_files_beneath_a_mount_are_archived_as_far_as_they_fit(old):
    old.program("findmnt", "echo /mnt/nas nas:/export")
    old.program(
        "unshare", f"printf '%s\\0' '900 mnt/nas' '{unpackaged_files.LARGE} mnt/nas//dump/vm.vma' '0 mnt/usb'"
    )
    found = await old.forecast(archive_room=1 << 20)
    plan = await old.plan(archive_room=1 << 20)
    assert names(found.archived)[coverage.COVERED] == ("/mnt/nas/",)
    assert names(found.lost)[f"{coverage.COVERED}, {NO_ROOM}"] == ("/mnt/nas/dump/vm.vma",)
    wanted = coverage.to_archive(plan)
    tree = "run/provd-hidden/mnt/nas.hidden/"
    assert tree in wanted.promised
    assert (
        unpackaged_files.separately_listed_paths(plan.old) == [*wanted.unarchived] == [f"{tree}dump/vm.vma"]
    )


def builder(paths):
    return "".join(f'install -D /dev/null "$PROVD_ROOT/{path}"\n' for path in paths)


def with_driver(system, module, state="down"):
    system.card("eno1", 1)
    device = system.root / "sys/class/net/eno1/device"
    device.unlink()
    for name, text in {"vendor": "0x10ec\n", "device": "0x8125\n", "modalias": "pci:v10EC"}.items():
        system.put(f"sys/class/net/eno1/device/{name}", text)
    system.put("sys/class/net/eno1/operstate", f"{state}\n")
    system.put(f"sys/module/{module}/taint", "")
    (device / "driver").mkdir()
    (device / "driver/module").symlink_to(system.root / f"sys/module/{module}")
    system.put("proc/sys/kernel/osrelease", f"{KERNEL}\n")
    system.put(f"boot/vmlinuz-{KERNEL}", "")
    system.program("modinfo")


@pytest.fixture
def realtek(old):
    """Its card uses a driver that the owner has put into /usr/src."""
    with_driver(old, "r8125")
    old.add(BLACKLIST, "blacklist r8169\n")
    old.add("etc/modprobe.d/gpu.conf", "blacklist nouveau\n")
    old.add("proc/cmdline", "modprobe.blacklist=r8169\n")
    old.add("usr/src/r8125-9.0/dkms.conf", "PACKAGE_NAME=r8125\n")
    for path in BUILT:
        old.add(path, "")
    old.program("modinfo", "echo pci:v10EC")
    old.program("modprobe", "echo r8169; echo r8125")
    return old


async def test_a_blacklist_stays_behind_with_its_driver(realtek, new):
    found = await realtek.forecast(Restore.ESSENTIALS)
    assert [item.names for item in found.lost if item.breaks] == [("r8125 (eno1)",)]
    await new.restore(await realtek.plan(Restore.ESSENTIALS))
    assert [path for path, text in new.files("run").items() if "blacklist" in text] == [
        "etc/modprobe.d/gpu.conf"
    ]


async def test_a_blacklist_waits_until_its_driver_is_built(realtek, new):
    plan = await realtek.plan()
    new.put(f"boot/vmlinuz-{KERNEL}", "")
    with pytest.raises(ProfileFailed, match="could not build r8125"):
        await actions.restore_files(new.run, plan)
    assert f"proxmox-headers-{KERNEL}" in new.read("run/packages")
    assert [
        path for path, text in new.files("run").items() if "blacklist r8169" in text or "=r8169" in text
    ] == []
    assert (await new.differences(plan))["drivers"] == ["r8125"]
    new.program("dkms", builder(BUILT))
    await actions.restore_files(new.run, plan)
    assert new.read(BLACKLIST) == "blacklist r8169\n"
    assert "drivers" not in await new.differences(plan)


@pytest.mark.parametrize(
    ("text", "modules", "is_kept"),
    [
        ("blacklist r8169\n", "r8169", False),
        ("install r8169 /bin/false\n", "r8169", False),
        ("options vfio-pci ids=10de:1b81,10EC:8125\n", "r8169", False),
        ("blacklist r8169\n", "r8169 r8125", True),
        ("# blacklist r8169\n# options vfio-pci ids=10ec:8125\nblacklist nouveau\n", "r8169", True),
    ],
)
async def test_no_setting_costs_a_connected_card_its_driver(old, new, text, modules, is_kept):
    """The new system may run on other hardware."""
    old.add(BLACKLIST, text)
    with_driver(new, "r8169", "up")
    new.program("modprobe", f"printf '%s\\n' {modules}")
    if is_kept:
        await actions.restore_files(new.run, await old.plan())
    else:
        with pytest.raises(ProfileFailed, match="eno1 would have no driver"):
            await actions.restore_files(new.run, await old.plan())
        assert new.calls().count("update-initramfs -u -k all") == 2
    assert new.read(BLACKLIST + ("" if is_kept else ".dpkg-old")) == text
    assert (new.root / BLACKLIST).exists() == is_kept


async def test_a_kernel_argument_does_not_either(old, new):
    old.add("proc/cmdline", "nosmt module_blacklist=nouveau,r8169\n")
    with_driver(new, "r8169", "up")
    new.program("modprobe", "echo r8169")
    with pytest.raises(ProfileFailed, match="turned off module_blacklist"):
        await actions.restore_files(new.run, await old.plan())
    assert new.read("etc/default/grub.d/provd-old.cfg").endswith(' nosmt"\n')


async def test_a_kernel_without_the_driver_is_not_started(new):
    with_driver(new, "r8169", "up")
    new.put("boot/vmlinuz-7.0.2-1-pve", "")
    new.program("modprobe", 'case "$*" in *"-S 7"*) exit 1;; esac; echo r8169')
    new.put("etc/kernel/proxmox-boot-uuids", "1234-ABCD\n")
    new.put("usr/local/lib/modprobe.d/own.conf", "blacklist r8169\n")
    new.program("proxmox-boot-tool")
    with pytest.raises(ProfileFailed, match="would still have no driver"):
        await keep_nic_drivers(new.run)
    new.program("proxmox-boot-tool", PIN)
    said = await keep_nic_drivers(new.run)
    assert "7.0.2-1-pve has no driver for eno1" in said
    assert said.endswith("turned off /usr/local/lib/modprobe.d/own.conf")
    calls = [call for call in new.calls() if "boot-tool" in call]
    assert calls == [f"proxmox-boot-tool kernel pin {KERNEL}", "proxmox-boot-tool refresh"]


async def test_a_kernel_argument_is_removed_from_the_file_that_has_it(new):
    with_driver(new, "r8169", "up")
    new.program("modprobe", "echo r8169")
    new.put("etc/default/grub", 'GRUB_CMDLINE_LINUX="module_blacklist=r8169"\n')
    new.program("update-grub")
    new.put("etc/kernel/cmdline", "root=ZFS=rpool module_blacklist=r8169 nosmt\n")
    await keep_nic_drivers(new.run)
    assert new.read("etc/default/grub") == 'GRUB_CMDLINE_LINUX=""\n'
    assert new.read("etc/kernel/cmdline") == "root=ZFS=rpool nosmt\n"


@pytest.mark.parametrize("is_new", [False, True])
async def test_the_cards_keep_their_names_in_another_kernel(new, is_new):
    with_driver(new, "r8169", "up")
    new.put(f"boot/vmlinuz-{'7.0.2-1-pve' if is_new else KERNEL}", "")
    await pin_nic_names(new.run, is_new=False)
    links = [file.read_text() for file in new.root.glob("usr/local/lib/systemd/network/*")]
    assert links == (
        ["[Match]\nMACAddress=02:00:00:00:00:01\nType=ether\n\n[Link]\nName=eno1\n"] if is_new else []
    )


async def test_a_new_system_pins_each_card_with_a_fixed_address_also_in_its_initrd(new):
    with_driver(new, "r8169", "up")
    for number, (name, marker) in enumerate(
        {"unused": "", "random": "addr_assign_type", "wlan0": "wireless"}.items()
    ):
        new.put(f"sys/class/net/{name}/address", f"02:00:00:00:01:0{number}\n")
        new.put(f"sys/class/net/{name}/device/uevent", "")
        new.put(f"sys/class/net/{name}/{marker or 'mtu'}", "1\n")
    for _ in range(2):
        await pin_nic_names(new.run, is_new=True)
    links = sorted(file.name for file in new.root.glob("usr/local/lib/systemd/network/*"))
    assert links == ["50-pmx-eno1.link", "50-pmx-unused.link"]
    assert new.calls().count("update-initramfs -u -k all") == 1
    assert (await new.run("etc/initramfs-tools/hooks/provd-link-files prereqs")).exit_status == 0


@pytest.mark.parametrize(("modinfo", "done"), [("", f"turned off /{BLACKLIST}"), ("exit 1", "has pinned")])
async def test_a_card_that_modprobe_does_not_know_needs_its_present_driver(new, modinfo, done):
    with_driver(new, "r8169", "up")
    new.put("boot/vmlinuz-7.0.2-1-pve", "")
    new.add(BLACKLIST, "blacklist r8169\n")
    for program, body in {"modprobe": "exit 1", "modinfo": modinfo, "proxmox-boot-tool": PIN}.items():
        new.program(program, body)
    assert done in await keep_nic_drivers(new.run)


@pytest.mark.parametrize("builds", [False, True])
async def test_an_update_builds_the_drivers_or_keeps_the_running_kernel(realtek, builds):
    realtek.put("boot/vmlinuz-7.0.2-1-pve", "")
    realtek.program("proxmox-boot-tool")
    realtek.program("dkms", builder(BUILT).replace(KERNEL, "7.0.2-1-pve") if builds else "exit 1")
    assert await drivers.build_or_pin(realtek.run, KERNEL) == ("" if builds else "r8125/9.0")
    assert (f"proxmox-boot-tool kernel pin {KERNEL}" in realtek.calls()) != builds


async def test_an_alias_for_a_module_that_was_not_built_is_set_aside(new):
    """Debian's r8168-dkms has such a file in place of a blacklist."""
    with_driver(new, "r8169", "up")
    new.add(BLACKLIST, "alias\tpci:v10EC*\tr8168\n")
    new.program("modprobe", 'case "$*" in --config*) echo r8169;; *) echo r8168;; esac')
    new.program("modinfo", "exit 1")
    assert f"turned off /{BLACKLIST}" in await keep_nic_drivers(new.run)


async def test_a_module_that_was_built_by_hand_costs_no_other_blacklist(old, new):
    old.add(f"usr/lib/modules/{KERNEL}/extra/it87.ko", "")
    old.add(BLACKLIST, "blacklist amdgpu\n")
    await new.restore(await old.plan())
    assert new.read(BLACKLIST) == "blacklist amdgpu\n"


async def test_the_installer_gets_the_name_server_from_before_tailscale(old, new):
    old.add("etc/resolv.conf", "nameserver 100.100.100.100\n")
    old.add("etc/resolv.pre-tailscale-backup.conf", "nameserver 10.9.0.53\n")
    plan = await old.plan()
    assert str(network.static_address(plan.old).dns) == "10.9.0.53"
    assert ("100.100.100.100",) in names((await old.forecast()).lost).values()
    await new.restore(plan)
    assert "etc/resolv.conf" not in new.files()


async def test_an_own_name_server_is_used_only_when_the_services_run(old, new):
    old.add("etc/resolv.conf", "nameserver 127.0.0.1\n")
    plan = await old.plan()
    assert str(network.static_address(plan.old).dns) == "10.9.0.1"
    await actions.restore_files(new.run, plan)
    assert "etc/resolv.conf" not in new.files()
    assert await actions.restore_services(new.run, plan) == "/etc/resolv.conf"
    assert new.read("etc/resolv.conf") == "nameserver 127.0.0.1\n"


async def test_a_unit_stays_behind_with_its_program(old, new):
    units = "etc/systemd/system"
    old.add("opt/app/run", "#!/bin/sh\n")
    old.add(f"{units}/app.service", "[Service]\nExecStart=/bin/sh /opt/app/run\n")
    old.add(f"{units}/app.timer", "[Timer]\n")
    (old.root / units / "timers.target.wants").mkdir()
    (old.root / units / "timers.target.wants/app.timer").symlink_to(f"/{units}/app.timer")
    lost = names((await old.forecast()).lost)
    assert len(lost["added or changed files, because what they need does not come back"]) == 3
    await new.restore(await old.plan())
    assert not list(new.root.glob("**/app.*"))


async def test_the_key_of_a_ceph_share_is_essential(old, new):
    old.add("etc/fstab", "mon:/ /mnt/ceph ceph name=a,secretfile=/etc/ceph/a.secret 0 0\n")
    old.add("etc/ceph/a.secret", "key")
    await new.restore(await old.plan(Restore.ESSENTIALS))
    assert new.read("etc/ceph/a.secret") == "key"


@pytest.mark.parametrize(("rejected", "is_own"), [("rbd", False), ("sdb", True)])
async def test_the_filter_of_pve_manager_is_no_change_of_the_owner(install, new, rejected, is_own):
    old = install("old", "bookworm")
    old.conffile("etc/lvm/lvm.conf", "# 8\n")
    new.conffile("etc/lvm/lvm.conf", "# 9\n")
    marker = "# added by pve-manager to avoid scanning ZFS zvols and Ceph rbds"
    block = f'devices {{\n\t {marker}\n\t global_filter=["r|/dev/zd.*|","r|/dev/{rejected}.*|"]\n}}\n'
    old.add("etc/lvm/lvm.conf", block)
    plan = await old.plan()
    await new.restore(plan)
    assert bool(await new.differences(plan)) == is_own


async def test_the_repository_of_the_profile_replaces_no_other_source(old, new):
    sources = "etc/apt/sources.list.d"
    texts = {
        "backports.sources": "Types: deb\nURIs: http://deb.debian.org/debian\nSuites: trixie-backports\n",
        "ceph.sources": "URIs: https://enterprise.proxmox.com/debian/ceph-squid\nEnabled: false\n",
        "own.list": "deb http://download.proxmox.com/debian/pve trixie pve-no-subscription\n",
    }
    (old.root / sources / "pve-enterprise.sources").unlink()
    for name, text in texts.items():
        old.add(f"{sources}/{name}", text)
    profile = Profile(repositories=Repositories.NO_SUBSCRIPTION)
    plan = await old.plan(Restore.ESSENTIALS, profile=profile)
    await new.restore(plan)
    for step in steps_of(profile):
        assert await step.take(new.run) == ""
    assert {file.name: file.read_text() for file in (new.root / sources).iterdir()} == texts
    assert await new.differences(plan) == {}


async def test_a_file_in_root_is_verified_when_it_is_written(old, new):
    old.add("root/status", "1\n")
    old.add("proc/cmdline", "nosmt\n")
    plan = await old.plan()
    new.program(
        "tar", '/usr/bin/tar "$@" || exit; case "$*" in -x*) echo 2 >>"$PROVD_ROOT/root/status";; esac'
    )
    with pytest.raises(ProfileFailed, match="differ from what provd has written: /root/status"):
        await actions.restore_files(new.run, plan)
    assert await new.differences(plan) == {}
    (new.root / "root/status").unlink()
    assert await new.differences(plan) == {"files": ["/root/status"]}


async def test_the_comparison_finds_a_promise_that_the_plan_leaves_out(old, new):
    old.add("usr/bin/tool", "mine")
    new.add("usr/bin/tool", "theirs")
    new.add("var/lib/dpkg/info/tool.list", "/usr/bin/tool\n")
    plan = await old.plan()
    await new.restore(plan)
    assert new.read("usr/bin/tool") == "theirs"
    assert await new.differences(plan) == {"files": ["/usr/bin/tool"]}


async def test_the_volumes_of_containers_on_btrfs_are_listed(old):
    images = "var/lib/pve/local-btrfs/images"
    old.add("etc/pve/storage.cfg", "btrfs: own\n\tpath /var/lib/pve/local-btrfs\n")
    old.add("etc/pve/local/qemu-server/100.conf", "scsi0: own:100/vm-100-disk-0.raw,size=8G\n")
    old.add(f"{images}/100/vm-100-disk-0/disk.raw", "x")
    old.add(f"{images}/207/subvol-207-disk-0.subvol/etc/hosts", "x")
    found = await old.forecast()
    assert list(names(found.lost).values()) == [(f"/{images}/207/subvol-207-disk-0.subvol/",)]
    assert names(found.comes_back)[coverage.GUEST_DISKS] == (f"/{images}/100/vm-100-disk-0/disk.raw",)


async def test_data_in_the_places_of_the_system_is_not_usual(old):
    old.program("findmnt", r"printf '%s\n' '/mnt/Vid\xc3\xa9os nas:/films'")
    paths = ("/var/tmp/dump.vma", "/var/lib/lxc/web/config", "/var/lib/pve/own.img")
    for path in (*paths, "/mnt/Vidéos/film"):
        old.add(path[1:], "x")
    os.truncate(old.root / paths[0][1:], coverage.LARGE)
    assert [name.split()[0] for name in names((await old.forecast()).lost)[coverage.DATA]] == list(paths)


async def test_apt_gets_nothing_that_it_cannot_use(install, new):
    old = install("old", "bookworm")
    old.add("etc/apt/apt.conf.d/release", 'APT::Default-Release "bookworm";\n')
    old.add("etc/apt/apt.conf.d/proxy", 'Acquire::http::Proxy-Auto-Detect "/opt/find-proxy";\n')
    old.add("opt/find-proxy", "#!/bin/sh\n")
    old.add("etc/apt/sources.list.d/cuda.list", "deb file:/var/cuda-repo /\n")
    await new.restore(await old.plan())
    found = {path for path in new.files() if re.search("/release|proxy|cuda", path)}
    assert found == {"etc/apt/apt.conf.d/proxy", "opt/find-proxy"}


async def test_the_source_of_debian_stays_if_no_other_comes_back(old, new):
    old.add("etc/apt/sources.list.d/mirror.list", "deb https://mirror.example/debian trixie main\n")
    debian = new.put(
        "etc/apt/sources.list.d/debian.sources", "URIs: http://deb.debian.org/debian/\nSuites: trixie\n"
    )
    await new.restore(await old.plan(Restore.ESSENTIALS))
    assert debian.exists()


async def test_a_mistake_in_the_sources_is_named_and_costs_no_snapshot(old):
    old.program("apt-cache", "echo 'E: Malformed entry 1 in list file a.list' >&2; exit 100")
    assert ("E: Malformed entry 1 in list file a.list",) in names((await old.forecast()).lost).values()


@pytest.mark.parametrize("key", [None, "pve2c-0123456789"])
async def test_packages_of_the_enterprise_repository_need_the_subscription(old, new, key):
    sites = {"htop": "http://deb.debian.org/debian", "pve-extra": "https://enterprise.proxmox.com/debian/pve"}
    policy = "".join(f"{name}:\n *** 1.0 500\n        500 {site} trixie\n" for name, site in sites.items())
    old.add("run/packages", "htop\npve-extra\n")
    old.program("apt-cache", f"printf '{policy}'")
    new.program("pvesubscription")
    profile = Profile(subscription_key=key)
    assert ("pve-extra" in str(names((await old.forecast(profile=profile)).lost))) == (key is None)
    await actions.restore_packages(new.run, await old.plan(profile=profile))
    calls = [
        call for call in new.calls() if "pvesubscription set" in call or ("-y -o" in call and "htop" in call)
    ]
    assert [call.split()[0] for call in calls] == ["pvesubscription", "apt-get"][key is None :]


async def test_the_shell_of_root_and_the_sources_of_the_installer_are_changes(old):
    old.put("etc/passwd", "root:x:0:0::/root:/usr/bin/zsh\n")
    changes = names((await old.forecast(Restore.CLEAN)).changes)
    assert "the login shell of root becomes bash instead of /usr/bin/zsh" in changes
    assert "/etc/apt/sources.list.d/ceph.sources" in changes["package sources that the installer adds"]


@pytest.mark.parametrize("added", ["", "Host nas\n  Port 2222\n"])
async def test_the_ssh_settings_of_root_are_only_named_if_the_owner_has_changed_them(old, added):
    ciphers = "aes128-ctr,aes192-ctr,aes256-ctr,aes128-gcm@openssh.com,aes256-gcm@openssh.com"
    old.add("root/.ssh/config", f"Ciphers {ciphers},chacha20-poly1305@openssh.com\n{added}")
    plan = await old.plan(Restore.ESSENTIALS)
    found = forecast(plan, "trixie")
    own = [name for item in (*found.lost, *found.archived) if not item.is_usual for name in item.names]
    assert ("/root/.ssh/config" in own) == bool(added)


@pytest.mark.parametrize(
    ("arguments", "count"), [((), 3), (("console=ttyS0,115200",), 0), (("console=ttyS1,9600",), 1)]
)
async def test_boot_loader_settings_that_the_installer_writes_again_are_not_lost(old, arguments, count):
    terminal = 'GRUB_TERMINAL_INPUT="console serial"\nGRUB_TERMINAL_OUTPUT="gfxterm serial"\n'
    old.add(
        "etc/default/grub.d/installer.cfg",
        f'{terminal}GRUB_SERIAL_COMMAND="serial --unit=0 --speed=115200"\n',
    )
    found = forecast(await old.plan(), "trixie", arguments)
    assert len(names(found.lost).get("boot loader settings", ())) == count


async def test_only_the_keys_that_a_profile_has_dropped_are_lost(old):
    old.add(KEYS, "ssh-ed25519 own\n# Profile in provd\nssh-ed25519 admin\n# End of the profile\n")
    assert (await old.plan()).owners_keys == ["ssh-ed25519 own"]
    assert len(names((await old.forecast()).lost)["SSH keys that the profile no longer has"]) == 1
    assert not names((await old.forecast(profile=Profile(ssh_keys=("ssh-ed25519 admin",)))).lost)
    imported = evolve(await old.plan(), earlier=EarlierProfiles(replaced=frozenset()))
    assert imported.owners_keys == ["ssh-ed25519 own", "ssh-ed25519 admin"]


def test_the_link_file_of_a_replaced_card_pins_nothing():
    stale = network.link_files({"02:00:00:00:00:01": "eno1"}, {})
    [pin] = network.link_files({"02:00:00:00:00:02": "eno1"}, stale).values()
    assert "MACAddress=02:00:00:00:00:02" in pin.text

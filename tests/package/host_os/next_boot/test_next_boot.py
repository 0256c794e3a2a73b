"""What keeps a node from coming back, and what only looks like it."""

import pytest

from deploy.lab.machine import kernels
from deploy.lab.machine.kernels import FIRST_KERNEL as OLD
from deploy.lab.machine.kernels import NEW_KERNEL as NEW
from provd.domain.errors import ClusterFailed
from provd.host_os.next_boot.checks import check_next_boot
from provd.host_os.next_boot.facts import parse_next_boot, read_next_boot
from provd.system.ssh.ssh_client import Completed

MODULES = f"usr/lib/modules/{NEW}"
ESP = f"dev/disk/by-uuid/{kernels.PARTITION}"
FINE = {"next boot": "ok"}
INTERFACES = """\
auto vmbr0
iface vmbr0 inet static
    address 192.0.2.3/24
    gateway 192.0.2.1
    bridge-ports eno1
"""


async def results(node, says="", *, kernel="", has_menu=True):
    if has_menu and not (node.root / "boot/grub").exists():
        kernels.use_grub(node.root)
    checks = check_next_boot("pve1", await read_next_boot(node.run, kernel))
    assert says in " ".join(check.message for check in checks)
    assert all(check.advice for check in checks if check.result != "ok")
    return {check.name: check.result for check in checks}


def link(node, name, target):
    for directory in ((node.root / name).parent, node.root / target):
        directory.mkdir(parents=True, exist_ok=True)
    (node.root / name).symlink_to(node.root / target)


def plug_in(node, module, *, kind="net", name="eno1", taint="", successor=""):
    """A device with a loaded driver. `successor` is the module of the new kernel for it."""
    device = "sys/devices/pci0/01"
    for file, text in {"modalias": "pci:v10EC", "vendor": "0x10ec\n", "device": "0x8125\n"}.items():
        node.put(f"{device}/{file}", text)
    link(node, f"{device}/driver/module", f"sys/module/{module}")
    link(node, f"sys/module/{module}/drivers/pci:{module}/01", device)
    link(node, f"sys/class/{kind}/{name}", f"{device}/{kind}/{name}")
    link(node, f"sys/class/{kind}/{name}/device", device)
    node.put(f"sys/class/{kind}/{name}/operstate", "up\n")
    node.put("proc/modules", f"{module} 4096 0 - Live 0x0 {taint}\n")
    node.put(f"{MODULES}/modules.dep", f"kernel/{successor}.ko.xz:\n" if successor else "")
    node.program("modprobe", f'case "$*" in *-S*pci:*) echo {successor};; *pci:*) echo {module};; esac')


@pytest.mark.parametrize("root", ["/dev/mapper/pve-root", "ZFS=rpool/ROOT/pve-1"])
async def test_a_healthy_node_gets_one_ok(node, root):
    node.put("etc/kernel/cmdline", f"root={root}\n")
    assert await results(node) == FINE
    kernels.use_systemd_boot(node.root)
    assert await results(node) == FINE


@pytest.mark.parametrize(
    ("device", "expected"),
    [
        ({"successor": "r8125"}, FINE),
        ({"successor": "renamed"}, FINE),
        ({}, {"modules": "blocked", "network driver": "blocked"}),
        ({"taint": "(OE)", "successor": "r8169"}, {"replaced modules": "warning"}),
        ({"kind": "drm", "taint": "(POE)", "successor": "nouveau"}, {"modules": "blocked"}),
        ({"kind": "hwmon"}, {"replaced modules": "warning"}),
        ({"kind": "block", "name": "sdb"}, {"modules": "blocked"}),
        ({"kind": "block", "name": "dm-1", "successor": "r8125"}, {"initrd": "blocked"}),
    ],
)
async def test_a_device_needs_a_driver_in_the_next_kernel(node, device, expected):
    plug_in(node, "r8125", **device)
    assert await results(node, "" if expected == FINE else "r8125") == expected


async def test_the_module_of_the_kernel_is_no_substitute_for_that_of_dkms(node):
    plug_in(node, "i915", kind="drm", taint="(OE)", successor="i915")
    node.put(f"usr/lib/modules/{OLD}/modules.dep", "updates/dkms/i915.ko:\n")
    assert await results(node, "i915") == {"modules": "blocked"}
    node.put(f"{MODULES}/modules.dep", "updates/dkms/i915.ko:\n")
    assert await results(node) == FINE


async def test_a_dkms_module_is_lost_only_with_the_new_kernel(node):
    node.put("proc/modules", "r8125 294912 0 - Live 0x0 (OE)\n")
    node.put(f"usr/lib/modules/{OLD}/updates/dkms/r8125.ko", "")
    assert await results(node, "r8125") == {"modules": "blocked"}
    await node.run(f"proxmox-boot-tool kernel pin {OLD}")
    assert await results(node) == FINE


async def test_the_root_may_be_behind_a_driver_that_is_never_a_module(node):
    plug_in(node, "pcieportdrv", kind="block", name="dm-1")
    node.put("proc/modules", "")
    assert await results(node) == FINE


async def test_a_driver_that_is_now_built_in_is_no_loss(node):
    plug_in(node, "r8169")
    node.put(f"{MODULES}/modules.builtin", node.read(f"{MODULES}/modules.builtin") + "kernel/r8169.ko\n")
    assert await results(node) == FINE


@pytest.mark.parametrize(
    ("loaded", "expected"),
    [
        ("crc32c_intel 1 0 - Live 0x0", FINE),
        ("znvpair 1 1 zfs, Live 0x0 (PO)", FINE),
        ("v4l2loopback 1 0 - Live 0x0 (OE)", {"modules": "blocked"}),
        ("reiserfs 1 1 - Live 0x0", {"modules": "blocked"}),
    ],
)
async def test_a_helper_of_the_old_kernel_is_no_loss(node, loaded, expected):
    node.put("proc/modules", f"{loaded}\n")
    node.put("proc/mounts", "/dev/sdb1 /old reiserfs rw 0 0\n")
    assert await results(node) == expected


@pytest.mark.parametrize(
    ("text", "by_name", "is_taken"),
    [
        ("blacklist r8169", "", True),
        ("blacklist r8169", "r8169", False),
        ("install r8169 /bin/false", "r8169", True),
        ("options vfio-pci ids=10de:1b81,10ec:8125", "", True),
        ("options vfio-pci ids=10de:1b81\nblacklist nouveau", "", False),
    ],
)
async def test_a_setting_must_not_take_the_driver_of_a_connected_card(node, text, by_name, is_taken):
    plug_in(node, "r8169", successor="r8169")
    node.put("etc/modprobe.d/my own.conf", f"{text}\n")
    node.put("etc/modules", f"{by_name}\n")
    says, expected = ("my own.conf", {"network driver": "blocked"}) if is_taken else ("", FINE)
    assert await results(node, says) == expected


@pytest.mark.parametrize(
    ("files", "expected"),
    [
        ({f"boot/initrd.img-{NEW}": ""}, {"kernel files": "blocked"}),
        ({"boot/grub/grub.cfg": ""}, {"next boot": "unknown"}),
        ({"boot/grub/grubenv": ""}, {"next boot": "unknown"}),
        ({"etc/kernel/proxmox-boot-pin": "6.8.12-9-pve"}, {"boot loader": "warning"}),
        ({"etc/systemd/network/50-nic0.link/unreadable": ""}, {"next boot": "unknown"}),
        ({f"{MODULES}/modules.builtin": ""}, {"modules": "blocked"}),
        ({"etc/crypttab": "cryptroot UUID=1 none luks,initramfs"}, {"passphrase": "blocked"}),
        ({"etc/crypttab": "data UUID=1"}, {"passphrase": "blocked"}),
        ({"etc/crypttab": "data UUID=1 /etc/gone.key luks"}, {"passphrase": "blocked"}),
        ({"etc/crypttab": "data UUID=1 /etc/data.key luks", "etc/data.key": "k"}, FINE),
        (
            {"etc/crypttab": "# <name>\na UUID=1 none tpm2-device=auto\nswap /dev/sda2 /dev/urandom swap"},
            FINE,
        ),
        ({"etc/crypttab": "usb UUID=1 none noauto"}, FINE),
        ({"etc/crypttab": "usb UUID=1 none noauto", "dev/mapper/usb": ""}, {"locked volumes": "warning"}),
        ({"etc/fstab": "/dev/sdz1 /backup ext4 defaults 0 2"}, {"mounts": "blocked"}),
        ({"etc/fstab": "/dev/sdz1 /backup ext4 defaults 0 2", "dev/sdz1": ""}, FINE),
        ({"etc/fstab": "/dev/sdz1 /a ext4 nofail\nnas:/b /b nfs rw\n/dev/sdz2 none swap sw"}, FINE),
        ({"run/systemd/container": "lxc", f"boot/initrd.img-{NEW}": "", "etc/crypttab": "a b"}, FINE),
    ],
)
async def test_files_that_act_at_boot(node, files, expected):
    for name, text in files.items():
        node.put(name, text)
    assert await results(node) == expected


async def test_clevis_unlocks_without_a_passphrase(node):
    node.put("etc/crypttab", "cryptroot UUID=1 none luks\n")
    node.program("cryptsetup", "printf 'Tokens:\\n  0: clevis\\n'")
    assert await results(node) == FINE


@pytest.mark.parametrize(
    ("root", "expected"), [("rpool", {"passphrase": "blocked"}), ("-", {"locked volumes": "warning"})]
)
async def test_only_the_zfs_key_of_the_root_stops_the_boot(node, root, expected):
    node.put("etc/kernel/cmdline", "root=ZFS=rpool/ROOT/pve-1\n")
    node.put("sys/module/zfs/version", "")
    rows = f"rpool rpool prompt available - rpool/ROOT/pve-1 {root} none available -"
    node.program("zfs", f"printf '%s\\t%s\\t%s\\t%s\\t%s\\n' {rows}")
    assert await results(node, "rpool") == expected


async def test_one_sound_boot_partition_is_enough(node):
    kernels.use_systemd_boot(node.root)
    node.put("etc/kernel/proxmox-boot-uuids", f"{kernels.PARTITION}\nAAAA-0002\n")
    assert await results(node, "AAAA-0002 is missing") == {"boot partitions": "warning"}
    node.put(f"{ESP}/EFI/proxmox/{NEW}/initrd.img-{NEW}", "cut")
    assert await results(node, "no complete copy") == {"boot partitions": "blocked"}


async def test_a_pin_that_has_not_reached_the_boot_partitions_is_a_warning(node):
    kernels.use_systemd_boot(node.root)
    node.put("etc/kernel/proxmox-boot-pin", f"{OLD}\n")
    assert await results(node, f"starts {NEW}") == {"boot loader": "warning"}


@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        ("address 192.0.2.3/24", "address 192.0.2.3\nnetmask 255.255.255.0", ""),
        ("static\n    address 192.0.2.3/24", "dhcp", ""),
        ("eno1", "enp0s31f6", ""),
        ("eno1", "bond0\niface bond0\nbond-slaves eno1 eno2", ""),
        ("eno1", "eno1 bond0\niface bond0\nbond-slaves eno8 eno9", "does not connect bond0 to eno1"),
        ("192.0.2.3", "192.0.2.4", "does not have the address 192.0.2.3"),
        ("auto vmbr0", "", "auto vmbr0"),
        ("eno1", "eno2", "does not connect vmbr0 to eno1"),
        ("192.0.2.1", "192.0.2.254", "gateway 192.0.2.254"),
    ],
)
async def test_the_file_must_bring_the_management_address_back(node, old, new, says):
    node.put("etc/hostname", "pve1\n")
    node.put("etc/hosts", "192.0.2.3 pve1.lab pve1\n100.64.0.3 pve1.ts.net\n")
    node.put("sys/class/net/bond0/bonding/slaves", "eno1 eno2\n")
    node.put("etc/network/interfaces", "source interfaces.d/*\n")
    node.put("etc/network/interfaces.d/main", INTERFACES.replace(old, new))
    for port in ("eno1", "tap100i0"):
        node.put(f"sys/class/net/vmbr0/brif/{port}", "")
    node.program(
        "ip",
        'case "$*" in *address) echo "3: vmbr0 inet 192.0.2.3/24 scope global"; '
        'echo "4: tailscale0 inet 100.64.0.3/32 scope global";;'
        "link*) echo altname enp0s31f6;; *) echo default via 192.0.2.1 dev vmbr0;; esac",
    )
    assert await results(node, says) == ({"management address": "blocked"} if says else FINE)


async def test_pending_network_changes_block_unless_they_change_nothing(node):
    node.put("etc/network/interfaces", INTERFACES)
    node.put("etc/network/interfaces.new", f"# A comment\n{INTERFACES}")
    assert await results(node) == FINE
    node.put("etc/network/interfaces.new", INTERFACES.replace("eno1", "eno2"))
    assert await results(node) == {"network changes": "blocked"}


@pytest.mark.parametrize(
    ("name", "booted", "says"), [("nic0", 1, "eno1 to nic0"), ("eno1", 1, ""), ("nic0", 2**32, "")]
)
async def test_a_card_must_keep_its_name(node, name, booted, says):
    node.put("proc/stat", f"btime {booted}\n")
    node.put("sys/class/net/eno1/device/vendor", "")
    node.put("sys/class/net/eno1/address", "02:00:00:00:00:0a\n")
    pin = f"[Match]\nMACAddress=02:00:00:00:00:0A\nType=ether\n\n[Link]\nName={name}\n"
    node.put("usr/local/lib/systemd/network/50-pve-nic0.link", pin)
    assert await results(node, says) == ({"network changes": "blocked"} if says else FINE)


@pytest.mark.parametrize(
    ("answer", "expected"),
    [
        ("""echo '[{"zone":"lab"}]'""", FINE),
        ("""echo '[{"state":"new","zone":"lab"}]'""", {"SDN changes": "blocked"}),
        ("exit 2", {"next boot": "unknown"}),
    ],
)
@pytest.mark.parametrize("file", ["zones.cfg", ".running-config"])
async def test_a_boot_must_not_apply_changes_of_the_sdn(node, file, answer, expected):
    node.put("usr/lib/systemd/system/pve-sdn-commit.service", "")
    node.put("etc/pve/sdn/mac-cache.json", "{}")
    node.program("pvesh", answer)
    assert await results(node) == FINE
    node.put(f"etc/pve/sdn/{file}", "")
    assert await results(node) == expected


async def test_what_cannot_be_read_is_never_ok(node):
    node.program("lsblk", "exit 1")
    (node.root / "proc/modules").unlink()
    assert await results(node, "the loaded modules, the devices of the root") == {"next boot": "unknown"}
    for reply in ("end\n", f"running {OLD}\nchoice {NEW} newest\n"):
        with pytest.raises(ClusterFailed):
            parse_next_boot(Completed(0, reply, ""))


async def test_routes_that_cannot_be_read_are_unknown(node):
    node.put("etc/network/interfaces", INTERFACES)
    node.program("ip", '[ "$2" != route ]')
    assert (await read_next_boot(node.run)).unread == ("the routes",)


async def test_an_unknown_boot_loader_is_never_fine(node):
    assert await results(node, "it is unknown", has_menu=False) == {"next boot": "warning"}
    node.put("etc/kernel/proxmox-boot-pin", "6.8.12-9-pve")
    assert (await results(node, has_menu=False))["kernel files"] == "blocked"


async def test_the_kernel_behind_a_pin_is_checked_before_its_trial(node):
    node.put("etc/kernel/proxmox-boot-pin", f"{OLD}\n")
    kernels.use_systemd_boot(node.root)
    assert await results(node, kernel=NEW) == FINE
    plug_in(node, "r8125")
    node.program("modprobe", f'case "$*" in *{NEW}*) ;; *pci:*) echo r8125;; esac')
    assert await results(node, NEW, kernel=NEW) == {"modules": "blocked", "network driver": "blocked"}


async def test_module_settings_keep_odd_names_and_a_last_line_without_newline(node):
    name = "etc/modprobe.d/a b\\n%s*.conf"
    node.put(name, " # blacklist a\n\n\tblacklist b\noptions c d=1\ninstall e echo \\n")
    found = await read_next_boot(node.run)
    assert found.module_settings[f"/{name}"] == "blacklist b\ninstall e echo \\n\n"


@pytest.mark.parametrize(
    "name",
    [
        "etc/fstab",
        "etc/crypttab",
        "etc/modprobe.d/own.conf",
        "etc/kernel/proxmox-boot-uuids",
        "etc/network/own",
        "boot/grub/grubenv",
    ],
)
async def test_a_file_with_a_read_error_is_not_taken_for_empty(node, name):
    kernels.use_grub(node.root)
    node.put("etc/network/interfaces", "source /etc/network/own\n")
    node.program("ip")
    assert await results(node) == FINE
    node.put(name, "")
    (node.root / name).unlink()
    (node.root / name).symlink_to("/proc/self/mem")  # Reading its first byte fails with EIO.
    assert set((await results(node)).values()) == {"unknown"}

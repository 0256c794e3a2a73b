"""Systems in directories, on which provd's real scripts run."""

import hashlib

import pytest

from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.read.collect import Detail, read_settings
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import pack, unpack
from provd.host_os.restore import actions
from provd.host_os.restore.compare import differences
from provd.host_os.restore.data_disks import import_data_disks
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.preview import forecast
from support.fake_root import FakeRoot

INSTALLED = {
    "etc/machine-id": "1\n",
    "etc/hosts": "127.0.0.1 localhost\n10.9.0.3 pve3.lab.example pve3\n",
    "etc/fstab": "/dev/pve/root / ext4 defaults 0 1\n",
    "etc/passwd": "root:x:0:0::/root:/bin/bash\n",
    "etc/shadow": "root:first:1:0:99999:7:::\n",
    "etc/group": "root:x:0:\nsudo:x:27:\n",
    "etc/network/interfaces": (
        "auto vmbr0\niface vmbr0 inet static\n address 10.9.0.3/24\n gateway 10.9.0.1\n bridge-ports eno1\n"
    ),
    "proc/cmdline": "BOOT_IMAGE=/boot/vmlinuz root=/dev/mapper/pve-root ro quiet\n",
    "run/packages": "",
    "run/conffiles": "",
    "sys/class/net/lo/address": "00:00:00:00:00:00\n",
}
PROGRAMS = {
    "hostname": "echo pve3",
    "apt-get": '[ "$1" = -s ] || echo "$@" | sed -n "s/.* install //p" | xargs -rn 1 >>run/packages',
    "dpkg-query": 'case "$*" in *Conffiles*) cat run/conffiles;; *) cat run/packages;; esac',
    "update-grub": "sed -n 's/^# Added by provd://p' etc/default/grub.d/* >>proc/cmdline",
    "ip": 'cd "$PROVD_ROOT/sys/class/net"; [ "$5" != name ] || mv -T "$4" "$6"',
}
SILENT = (
    "apt-cache apt-mark corosync-cfgtool dkms findfs findmnt ifreload ldconfig lsblk lvs mount newaliases "
    "pvesm sshd swapon systemctl unshare update-ca-certificates update-initramfs vgs zfs zpool"
)


class System(FakeRoot):
    def add(self, name, text):
        self.put(name, (self.read(name) if (self.root / name).exists() else "") + text, 0o644)

    def card(self, name, number):
        self.put(f"sys/class/net/{name}/device", "")
        self.put(f"sys/class/net/{name}/address", f"02:00:00:00:00:0{number}\n")

    def conffile(self, name, text):
        self.add(name, text)
        self.add(
            "run/conffiles", f" /{name} {hashlib.md5(text.encode(), usedforsecurity=False).hexdigest()}\n"
        )
        self.add("var/lib/dpkg/info/base.list", f"/{name}\n")

    async def forecast(self, restore=Restore.EVERYTHING, release="trixie", **choices):
        return forecast(RestorePlan(await read_settings(self.run, Detail.SIZES), restore, **choices), release)

    async def plan(self, restore=Restore.EVERYTHING, **choices):
        return RestorePlan(
            SystemFiles(unpack(pack((await read_settings(self.run)).entries))), restore, **choices
        )

    async def restore(self, plan):
        """Returns what has changed."""
        steps = (
            actions.restore_packages,
            actions.restore_files,
            actions.restore_network,
            actions.restore_services,
        )
        changes = [await step(self.run, plan) for step in steps]
        return "".join([*changes, await import_data_disks(self.run, plan.mounts)])

    async def differences(self, plan):
        return differences(plan, await read_settings(self.run, Detail.RESTORED))


@pytest.fixture
def install(tmp_path):
    def install(name, release="trixie"):
        system = System(tmp_path / name)
        for path, text in INSTALLED.items():
            system.add(path, text)
        system.add("etc/os-release", f"VERSION_CODENAME={release}\n")
        system.add("var/lib/dpkg/info/base.list", "/etc/os-release\n")
        system.add(
            "etc/apt/sources.list.d/pve-enterprise.sources",
            f"Types: deb\nURIs: https://enterprise.proxmox.com/debian/pve\nSuites: {release}\n"
            "Components: pve-enterprise\n",
        )
        for program, body in (dict.fromkeys(SILENT.split(), "") | PROGRAMS).items():
            system.program(program, body)
            system.add("var/lib/dpkg/info/base.list", f"/usr/local/bin/{program}\n")
        return system

    return install


@pytest.fixture
def old(install):
    return install("old")


@pytest.fixture
def new(install):
    return install("new")

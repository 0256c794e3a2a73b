"""Packages for what a container cannot have: Proxmox VE, kernels, a boot loader and network cards."""

import struct

from components.nodes.repositories import SH, Deb, Keys

KERNEL = "6.14.8-2-pve"
NEWER_KERNEL = "6.14.11-4-pve"
OPT_IN_KERNEL = "6.17.2-1-pve"
RELEASE = "9.0.3"
NEWER_RELEASE = "9.0.11"
REALTEK = "pci:v000010ECd00008125sv*sd*bc*sc*i*"
INTEL = "pci:v00008086d000015B8sv*sd*bc*sc*i*"

# The machine claims to run the kernel that a boot loader would choose, with its arguments.
BOOT = """\
set -e
mkdir /run/boot
{ cat /etc/kernel/proxmox-boot-pin || ls /boot | sed -n 's/^vmlinuz-//p' | sort -V | tail -n 1; } \
    >/run/boot/osrelease 2>/dev/null
echo "BOOT_IMAGE=/boot/vmlinuz-$(cat /run/boot/osrelease) $(sed -n 's/^linux //p' /boot/grub/grub.cfg)" \
    >/run/boot/cmdline
mount --bind /run/boot/osrelease /proc/sys/kernel/osrelease
mount --bind /run/boot/cmdline /proc/cmdline
"""
UNAME = '[ "$*" != -r ] || exec cat /proc/sys/kernel/osrelease\nexec uname.real "$@"\n'
MODPROBE = 'exec /usr/libexec/modprobe --dry-run --set-version "$(uname -r)" "$@"\n'
UPDATE_GRUB = """\
for file in /etc/default/grub /etc/default/grub.d/*.cfg; do [ ! -e "$file" ] || . "$file"; done
echo linux root=/dev/mapper/pve-root ro $GRUB_CMDLINE_LINUX $GRUB_CMDLINE_LINUX_DEFAULT >/boot/grub/grub.cfg
"""
GRUB = 'GRUB_DEFAULT=0\nGRUB_TIMEOUT=5\nGRUB_CMDLINE_LINUX_DEFAULT="quiet"\nGRUB_CMDLINE_LINUX=""\n'
UPDATE_INITRAMFS = """\
for kernel in /boot/vmlinuz-*; do
    grep -rhs '^[a-z]' /etc/modprobe.d /etc/initramfs-tools/modules | sort >"/boot/initrd.img-${kernel#*-}"
done
"""
BOOT_TOOL = """\
case "$1 $2" in
    "kernel pin") echo "$3" >/etc/kernel/proxmox-boot-pin ;;
    "kernel unpin") rm -f /etc/kernel/proxmox-boot-pin ;;
esac
"""
# Each interface is a bridge without ports.
IFRELOAD = """\
cat /etc/network/interfaces /etc/network/interfaces.d/* 2>/dev/null | while read -r key value _; do
    case "$key" in
        iface) name="$value"; ip link add "$name" type bridge 2>/dev/null; ip link set "$name" up ;;
        address) ip address replace "$value" dev "$name" ;;
        gateway) ip route replace default via "$value" ;;
    esac
done
"""
PMXCFS = """\
set -e
mkdir -p /etc/pve
mount -t tmpfs pmxcfs /etc/pve
cd /etc/pve
mkdir -p priv "nodes/$(hostname)/qemu-server" "nodes/$(hostname)/lxc"
ln -s "nodes/$(hostname)" local
printf 'dir: local\\n\\tpath /var/lib/vz\\n\\tcontent iso,vztmpl,backup,snippets\\n' >storage.cfg
"""
ENTERPRISE = """\
Types: deb
URIs: https://enterprise.proxmox.com/debian/pve
Suites: trixie
Components: pve-enterprise
Signed-By: /usr/share/keyrings/proxmox-archive-keyring.gpg
"""
SILENT = "corosync-cfgtool corosync-quorumtool ifquery pvesh pvesubscription lvs vgs zfs zpool"


def unit(command: str) -> str:
    return (
        f"[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart={command}\n"
        "[Install]\nWantedBy=multi-user.target\n"
    )


def enable(name: str) -> str:
    """The lines of a postinst for a unit."""
    return (
        f"deb-systemd-helper enable {name}.service\n"
        f"[ ! -d /run/systemd/system ] || {{ systemctl daemon-reload; deb-systemd-invoke start {name}; }}\n"
    )


def module(name: str, device: str) -> bytes:
    """An ELF file with only what modinfo and depmod read. `device` is an alias."""
    names = b"\0.shstrtab\0.modinfo\0"
    facts = f"name={name}\0alias={device}\0".encode()
    header = struct.pack("<16sHHIQQQI6H", b"\x7fELF\2\1\1", 1, 62, 1, 0, 0, 64, 0, 64, 0, 0, 64, 3, 1)
    sections = ((0, 0, 0, 0), (1, 3, 256, len(names)), (11, 1, 256 + len(names), len(facts)))
    table = b"".join(struct.pack("<II16xQQ24x", *section) for section in sections)
    return header + table + names + facts


def kernel(release: str) -> list[Deb]:
    """The kernel, and the package of its series."""
    version = release.removesuffix("-pve")
    series = release.rsplit(".", 1)[0]
    files = {
        f"/boot/vmlinuz-{release}": release,
        f"/usr/lib/modules/{release}/kernel/r8169.ko": module("r8169", REALTEK),
        f"/usr/lib/modules/{release}/kernel/e1000e.ko": module("e1000e", INTEL),
    }
    scripts = {
        "postinst": f"depmod {release}\n{_hooks('postinst', release)}\nupdate-initramfs -u",
        "prerm": _hooks("prerm", release),
        "postrm": f"rm -f /boot/initrd.img-{release} /usr/lib/modules/{release}/modules.*",
    }
    name = f"proxmox-kernel-{release}-signed"
    return [
        Deb(name, version, files, f"Depends: initramfs-tools\nProvides: proxmox-kernel-{release}", scripts),
        Deb(f"proxmox-kernel-{series}", version, fields=f"Depends: {name}"),
    ]


def headers(release: str) -> list[Deb]:
    version = release.removesuffix("-pve")
    series = release.rsplit(".", 1)[0]
    files = {
        f"/usr/lib/modules/{release}/build/{name}": ""
        for name in ("include/version.h", "Makefile", ".config")
    }
    name = f"proxmox-headers-{release}"
    return [
        Deb(name, version, files, scripts={"postinst": _hooks("header_postinst", release)}),
        Deb(f"proxmox-headers-{series}", version, fields=f"Depends: {name}"),
    ]


def _hooks(kind: str, release: str) -> str:
    return f"[ ! -d /etc/kernel/{kind}.d ] || run-parts --exit-on-error --arg={release} /etc/kernel/{kind}.d"


def manager(version: str) -> list[Deb]:
    files = {
        "/usr/bin/pveversion": f'{SH}echo "pve-manager/{version}/0 (running kernel: $(uname -r))"\n',
        "/usr/sbin/pvesm": f"{SH}echo Name Type Status\necho local dir active\n",
        "/etc/vzdump.conf": "#bwlimit: KBPS\n",
        "/etc/apt/sources.list.d/pve-enterprise.sources": ENTERPRISE,
        "/usr/share/pve-manager/index.html.tpl": f"<title>{version}</title>\n",
        **{f"/usr/sbin/{name}": SH for name in SILENT.split()},
    }
    script = f"// {version}\nif (data.status !== 'active') showNag();\n"
    return [
        Deb("pve-manager", version, files, "Depends: proxmox-widget-toolkit, pve-cluster, ifupdown2"),
        Deb(
            "proxmox-widget-toolkit",
            version,
            {"/usr/share/javascript/proxmox-widget-toolkit/proxmoxlib.js": script},
        ),
    ]


def debian_keyring(keys: Keys) -> Deb:
    paths = ("/usr/share/keyrings/debian-archive-keyring.gpg", "/etc/apt/trusted.gpg.d/debian-archive.gpg")
    return Deb("debian-archive-keyring", "2099.1", dict.fromkeys(paths, keys.public("Debian")))


def installed(keys: Keys, certificate: str) -> list[Deb]:
    """What the installer takes from its image. apt trusts `certificate`."""
    keyring = {
        "/usr/share/keyrings/proxmox-archive-keyring.gpg": keys.public("Proxmox"),
        "/usr/share/keyrings/proxmox.pem": certificate,
        "/etc/apt/apt.conf.d/10certificate": 'Acquire::https::CaInfo "/usr/share/keyrings/proxmox.pem";\n',
    }
    units = "/usr/lib/systemd/system"
    return [
        Deb(
            "proxmox-ve",
            "9.0.0",
            fields="Depends: pve-manager, proxmox-default-kernel, proxmox-kernel-helper",
        ),
        Deb("proxmox-default-kernel", "2.0.0", fields="Depends: proxmox-kernel-6.14"),
        Deb("proxmox-archive-keyring", "4.0", keyring),
        *manager(RELEASE),
        *kernel(KERNEL),
        Deb(
            "pve-cluster",
            files={"/usr/bin/pmxcfs": SH + PMXCFS, f"{units}/pve-cluster.service": unit("pmxcfs")},
            scripts={"postinst": enable("pve-cluster")},
        ),
        Deb(
            "ifupdown2",
            files={"/usr/sbin/ifreload": SH + IFRELOAD, f"{units}/networking.service": unit("ifreload -a")},
            scripts={"postinst": enable("networking")},
        ),
        Deb(
            "initramfs-tools",
            files={
                "/usr/sbin/update-initramfs": SH + UPDATE_INITRAMFS,
                "/etc/initramfs-tools/modules": "#\n",
            },
        ),
        Deb(
            "proxmox-kernel-helper",
            files={
                "/usr/sbin/proxmox-boot-tool": SH + BOOT_TOOL,
                "/usr/sbin/update-grub": SH + UPDATE_GRUB,
                "/usr/share/grub/default/grub": GRUB,
                "/etc/default/grub.d/proxmox-ve.cfg": 'GRUB_DISTRIBUTOR="Proxmox VE"\n',
                "/usr/lib/grub/boot": SH + BOOT,
                f"{units}/boot-loader.service": unit("/usr/lib/grub/boot"),
                "/usr/bin/uname": SH + UNAME,
                "/usr/sbin/modprobe": SH + MODPROBE,
            },
            scripts={
                "preinst": "dpkg-divert --rename --divert /usr/bin/uname.real /usr/bin/uname\n"
                "dpkg-divert --rename --divert /usr/libexec/modprobe /usr/sbin/modprobe",
                "postinst": "ucf /usr/share/grub/default/grub /etc/default/grub\n"
                f"mkdir -p /boot/grub\nupdate-grub\n{enable('boot-loader')}",
            },
        ),
        Deb("os-prober", files={"/usr/bin/os-prober": SH, "/etc/os-prober.conf": "#\n"}),
    ]

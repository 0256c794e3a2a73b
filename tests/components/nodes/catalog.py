"""The repositories and downloads that a node can reach."""

from collections.abc import Iterable
from pathlib import Path

from components.nodes import stand_ins
from components.nodes.repositories import SH, Deb, Keys, Suite
from components.nodes.stand_ins import (
    KERNEL,
    NEWER_KERNEL,
    NEWER_RELEASE,
    OPT_IN_KERNEL,
    enable,
    headers,
    kernel,
    unit,
)

# MagicDNS answers only on a node that is signed in.
TAILSCALED = "[ ! -e /var/lib/tailscale/tailscaled.state ] || ip address replace 100.100.100.100/32 dev lo\n"


def tool(name: str, version: str = "1.0", fields: str = "", **scripts: str) -> Deb:
    files = {f"/usr/bin/{name}": f"{SH}echo {version}\n", f"/etc/{name}.conf": f"# Defaults of {version}\n"}
    return Deb(name, version, files, fields, scripts)


def daemon(name: str, user: str, body: str = "", fields: str = "") -> Deb:
    """It has a unit, a system user, and a directory for its state."""
    files = {
        f"/usr/sbin/{name}": SH + body,
        f"/usr/lib/systemd/system/{name}.service": unit(name),
        f"/etc/{name}/{name}.conf": "# Defaults\n",
    }
    account = f"getent passwd {user} >/dev/null || useradd --system --user-group {user}\n"
    state = f"install -d -o {user} -g {user} -m 750 /var/lib/{name}\n"
    return Deb(name, "1.0", files, fields, {"postinst": account + state + enable(name)})


def driver_source(name: str, device: str) -> dict[str, bytes]:
    """dkms builds it without a compiler."""
    settings = (
        f"PACKAGE_NAME={name}\nPACKAGE_VERSION=1.0\nBUILT_MODULE_NAME[0]={name}\nSTRIP[0]=no\n"
        f'DEST_MODULE_LOCATION[0]=/updates\nAUTOINSTALL=yes\nMAKE[0]="cp module {name}.ko"\n'
    )
    return {"dkms.conf": settings.encode(), "module": stand_ins.module(name, device)}


def driver(package: str, name: str) -> Deb:
    source = driver_source(name, stand_ins.REALTEK)
    files = {f"/usr/src/{name}-1.0/{path}": content for path, content in source.items()}
    scripts = {
        "postinst": f"/usr/lib/dkms/common.postinst {name} 1.0",
        "prerm": f"dkms remove {name}/1.0 --all",
    }
    return Deb(package, "1.0", files, "Depends: dkms", scripts)


def suites(keys: Keys, real: Iterable[Path], installed: Iterable[Deb]) -> list[Suite]:
    """`real` are packages from Debian, and `installed` the stand-ins that each node has."""
    main = [
        *real,
        stand_ins.debian_keyring(keys),
        Deb("dpkg-dev", "1.22.99"),  # dkms depends on it, and the real one needs Perl and binutils.
        *(tool(name, version) for name in ("htop", "iperf3", "ncdu", "iftop") for version in ("1.0", "1.1")),
        *(tool(name) for name in ("btop", "fio", "ethtool", "powertop", "mailutils", "lsscsi", "screen")),
        tool("lm-sensors", fields="Depends: libsensors5"),
        Deb("libsensors5", files={"/usr/lib/libsensors.so.5": "5"}),
        tool("apcupsd", fields="Recommends: apcupsd-doc"),
        Deb("apcupsd-doc", files={"/usr/share/doc/apcupsd/manual": "UPS"}),
        tool("vim", postinst="update-alternatives --install /usr/bin/editor editor /usr/bin/vim 30"),
        daemon("nut-server", "nut"),
        daemon("fail2ban", "f2b"),
        *(Deb("librados", version) for version in ("1.0", "1.1")),
        tool("striper", "1.0", "Depends: librados (= 1.0)"),
        tool("striper", "1.1", "Depends: librados (= 1.1)"),
        tool("flaky"),
        tool("flaky", "2.0", postinst="exit 1"),
    ]
    debian = {
        "main": main,
        "contrib": [],
        "non-free": [tool("unrar")],
        "non-free-firmware": [Deb("intel-microcode", files={"/usr/lib/firmware/intel-ucode/06-97-02": "1"})],
    }
    proxmox = [
        *installed,
        *stand_ins.manager(NEWER_RELEASE),
        *kernel(NEWER_KERNEL),
        *kernel(OPT_IN_KERNEL),
        *(header for release in (KERNEL, NEWER_KERNEL, OPT_IN_KERNEL) for header in headers(release)),
        Deb("proxmox-default-headers", "2.0.0", fields="Depends: proxmox-headers-6.14"),
    ]
    backports = [tool("btop", "2.0~bpo13"), tool("zfs-autobackup", "3.0~bpo13")]
    sid = [tool("fio", "9.0"), tool("nano", "99.0"), tool("lm-sensors", "9.0")]
    docker = [daemon("docker-ce", "dockerd", fields="Depends: containerd.io"), tool("containerd.io")]
    metrics = [tool("telegraf", "1.0"), tool("telegraf", "2.0"), tool("ethtool", "7.0")]
    rarely = "NotAutomatic: yes\nButAutomaticUpgrades: yes"
    return [
        Suite("deb.debian.org/debian", "trixie", "Debian", debian),
        Suite("deb.debian.org/debian", "trixie-backports", "Debian", {"main": backports}, rarely),
        Suite("deb.debian.org/debian", "sid", "Debian", {"main": sid}),
        Suite("download.proxmox.com/debian/pve", "trixie", "Proxmox", {"pve-no-subscription": proxmox}),
        Suite("download.proxmox.com/debian/ceph-squid", "trixie", "Proxmox", {"no-subscription": []}),
        Suite("docker.example/debian", "trixie", "Docker", {"stable": docker}),
        Suite("metrics.example/debian", "stable", "Metrics", {"main": metrics}),
        Suite("drivers.example/debian", "stable", "Drivers", {"main": [driver("r8168-dkms", "r8168")]}),
        Suite("gone.example/debian", "stable", "Gone", {"main": [tool("log2ram")]}),
        Suite("vpn.example/debian", "trixie", "VPN", {"main": [daemon("tailscale", "tailnet", TAILSCALED)]}),
    ]


def publish(web: Path, keys: Keys, real: Iterable[Path], installed: Iterable[Deb]) -> None:
    """Each host gets a directory in `web`."""
    for suite in suites(keys, real, installed):
        suite.publish(web, keys)
    downloads = web / "downloads.example"
    for deb in (tool("storcli"), tool("lsscsi", "5.0"), driver("realtek-r8125-dkms", "r8125")):
        deb.build(downloads)
    for name, content in driver_source("igc", stand_ins.INTEL).items():
        (downloads / name).write_bytes(content)

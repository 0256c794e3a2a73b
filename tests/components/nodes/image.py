"""Builds the cached file system of a newly installed node, and the files that its network serves."""

from functools import cache
from pathlib import Path

from components.nodes import catalog, stand_ins
from components.nodes.internet import ROUTER
from components.nodes.repositories import signing_keys
from components.service.container import PATH
from components.service.mirrors import cached, digest, run

INSTALLED = (
    "systemd-sysv,iproute2,openssh-server,postfix,ca-certificates,acl,libcap2-bin,cron,kmod,nano,tzdata"
)
AVAILABLE = "dkms make patch sudo libsasl2-modules locales libc-l10n"

KEEP_PACKAGES = f"""\
mkdir "$1/../pool" && cd "$1/../pool" && mv "$1"/var/cache/apt/archives/*.deb . &&
    rm debian-archive-keyring_* && APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get download {AVAILABLE}
"""

INSTALL = f"""\
touch /var/lib/dpkg/info/*.md5sums # dpkg writes them after the files, but a copy has any order.
dpkg --purge --force-depends debian-archive-keyring
dpkg --install /tmp/*.deb
rm -f /tmp/*.deb /etc/apt/sources.list /etc/apt/apt.conf.d/*mmdebstrap /etc/ssh/ssh_host_*
cat >/etc/apt/sources.list.d/debian.sources <<END
Types: deb
URIs: http://deb.debian.org/debian/
Suites: trixie
Components: main contrib
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg
END
sed 's/pve$/ceph-squid/; s/pve-enterprise/enterprise/' /etc/apt/sources.list.d/pve-enterprise.sources \
    >/etc/apt/sources.list.d/ceph.sources
mkdir -p /etc/network/interfaces.d /var/lib/vz/dump /var/lib/vz/images /var/lib/vz/template/iso
cat >/etc/network/interfaces <<END
auto lo
iface lo inet loopback

iface eno1 inet manual

auto vmbr0
iface vmbr0 inet static
    address 192.0.2.3/24
    gateway {ROUTER}
    bridge-ports eno1

source /etc/network/interfaces.d/*
END
echo pve3 >/etc/hostname
echo pve3.lab.example >/etc/mailname
printf '127.0.0.1 localhost\\n192.0.2.3 pve3.lab.example pve3\\n' >/etc/hosts
printf 'search lab.example\\nnameserver {ROUTER}\\n' >/etc/resolv.conf
echo '/dev/pve/root / ext4 defaults 0 1' >/etc/fstab
postconf myhostname=pve3.lab.example mydestination=localhost inet_interfaces=loopback-only
"""


def debian() -> Path:
    """A system in `root`, and in `pool` the packages that it has and some more."""

    def build(new: Path) -> None:
        options = ("--variant=apt", f"--include={INSTALLED}", f"--customize-hook={KEEP_PACKAGES}")
        keep = ("--skip=essential/unlink", "--aptopt=APT::Keep-Downloaded-Packages true")
        run("mmdebstrap", "--quiet", *options, *keep, "trixie", f"{new}/root")

    return cached(f"node-debian-{digest(INSTALLED + KEEP_PACKAGES)}", build)


@cache
def image() -> Path:
    """The system is in `root`. The rest is for internet.py."""

    def build(new: Path) -> None:
        root = new / "root"
        run("cp", "--archive", f"{debian()}/root", str(root))
        subject = ("-subj", "/CN=enterprise.proxmox.com", "-keyout", f"{new}/key.pem")
        certificate = run(
            "openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-days", "3650", *subject
        )
        (new / "certificate.pem").write_text(certificate)
        with signing_keys() as keys:
            installed = stand_ins.installed(keys, certificate)
            catalog.publish(new / "web", keys, sorted(debian().glob("pool/*.deb")), installed)
            for deb in (stand_ins.debian_keyring(keys), *installed):
                deb.build(root / "tmp")
        environment = ("env", "-i", f"PATH={PATH}", "DEBIAN_FRONTEND=noninteractive")
        run("chroot", str(root), *environment, "sh", "-ec", INSTALL)

    sources = ("image.py", "catalog.py", "stand_ins.py", "repositories.py")
    texts = "".join(Path(__file__).with_name(name).read_text() for name in sources)
    return cached(f"node-{digest(texts)}", build)

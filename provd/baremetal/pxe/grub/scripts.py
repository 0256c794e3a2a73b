"""The GRUB scripts for machines that the firmware started with shim.

GRUB knows whether Secure Boot is on, which DHCP does not show. If it is off, GRUB starts iPXE, which is
faster. If it is on, GRUB loads the installer's signed kernel itself.

GRUB's language has no `&&` and no arithmetic. Commands that fail print a message, and the script continues.
"""

import re
from collections.abc import Sequence
from urllib.parse import urlsplit

from provd.baremetal.pxe.ipxe.scripts import KERNEL_ARGUMENTS
from provd.domain.errors import Invalid
from provd.domain.hosts import parse_hostname

# GRUB's module `tpm` needs a second copy of each file, in the memory below 2 GiB.
# GRUB uses the same TCP ports and sequence numbers after each start. For a minute, its first connection can
# look like an old one, and fails after 16 seconds. The next attempt uses the next port.
# A kept disk can have the loader of an older Proxmox installation, so the newest file wins.
START = """\
# provd: the script of all machines
rmmod tpm
if [ "$lockdown" = y ]; then
    for wait in 1 2 4; do
        source {base}/grub/$net_default_mac
        if [ "$fetched" = y ]; then
            break
        fi
        echo "provd: got no boot script, trying again in $wait seconds"
        sleep $wait
    done
else
    set root=tftp,{address}
    chainloader /{ipxe}
    boot
fi
echo "provd: booting from the local disk"
for loader in {loaders}; do
    if search --no-floppy --file --set=root $loader; then
        if regexp ^/EFI/proxmox/ $loader; then
            for partition in (hd*,*); do
                if [ "$partition$loader" -nt "($root)$loader" ]; then
                    set root=$partition
                fi
            done
        fi
        chainloader $loader
        boot
    fi
done
echo "provd: no bootable local disk; continuing with the firmware"
sleep 5
exit
"""

DISK_LOADERS = (
    "/EFI/proxmox/shimx64.efi",
    "/EFI/proxmox/grubx64.efi",
    "/EFI/BOOT/BOOTX64.EFI",
    "/EFI/debian/shimx64.efi",
    "/EFI/Microsoft/Boot/bootmgfw.efi",
)
"""The boot loaders to search for on local disks.

`exit` ends in the setup menu of some firmware, so GRUB starts the disk's own loader.
"""

INSTALLER = """\
# provd: install Proxmox VE on {hostname}
set fetched=y
for wait in 5 10 15 20 25; do
    echo "provd: loading the Proxmox VE installer for {hostname}. This can take some minutes"
    if linux {base}/vmlinuz {arguments}; then
        if initrd {initrds}; then
            boot
        fi
    fi
    echo "provd: failed to load the installer, retrying in $wait seconds"
    sleep $wait
done
echo "provd: failed to load the installer for {hostname}; the disks were not changed"
"""

LIVE = """\
# provd: {hostname} boots the live system
set fetched=y
for wait in 5 10 15 20 25; do
    echo "provd: loading the live system for {hostname}"
    if linux {base}/vmlinuz {arguments}; then
        if initrd {base}/live.img; then
            boot
        fi
    fi
    echo "provd: failed to load the live system, retrying in $wait seconds"
    sleep $wait
done
echo "provd: failed to load the live system for {hostname}; the disks were not changed"
"""

LOCAL_DISK = """\
# provd: {hostname} has no installation pending
set fetched=y
"""

_PATH = re.compile(r"(/[A-Za-z0-9._~=+-]+)*")
_SERVER = re.compile(r"[A-Za-z0-9.-]+(:[0-9]+)?")


def start_script(base_url: str, ipxe: str) -> str:
    """Return grub.cfg: with Secure Boot it fetches the machine's script, otherwise it starts `ipxe`.

    It then boots the local disk. Raises `Invalid` for a URL that GRUB cannot load.
    """
    address = urlsplit(base_url).hostname
    return START.format(base=grub_path(base_url), address=address, ipxe=ipxe, loaders=" ".join(DISK_LOADERS))


def installer_script(*, hostname: str, base_url: str, live: bool, arguments: Sequence[str] = ()) -> str:
    """Return the GRUB script that loads and starts the Proxmox installer from `base_url`.

    With `live`, the live system downloads the ISO, which takes GRUB about ten times as long. `arguments` are
    added to the kernel's. Raises `Invalid` for a URL that GRUB cannot load.
    """
    base = grub_path(base_url)
    initrds = f"{base}/live.img" if live else f"{base}/initrd.img newc:proxmox.iso:{base}/proxmox.iso"
    return INSTALLER.format(
        hostname=parse_hostname(hostname),
        base=base,
        arguments=" ".join([KERNEL_ARGUMENTS, *arguments]),
        initrds=initrds,
    )


def live_script(*, hostname: str, base_url: str, arguments: Sequence[str] = ()) -> str:
    """Return the GRUB script that starts the live system.

    Raises `Invalid` for a URL that GRUB cannot load.
    """
    return LIVE.format(
        hostname=parse_hostname(hostname), base=grub_path(base_url), arguments=" ".join(["quiet", *arguments])
    )


def local_disk_script(hostname: str) -> str:
    """Return the GRUB script that loads nothing, so that grub.cfg goes on to boot the local disk."""
    return LOCAL_DISK.format(hostname=parse_hostname(hostname))


def grub_path(url: str) -> str:
    """Convert a URL to GRUB's notation: `(http,192.0.2.5:8080)/boot` for http://192.0.2.5:8080/boot.

    Raises `Invalid` unless it is a plain HTTP URL: GRUB has no HTTPS.
    """
    parts = urlsplit(url.rstrip("/"))
    if parts.scheme != "http" or not _SERVER.fullmatch(parts.netloc) or not _PATH.fullmatch(parts.path):
        raise Invalid(f"{url[:80]!r} is not a plain HTTP URL, which GRUB requires", "base_url")
    return f"(http,{parts.netloc}){parts.path}"

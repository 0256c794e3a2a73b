"""The kernels and the boot loader of a simulated machine.

By default it is like GRUB on LVM: it reads the pins, and has no real one-time entry. It writes no menu.
"""

import subprocess
from enum import StrEnum
from pathlib import Path

from deploy.lab.machine.root_directory import write_file

FIRST_KERNEL, NEW_KERNEL = "6.17.2-1-pve", "6.17.4-2-pve"
NEXT_BOOT_PIN = "etc/kernel/next-boot-pin"
NO_NETWORK = "run/no-network"
"""While it exists, no ping gets an answer."""
PARTITION = "AAAA-0001"

_FIRMWARE = "var/lib/firmware-state"
_VARIABLES, _VENDOR = "sys/firmware/efi/efivars", "4a67b082-0a4c-41cf-b6c7-440b29bb8c4f"


class Defect(StrEnum):
    NO_NETWORK = "no-network"
    """It starts, but nobody can reach it, and it reaches nobody."""
    HANGS = "hangs"
    """It stops before the first service."""


# `install_kernel RELEASE`. The initrd is the list of its files.
INSTALL_KERNEL = """\
install_kernel() {
    modules="$PROVD_ROOT/usr/lib/modules/$1"
    mkdir -p "$PROVD_ROOT/boot" "$modules"
    : >>"$PROVD_ROOT/boot/vmlinuz-$1"
    : >>"$modules/modules.dep"
    printf 'kernel/%s.ko\\n' fs/ext4/ext4 drivers/md/dm-mod >"$modules/modules.builtin"
    echo "usr/lib/modules/$1/zfs/zfs.ko" >"$PROVD_ROOT/boot/initrd.img-$1"
}
"""
_BOOT_TOOL = f"""\
cd "$PROVD_ROOT" && mkdir -p etc/kernel || exit
case "$1 $2 $4" in
    "kernel pin ") echo "$3" >etc/kernel/proxmox-boot-pin;;
    "kernel pin --next-boot") echo "$3" >{NEXT_BOOT_PIN};;
    "kernel unpin ") rm -f {NEXT_BOOT_PIN}; [ -n "$3" ] || rm -f etc/kernel/proxmox-boot-pin;;
    "refresh  ")
        esp=dev/disk/by-uuid/{PARTITION}
        [ -d "$esp" ] || exit 0
        for kernel in $(ls boot | sed -n 's/^vmlinuz-//p'); do
            mkdir -p "$esp/loader/entries" "$esp/EFI/proxmox/$kernel"
            cp "boot/vmlinuz-$kernel" "boot/initrd.img-$kernel" "$esp/EFI/proxmox/$kernel"
            printf 'version %s\\noptions quiet\\n' "$kernel" >"$esp/loader/entries/proxmox-$kernel.conf"
        done
        pin="$(cat {NEXT_BOOT_PIN} etc/kernel/proxmox-boot-pin 2>/dev/null | sed 's/$/.conf/; q')"
        echo "default proxmox-${{pin:-*}}" >"$esp/loader/loader.conf";;
esac
"""
_BOOTCTL = f"""\
[ "$1" = set-oneshot ] && cd "$PROVD_ROOT" || exit
printf %s "$2" >{_FIRMWARE}/one-shot
printf '....%s' "$2" >{_VARIABLES}/LoaderEntryOneShot-{_VENDOR}
"""
PROGRAMS = {
    "proxmox-boot-tool": _BOOT_TOOL,
    "bootctl": _BOOTCTL,
    "lsinitramfs": 'cat "$1"\n',
    "ping": f'[ ! -e "$PROVD_ROOT/{NO_NETWORK}" ]\n',
    "journalctl": f'[ ! -e "$PROVD_ROOT/{NO_NETWORK}" ] || echo "vmbr0: bridge port does not exist"\n',
}


def break_kernel(root: Path, defect: Defect | None, release: str = NEW_KERNEL) -> None:
    """Each boot of this kernel has the defect from now on. No check can see it before."""
    write_file(root / _FIRMWARE / f"defect-{release}", defect or "")


def defect_of(root: Path, release: str) -> Defect | None:
    name = _text(root / _FIRMWARE / f"defect-{release}")
    return Defect(name) if name else None


def use_systemd_boot(root: Path) -> None:
    """Give a machine that has booted a boot partition with systemd-boot, which has a real one-time entry."""
    write_file(root / _FIRMWARE / "one-shot", "")
    write_file(root / "etc/kernel/proxmox-boot-uuids", f"{PARTITION}\n")
    (root / "dev/disk/by-uuid" / PARTITION).mkdir(parents=True, exist_ok=True)
    _announce_systemd_boot(root)
    _shell(root, _BOOT_TOOL, "refresh")


def choose_kernel(root: Path) -> str:
    """What the boot loader does. A new machine gets its first kernel."""
    if not (root / f"boot/initrd.img-{FIRST_KERNEL}").exists():
        _shell(root, f'{INSTALL_KERNEL}install_kernel "$1"', FIRST_KERNEL)
    once = ""
    if (variable := root / _FIRMWARE / "one-shot").exists():
        once = _text(variable).removeprefix("proxmox-").removesuffix(".conf")
        variable.write_text("")
        _announce_systemd_boot(root)
    newest = max(file.name.removeprefix("vmlinuz-") for file in root.glob("boot/vmlinuz-*"))
    return once or _text(root / NEXT_BOOT_PIN) or _text(root / "etc/kernel/proxmox-boot-pin") or newest


def clean_up_pin(root: Path) -> None:
    """Like proxmox-boot-cleanup.service."""
    if (root / NEXT_BOOT_PIN).exists():
        (root / NEXT_BOOT_PIN).unlink()
        _shell(root, _BOOT_TOOL, "refresh")


def _announce_systemd_boot(root: Path) -> None:
    write_file(root / _VARIABLES / f"LoaderInfo-{_VENDOR}", "....systemd-boot 257")
    (root / _VARIABLES / f"LoaderEntryOneShot-{_VENDOR}").unlink(missing_ok=True)


def _shell(root: Path, script: str, *words: str) -> None:
    environment = {"PROVD_ROOT": str(root), "PATH": "/usr/bin:/bin"}
    subprocess.run(["sh", "-c", script, "sh", *words], env=environment, check=True, stdin=subprocess.DEVNULL)


def _text(file: Path) -> str:
    return file.read_text().strip() if file.exists() else ""

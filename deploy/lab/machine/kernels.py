"""The kernels and the boot loader of a simulated machine.

By default it is like GRUB on LVM: it reads the pins, and has no real one-time entry.
"""

import re
import subprocess
from enum import StrEnum
from pathlib import Path

from deploy.lab.machine.root_directory import write_file

FIRST_KERNEL = "6.17.2-1-pve"
NEW_KERNEL = "6.17.4-2-pve"
NEXT_BOOT_PIN = "etc/kernel/next-boot-pin"
NO_NETWORK = "run/no-network"
"""While it exists, no ping gets an answer."""
PARTITION = "AAAA-0001"
MENU = "boot/grub/grub.cfg"

_FIRMWARE = "var/lib/firmware-state"
_VARIABLES = "sys/firmware/efi/efivars"
_VENDOR = "4a67b082-0a4c-41cf-b6c7-440b29bb8c4f"


class Defect(StrEnum):
    NO_NETWORK = "no-network"
    """It starts, but nobody can reach it, and it reaches nobody."""
    HANGS = "hangs"
    """It stops before the first service."""


_OWN_MENU = "# simulated"
_WRITE_MENU = f"""\
write_menu() (
    cd "$PROVD_ROOT" && grep -qsx '{_OWN_MENU}' {MENU} || exit 0
    pin="$(cat {NEXT_BOOT_PIN} etc/kernel/proxmox-boot-pin 2>/dev/null | head -n 1)"
    {{
        printf '{_OWN_MENU}\\nset default="%s"\\n' "${{pin:-0}}"
        ls -rv boot | sed -n "s|^vmlinuz-\\(.*\\)|menuentry '\\1' {{\\nlinux /&\\n}}|p"
    }} >{MENU}.$$ && mv {MENU}.$$ {MENU}
)
"""
# `install_kernel RELEASE`. The initrd is the list of its files.
INSTALL_KERNEL = f"""\
{_WRITE_MENU}install_kernel() {{
    modules="$PROVD_ROOT/usr/lib/modules/$1"
    mkdir -p "$PROVD_ROOT/boot" "$modules"
    : >>"$PROVD_ROOT/boot/vmlinuz-$1"
    : >>"$modules/modules.dep"
    printf 'kernel/%s.ko\\n' fs/ext4/ext4 drivers/md/dm-mod >"$modules/modules.builtin"
    echo "usr/lib/modules/$1/zfs/zfs.ko" >"$PROVD_ROOT/boot/initrd.img-$1"
    write_menu
}}
"""
_BOOT_TOOL = f"""\
{_WRITE_MENU}cd "$PROVD_ROOT" && mkdir -p etc/kernel || exit
trap write_menu EXIT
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
_DPKG = f"""\
{_WRITE_MENU}[ "$1" = --purge ] && cd "$PROVD_ROOT" || exit 0
for release in $(printf '%s\\n' "$@" | sed -n 's/^proxmox-kernel-\\(.*-pve\\)-signed$/\\1/p'); do
    rm -rf "boot/vmlinuz-$release" "boot/initrd.img-$release" "usr/lib/modules/$release"
done
write_menu
"""
PROGRAMS = {
    "dpkg": _DPKG,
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


def install_kernel(root: Path, release: str) -> None:
    _shell(root, f'{INSTALL_KERNEL}install_kernel "$1"', release)


def has_kernel(root: Path) -> bool:
    return any(root.glob("boot/initrd.img-*"))


def use_grub(root: Path) -> None:
    """Give a machine a menu that follows its kernels and pins. Without one, its boot loader is unknown."""
    write_file(root / MENU, f"{_OWN_MENU}\n")
    _shell(root, f"{_WRITE_MENU}write_menu")


def use_systemd_boot(root: Path) -> None:
    """Give a machine that has booted a boot partition with systemd-boot, which has a real one-time entry."""
    write_file(root / _FIRMWARE / "one-shot", "")
    write_file(root / "etc/kernel/proxmox-boot-uuids", f"{PARTITION}\n")
    (root / "dev/disk/by-uuid" / PARTITION).mkdir(parents=True, exist_ok=True)
    _announce_systemd_boot(root)
    _shell(root, _BOOT_TOOL, "refresh")


def choose_kernel(root: Path) -> str:
    """What the boot loader does. A new machine gets its first kernel."""
    if not has_kernel(root):
        install_kernel(root, FIRST_KERNEL)
    once = ""
    if (variable := root / _FIRMWARE / "one-shot").exists():
        once = _text(variable).removeprefix("proxmox-").removesuffix(".conf")
        variable.write_text("")
        _announce_systemd_boot(root)
    newest = max((file.name.removeprefix("vmlinuz-") for file in root.glob("boot/vmlinuz-*")), key=_numbers)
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


def _numbers(release: str) -> list[int]:
    return [int(text) for text in re.findall(r"\d+", release)]


def _text(file: Path) -> str:
    return file.read_text().strip() if file.exists() else ""

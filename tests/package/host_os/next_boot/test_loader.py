"""The choice of the boot loader, the room on boot partitions, and repositories of other releases."""

import shutil
import subprocess

import pytest
from attrs import evolve

from deploy.lab.machine import kernels
from deploy.lab.machine.kernels import FIRST_KERNEL as OLD
from deploy.lab.machine.kernels import NEW_KERNEL as NEW
from deploy.lab.machine.packages import KERNEL, offer_updates
from provd.domain.updates.packages import Space
from provd.host_os.apt import commands
from provd.host_os.apt.checks import check_updates
from provd.host_os.apt.replies import parse_updates

ADVANCED = "Advanced options for Proxmox VE GNU/Linux"
TITLE = "Proxmox VE GNU/Linux, with Linux"
BY_ID = f"gnulinux-advanced-12ab>gnulinux-{OLD}-advanced-12ab"
VARIABLE = "sys/firmware/efi/efivars/{}-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f"


def menu(default):
    """As grub-mkconfig writes it."""

    def entry(title, name, kernel):
        return (
            f"menuentry '{title}' --class os $menuentry_id_option 'gnulinux-{name}-12ab' {{\n"
            f"\tlinux\t/boot/vmlinuz-{kernel} root=/dev/mapper/pve-root ro\n}}\n"
        )

    return (
        'if [ "${next_entry}" ] ; then\n   set default="${next_entry}"\n'
        f'else\n   set default="{default}"\nfi\n'
        "function savedefault {\n  save_env saved_entry\n}\n"
        + entry("Proxmox VE GNU/Linux", "simple", NEW)
        + f"submenu '{ADVANCED}' $menuentry_id_option 'gnulinux-advanced-12ab' {{\n"
        + "".join(
            entry(f"{TITLE} {kernel}{suffix}", f"{kernel}-{kind}", kernel)
            for kernel in (NEW, OLD)
            for kind, suffix in (("advanced", ""), ("recovery", " (recovery mode)"))
        )
        + '}\nmenuentry "Memory test" --id memtest {\n\tlinux /boot/memtest86+x64.efi\n}\n'
    )


async def read(node):
    return parse_updates(await node.run(commands.read_command(refresh=False)))


async def choice(node):
    found = await read(node)
    return found.next_kernel, found.kernel_pinned


@pytest.mark.parametrize(
    ("default", "expected"),
    [
        ("0", (NEW, False)),
        ("1>0", (NEW, False)),
        ("1>2", (OLD, True)),
        (BY_ID, (OLD, True)),
        (f"{ADVANCED}>{TITLE} {OLD}", (OLD, True)),
        (f"{ADVANCED}>{TITLE} {NEW}", (NEW, True)),
        (f"{TITLE} {OLD}", (NEW, False)),
        (f"{ADVANCED}>{TITLE} 6.8.12-9-pve", (NEW, False)),
        ("${saved_entry}", (NEW, False)),
        ("Memory test", ("", True)),
    ],
)
async def test_grub_chooses_by_index_title_or_id(node, default, expected):
    node.put("boot/grub/grub.cfg", menu(default))
    assert await choice(node) == expected


@pytest.mark.skipif(shutil.which("grub-editenv") is None, reason="grub-common is not installed")
@pytest.mark.parametrize(("default", "variable"), [("${saved_entry}", "saved_entry"), ("0", "next_entry")])
async def test_grub_obeys_its_environment(node, default, variable):
    file = node.put("boot/grub/grub.cfg", menu(default)).with_name("grubenv")
    subprocess.run(["grub-editenv", file, "set", f"{variable}={BY_ID}"], check=True)  # noqa: ASYNC221
    assert await choice(node) == (OLD, True)


async def test_without_a_menu_the_settings_decide(node):
    node.put("etc/default/grub", f'GRUB_DEFAULT="{ADVANCED}>{TITLE} {OLD}"\n')
    assert await choice(node) == (OLD, True)


async def test_the_menu_on_a_boot_partition_counts_and_not_the_one_in_boot(node):
    node.put("boot/grub/grub.cfg", menu("0"))
    node.put("etc/kernel/proxmox-boot-uuids", "AAAA-0001\nAAAA-0002\n")
    node.put("dev/disk/by-uuid/AAAA-0002/grub/grub.cfg", menu(BY_ID))
    assert await choice(node) == (OLD, True)


@pytest.mark.parametrize(
    ("default", "variables", "expected"),
    [
        ("proxmox-*", {}, (NEW, False)),
        (f"proxmox-{OLD}.conf", {}, (OLD, True)),
        ("proxmox-6.17.2*", {}, (OLD, True)),
        ("proxmox-*", {"LoaderEntryDefault": f"proxmox-{OLD}.conf"}, (OLD, True)),
        ("proxmox-*", {"LoaderEntryDefault": "proxmox-6.8.12-9-pve.conf"}, (NEW, False)),
        (f"proxmox-{OLD}.conf", {"LoaderEntryOneShot": f"proxmox-{NEW}.conf"}, (NEW, True)),
        ("@saved", {"LoaderEntryLastBooted": f"proxmox-{OLD}.conf"}, (OLD, True)),
    ],
)
async def test_systemd_boot_prefers_its_variables(node, default, variables, expected):
    kernels.use_systemd_boot(node.root)
    node.put(f"dev/disk/by-uuid/{kernels.PARTITION}/loader/loader.conf", f"timeout 3\ndefault {default}\n")
    for name, text in variables.items():
        (node.root / VARIABLE.format(name)).write_bytes(b"\7\0\0\0" + f"{text}\0".encode("utf-16-le"))
    assert await choice(node) == expected


async def test_a_kernel_needs_room_on_each_boot_partition(node):
    kernels.use_systemd_boot(node.root)
    offer_updates(node.root, KERNEL)
    found = await read(node)
    assert [partition.path for partition in found.boot_partitions] == [kernels.PARTITION]
    assert not any(check.blocks for check in check_updates("pve1", found))
    full = evolve(found, boot_partitions=(*found.boot_partitions, Space("AAAA-0002", "", 10)))
    [check] = (check for check in check_updates("pve1", full) if check.blocks)
    assert check.name == "disk space"
    assert "AAAA-0002" in check.message


async def test_warns_of_a_repository_for_another_release(node):
    node.put("etc/os-release", "VERSION_CODENAME=trixie\n")
    suites = ("trixie-security a", "stable b", "./ c", "bookworm http://download.proxmox.com/debian/pve")
    node.program("apt-get", f"""case "$*" in *RELEASE*) printf 'suite %s\\n' '{"' '".join(suites)}';; esac""")
    check = check_updates("pve1", await read(node))[0]
    assert check.result == "warning"
    assert check.message.endswith("another release: bookworm (http://download.proxmox.com/debian/pve).")

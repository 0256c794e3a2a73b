"""The iPXE scripts: install, boot a tool or the local disk, menu for unknown machines, and autoexec.

iPXE has no quoting, so unsafe values are rejected instead of escaped. Variables such as ${serial} are safe:
iPXE splits a line into words before it expands them.

All scripts start with `imgfree`: an image left over from an earlier script would become the start of the
initrd and panic the kernel (iPXE 2.0.0 keeps autoexec.ipxe). None uses `dhcp`: opening the NIC a second
time hangs some UEFI firmware. On UEFI they end with `exit 1`: plain `exit` counts as a successful boot and
opens the setup menu.
"""

import re
from collections.abc import Mapping, Sequence
from enum import StrEnum

from provd.baremetal.images.files import parse_name
from provd.baremetal.pxe.ipxe.loaders import IpxeVersion
from provd.domain.baremetal.boot_once import parse_arguments
from provd.domain.errors import Invalid
from provd.domain.hosts import LocalBoot, Mac, parse_hostname

# Brackets for IPv6; no `$`, `#`, `|`, `&` or space, which are special in iPXE.
_BASE_URL = re.compile(r"https?://[A-Za-z0-9.:\[\]-]{1,255}(/[A-Za-z0-9._~/=+-]{0,1000})?")


class InitrdForm(StrEnum):
    """How the ISO gets into the initrd, where the installer looks for /proxmox.iso."""

    SEPARATE = "separate"
    """As a second initrd, which iPXE appends."""
    MERGED = "merged"
    """provd merges both into one initrd, for iPXE versions that support only one on UEFI."""
    LIVE = "live"
    """The live system downloads it, after other tasks."""


def form_for(version: IpxeVersion | None) -> InitrdForm:
    """Return how this iPXE version gets the ISO: as a second initrd if it can, else merged into one.

    MERGED works with all versions.
    """
    return InitrdForm.SEPARATE if version is not None and version.merges_initrds else InitrdForm.MERGED


# On UEFI the kernel opens the file named by `initrd=`: `initrd.magic` contains all initrds of the script
# (iPXE since May 2021), any other name only that image. BIOS ignores the argument.
_LOAD: Mapping[InitrdForm, str] = {
    InitrdForm.SEPARATE: """\
kernel ${{base}}/vmlinuz initrd=initrd.magic {arguments} || goto failed
initrd ${{base}}/initrd.img || goto failed
initrd ${{base}}/proxmox.iso proxmox.iso || goto failed
""",
    InitrdForm.MERGED: """\
kernel ${{base}}/vmlinuz initrd=installer.img {arguments} || goto failed
initrd ${{base}}/installer.img || goto failed
""",
    InitrdForm.LIVE: """\
kernel ${{base}}/vmlinuz initrd=live.img {arguments} || goto failed
initrd ${{base}}/live.img || goto failed
""",
}

KERNEL_ARGUMENTS = "ramdisk_size=16777216 rw quiet splash=silent proxmox-start-auto-installer"

# On BIOS iPXE has to start the disk itself. On UEFI the firmware continues with its boot order, but some
# firmware stops at the first failure. There iPXE can start the disk since 2025.
_BOOT_DISK: Mapping[LocalBoot, str] = {
    LocalBoot.EXIT: """\
iseq ${{platform}} pcbios || exit 1
sanboot --no-describe --drive 0x80 ||
""",
    LocalBoot.SANBOOT: """\
sanboot --no-describe --drive 0x80 ||
""",
}

_NO_DISK = """\
echo provd: no bootable local disk; continuing with the firmware boot order
sleep 5
exit 1
"""

LOAD_WITH_RETRIES = """\
#!ipxe
# provd: {purpose}
set base {base_url}
set wait:int32 0
:retry
imgfree
echo provd: loading the {title} for {hostname} from ${{base}}
{load}\
boot || goto failed
:failed
inc wait 5
iseq ${{wait}} 30 || goto again
imgfree
echo
echo provd: failed to load the {name} for {hostname} from ${{base}}
echo provd: the disks were not changed; see the errors above
echo provd: booting from the local disk in 30 seconds
sleep 30
{boot_disk}\
:again
echo provd: failed to load the {name}, retrying in ${{wait}} seconds
sleep ${{wait}}
goto retry
"""

TOOL = """\
#!ipxe
# provd: {hostname} boots {program} once
set base {base_url}
imgfree
echo provd: {hostname} boots {program} once
kernel ${{base}}/program {arguments} || goto failed
{load}\
boot || goto failed
goto local
:failed
imgfree
echo
echo provd: {program} does not start; see the error above
echo provd: booting from the local disk in 30 seconds
sleep 30
:local
{boot_disk}\
"""

LOCAL_DISK = """\
#!ipxe
# provd: {hostname} has no installation pending
imgfree
echo provd: {hostname} boots from its local disk
{boot_disk}\
"""

# The menu shows the machine's data, because it covers all earlier output. Only autoexec.ipxe sends the model
# with the first request, so the script requests itself again with it. It waits one second at most.
UNKNOWN = """\
#!ipxe
# provd: {mac} is not registered
imgfree
imgfetch --timeout 1000 {report} ||
menu provd: this machine is not registered
item --gap -- MAC address  {mac}
item --gap -- Product      ${{manufacturer}} ${{product}}
item --gap -- Serial       ${{serial}}
item --gap -- UUID         ${{uuid}}
item --gap --
item local Boot from the local disk
item hello List this machine in provd, then boot from the local disk
choose --timeout {milliseconds} --default local choice || goto local
iseq ${{choice}} hello || goto local
chain --autofree {hello} || echo provd: failed to list the machine
sleep 3
:local
imgfree
echo provd: {mac} boots from its local disk
{boot_disk}\
"""

MENU_SECONDS = 14

# iPXE from 2019 decodes %26 to &, which truncates values that contain an &.
_MODEL = "product=${product:uristring}&manufacturer=${manufacturer:uristring}"
_HELLO = "hello?uuid=${uuid}&serial=${serial:uristring}&" + _MODEL

GREETING = """\
#!ipxe
echo provd: {mac} is now listed in provd; register it there to install it
"""

# The boot NIC is the one with an address. It need not be net0 in builds with their own drivers. iPXE in
# Debian 13 needs `ifopen`, 2.0.0 does it itself. Without --replace this script would stay registered and
# become the start of the initrd.
AUTOEXEC = """\
#!ipxe
# provd: load the script for this machine
set nic:int32 0
:look
isset ${{net${{nic}}/mac}} || goto none
isset ${{net${{nic}}/ip}} && goto found ||
inc nic
goto look
:found
ifopen net${{nic}} ||
chain --replace {base_url}/ipxe/${{net${{nic}}/mac:hexhyp}}?serial=${{serial:uristring}}\
&product=${{product:uristring}}&manufacturer=${{manufacturer:uristring}} || exit 1
:none
autoboot || exit 1
"""


def installer_script(
    *,
    hostname: str,
    base_url: str,
    form: InitrdForm = InitrdForm.SEPARATE,
    arguments: Sequence[str] = (),
    local_boot: LocalBoot = LocalBoot.EXIT,
) -> str:
    """Return the iPXE script that loads and starts the Proxmox installer from `base_url`.

    `arguments` are added to the kernel's. `form` selects initrd.img and proxmox.iso, installer.img, or
    live.img. The script boots the local disk after six failed attempts. Raises `Invalid` for values that are
    unsafe in an iPXE script.
    """
    base = _safe_url(base_url)
    name = parse_hostname(hostname)
    load = _LOAD[form].format(arguments=" ".join([KERNEL_ARGUMENTS, *arguments]))
    return LOAD_WITH_RETRIES.format(
        purpose=f"install Proxmox VE on {name}",
        title="Proxmox VE installer",
        name="installer",
        hostname=name,
        base_url=base,
        load=load,
        boot_disk=_boot_disk(local_boot),
    )


def tool_script(
    *,
    hostname: str,
    base_url: str,
    program: str,
    has_initrd: bool,
    arguments: str,
    local_boot: LocalBoot = LocalBoot.EXIT,
) -> str:
    """Return the iPXE script that loads `program` from `base_url` and starts it.

    The script boots the local disk if that fails, or when the program ends. Raises `Invalid` for values that
    are unsafe in an iPXE script.
    """
    # All versions of iPXE support one initrd by its name.
    initrd_argument = "initrd=initrd " if has_initrd else ""
    load_initrd = "initrd ${base}/initrd || goto failed\n" if has_initrd else ""
    return TOOL.format(
        hostname=parse_hostname(hostname),
        base_url=_safe_url(base_url),
        program=parse_name(program),
        arguments=(initrd_argument + parse_arguments(arguments)).strip(),
        load=load_initrd,
        boot_disk=_boot_disk(local_boot),
    )


def live_script(
    *, hostname: str, base_url: str, arguments: Sequence[str] = (), local_boot: LocalBoot = LocalBoot.EXIT
) -> str:
    """Return the iPXE script that starts the live system, with retries.

    Raises `Invalid` for values that are unsafe in an iPXE script.
    """
    name = parse_hostname(hostname)
    return LOAD_WITH_RETRIES.format(
        purpose=f"{name} boots the live system",
        title="live system",
        name="live system",
        hostname=name,
        base_url=_safe_url(base_url),
        load=_LOAD[InitrdForm.LIVE].format(arguments=" ".join(["quiet", *arguments])),
        boot_disk=_boot_disk(local_boot),
    )


def local_disk_script(hostname: str, local_boot: LocalBoot = LocalBoot.EXIT) -> str:
    """Return the iPXE script that boots the local disk. Raises `Invalid` for a name that is unsafe in it."""
    return LOCAL_DISK.format(hostname=parse_hostname(hostname), boot_disk=_boot_disk(local_boot))


def unknown_script(*, mac: Mac, base_url: str) -> str:
    """Return the iPXE menu for an unregistered machine, which shows its data and can list it in provd.

    The script then boots the local disk. Raises `Invalid` for a URL that is unsafe in an iPXE script.
    """
    hyphened = mac.text.replace(":", "-")
    url = f"{_safe_url(base_url)}/ipxe/{hyphened}"
    return UNKNOWN.format(
        mac=mac,
        milliseconds=1000 * MENU_SECONDS,
        report=f"{url}?{_MODEL}",
        hello=f"{url}/{_HELLO}",
        boot_disk=_boot_disk(LocalBoot.EXIT),
    )


def listed_script(mac: Mac) -> str:
    """Return the iPXE script that answers an unknown machine's `hello`: it prints that it is listed."""
    return GREETING.format(mac=mac)


def autoexec_script(base_url: str) -> str:
    """Return autoexec.ipxe, which loads `base_url`/ipxe/MAC without another DHCP request.

    It falls back to `autoboot` if no NIC has an address. Raises `Invalid` for a URL that is unsafe in an iPXE
    script.
    """
    return AUTOEXEC.format(base_url=_safe_url(base_url))


def _boot_disk(local_boot: LocalBoot) -> str:
    """Return the iPXE commands that boot the local disk, or else return to the firmware's boot order."""
    return _BOOT_DISK[local_boot].format() + _NO_DISK


def _safe_url(base_url: str) -> str:
    """Return the URL without trailing slashes. Raises `Invalid` if it is unsafe in an iPXE script."""
    base = base_url.rstrip("/")
    if _BASE_URL.fullmatch(base) is None:
        raise Invalid(f"{base_url[:80]!r} is not a plain HTTP URL, which iPXE scripts require", "base_url")
    return base

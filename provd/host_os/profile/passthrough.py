"""Gives the PCI devices of a profile to vfio-pci at each boot, and reads which driver holds them."""

import re
from collections.abc import Iterator, Sequence
from importlib.resources import files

from attrs import evolve, frozen

from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.drift import Drift
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import listed
from provd.host_os.config_backup.paths import PASSTHROUGH
from provd.host_os.drift import differs, interrupted
from provd.host_os.restore.kernel import drivers
from provd.host_os.scripts import Run, read_script, run_script

TITLE = "PCI passthrough"
VFIO = "vfio-pci"
NOT_TAKEN = (
    f"Look for another `options {VFIO}` in /etc/modprobe.d, or for a driver that is part of the kernel"
)

_OPTION = f"options {VFIO} ids="
_USUAL_DRIVERS = ("nouveau", "nvidia", "nvidiafb", "amdgpu", "radeon", "i915", "xe", "snd_hda_intel")
"""They wait for vfio-pci even if the device, or the driver, is added later."""
_USB = "0x0c03"

_FILE = f'file="$r/{PASSTHROUGH}"\n'
_READ = _FILE + drivers.FUNCTIONS + files(__package__).joinpath("passthrough.sh").read_text()

# $1 is the new text of the file, and $2 the cause of the reboot.
_WRITE = f"""\
{_FILE}until_done passthrough
if [ -n "$1" ]; then
    printf '%s\\n' "$1" >"$file.provd-new" && put "$file" || exit
    printf 'vfio\\nvfio_iommu_type1\\nvfio_pci\\n' >"$r/etc/modules-load.d/provd-vfio.conf"
elif [ -e "$file" ]; then
    note_change && rm "$file" || exit
fi
[ -n "$changed" ] || exit 0
update-initramfs -u -k all >&2 && restart_wanted "$2" && echo changed
"""


@frozen(kw_only=True)
class Device:
    """A PCI function with one of the profile's IDs."""

    id: str
    driver: str
    """Empty: it has none."""
    modules: Sequence[str]
    """Those that can drive it."""
    is_usb: bool
    used: Sequence[str]
    """The disks and NICs behind it that the node itself uses."""


@frozen(kw_only=True)
class PassedDevices:
    """What a node has of the devices with these PCI IDs."""

    ids: Sequence[str]
    devices: Sequence[Device]
    lines: Sequence[str]
    """Those of the profile's file for modprobe."""
    awaits_reboot: bool

    @property
    def wanted_lines(self) -> Sequence[str]:
        """The lines that make vfio-pci take the devices, before any other of their drivers loads."""
        own = sorted(module for device in self.devices for module in device.modules if "vfio" not in module)
        waiting = (f"softdep {module} pre: {VFIO}" for module in dict.fromkeys([*_USUAL_DRIVERS, *own]))
        return [_OPTION + ",".join(self.ids), *waiting] if self.ids else []

    @property
    def absence(self) -> str:
        """The words that name the IDs which no device has. Empty if there are none."""
        absent = [id for id in self.ids if all(device.id != id for device in self.devices)]
        return f"no device has the ID {listed(absent, 20)}" if absent else ""

    @property
    def not_held(self) -> Sequence[Device]:
        """The devices that vfio-pci does not hold.

        USB controllers do not count: their driver can be part of the kernel, and lets go when a guest starts.
        """
        return [device for device in self.devices if device.driver != VFIO and not device.is_usb]

    @property
    def obstacle(self) -> str:
        """Why the node cannot do without these devices. Empty if it can."""
        reasons = (
            f"{VFIO} would take {listed(device.used)} from the node, which uses that. Remove {device.id} "
            "from `pci_passthrough`, or stop using that on the node. If it has the LVM or RAID of a guest, "
            "deactivate that with `vgchange -an GROUP` or `mdadm --stop DEVICE`"
            for device in self.devices
            if device.used
        )
        return next(reasons, "")


async def read_devices(run: Run, ids: Sequence[str]) -> PassedDevices:
    """Look these PCI IDs up on a node. Raises `ProfileFailed`."""
    output = await read_script(run, _READ, *ids)
    used = re.findall(r"(?m)^used (\S+) (.*)", output)
    devices = [
        Device(
            id=id,
            driver=one_line(driver).removeprefix("-"),
            modules=re.findall(r"\w+", modules.replace("-", "_").removeprefix("_"), re.ASCII),
            is_usb=pci_class.startswith(_USB),
            used=[one_line(name) for name, path in used if f"/{address}/" in path],
        )
        for id, address, pci_class, driver, modules in re.findall(r"(?m)^device" + r" (\S+)" * 5, output)
    ]
    return PassedDevices(
        ids=ids,
        devices=devices,
        lines=re.findall(r"(?m)^line (.*)", output),
        awaits_reboot="reboot" in output.splitlines(),
    )


async def apply(run: Run, ids: Sequence[str]) -> str:
    """Pass these devices through from the next boot on, in place of those of the last profile.

    Returns what has changed. Raises `ProfileFailed`.
    """
    found = await read_devices(run, ids)
    if found.obstacle:
        raise ProfileFailed(found.obstacle)
    cause = f"the passthrough of {listed(ids, 20)}" if ids else "the end of the passthrough"
    if not await run_script(run, _WRITE, "\n".join(found.wanted_lines), cause):
        return ""
    return "; ".join(filter(None, [",".join(ids) or "removed", found.absence]))


async def drift(run: Run, ids: Sequence[str]) -> list[Drift]:
    """Return what `apply` would change, or else what it has not achieved. Raises `ProfileFailed`."""
    found = await read_devices(run, ids)
    if list(found.lines) == list(found.wanted_lines):
        return await interrupted(run, TITLE, "passthrough") or list(_without_effect(found))
    written = ",".join(line.removeprefix(_OPTION) for line in found.lines if line.startswith(_OPTION))
    changes = differs(TITLE, [*filter(None, written.split(","))], ids) or [
        Drift(f"/{PASSTHROUGH}", "other lines", f"each driver of these devices waits for {VFIO}")
    ]
    return [evolve(change, obstacle=found.obstacle) for change in changes]


def _without_effect(found: PassedDevices) -> Iterator[Drift]:
    """Yield the differences that remain although the file is right. Some IDs may be for other machines."""
    if found.ids and not found.devices:
        advice = "Correct `pci_passthrough`: `lspci -nn` on the node lists the IDs"
        yield Drift(TITLE, "", ", ".join(found.ids), f"{found.absence}. {advice}")
    for device in () if found.awaits_reboot else found.not_held:
        obstacle = f"{VFIO} did not get {device.id} at the last boot. It needs the IOMMU. {NOT_TAKEN}"
        yield Drift(f"driver of {device.id}", device.driver, VFIO, obstacle)

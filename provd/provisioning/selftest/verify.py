"""Compares the new system of a test machine with its model, and says what the test has shown."""

from collections.abc import Collection, Iterator
from importlib.resources import files

from attrs import frozen

from provd.domain.activity import Event
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.selftest import DATA_BYTES, Proof, Selftest, firmware_words
from provd.host_os.apt.replies import named_facts
from provd.proxmox.read.node.firmware import FIRMWARE, FirmwareState, parse_firmware
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

_SCRIPT = files(__package__).joinpath("installed.sh").read_text()

EVENTS = (Event.BOOT_DISCOVER, Event.BOOT_SHIM, Event.BOOT_LOADER, Event.BOOT_IPXE, Event.HOST_INSPECTED)
"""The events of the operation that prove a part which an installation can do without."""


@frozen(kw_only=True)
class Installed:
    """What the new system reports about itself. A field is None if it did not tell."""

    firmware: FirmwareState | None
    data_digest: str | None
    layout: Layout | None


def installed_command(test: Selftest) -> str:
    """Return the shell command that prints the new system's firmware mode and the digest of its data disk."""
    return shell(FIRMWARE + _SCRIPT, test.vm.data_disk, str(DATA_BYTES))


def parse_installed(done: Completed, layout: Layout | None) -> Installed:
    """Parse the output of `installed_command`, and combine it with the `layout` of the new system.

    Raises `ClusterFailed` if the command has failed.
    """
    output = named_facts(done)
    return Installed(
        firmware=parse_firmware(output), data_digest=next(filter(None, output["data"]), None), layout=layout
    )


def unread(installed: Installed) -> Iterator[str]:
    """Yield the name of each thing that provd could not read from the new system, and so cannot compare."""
    if installed.data_digest is None:
        yield "the data disk"
    if installed.firmware is None:
        yield "whether Secure Boot is on"
    if installed.layout is None or installed.layout.is_raid_assumed:
        yield "the layout of the system's disks"


def faults(test: Selftest, installed: Installed, data_digest: str) -> Iterator[str]:
    """Yield a sentence for each fault of the new system: a changed data disk, or wrong firmware or layout."""
    model = test.model
    layout = installed.layout
    if installed.data_digest not in (None, data_digest):
        yield "The installation has changed the data disk."
    if installed.firmware is not None:
        firmware = firmware_words(
            uefi=installed.firmware is not FirmwareState.BIOS,
            secure_boot=installed.firmware is FirmwareState.SECURE_BOOT,
        )
        if firmware != model.firmware:
            yield f"The new system has booted with {firmware} instead of {model.firmware}."
    if layout is None:
        return
    if set(layout.disks) != set(test.vm.system_disks(model.disks)):
        yield f"The new system is on other disks than the selected ones: {', '.join(layout.disks)}."
    elif (layout.filesystem, layout.raid) != (model.filesystem, model.raid):
        has = layout.obstacle or " ".join(filter(None, ["it has", layout.filesystem, layout.raid]))
        yield f"The new system should have {model.layout}, but {has}."


def proof_of(test: Selftest, seen: Collection[Event]) -> Proof:
    """Return the lists of what a test without faults has proven, and what it has not.

    `seen` are those of `EVENTS` that its operation has logged.
    """
    model = test.model
    has_loader = Event.BOOT_SHIM in seen or Event.BOOT_LOADER in seen
    # With BIOS, the NIC has its own iPXE, which asks by DHCP for the script.
    has_asked = Event.BOOT_DISCOVER in seen or (Event.BOOT_IPXE in seen and not has_loader)
    optional = {
        "proxy DHCP beside your DHCP server": has_asked,
        "the boot loader from provd": has_loader,
        "the inspection of the disks by the live system": Event.HOST_INSPECTED in seen,
    }
    return Proof(
        proven=(
            f"an address from your DHCP server, and a PXE boot with {model.firmware}",
            *(text for text, is_seen in optional.items() if is_seen),
            f"the answer file, and the installer of {test.image}",
            f"a new system with {model.layout}, on the selected disks",
            "its first boot, its report to provd, and the login over SSH",
            "a disk with data beside it, which is unchanged",
        ),
        unproven=(
            *(f"{text}, which this test did not use" for text, is_seen in optional.items() if not is_seen),
            f"the real firmware of {model.name}, its boot order and its switch port",
            "the drivers for its network cards and disk controllers",
            "its static address, its kernel arguments, and the sizes of its disks, volumes and ZFS cache",
            "power control",
            "the join, and the restore of its settings",
        ),
    )

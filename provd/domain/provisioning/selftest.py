"""A test installation: a throwaway virtual machine that is installed like one of the hosts."""

from datetime import datetime
from hashlib import sha256
from uuid import UUID

from attrs import frozen

from provd.domain.hosts import HostId, HostOptions, Mac, OperationId
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.provisioning.layout import Layout

DISK_GIB = 16
MOST_DISKS = 5
"""The most system disks of a test. A virtual machine has six SATA ports, and the data disk needs one."""
DATA_BYTES = 32 << 20
LONGEST_KEEP_MINUTES = 24 * 60

NAME = "provd-test-"
"""The beginning of the name of each machine."""
# Destroying a guest also deletes the permissions and jobs of its ID, which a low one may have from a former
# guest.
FIRST_VMID = 900_000_000
VMIDS = 100_000_000


@frozen(kw_only=True)
class Model:
    """The host whose installation is tested."""

    host_id: HostId
    name: str
    uefi: bool
    secure_boot: bool
    filesystem: str
    raid: str | None
    disks: int
    """How many the virtual machine gets for its system."""

    @property
    def firmware(self) -> str:
        """The firmware as people read it: `BIOS`, `UEFI` or `UEFI with Secure Boot`."""
        return firmware_words(uefi=self.uefi, secure_boot=self.secure_boot)

    @property
    def layout(self) -> str:
        """The disk layout as people read it, like `zfs raid1 on 2 disks`."""
        disks = "one disk" if self.disks == 1 else f"{self.disks} disks"
        return " ".join(filter(None, [self.filesystem, self.raid, "on", disks]))


def firmware_words(*, uefi: bool, secure_boot: bool) -> str:
    return "BIOS" if not uefi else "UEFI with Secure Boot" if secure_boot else "UEFI"


def disks_for(filesystem: str, raid: str | None, count: int) -> int:
    """Return how many system disks the test machine gets for a host with `count` of them.

    A RAID with more than `MOST_DISKS` is tested with the fewest disks of its level.
    """
    return count if count <= MOST_DISKS else max(RAIDS[filesystem][raid or ""], 2)


@frozen(kw_only=True)
class VmPlace:
    """Where the virtual machine runs."""

    node: str
    storage: str
    bridge: str
    vlan: int | None = None

    @property
    def network(self) -> str:
        """The bridge with its VLAN, like `vmbr0, VLAN 40`."""
        return self.bridge if self.vlan is None else f"{self.bridge}, VLAN {self.vlan}"


@frozen(kw_only=True)
class Vm:
    mark: str
    """A random marker that is saved before the machine exists. provd destroys nothing that lacks it."""
    vmid: int
    name: str
    mac: Mac
    uuid: str
    serial: str
    """Also the beginning of the serial number of each disk."""

    @classmethod
    def of(cls, mark: str) -> Vm:
        """Derive the test machine's ID, name, MAC, UUID and serial number from `mark` (32 hex digits)."""
        more = sha256(mark.encode()).hexdigest()
        return cls(
            mark=mark,
            vmid=FIRST_VMID + int(more[:12], 16) % VMIDS,
            name=f"{NAME}{more[12:18]}",
            mac=Mac.parse(f"02{more[18:28]}"),
            uuid=str(UUID(more[32:], version=4)),
            serial=f"PROVD{more[12:22].upper()}",
        )

    def system_disks(self, count: int) -> tuple[str, ...]:
        """Return the serial numbers of the machine's `count` system disks."""
        return tuple(f"{self.serial}S{number}" for number in range(count))

    @property
    def data_disk(self) -> str:
        """The serial number of the machine's data disk."""
        return f"{self.serial}DATA"


@frozen(kw_only=True)
class Selftest:
    """The plan of a test installation, as the checks have decided it."""

    model: Model
    place: VmPlace
    vm: Vm
    memory_mib: int
    image_id: int | None
    """None: the installer comes from another web server."""
    image: str
    """Its name, or the URL of that server."""
    keep_minutes: int = 0
    """How long a machine stays after a failure."""


@frozen(kw_only=True)
class SelftestOrder:
    """All that its operation starts with."""

    test: Selftest
    options: HostOptions
    layout: Layout
    """With the options, it gives the machine the installation plan of its model."""


@frozen(kw_only=True)
class Proof:
    """What a test that passed has seen, and what it could not show."""

    proven: tuple[str, ...]
    unproven: tuple[str, ...]


@frozen(kw_only=True)
class SelftestRecord:
    operation_id: OperationId
    test: Selftest
    proof: Proof | None
    keep_until: datetime | None
    is_gone: bool
    """provd has destroyed the machine, or has nothing that it may destroy."""
    note: str
    """Why the machine is not destroyed."""
    has_ended: bool = False
    """The machine stopped, crashed or was destroyed during the test."""

    @property
    def machine(self) -> str:
        """The test machine as people read it, like `virtual machine 912345678 on pve1`."""
        return f"virtual machine {self.test.vm.vmid} on {self.test.place.node}"

"""JSON views of a host's hardware, now and before."""

from collections.abc import Sequence
from typing import TypedDict

from provd.domain.baremetal.gpus import Gpu
from provd.domain.baremetal.hardware import differences
from provd.store.baremetal.hardware import HardwareRecord
from provd.web.json_views import Time, rfc3339


class DiskView(TypedDict):
    device: str
    model: str
    serial: str
    firmware: str


class NetworkCardView(TypedDict):
    name: str
    mac: str


class PciFunctionView(TypedDict):
    address: str
    id: str
    """Vendor and device, as `pci_passthrough` takes them."""
    kind: str
    """`display`, `audio`, `USB` or `other`."""


class GpuView(TypedDict):
    address: str
    vendor: str
    functions: Sequence[PciFunctionView]
    """Everything in its PCI slot. The display controller is first."""
    description: str


class HardwareView(TypedDict):
    """Unknown values are empty or null."""

    first_at: Time
    """Reported for the first time."""
    last_at: Time
    changes: Sequence[str]
    """The differences from the entry before."""
    product: str
    memory_mib: int | None
    processor: str
    firmware: str
    """Version and date of BIOS or UEFI."""
    secure_boot: bool
    disks: Sequence[DiskView]
    network_cards: Sequence[NetworkCardView]
    gpus: Sequence[GpuView] | None


def gpu_views(gpus: Sequence[Gpu] | None) -> Sequence[GpuView] | None:
    """Return the views of a machine's GPUs, or None if they are unknown."""
    if gpus is None:
        return None
    return [
        {
            "address": gpu.address,
            "vendor": gpu.vendor,
            "functions": [
                {"address": function.address, "id": function.id, "kind": function.kind}
                for function in gpu.functions
            ],
            "description": gpu.described,
        }
        for gpu in gpus
    ]


def hardware_views(entries: Sequence[HardwareRecord]) -> Sequence[HardwareView]:
    """Return a host's hardware history, each entry with its differences from the one before.

    `entries` are sorted by time, newest first.
    """
    return [
        {
            "first_at": rfc3339(entry.first_at),
            "last_at": rfc3339(entry.last_at),
            "changes": list(differences(before.hardware, entry.hardware)) if before is not None else [],
            "product": entry.hardware.product,
            "memory_mib": entry.hardware.memory_mib,
            "processor": entry.hardware.processor,
            "firmware": entry.hardware.firmware,
            "secure_boot": entry.hardware.secure_boot,
            "disks": [
                {"device": disk.device, "model": disk.model, "serial": disk.serial, "firmware": disk.firmware}
                for disk in entry.hardware.disks or ()
            ],
            "network_cards": [{"name": link.name, "mac": str(link.mac)} for link in entry.hardware.links],
            "gpus": gpu_views(entry.hardware.gpus),
        }
        for entry, before in zip(entries, (*entries[1:], None), strict=bool(entries))
    ]

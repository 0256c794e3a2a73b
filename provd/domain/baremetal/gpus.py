"""The GPUs of a machine, with the PCI IDs that a profile's `pci_passthrough` takes."""

import re
from collections.abc import Iterable, Mapping
from itertools import groupby

from attrs import frozen

MAX_FUNCTIONS = 256
"""A report with more PCI functions is not believed."""

_FUNCTION = re.compile(
    r"(?P<address>[0-9a-f]{4,8}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7])/0x(?P<pci_class>[0-9a-f]{6})"
    r"/0x(?P<vendor>[0-9a-f]{4})/0x(?P<device>[0-9a-f]{4})/(?P<driver>[A-Za-z0-9_-]{0,64})"
)
_DISPLAY = "display"
_KINDS = {"03": _DISPLAY, "0401": "audio", "0403": "audio", "0c03": "USB"}
"""By the start of the PCI class."""
_VENDORS = {"10de": "NVIDIA", "1002": "AMD", "8086": "Intel", "1a03": "ASPEED", "102b": "Matrox"}


@frozen(kw_only=True)
class PciFunction:
    """One function of a PCI device."""

    address: str
    """Like `0000:01:00.1`."""
    id: str
    """Vendor and device, like `10de:22ba`."""
    kind: str
    """`display`, `audio`, `USB` or `other`."""


@frozen
class Gpu:
    """A graphics card or an integrated GPU."""

    functions: tuple[PciFunction, ...]
    """Everything of its vendor in its PCI slot. The display controller is first."""

    @property
    def address(self) -> str:
        return self.functions[0].address

    @property
    def key(self) -> str:
        """Its PCI ID. The address can change when another card is added."""
        return self.functions[0].id

    @property
    def vendor(self) -> str:
        """The name of its vendor, or an empty text if provd does not know it."""
        return _VENDORS.get(self.key[:4], "")

    @property
    def described(self) -> str:
        """The vendor and all IDs, like `NVIDIA 10de:2684, audio 10de:22ba`."""
        others = (f"{function.kind} {function.id}" for function in self.functions[1:])
        return ", ".join([f"{self.vendor} {self.key}".strip(), *others])


@frozen
class GpuReport:
    """The GPUs of a running system."""

    gpus: tuple[Gpu, ...]
    drivers: Mapping[str, str]
    """The driver of each function, by its address. Empty: it has none."""


def parse_gpu_report(line: object) -> GpuReport | None:
    """Parse the untrusted output of `describe_gpus` in provd/baremetal/live_system/guest/gpus.sh.

    Returns None unless it is complete and valid.
    """
    words = line.split() if isinstance(line, str) else []
    if words[-1:] != ["end"] or len(words) > MAX_FUNCTIONS:
        return None
    functions = {}
    drivers = {}
    for word in words[:-1]:
        if (found := _FUNCTION.fullmatch(word)) is None:
            return None
        address = found["address"]
        kind = next((name for start, name in _KINDS.items() if found["pci_class"].startswith(start)), "other")
        functions[address] = PciFunction(
            address=address, id=f"{found['vendor']}:{found['device']}", kind=kind
        )
        drivers[address] = found["driver"]
    slots = groupby(functions.values(), key=lambda function: function.address.partition(".")[0])
    return GpuReport(tuple(_gpu_in(slot) for _, slot in slots), drivers)


def _gpu_in(slot: Iterable[PciFunction]) -> Gpu:
    """Return the GPU in a slot. An integrated one shares that with USB controllers of the board."""
    functions = sorted(slot, key=lambda function: function.kind != _DISPLAY)
    return Gpu(tuple(function for function in functions if function.id[:4] == functions[0].id[:4]))


def parse_gpus(line: object) -> tuple[Gpu, ...] | None:
    """Return the GPUs in the output of `describe_gpus`, or None if they are unknown."""
    report = parse_gpu_report(line)
    return report.gpus if report is not None else None

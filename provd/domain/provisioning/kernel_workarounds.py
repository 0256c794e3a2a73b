"""Tells the kernel arguments that work around a machine's hardware from all others.

Only listed arguments count. Others may take a disk, a NIC, the screen or memory away from the installer, as
`vfio-pci.ids`, `modprobe.blacklist`, `console` and `hugepages` do.
"""

import re
from collections.abc import Iterable, Sequence

_WORKAROUND = re.compile(
    r"""
    # graphics
      nomodeset | \w+\.modeset=0 | i915\.enable_(psr|dc|fbc)=0 | amdgpu\.(dc|aspm|runpm|sg_display)=0
    # firmware and interrupts
    | (acpi|acpi_osi|acpi_enforce_resources|acpi_mask_gpe|reboot|intremap)=.*
    | noapic | nolapic | nox2apic | x2apic_phys | irqpoll | irqfixup | edd=off
    # PCI and IOMMU
    | (pci|pcie_aspm|pcie_aspm\.policy|pcie_port_pm|pcie_ports)=.*
    | (intel|amd)_iommu=(\w+,)*(off|igfx_off|sm_off)(,\w+)* | iommu=(off|soft|pt)
    # processor and clock
    | ((intel_idle|processor)\.max_cstate|idle|clocksource|tsc|hpet|clearcpuid)=.*
    | ibt=off | mce=off | nomce | dis_ucode_ldr
    # disks and USB, without the values that hide a device
    | (nvme_core\.default_ps_max_latency_us|nvme\.noacpi|ahci\.mobile_lpm_policy|mpt3sas\.max_queue_depth)=.*
    | libata\.noacpi(=1)? | libata\.force=(?!.*disable).*
    | usb_storage\.quirks=[^i]* | usbcore\.(autosuspend|quirks)=.*
    # NICs
    | (ixgbe\.allow_unsupported_sfp|mlx4_core\.port_type_array)=.*
    """,
    re.VERBOSE | re.ASCII,
)
_PLAIN = re.compile(r"[\w.,:=/@+%-]{1,200}", re.ASCII)
"""Matches an argument that neither iPXE nor GRUB interprets."""


def is_workaround(argument: str) -> bool:
    name = _name(argument)
    return bool(_WORKAROUND.fullmatch(name + argument[len(name) :]))


def for_installer(arguments: Iterable[str]) -> tuple[str, ...]:
    """Return the workarounds among a system's arguments that are safe to write into a boot script."""
    return without_repeats([word for word in arguments if is_workaround(word) and _PLAIN.fullmatch(word)])


def without_repeats(arguments: Sequence[str]) -> tuple[str, ...]:
    """Return the arguments with each workaround only at its last place. Other repetitions have a meaning."""
    last = {word: place for place, word in enumerate(arguments) if is_workaround(word)}
    return tuple(word for place, word in enumerate(arguments) if last.get(word, place) == place)


def merged(found: Iterable[str], configured: Sequence[str]) -> tuple[str, ...]:
    """Return both lists of arguments. A configured one replaces those of the same name that provd found."""
    names = set(map(_name, configured))
    return (*(word for word in found if _name(word) not in names), *configured)


def _name(argument: str) -> str:
    """Return the name of an argument. The kernel treats its dashes as underscores."""
    return argument.partition("=")[0].replace("-", "_")

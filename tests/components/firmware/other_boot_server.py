"""A boot server beside provd in the firmware lab."""

from pathlib import Path

from deploy.lab.vm_lab.lan import INTERFACE

ROGUE = "10.77.0.66"


def proxy(directory: Path) -> list[str]:
    """dnsmasq as a PXE server beside a router: boot files for UEFI and BIOS by proxy-DHCP and TFTP."""
    files = directory / "rogue"
    files.mkdir()
    for name in ("rogue.efi", "rogue.0"):
        (files / name).write_bytes(b"not a program")
    return [
        "dnsmasq",
        "--keep-in-foreground",
        "--conf-file=/dev/null",
        "--port=0",
        "--user=root",
        "--log-dhcp",
        f"--interface={INTERFACE}",
        "--bind-interfaces",
        "--log-facility=-",
        f"--pid-file={files}/pid",
        f"--dhcp-leasefile={files}/leases",
        f"--dhcp-range={ROGUE},proxy",
        "--pxe-service=X86-64_EFI,rogue,rogue.efi",
        "--pxe-service=x86PC,rogue,rogue.0",
        "--enable-tftp",
        f"--tftp-root={files}",
    ]

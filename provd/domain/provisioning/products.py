"""The Proxmox products that provd installs. All use the same installer, in different versions."""

from collections.abc import Mapping
from enum import StrEnum

Release = tuple[int, int]


class Product(StrEnum):
    """The names in the installer."""

    PVE = "pve"
    PBS = "pbs"
    PMG = "pmg"
    PDM = "pdm"

    @property
    def label(self) -> str:
        return LABELS[self]


LABELS = {
    Product.PVE: "Proxmox VE",
    Product.PBS: "Proxmox Backup Server",
    Product.PMG: "Proxmox Mail Gateway",
    Product.PDM: "Proxmox Datacenter Manager",
}

INSTALLERS: Mapping[str, tuple[tuple[Release, Release], ...]] = {
    Product.PBS: (((4, 0), (9, 0)), ((3, 4), (8, 4))),
    Product.PMG: (((9, 0), (9, 0)),),
    Product.PDM: (((1, 0), (9, 0)),),
}
"""Pairs, newest first: since this release of the product, it has the installer of this release of Proxmox VE,
or of a later one."""

UNSUPPORTED: Release = (0, 0)


def installer_release(product: str, release: Release) -> Release:
    """The release of Proxmox VE whose installer the product has. It can be newer, but never older.

    `UNSUPPORTED` for unknown products and old releases.
    """
    if product == Product.PVE:
        return release
    return next((own for since, own in INSTALLERS.get(product, ()) if release >= since), UNSUPPORTED)

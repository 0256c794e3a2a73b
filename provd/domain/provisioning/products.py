"""The Proxmox products that provd installs. All use the same installer, in different versions."""

from collections.abc import Mapping
from enum import StrEnum

Release = tuple[int, int]


class Product(StrEnum):
    """A Proxmox product, by its name in the installer."""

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
    """Return the release of Proxmox VE whose installer this release of the product has.

    The real installer can be newer, but never older. Unknown products and old releases give `UNSUPPORTED`.
    """
    if product == Product.PVE:
        return release
    return next((own for since, own in INSTALLERS.get(product, ()) if release >= since), UNSUPPORTED)

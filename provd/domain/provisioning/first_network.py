"""The VLAN tag and the bond that a new system sets up at its first boot.

Before Proxmox VE 9.3, the installer cannot set them up. provd does not use the options of later installers.
"""

from attrs import frozen

from provd.domain.provisioning.network import BondMode


@frozen(kw_only=True)
class FirstNetwork:
    cards: tuple[str, ...] = ()
    """The NICs, by MAC address or name in a profile.

    If the machine has none of them, the installer's counts.
    """
    tag: int | None = None
    bridge_vids: str = ""
    """vmbr0 carries these VLANs, and the address is above it. Empty: all of vmbr0 is in the VLAN `tag`."""
    bond: str = ""
    """The name of the bond."""
    bond_mode: BondMode | None = None

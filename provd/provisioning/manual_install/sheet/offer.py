"""Suggests a manual installation from a USB stick when a check blocks the installation by PXE boot."""

from attrs import evolve

from provd.domain.checks import Check
from provd.domain.cluster.untested import Untested
from provd.domain.provisioning.products import Product
from provd.provisioning.preflight.facts import RebuildFacts

_NEEDED = {
    "image",
    "network boot",
    "root password",
    "memory",
    "download",
    "processor",
    "first use",
    "vlan",
    "secure boot",
}
"""The names of the checks that a manual installation does not have to pass."""


def blocks_pxe_boot(check: Check) -> bool:
    """Whether the check blocks for a reason that only concerns an installation by PXE boot."""
    return check.blocks and check.name in {*_NEEDED, Untested.NETWORK_BOOT}


def usb_stick_advice(facts: RebuildFacts) -> str:
    """Return a sentence with the commands for installing this host from a USB stick.

    It is empty if that is not possible: for another product than Proxmox VE, or without a cluster.
    """
    name = facts.host.hostname
    has_cluster = facts.survey is not None or facts.restoration.plan is not None
    if facts.product is not Product.PVE or not has_cluster:
        return ""
    if facts.is_online:
        way = f"`provd host move {name}`"
    elif facts.cluster_node is not None or facts.restoration.newest is not None:
        way = f"`provd host replace {name} --onto ADDRESS`"
    else:
        way = "`provd host join --onto ADDRESS`"
    return f"To use a USB stick instead, see `provd host sheet {name}` and {way}."


def with_usb_stick(check: Check, facts: RebuildFacts) -> Check:
    """Return the check with the advice to use a USB stick appended, if it blocks only the PXE boot."""
    if not blocks_pxe_boot(check):
        return check
    return evolve(check, advice=f"{check.advice} {usb_stick_advice(facts)}".strip())

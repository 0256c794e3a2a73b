"""Whether provd can reach the new system before its old settings are back.

The installer puts the address on one network card, without a VLAN tag or a bond, and creates only root.
"""

import re

from provd.domain.checks import Check, blocked, impossible, warning
from provd.domain.installation.restore import Restore
from provd.preflight.checks.network import installer_card
from provd.preflight.facts import Facts, listed
from provd.profile.restore import network
from provd.profile.restore.settings import Settings
from provd.profile.restore.uplinks import Uplink

UPLINK = "uplink"

_SSH_CLIENT = re.compile(r"etc/ssh/ssh_config(\.d/.*\.conf)?|root/\.ssh/config")


def vlan(facts: Facts) -> Check | None:
    """No option silences it. Only for a node that does not run, the operator's word about the switch does."""
    found = facts.uplinks
    if not found or not all(one.tag for one in found):
        return None
    tag, cards = listed(sorted({one.tag for one in found})), _cards(found)
    message = (
        f"The management address of {facts.name} has the VLAN tag {tag}. The installer cannot set a tag, so "
        "provd would not reach the new system. A switch port with only tagged traffic also has no network "
        "boot."
    )
    switch = f"Make VLAN {tag} the untagged (native) VLAN of the switch port of {cards}"
    if facts.restoration.present is not None:
        advice = (
            f"{switch}, and remove the tag from that address and from the guests in that VLAN. Do that at "
            f"the node's console: {facts.name} and its vote are cut off until both sides agree, and HA "
            "resets a node with HA services after a minute. Updates work without this change."
        )
        return impossible("vlan", message, advice=advice)
    advice = (
        f"{switch}. Only then override the check vlan. Settings with the tag no longer fit that port: "
        f"{facts.name} keeps the installer's network, and you set up its bridges and VLANs again."
    )
    return blocked("vlan", message, advice=advice)


def uplink(facts: Facts) -> Check | None:
    old = facts.restoration.newest
    untagged = frozenset(one for one in facts.uplinks if not one.tag and not one.is_wireless)
    if old is None or isinstance(facts.plan, str) or not untagged:
        return None
    card, carriers = installer_card(facts, old), {one.card for one in untagged}
    for own in network.addresses(old):
        if facts.plan.address and own.network == facts.plan.address.cidr.network:
            carriers |= {one.card for one in network.uplinks_to(old, own.ip) if not one.tag}
    if facts.plan.address and card and card not in carriers and carriers & {*network.cards(old).values()}:
        return blocked(
            UPLINK,
            f"The installer would put {facts.plan.address.cidr.ip} on {card}, but {facts.name} reaches that "
            f"network through {_cards(untagged)}.",
            advice="Name that network card as management_nic in its server type. Override this check only if "
            f"{card} is connected to the same network.",
        )
    return None


def cable(facts: Facts) -> Check | None:
    """A bridge without ports leads only to guests, such as a router that has the network cards."""
    old, wanted = facts.restoration.newest, facts.host.options.address or facts.comeback.address
    if old is None or wanted is None or not all(one.is_wireless for one in facts.uplinks):
        return None
    if not any(wanted.cidr.ip in one.network for one in network.addresses(old)):
        return None
    way = "Wi-Fi" if facts.uplinks else "a bridge without a network card"
    return blocked(
        "cable",
        f"{facts.name} reaches the network of {wanted.cidr.ip} only through {way}. The installer needs a "
        "wired network card there, or provd would not reach the new system.",
        advice=f"Connect the network card that boots to that network, which has to work while the guests of "
        f"{facts.name} are off. Only then override the check cable.",
    )


def bond(facts: Facts) -> Check | None:
    if (found := facts.uplinks) and all(one.lacp for one in found):
        return warning(
            "bond",
            f"{_cards(found)} form a bond with LACP. Network boot and the new system use one network card "
            "without it, and many switches block such a port.",
            advice="Make sure that the switch has LACP fallback on these ports.",
        )
    return None


def ssh(facts: Facts) -> Check | None:
    """The first-boot script opens provd's SSH port. Accounts and the client's settings come back later."""
    old, section = facts.restoration.newest, facts.ssh
    if old is None:
        return None
    if section.user != "root" and any(one.startswith(f"{section.user}:") for one in old.lines("etc/passwd")):
        message = f"provd logs in as {section.user}, and a new system has only root."
        return impossible("ssh", message, advice="Let root log in with a key, and set ssh.user to root.")
    if facts.restoration.restore is not Restore.EVERYTHING and (files := _with_port(old, section.port)):
        return warning(
            "ssh",
            f"{listed(files)} lets {facts.name} reach the other nodes on port {section.port}, and does not "
            "come back. Migration and replication from it fail without that.",
            advice="Choose to restore everything, or write that file again afterwards.",
        )
    return None


def _with_port(old: Settings, port: int) -> list[str]:
    line = re.compile(rf"(?im)^\s*Port[\s=]+{port}\s*$")
    paths = (path for path in old.files if port != 22 and _SSH_CLIENT.fullmatch(path))
    return sorted(f"/{path}" for path in paths if line.search(old.read(path)))


def _cards(found: frozenset[Uplink]) -> str:
    return listed(sorted({one.card for one in found}))

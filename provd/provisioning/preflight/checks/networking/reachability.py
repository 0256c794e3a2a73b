"""Whether provd can reach the new system before its old settings are back.

The installer puts the address on one NIC, without a VLAN tag or a bond, and creates only root. The first-boot
script adds the tag and the bond. PXE boot has to work without them.
"""

import re
from collections.abc import Iterable

from provd.domain.checks import Check, blocked, impossible, unknown, warning
from provd.domain.failures import NoPlan
from provd.domain.provisioning.network import BondMode
from provd.domain.provisioning.restore import Restore
from provd.domain.text.wording import listed
from provd.host_os.config_backup.paths import SSHD_CONFIG
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import network
from provd.host_os.restore.uplinks import Uplink
from provd.provisioning.manual_install.sheet.offer import usb_stick_advice
from provd.provisioning.preflight.checks.networking.network import installer_nic, kept_address
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.first_network import BRIDGE, keeps_guest_network, tag_number

UPLINK = "uplink"

_NIC_NAME = re.compile(r"(en|eth|nic)\w+")
"""Matches the usual names of NICs. The network files can also call a NIC by an alternative name."""
_SSH_CLIENT = re.compile(r"etc/ssh/ssh_config(\.d/.*\.conf)?|root/\.ssh/config")


def vlan(facts: RebuildFacts) -> Check | None:
    """Check that the first boot can set up the VLAN tag of the management address, if that has one."""
    way = facts.switch_uplinks
    if not way or not (tag := way[0].tag):
        return _unknown_tag(facts)
    peer = facts.peer if facts.own_network is None else None
    subject = f"The management address of {peer.name if peer else facts.name}"
    address = facts.host.options.address or kept_address(facts)
    if tag_number(tag) is None:
        message = f"{subject} is on a VLAN that provd cannot set up: it is not one plain 802.1Q tag."
        if peer is not None:
            return warning(
                "vlan", message, advice=f"{facts.name} gets no tag. {usb_stick_advice(facts)}".strip()
            )
        return (impossible if facts.restoration.present else blocked)("vlan", message)
    if address is None:
        return (warning if peer else impossible)(
            "vlan",
            f"{subject} has the VLAN tag {tag}, but the new system would take an address from DHCP, "
            "without a tag.",
            advice=f"Give it a static address in VLAN {tag}, for example with "
            f"`provd host edit {facts.name} --address CIDR --gateway IP --dns IP`.",
        )
    message = f"{facts.name} sets up {address.cidr.ip} with the VLAN tag {tag} at its first boot"
    if peer is not None:
        advice = f"Make sure that its port on the switch carries VLAN {tag}."
        return warning("vlan", f"{message}, like {peer.name}.", advice=advice)
    if _may_have_unread_tag(facts):
        message += ", as in its configuration backup. provd could not read whether that is still right."
        return unknown("vlan", message, facts.restoration.unread, "Check again, or look at the node.")
    old = facts.restoration.newest
    if old is not None and len(network.nic_names(old)) > 1 and not _first_boot_has_nics(facts):
        message += f", on the network card that boots. provd cannot tell whether that is {_nic_names(way)}."
        advice = f"Go on only if the port of {facts.host.mac} on the switch carries VLAN {tag}."
        return unknown("vlan", message, f"the MAC address of {_nic_names(way)} is not known", advice)
    if facts.is_in_new_network:
        message += (
            f". If {address.cidr.network} needs another tag, provd cannot reach the new system, and the "
            "disks are erased by then"
        )
    return warning("vlan", f"{message}.", advice=_boot_advice(facts))


def _may_have_unread_tag(facts: RebuildFacts) -> bool:
    """Whether the node is online, but provd could not read whether its management address has a VLAN tag."""
    return facts.is_online and bool(facts.restoration.unread) and not facts.install_facts.management_ports


def _unknown_tag(facts: RebuildFacts) -> Check | None:
    """Return the check `vlan` if provd cannot tell whether the host needs a VLAN tag, and else None."""
    old = facts.restoration.newest
    way = facts.switch_uplinks
    message = f"provd cannot tell whether {facts.name} needs a VLAN tag, and sets up none."
    advice = "Go on only if its port on the switch carries the management network without a tag."
    if _may_have_unread_tag(facts):
        return unknown("vlan", message, facts.restoration.unread, advice)
    if old is not None:
        cards = network.nic_names(old).values()
        if cards and way and not any(link.card in cards or _NIC_NAME.fullmatch(link.card) for link in way):
            return unknown("vlan", message, f"no network card is known beneath {_nic_names(way)}", advice)
        if not facts.uplinks and not network.addresses(old) and not network.management_uplinks(old, None):
            return warning("vlan", message, "its network files have no address", advice)
    elif facts.restoration.unread and not facts.is_online:
        return warning("vlan", message, facts.restoration.unread, advice)
    elif facts.peer is not None and facts.peer.system is None:
        return warning("vlan", message, f"provd could not read the network of {facts.peer.name}", advice)
    return None


def other_vlan(facts: RebuildFacts) -> Check | None:
    """Block a new management address in another VLAN than the old one, if the network files are restored.

    The restored files would have the new address in place of the former one, in the former VLAN.
    """
    plan = facts.restoration.plan
    wanted = facts.host.options.address
    if plan is None or not plan.has_network or wanted is None or wanted.cidr.ip not in facts.new_addresses:
        return None
    before, after = ({link.tag for link in ways} for ways in (facts.former_uplinks, facts.uplinks))
    if not before or not after or before & after:
        return None
    return blocked(
        "other vlan",
        f"{wanted.cidr.ip} is in another VLAN than the management address of {facts.name}, but its network "
        "files would come back with it in the former one.",
        advice="Keep the address, choose a clean system, or describe the new `network` in its profile.",
    )


def guest_network(facts: RebuildFacts) -> Check | None:
    """Block or warn if the new vmbr0 would connect guests to another NIC or VLAN than the old one.

    Without network files or a profile, the network of the first boot stays. A host without a known network is
    compared with another node.
    """
    first = facts.first_network
    plan = facts.restoration.plan
    wanted = facts.host.options.address
    if first is None or first.tag is None or facts.profile.network or (plan is not None and plan.has_network):
        return None
    system = facts.own_network
    way = facts.uplinks
    peer = None if facts.own_network else facts.peer
    if peer is not None and peer.system is not None and wanted is not None:
        system = peer.system
        way = network.uplinks_to(peer.system, wanted.cidr.ip)
    if system is None or keeps_guest_network(system, way, first):
        return None
    return (warning if peer else blocked)(
        "guest network",
        f"The new {BRIDGE} of {facts.name} has another network card or VLAN than that of "
        f"{peer.name if peer else 'its old system'}. Guests on it can land in the wrong network.",
        advice=f"Describe the bridges with `network` in its profile, or correct {BRIDGE} before a guest "
        "runs there.",
    )


def switch_needs(facts: RebuildFacts) -> str:
    """Return a sentence on what PXE boot needs of a switch port with a VLAN tag or a bond, or an empty text.

    provd cannot see the switch.
    """
    way = facts.switch_uplinks
    needs = []
    ports = facts.install_facts.management_ports
    if facts.restoration.unread and len(ports) > max(len(way), 1):
        return f"{facts.name} only boots from the network if {listed(sorted(ports))} work without a bond."
    if not way or (
        facts.boot_nic and facts.boot_nic not in {link.card for link in way} and _first_boot_has_nics(facts)
    ):
        return ""
    if way[0].tag:
        needs.append("an untagged (native) VLAN in which DHCP and provd answer")
    if way[0].lacp:
        needs.append("LACP fallback")
    elif way[0].bond_mode not in (None, BondMode.ACTIVE_BACKUP):
        needs.append("a way to work without the other ports of its bond")
    if not needs:
        return ""
    return f"{facts.name} only boots from the network if its port on the switch has {', and '.join(needs)}."


def _first_boot_has_nics(facts: RebuildFacts) -> bool:
    """Whether the first boot moves the address to known NICs, whichever the installer has used."""
    return bool((first := facts.first_network) and first.cards)


def _boot_advice(facts: RebuildFacts) -> str:
    """Return the advice on what PXE boot needs of the switch port. Empty if nothing, or the node is online.

    A running node needs the owner's confirmation instead, in the check `network-boot`.
    """
    if facts.is_online or not (needs := switch_needs(facts)):
        return ""
    return f"{needs} Otherwise nothing is erased. {usb_stick_advice(facts)}".strip()


def uplink(facts: RebuildFacts) -> Check | None:
    """Block if the installer would put the static address on a NIC that does not lead to its network."""
    old = facts.restoration.newest
    untagged = frozenset(link for link in facts.uplinks if not link.tag and not link.is_wireless)
    if old is None or isinstance(facts.plan, NoPlan) or not untagged or _first_boot_has_nics(facts):
        return None
    card = installer_nic(facts, old)
    carriers = {link.card for link in untagged}
    for own in network.addresses(old):
        if facts.plan.address and own.network == facts.plan.address.cidr.network:
            carriers |= {link.card for link in network.uplinks_to(old, own.ip) if not link.tag}
    if facts.plan.address and card and card not in carriers and carriers & {*network.nic_names(old).values()}:
        remedy = (
            "Correct or remove management_nic in its server type."
            if facts.plan.management_nic
            else "Name that network card as management_nic in its server type."
        )
        return blocked(
            UPLINK,
            f"The installer would put {facts.plan.address.cidr.ip} on {card}, but {facts.name} reaches that "
            f"network through {_nic_names(untagged)}.",
            advice=f"{remedy} Override this check only if {card} is connected to the same network.",
        )
    return None


def cable(facts: RebuildFacts) -> Check | None:
    """Block if the old system reaches its management network only by Wi-Fi or a bridge without a NIC.

    The installer needs a wired NIC. A bridge without ports leads only to guests, such as a router that has
    the NICs.
    """
    old = facts.restoration.newest
    wanted = facts.host.options.address or facts.install_facts.address
    if old is None or wanted is None or not all(link.is_wireless for link in facts.uplinks):
        return None
    if not any(wanted.cidr.ip in own.network for own in network.addresses(old)):
        return None
    way = "Wi-Fi" if facts.uplinks else "a bridge without a network card"
    return blocked(
        "cable",
        f"{facts.name} reaches the network of {wanted.cidr.ip} only through {way}. The installer needs a "
        "wired network card there, or provd would not reach the new system.",
        advice=f"Connect the network card that boots to that network, which has to work while the guests of "
        f"{facts.name} are off. Only then override the check cable.",
    )


def bond(facts: RebuildFacts) -> Check | None:
    """Warn that the new system sets up a bond at its first boot, if it does."""
    first = facts.first_network
    if first is None or first.bond_mode is None:
        return None
    message = f"{facts.name} bonds {_nic_names(facts.switch_uplinks)} ({first.bond_mode}) at its first boot."
    return warning("bond", message, advice="" if first.tag else _boot_advice(facts))


def ssh(facts: RebuildFacts) -> Check | None:
    """Check that SSH works on the new system if provd uses another user than root or another port than 22.

    The first-boot script opens provd's SSH port. Accounts and the client's settings come back later.
    """
    old = facts.restoration.newest
    section = facts.ssh
    if old is None:
        return _port_of_peer(facts)
    if section.user != "root" and any(
        line.startswith(f"{section.user}:") for line in old.lines("etc/passwd")
    ):
        message = f"provd logs in as {section.user}, and a new system has only root."
        return impossible("ssh", message, advice="Let root log in with a key, and set ssh.user to root.")
    files = _with_port(old, section.port, _SSH_CLIENT) if section.port != 22 else []
    if facts.restoration.restore is not Restore.EVERYTHING and files:
        return warning(
            "ssh",
            f"{listed(files)} lets {facts.name} reach the other nodes on port {section.port}, and does not "
            "come back. Migration and replication from it fail without that.",
            advice="Choose to restore everything, or write that file again afterwards.",
        )
    return None


def _port_of_peer(facts: RebuildFacts) -> Check | None:
    """Warn if another node accepts SSH only on a custom port, because the new system connects to port 22."""
    peer = facts.peer
    port = facts.ssh.port
    if peer is None or peer.system is None or not _with_port(peer.system, port, SSHD_CONFIG):
        return None
    if _with_port(peer.system, 22, SSHD_CONFIG):
        return None
    return warning(
        "ssh",
        f"{peer.name} has SSH only on port {port}, but Proxmox VE on {facts.name} connects to port 22. "
        "Migration and replication from it fail until you change that.",
        advice=f"Afterwards, write `Port {port}` into /etc/ssh/ssh_config.d/port.conf on {facts.name}.",
    )


def _with_port(old: SystemFiles, port: int, files: re.Pattern[str]) -> list[str]:
    """Return the paths of the old system's files that match `files` and have the line `Port <port>`."""
    line = re.compile(rf"(?im)^\s*Port[\s=]+{port}\s*$")
    paths = (path for path in old.files if files.fullmatch(path))
    return sorted(f"/{path}" for path in paths if line.search(old.read(path)))


def _nic_names(uplinks: Iterable[Uplink]) -> str:
    return listed(sorted({link.card for link in uplinks}))

"""Whether the owner's choices in the installer fit the node."""

from provd.domain.checks import Check, blocked, impossible, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.layout import Layout
from provd.host_os.config_backup.diff_versions import machine_of
from provd.host_os.restore import network
from provd.provisioning.manual_install.target import Target
from provd.provisioning.preflight.checks.layout import LOCAL_STORAGE
from provd.provisioning.preflight.facts import Facts, listed


def local_storage(facts: Facts, target: Target) -> Check | None:
    """A join replaces the new system's list of storages with that of the cluster."""
    old = facts.restoration.newest
    machine = machine_of(old) if old is not None else None
    needed = _storage_of(machine.layout if machine is not None else None)
    if isinstance(facts.survey, Survey) and (storages := facts.survey.storages) is not None:
        here = {one.id for one in storages if not one.nodes or any(map(facts.is_this_host, one.nodes))}
        needed = here.intersection(needed or LOCAL_STORAGE.values())
    elif old is not None and (saved := old.names("storage-places")):
        needed &= saved
    if not needed or needed & (target.fresh.storages or _storage_of(target.system.layout)):
        return None
    name = min(needed)
    filesystem = name.removeprefix("local-").replace("lvm", "ext4")
    return (warning if old is None else blocked)(
        "layout",
        f"The new system has no place for the storage {name}, so no guest can have its disks there.",
        advice=f"Install it again with {filesystem}, on a disk with room for guests. If you go on, add a "
        "storage for them yourself.",
    )


def _storage_of(layout: Layout | None) -> set[str]:
    return {LOCAL_STORAGE[options_key(layout.filesystem)]} if layout and layout.filesystem else set()


def switch_port(facts: Facts, target: Target) -> Check | None:
    """It gets the node's address on the card and with the tag that it has now."""
    wanted, now, name = facts.host.options.address, target.system.ip, "switch port"
    if wanted is None:
        return None
    again = f"Install it again with the address {wanted.cidr}, as the installer sheet says."
    message = f"The new system has {now}, which is outside the network of {wanted.cidr}."
    if now.version != wanted.cidr.version:
        return impossible(name, message, advice=again)
    ways = network.management_uplinks(target.fresh.network, now)
    same_tag = not facts.uplinks or {one.tag for one in ways} & {one.tag for one in facts.uplinks}
    if now not in wanted.cidr.network:
        advice = f"{again} Go on only if its switch port carries both networks in the same way."
        return (warning if same_tag else blocked)(name, message, advice=advice)
    old = facts.restoration.newest
    cards = {one.card for one in facts.uplinks}
    if old is None or not cards or (same_tag and network.cards(old).get(str(target.mac)) in cards):
        return None
    return warning(
        name,
        f"The new system uses another network card or VLAN tag than {facts.name} had on "
        f"{listed(sorted(cards))}. If its saved network does not work, it keeps that of the installer.",
        advice="Connect the cables as they were, and follow the installer sheet.",
    )


def ssh_port(facts: Facts, target: Target) -> Check | None:
    """provd only adds a port other than 22."""
    if facts.ssh.port != 22 or target.system.ssh_port == 22:
        return None
    return impossible(
        "ssh port",
        f"The new system has SSH on port {target.system.ssh_port}, but provd reaches the nodes on port 22.",
        advice="Add `Port 22` at the top of its /etc/ssh/sshd_config, and run `systemctl restart ssh`.",
    )

"""Checks whether what the owner has chosen in the installer fits the node."""

from provd.domain.checks import Check, blocked, impossible, warning
from provd.domain.cluster.cluster import Survey
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.layout import Layout
from provd.domain.text.wording import listed
from provd.host_os.config_backup.browse.diff_versions import machine_of
from provd.host_os.restore import network
from provd.provisioning.manual_install.target import ManualSystem
from provd.provisioning.preflight.checks.data.layout import LOCAL_STORAGE
from provd.provisioning.preflight.checks.joining.storage import adds_storage, how_to_restrict
from provd.provisioning.preflight.facts import RebuildFacts


def local_storage(facts: RebuildFacts, target: ManualSystem) -> Check | None:
    """Return a failed check if the new system lacks the local guest storage that the node needs, else None.

    A join replaces the new system's list of storages with that of the cluster. The check blocks if the node
    has a configuration backup, and otherwise warns.
    """
    old = facts.restoration.newest
    machine = machine_of(old) if old is not None else None
    needed = _storage_of(machine.layout if machine is not None else None)
    if isinstance(facts.survey, Survey) and (storages := facts.survey.storages) is not None:
        here = {
            storage.id
            for storage in storages
            if not storage.nodes or any(map(facts.is_this_host, storage.nodes))
        }
        needed = here.intersection(needed or LOCAL_STORAGE.values())
    elif old is not None and (saved := old.names("storage-places")):
        needed &= saved
    if not needed or needed & (target.fresh.storages or _storage_of(target.system.layout)):
        return None
    name = min(needed)
    filesystem = name.removeprefix("local-").replace("lvm", "ext4")
    otherwise = (
        how_to_restrict(facts, name)
        if adds_storage(facts)
        else "If you go on, add a storage for them yourself."
    )
    return (warning if old is None else blocked)(
        "layout",
        f"The new system has no place for the storage {name}, so no guest can have its disks there.",
        advice=f"Install it again with {filesystem}, on a disk with room for guests. {otherwise}".strip(),
    )


def _storage_of(layout: Layout | None) -> set[str]:
    """Return the name of the guest storage that the installer creates for this file system, as a set.

    It is empty if the file system is unknown.
    """
    return {LOCAL_STORAGE[options_key(layout.filesystem)]} if layout and layout.filesystem else set()


def switch_port(facts: RebuildFacts, target: ManualSystem) -> Check | None:
    """Return a failed check if the new system's network, NIC or VLAN tag does not fit the node, else None.

    The system gets the node's static address on the NIC and with the tag that it has now.
    """
    wanted = facts.host.options.address
    ip = target.system.ip
    name = "switch port"
    if wanted is None:
        return None
    again = f"Install it again with the address {wanted.cidr}, as the installer sheet says."
    message = f"The new system has {ip}, which is outside the network of {wanted.cidr}."
    if ip.version != wanted.cidr.version:
        return impossible(name, message, advice=again)
    uplinks = network.management_uplinks(target.fresh.network, ip)
    same_tag = not facts.uplinks or {link.tag for link in uplinks} & {link.tag for link in facts.uplinks}
    if ip not in wanted.cidr.network:
        advice = f"{again} Go on only if its switch port carries both networks in the same way."
        return (warning if same_tag else blocked)(name, message, advice=advice)
    old = facts.restoration.newest
    nics = {uplink.card for uplink in facts.uplinks}
    if old is None or not nics or (same_tag and network.nic_names(old).get(str(target.mac)) in nics):
        return None
    return warning(
        name,
        f"The new system uses another network card or VLAN tag than {facts.name} had on "
        f"{listed(sorted(nics))}. If its saved network does not work, it keeps that of the installer.",
        advice="Connect the cables as they were, and follow the installer sheet.",
    )


def ssh_port(facts: RebuildFacts, target: ManualSystem) -> Check | None:
    """Return a blocking check if the nodes use SSH port 22 but the new system does not, else None.

    provd can add any other port to the system, but not port 22.
    """
    if facts.ssh.port != 22 or target.system.ssh_port == 22:
        return None
    return impossible(
        "ssh port",
        f"The new system has SSH on port {target.system.ssh_port}, but provd reaches the nodes on port 22.",
        advice="Add `Port 22` at the top of its /etc/ssh/sshd_config, and run `systemctl restart ssh`.",
    )

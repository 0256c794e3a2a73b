"""Everything that the checks of a preflight need, as one value."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import datetime

from attrs import Factory, evolve, field, frozen

from provd.baremetal.protection import runs_provd
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.config.inventory import InfrastructureSection
from provd.config.provisioning import SshSection
from provd.config.server_types import ServerType
from provd.domain.baremetal.hardware import Disk, Hardware
from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Check, blocked, warning
from provd.domain.cluster.recognition import Lookup
from provd.domain.cluster.untested import Untested
from provd.domain.disks.contents import RUNNING_SYSTEM, Content
from provd.domain.disks.selection import DiskSelection, Listing
from provd.domain.errors import Invalid
from provd.domain.failures import NoPlan
from provd.domain.guests.infrastructure_guests import Service
from provd.domain.hosts import NO_NEEDS, Host, IPAddress, Mac, MachineNeeds
from provd.domain.lifecycle import State
from provd.domain.operations import Guests
from provd.domain.provisioning import kernel_workarounds
from provd.domain.provisioning.boot_mode import BootMode
from provd.domain.provisioning.first_network import FirstNetwork
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.network import Management, interfaces_file
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.profile import NO_PROFILE, REPLACED, EarlierProfiles, Profile
from provd.domain.text.channels import use_option
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore import network, software
from provd.host_os.restore.interfaces import MAIN
from provd.host_os.restore.services import of_settings
from provd.host_os.restore.uplinks import Uplink
from provd.provisioning.manual_install.target import ManualSystem
from provd.provisioning.preflight.address_conflicts import AddressConflict
from provd.provisioning.preflight.fact_groups import (
    AddressFacts,
    HostGuards,
    InstallerFacts,
    NewNodeFacts,
    OldSystemFacts,
    Peer,
    PxeFacts,
    RebuildChoices,
    Restoration,
)
from provd.provisioning.preflight.first_network import first_network, simplest_uplinks
from provd.provisioning.preflight.install_facts import InstallFacts


@frozen(kw_only=True)
class RebuildFacts(StopFacts):
    """Everything that the preflight checks know about a host, its cluster and the requested rebuild."""

    at: datetime
    host: Host
    name: str = field(init=False, default=Factory(lambda self: self.host.hostname, takes_self=True))
    server_type: ServerType | None
    product: Product = Product.PVE
    """What the rebuild installs."""
    plan: InstallPlan | NoPlan
    profile: Profile = NO_PROFILE
    earlier_profiles: EarlierProfiles = REPLACED
    had_pools: frozenset[Content] = frozenset()
    hardware: Hardware | None
    lookup: Lookup = Factory(Lookup)
    """Which node the host's machine is, whatever the host is called."""
    choices: RebuildChoices
    guards: HostGuards = Factory(HostGuards)
    installer: InstallerFacts
    pxe: PxeFacts = Factory(PxeFacts)
    addressing: AddressFacts
    old_system: OldSystemFacts = Factory(OldSystemFacts)
    install_facts: InstallFacts = Factory(InstallFacts)
    restoration: Restoration = Factory(Restoration)
    new_node: NewNodeFacts = Factory(NewNodeFacts)
    peer: Peer | None = None
    ssh: SshSection = Factory(SshSection)
    inventory: InfrastructureSection = Factory(InfrastructureSection)
    known_machine: Identity | None = None
    """The host's machine as provd has stored it."""
    is_machine_confirmed: bool = False
    confirms_new_machines: bool = False
    """Whether the configuration lets only confirmed machines join."""
    first_node: Host | None = None
    """The only host that provd manages, or can manage, without a cluster. It can be this one."""

    timeouts: Mapping[str, str] = Factory(dict)
    """The message of each read that has reached `deadlines.read`, by node."""

    manual_install: ManualSystem | None = None
    """The manual installation that is used, so that provd installs no system itself."""

    def taking(self, target: ManualSystem) -> RebuildFacts:
        """Return these facts for a manual installation: the system `target` is used instead of an image.

        Its release and hardware replace the known ones. It may have its future address already, which is no
        conflict. The host counts as protected if provd runs on that system.
        """
        system = target.system
        itself = [
            AddressConflict(system.ip, ""),
            *(AddressConflict.of_nic(system.ip, link.mac) for link in system.machine.links),
        ]
        is_own = runs_provd(evolve(self.host, mac=target.mac, ip=system.ip))
        return evolve(
            self,
            manual_install=target,
            hardware=system.hardware,
            installer=evolve(self.installer, image=target.release),
            addressing=evolve(
                self.addressing,
                address_conflicts=tuple(
                    conflict for conflict in self.addressing.address_conflicts if conflict not in itself
                ),
            ),
            guards=evolve(
                self.guards,
                protected=self.guards.protected
                or (f"provd runs on the system at {system.address}" if is_own else ""),
            ),
        )

    # --- derived ---

    @property
    def becomes_single_node(self) -> bool:
        """Whether provd has no cluster, and connects to this host as its first node."""
        is_known = (
            self.is_machine_confirmed or self.choices.vouches_for_machine or not self.confirms_new_machines
        )
        return self.first_node is not None and self.first_node.id == self.host.id and is_known

    @property
    def is_first_installation(self) -> bool:
        """Whether provd knows no earlier system of the host."""
        is_retry = self.host.state is State.FAILED and self.old_system.has_only_failed_installations
        is_new = self.host.state is State.REGISTERED or is_retry
        return is_new and self.cluster_node is None and self.host.layout is None

    @property
    def is_running_node(self) -> bool:
        """Whether the host is a node that provd can read, even if it has lost contact with its cluster."""
        return self.is_online or self.old_system.answers_offline

    @property
    def is_first_system(self) -> bool:
        """Whether the host gets its first system, from provd or from the owner."""
        return self.is_first_installation or self.choices.is_addition

    @property
    def disks(self) -> tuple[Disk, ...] | None:
        """Return the disks of the running node, else those of the last hardware report, else None."""
        if self.contents and self.machine is not None:
            known = {disk.device: disk for disk in self.machine.disks}
            return tuple(
                evolve(
                    known.get(device) or Disk(device=device),
                    contents=tuple(held),
                    system=RUNNING_SYSTEM in held,
                )
                for device, held in self.contents.items()
            )
        return self.hardware.disks if self.hardware is not None else None

    @property
    def boots_live_system(self) -> bool:
        """Whether the machine's first boot is that of the live system."""
        is_skipped = self.installer.is_live_stuck and self.disk_selection.knows_kept_disks
        return self.installer.boot_mode is BootMode.LIVE and not is_skipped

    @property
    def disk_selection(self) -> DiskSelection:
        """Return the selected system disks: those of the install plan, or in a move the present ones."""
        if self.choices.is_move:
            return DiskSelection(names=(), chosen=tuple(disk for disk in self.disks or () if disk.system))
        names = self.plan.disks if isinstance(self.plan, InstallPlan) else ()
        return DiskSelection.shown(names, self.disks, Listing.of(self.installer.boot_mode))

    @property
    def erased(self) -> tuple[str, ...]:
        """Return the devices that a rebuild would erase, as far as they are known."""
        return tuple(disk.device for disk in self.disk_selection.chosen)

    @property
    def stop_request(self) -> StopRequest:
        """Return the request to stop the node for this rebuild, as the ok-to-stop checks need it."""
        return StopRequest(
            purpose=Purpose.REBUILD,
            guests=Guests.chosen(move=self.choices.drain, restart=self.choices.restart_guests),
            keep_entry=self.choices.keep_entry,
            final_backup_plan=self.choices.final_backup_plan,
            erases=True,
            is_move=self.choices.is_move,
            restores_cluster=self.choices.is_move or self.choices.final_backup_plan is not None,
            erased_disks=self.disk_selection.chosen,
        )

    def own_services(self) -> Sequence[Service]:
        """Return the services that the node depends on according to its settings, such as its DNS server.

        Empty if its settings or the state of the cluster are unknown.
        """
        settings = self.restoration.newest
        survey = self.node_survey
        if settings is None or survey is None:
            return ()
        return of_settings(self.name, settings, survey.storages or ())

    @property
    def drains(self) -> bool:
        """Whether provd puts the host into HA maintenance."""
        return self.moves_guests(self.stop_request)

    @property
    def wanted_addresses(self) -> tuple[IPAddress, ...]:
        """Return the static addresses in the host's options: for management and for corosync links."""
        options = self.host.options
        static = (options.address.cidr.ip,) if options.address is not None else ()
        return (*static, *(options.links or ()))

    @property
    def new_addresses(self) -> list[IPAddress]:
        """Return the static addresses in the host's options that no system of the host has had."""
        old = self.restoration.newest
        node = self.cluster_node
        had = {
            str(self.host.ip),
            *(str(interface.ip) for interface in (network.addresses(old) if old else ())),
        }
        had |= {str(node.address), *node.links.values()} if node is not None else set()
        return [address for address in self.wanted_addresses if str(address) not in had]

    @property
    def own_network(self) -> SystemFiles | None:
        """Return the settings with the host's network: the old system's, or else those of its profile.

        None if there are neither.
        """
        old = self.restoration.newest
        wanted = self.host.options.address
        if old is None and wanted is not None and self.profile.network:
            with suppress(Invalid):  # The check `links` reports it.
                text = interfaces_file(self.profile.network, Management(wanted.cidr, wanted.gateway))
                return SystemFiles({MAIN: Entry.of(text)})
        return old

    @property
    def boot_nic(self) -> str | None:
        """Return the name that the old system has for the NIC that PXE boots, or None if it is unknown."""
        old = self.restoration.newest
        return network.nic_names(old).get(str(self.host.mac)) if old is not None else None

    @property
    def machine_system(self) -> SystemFiles | None:
        """Return the old system's settings, unless they are from another machine than provd installs."""
        old = self.restoration.newest
        if old is None or self.choices.is_other_machine or network.has_other_nics(old):
            return None
        return None if network.nic_names(old) and self.boot_nic is None else old

    @property
    def needs(self) -> MachineNeeds:
        """Return what the installer needs on this machine: as its old system shows, or else as stored."""
        if self.choices.is_other_machine or self.choices.is_move or self.manual_install is not None:
            return NO_NEEDS
        # The new system keeps them, so those that the profile has dropped must not come back this way.
        wanted = self.profile.kernel_arguments or ()
        if (old := self.machine_system) is None:
            stored = self.host.needs.kernel_arguments
            kept = (
                word
                for word in stored
                if word in wanted or word not in self.earlier_profiles.kernel_arguments
            )
            return evolve(self.host.needs, kernel_arguments=tuple(kept))
        dropped = software.profile_arguments(old, self.earlier_profiles).difference(wanted)
        running = (word for word in software.running_arguments(old) if word not in dropped)
        return MachineNeeds(
            kernel_arguments=kernel_workarounds.for_installer(running),
            management_mac=self._other_management_mac(old),
        )

    def _other_management_mac(self, old: SystemFiles) -> Mac | None:
        """Return the NIC that has the static management address, if the one that boots cannot take it.

        None also with a VLAN tag or a bond, whose NICs the first boot sets up.
        """
        address = self.host.options.address or self.install_facts.address
        if address is None or self.first_network is not None:
            return None
        same_network = [own.ip for own in network.addresses(old) if own.network == address.cidr.network]
        uplinks = self.uplinks.union(*(network.uplinks_to(old, ip) for ip in same_network))
        if any(uplink.card == self.boot_nic and not uplink.tag for uplink in uplinks):
            return None
        macs = {name: Mac(mac) for mac, name in network.nic_names(old).items()}
        return next((macs[uplink.card] for uplink in self.switch_uplinks if uplink.card in macs), None)

    @property
    def management_mac(self) -> Mac:
        """Return the NIC that gets the management address, unless the server type names one."""
        is_static = self.host.options.address or self.install_facts.address
        return (self.needs.management_mac if is_static else None) or self.host.mac

    @property
    def switch_uplinks(self) -> list[Uplink]:
        """Return the wired uplinks (NIC, VLAN tag, bond) through which the new system reaches its switch.

        They come from the host's own network. Without one, only the VLAN tag of another node is taken,
        because a bond belongs to that node's switch ports.
        """
        if self.own_network is not None:
            uplinks = self.uplinks
            named = None if isinstance(self.plan, NoPlan) else self.plan.management_nic
            preferred = named if named in {uplink.card for uplink in uplinks} else self.boot_nic
            return simplest_uplinks(uplinks, preferred)
        tag = self.peer.tag(self.host.options.address) if self.peer is not None else ""
        return [Uplink(str(self.host.mac), tag)] if tag else []

    @property
    def first_network(self) -> FirstNetwork | None:
        """Return the VLAN tag and bond that the new system sets up at its first boot. None without either."""
        way = self.switch_uplinks
        if (old := self.restoration.newest) is not None:
            return first_network(old, way, {name: mac for mac, name in network.nic_names(old).items()})
        if (own := self.own_network) is not None:
            return first_network(own, way, {uplink.card: uplink.card for uplink in way})
        if self.peer is None or self.peer.system is None or self.host.options.address is None:
            return None
        return first_network(self.peer.system, way, {})

    @property
    def uplinks(self) -> frozenset[Uplink]:
        """Return the uplinks through which `own_network` reaches the new system's network.

        Empty if unknown.
        """
        old = self.own_network
        wanted = self.host.options.address
        former = self.former_uplinks
        if old is None or wanted is None:
            return former
        # The first boot also tries to do without the tag.
        if self.is_in_new_network and all(uplink.tag for uplink in former):
            return former
        return network.uplinks_to(old, wanted.cidr.ip)

    @property
    def former_uplinks(self) -> frozenset[Uplink]:
        """Return the uplinks that carry the management address in `own_network`, before the rebuild."""
        old = self.own_network
        known = self.cluster_node.address if self.cluster_node else self.host.ip
        return network.management_uplinks(old, known) if old is not None else frozenset()

    @property
    def is_in_new_network(self) -> bool:
        """Whether the host's new static address is outside all subnets that `own_network` has."""
        old = self.own_network
        wanted = self.host.options.address
        if old is None or wanted is None:
            return False
        return not any(wanted.cidr.ip in interface.network for interface in network.addresses(old))

    def untested(self, part: Untested, message: str, evidence: str) -> Check:
        """Return the check for an untested `part`: blocked, or a warning once the operator accepts it."""
        if part in self.choices.accept_untested:
            return evolve(warning(part.value, message, evidence), needs_consent=True)
        advice = (
            f"Have a backup, and read `provd manual ceph-and-qdevice`. To accept the risk, {accept(part)}."
        )
        return evolve(blocked(part.value, message, evidence, advice), needs_consent=True)


def accept(part: Untested) -> str:
    """Return the clause that tells the owner how to accept an untested part."""
    return use_option(f"--accept-untested {part}", f'"accept_untested": ["{part}"]')

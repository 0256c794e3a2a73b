"""Everything that the checks of a preflight need, as one value."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from types import MappingProxyType

from attrs import Factory, evolve, field, frozen

from provd.baremetal.protection import runs_provd
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.config.provisioning import SshSection
from provd.config.server_types import ServerType
from provd.domain.baremetal.hardware import Disk, Hardware
from provd.domain.baremetal.power import PowerDriver
from provd.domain.baremetal.processors import Processor
from provd.domain.checks import Check, blocked, warning
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.cluster.recognition import Lookup
from provd.domain.cluster.untested import Untested
from provd.domain.disks.contents import RUNNING_SYSTEM
from provd.domain.disks.selection import DiskSelection
from provd.domain.errors import Invalid
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.guests.infrastructure_guests import Service
from provd.domain.hosts import Host, IPAddress, StaticAddress
from provd.domain.operations import Guests
from provd.domain.provisioning.boot_mode import BootMode
from provd.domain.provisioning.first_network import FirstNetwork
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.network import Management, interfaces_file
from provd.domain.provisioning.products import Product
from provd.domain.provisioning.profile import NO_PROFILE, Profile
from provd.domain.provisioning.restore import Restore
from provd.domain.text.wording import listed as listed
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.config_backup.tar import Entry
from provd.host_os.restore import network
from provd.host_os.restore.address import AddressChoice
from provd.host_os.restore.interfaces import MAIN
from provd.host_os.restore.plan import Plan
from provd.host_os.restore.preview import Forecast
from provd.host_os.restore.services import of_settings
from provd.host_os.restore.uplinks import Uplink
from provd.provisioning.manual_install.target import Target
from provd.provisioning.preflight.address_conflicts import AddressConflict
from provd.provisioning.preflight.first_network import first_network, simplest
from provd.provisioning.preflight.install_facts import InstallFacts
from provd.proxmox.read.risks import Risks


@frozen(kw_only=True)
class OtherHost:
    """Another registered host with its known and configured addresses."""

    hostname: str
    addresses: tuple[IPAddress, ...] = ()


@frozen
class ExternalInstaller:
    """The installer comes from another web server."""

    url: str


@frozen
class Peer:
    """Another node, whose VLAN tag a host without known settings takes."""

    name: str
    system: Settings | None
    """None: provd could not read it."""

    def tag(self, wanted: StaticAddress | None) -> str:
        """In the network of `wanted`, or else in that of its own management address."""
        if self.system is None:
            return ""
        found = (
            network.uplinks_to(self.system, wanted.cidr.ip)
            if wanted
            else network.management_uplinks(self.system, None)
        )
        return next((one.tag for one in simplest(found)), "")


@frozen(kw_only=True)
class Restoration:
    """What the new system would get from the old one."""

    restore: Restore = Restore.ESSENTIALS
    present: Settings | None = None
    """The running member. The plan is for an earlier snapshot if that is not restored yet."""
    unread: str = ""
    """Why provd could not read the old system."""
    last_saved: Settings | None = None
    """Of a node that provd cannot read now, and that gets nothing back."""
    unused: ConfigBackup | None = None
    """The saved settings of a node that the cluster no longer lists, if the rebuild ignores them."""
    plan: Plan | None = None
    forecast: Forecast | None = None
    links: Mapping[int, str] = MappingProxyType({})
    """The corosync links of the old system."""
    script_problem: str = ""
    is_last_node: bool = False
    """An unfinished operation brings the host back with the saved configuration of its cluster."""
    released_disks: tuple[str, ...] = ()
    """The names of the system disks with which an unfinished rebuild has passed the gate."""

    @property
    def newest(self) -> Settings | None:
        """The running system, else the saved one."""
        return self.present or (self.plan.old if self.plan is not None else self.last_saved)

    @property
    def archive_room(self) -> int:
        return self.plan.archive_room if self.plan is not None and self.present is not None else 0

    @property
    def unarchived(self) -> frozenset[str] | None:
        """The paths for which the archive has no room. None: there is no archive."""
        return frozenset(self.forecast.unarchived) if self.archive_room and self.forecast else None

    @property
    def needs_snapshot(self) -> bool:
        """Whether the operator was told that files of the running member come back."""
        return self.present is not None and self.restore is not Restore.CLEAN

    def restores(self, file: str) -> bool:
        """Whether a file of the running member comes back with its present content."""
        path, plan = file.lstrip("/"), self.plan
        if plan is None or self.present is None or path not in plan.topics.keys() & plan.old.files.keys():
            return False
        return not plan.obstacle(path, plan.old.release) and plan.old.files[path] == self.present.files.get(
            path
        )


@frozen(kw_only=True)
class Facts(StopFacts):
    at: datetime
    host: Host
    name: str = field(init=False, default=Factory(lambda self: self.host.hostname, takes_self=True))
    busy: str | None = None
    """The operation that runs on the host, as a sentence without full stop."""
    protected: str = ""
    """Why the host must not be erased, as a sentence without full stop."""
    own_vmid: int = 0
    """The guest in which provd runs."""
    own_guest: str = ""
    """If provd runs in a guest on the host: a sentence that says so, without full stop."""
    own_doubt: str = ""
    """Why provd cannot tell that."""
    server_type: ServerType | None
    product: Product = Product.PVE
    """What the rebuild installs."""
    plan: InstallPlan | str
    """Or the reason why there is none."""
    profile: Profile = NO_PROFILE
    image: str | ExternalInstaller | None
    """The release to be installed, e.g. `9.2-1`. None: there is no image."""
    image_is_new: bool = False
    """provd has never installed it successfully."""
    image_refuted_by: int | None = None
    """The test installation that has found a wrong result."""
    image_processor: Processor | None = None
    boot_mode: BootMode = BootMode.PLAIN
    public_url: str
    """Where the installer sends its report."""
    network_confirmed: bool = True
    accepted_boot_doubts: frozenset[str] = frozenset()
    """What the owner has accepted about its network boot in earlier rebuilds."""
    has_network_booted: bool = False
    """The host's card has fetched a boot script before."""
    hardware: Hardware | None
    others: tuple[OtherHost, ...]
    address_conflicts: tuple[AddressConflict, ...] = ()
    """Of the addresses that are new to the host."""
    lookup: Lookup = Factory(Lookup)
    """Which member its machine is, whatever the host is called."""
    still_member: bool = False
    """The cluster lists the host, although its options keep it out."""
    stranger: str = ""
    """The address at which it runs a Proxmox system that provd does not know."""
    backups: int = 0
    """How many backups of guests are on its system disk."""
    listed_backups: int | str | None = None
    """The same from the API, or why that failed. Only read without an SSH key."""
    risks: Risks | str | None = None
    """What that member says, or why provd could not ask it. None: it is offline, or provd has no SSH key."""
    new_cluster: str = ""
    """The name of the cluster that provd creates, until it exists."""
    power: PowerDriver | str | None = None
    """What starts the machine, or why that is not possible. None: no driver is set up."""
    is_move: bool = False
    """The node gets a new disk or machine, and keeps its system until then."""
    drain: bool
    sit_out: FinalBackupPlan | None = None
    restart_guests: bool = False
    """Guests that cannot migrate live may restart to move to another member."""
    keep_entry: bool = False
    """Its entry in the cluster is kept, so its vote stays expected."""
    accept_untested: tuple[Untested, ...] = ()
    disks_unread: str = ""
    """Why the running member could not tell what is on its disks."""
    chooses_system: bool = False
    """The request itself names the file system and the disks."""
    install_facts: InstallFacts = Factory(InstallFacts)
    restoration: Restoration = Factory(Restoration)
    peer: Peer | None = None
    address_choice: AddressChoice = Factory(AddressChoice)
    """`host` has its result."""
    ssh: SshSection = Factory(SshSection)

    onto: Target | None = None
    """The owner has installed this system, so provd installs none."""

    def taking(self, target: Target) -> "Facts":
        """Its release takes the place of the image, and it may have its future address already."""
        system = target.system
        itself = [
            AddressConflict(system.ip, ""),
            *(AddressConflict.of_card(system.ip, one.mac) for one in system.machine.links),
        ]
        is_own = runs_provd(evolve(self.host, mac=target.mac, ip=system.ip))
        return evolve(
            self,
            onto=target,
            image=target.release,
            hardware=system.hardware,
            address_conflicts=tuple(one for one in self.address_conflicts if one not in itself),
            protected=self.protected or (f"provd runs on the system at {system.address}" if is_own else ""),
        )

    # --- derived ---

    @property
    def disks(self) -> tuple[Disk, ...] | None:
        """The disks that a running member has now, else those of the last hardware report."""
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
    def disk_selection(self) -> DiskSelection:
        if self.is_move:
            return DiskSelection(names=(), chosen=tuple(one for one in self.disks or () if one.system))
        names = self.plan.disks if isinstance(self.plan, InstallPlan) else ()
        return DiskSelection.shown(names, self.disks, expects_list=self.boot_mode is not BootMode.PLAIN)

    @property
    def erased(self) -> tuple[str, ...]:
        """The devices that a rebuild would erase, as far as they are known."""
        return tuple(disk.device for disk in self.disk_selection.chosen)

    @property
    def stop_request(self) -> StopRequest:
        """That of a rebuild."""
        return StopRequest(
            purpose=Purpose.REBUILD,
            guests=Guests.chosen(move=self.drain, restart=self.restart_guests),
            keep_entry=self.keep_entry,
            sit_out=self.sit_out,
            erases=True,
            is_move=self.is_move,
            restores_cluster=self.is_move or self.sit_out is not None,
            erased_disks=self.disk_selection.chosen,
        )

    def own_services(self) -> Sequence[Service]:
        settings, survey = self.restoration.newest, self.node_survey
        if settings is None or survey is None:
            return ()
        return of_settings(self.name, settings, survey.storages or ())

    @property
    def drains(self) -> bool:
        """Whether provd puts the host into HA maintenance."""
        return self.moves_guests(self.stop_request)

    @property
    def wanted_addresses(self) -> tuple[IPAddress, ...]:
        """The static addresses from the host's options."""
        options = self.host.options
        static = (options.address.cidr.ip,) if options.address is not None else ()
        return (*static, *(options.links or ()))

    @property
    def new_addresses(self) -> list[IPAddress]:
        """Those of them that no system of the host has had."""
        old, member = self.restoration.newest, self.member
        had = {str(self.host.ip), *(str(one.ip) for one in (network.addresses(old) if old else ()))}
        had |= {str(member.address), *member.links.values()} if member is not None else set()
        return [one for one in self.wanted_addresses if str(one) not in had]

    @property
    def own_network(self) -> Settings | None:
        """The old system, or else the network of the profile."""
        old, wanted = self.restoration.newest, self.host.options.address
        if old is None and wanted is not None and self.profile.network:
            with suppress(Invalid):  # The check `links` reports it.
                text = interfaces_file(self.profile.network, Management(wanted.cidr, wanted.gateway))
                return Settings({MAIN: Entry.of(text)})
        return old

    @property
    def boot_card(self) -> str | None:
        """The name that the old system has for it."""
        old = self.restoration.newest
        return network.cards(old).get(str(self.host.mac)) if old is not None else None

    @property
    def way_to_switch(self) -> list[Uplink]:
        """Of another node, only the tag counts: a bond belongs to its ports of the switch."""
        if self.own_network is not None:
            found, named = self.uplinks, None if isinstance(self.plan, str) else self.plan.management_nic
            return simplest(found, named if named in {one.card for one in found} else self.boot_card)
        tag = self.peer.tag(self.host.options.address) if self.peer is not None else ""
        return [Uplink(str(self.host.mac), tag)] if tag else []

    @property
    def first_network(self) -> FirstNetwork | None:
        way = self.way_to_switch
        if (old := self.restoration.newest) is not None:
            return first_network(old, way, {name: mac for mac, name in network.cards(old).items()})
        if (own := self.own_network) is not None:
            return first_network(own, way, {one.card: one.card for one in way})
        if self.peer is None or self.peer.system is None or self.host.options.address is None:
            return None
        return first_network(self.peer.system, way, {})

    @property
    def uplinks(self) -> frozenset[Uplink]:
        """How `own_network` reaches the new system's network. Empty: unknown."""
        old, wanted, former = self.own_network, self.host.options.address, self.former_uplinks
        if old is None or wanted is None:
            return former
        # The first boot also tries to do without the tag.
        if self.is_in_new_network and all(one.tag for one in former):
            return former
        return network.uplinks_to(old, wanted.cidr.ip)

    @property
    def former_uplinks(self) -> frozenset[Uplink]:
        """Those of the management address that `own_network` has."""
        old, known = self.own_network, self.member.address if self.member else self.host.ip
        return network.management_uplinks(old, known) if old is not None else frozenset()

    @property
    def is_in_new_network(self) -> bool:
        """Whether the new address is outside all that `own_network` has."""
        old, wanted = self.own_network, self.host.options.address
        if old is None or wanted is None:
            return False
        return not any(wanted.cidr.ip in one.network for one in network.addresses(old))

    def untested(self, part: Untested, message: str, evidence: str) -> Check:
        """The check of a part that needs the operator's consent."""
        if part in self.accept_untested:
            return evolve(warning(part.value, message, evidence), needs_consent=True)
        advice = (
            "Have a backup, and read `provd manual cluster-types`. Then accept the risk: in the dialog, with "
            f"`--accept-untested {part}`, or with `accept_untested` in the API."
        )
        return evolve(blocked(part.value, message, evidence, advice), needs_consent=True)

"""The parts of a preflight's `RebuildFacts`, one for each subject."""

from collections.abc import Mapping, Sequence

from attrs import Factory, frozen

from provd.domain.baremetal.boot_loaders import Refusal
from provd.domain.baremetal.inspection import Inspection
from provd.domain.baremetal.power import PowerDriver
from provd.domain.baremetal.processors import Processor
from provd.domain.checks import Check
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.cluster.traffic_networks import TrafficNetwork
from provd.domain.cluster.untested import Untested
from provd.domain.failures import NoAnswer
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.hosts import IPAddress, Mac, StaticAddress
from provd.domain.provisioning.boot_mode import BootMode
from provd.domain.provisioning.found_guests import FoundGuests
from provd.domain.provisioning.node_settings import OtherNodes
from provd.domain.provisioning.restore import Restore
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore import network
from provd.host_os.restore.address import AddressChoice
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.preview import PreviewItem, RestorePreview
from provd.provisioning.preflight.address_conflicts import AddressConflict
from provd.provisioning.preflight.first_network import simplest_uplinks
from provd.provisioning.preflight.known_system import KnownSystem
from provd.proxmox.read.node.risks import Risks


@frozen(kw_only=True)
class OtherHost:
    """Another registered host with its known and configured addresses."""

    hostname: str
    addresses: tuple[IPAddress, ...] = ()


@frozen
class ExternalInstaller:
    """An installer that comes from another web server than provd."""

    url: str


@frozen
class Peer:
    """Another node, whose VLAN tag a host without known settings takes."""

    name: str
    system: SystemFiles | None
    """Its settings. None if provd could not read them."""

    def tag(self, wanted: StaticAddress | None) -> str:
        """Return this node's VLAN tag in the network of `wanted`, or else that of its management address.

        Empty if it uses none, or its settings are unknown.
        """
        if self.system is None:
            return ""
        uplinks = (
            network.uplinks_to(self.system, wanted.cidr.ip)
            if wanted
            else network.management_uplinks(self.system, None)
        )
        return next((uplink.tag for uplink in simplest_uplinks(uplinks)), "")


@frozen(kw_only=True)
class Restoration:
    """What the new system would get from the old one."""

    restore: Restore = Restore.EVERYTHING
    present: SystemFiles | None = None
    """The settings of the running node.

    The plan is for an earlier configuration backup if that is not restored yet.
    """
    unread: str = ""
    """Why provd could not read the old system."""
    last_saved: SystemFiles | None = None
    """The last configuration backup of a node that provd cannot read now, and that gets nothing back."""
    unused: ConfigBackup | None = None
    """The configuration backup of a node that the cluster no longer lists, if the rebuild ignores it."""
    plan: RestorePlan | None = None
    forecast: RestorePreview | None = None
    links: Mapping[int, str] = frozendict()
    """The corosync links of the old system."""
    script_problem: str = ""
    room_advice: str = ""
    """How to give the archive more room by deleting another one, if that helps."""
    is_last_node: bool = False
    """Whether an unfinished operation brings the host back with the saved configuration of its cluster."""
    released_disks: Sequence[tuple[str, ...]] = ()
    """The sets of system disks with which an unfinished rebuild has passed the ok-to-stop gate."""

    @property
    def keeps_root_password(self) -> bool:
        return self.plan is not None and self.plan.keeps_root_password

    @property
    def is_password_chosen(self) -> bool:
        return self.plan is not None and self.plan.is_password_chosen

    @property
    def newest(self) -> SystemFiles | None:
        """Return the newest known settings of the old system: the running ones, else those of a backup."""
        return self.present or (self.plan.old if self.plan is not None else self.last_saved)

    @property
    def archive_room(self) -> int:
        """Return the bytes available to archive the old system's files; 0 without a running node or plan."""
        return self.plan.archive_room if self.plan is not None and self.present is not None else 0

    @property
    def unarchived(self) -> frozenset[str] | None:
        """Return the paths for which the archive has no room, or None if there is no archive."""
        return frozenset(self.forecast.unarchived) if self.archive_room and self.forecast else None

    @property
    def needs_config_backup(self) -> bool:
        """Whether the rebuild needs a configuration backup, to bring the running node's files back.

        The operator was told that they come back.
        """
        return self.present is not None and self.restore is not Restore.CLEAN

    def restores(self, file: str) -> bool:
        """Whether a file of the running node comes back after the rebuild with its present content."""
        path = file.lstrip("/")
        plan = self.plan
        if plan is None or self.present is None or path not in plan.topics.keys() & plan.old.files.keys():
            return False
        if plan.obstacle(path, plan.old.release):
            return False
        return plan.old.files[path] == self.present.files.get(path)


@frozen(kw_only=True)
class RebuildChoices:
    """What the owner, or the kind of operation, asks of this rebuild."""

    drain: bool
    final_backup_plan: FinalBackupPlan | None = None
    restart_guests: bool = False
    """Whether guests that cannot migrate live may restart to move to another node."""
    keep_entry: bool = False
    """Whether the node's entry in the cluster is kept, so that its vote stays expected."""
    accept_untested: tuple[Untested, ...] = ()
    chooses_system: bool = False
    """Whether the request itself names the file system and the disks."""
    disks: tuple[str, ...] = ()
    """Those that the request names instead of the configured ones."""
    new_cluster: str = ""
    """The name of the cluster that provd creates, until it exists."""
    is_move: bool = False
    """Whether the node gets a new disk or machine, and keeps its system until then."""
    is_addition: bool = False
    """Whether a system that the owner has installed becomes a new node."""
    is_rehearsal: bool = False
    is_replacement: bool = False
    vouches_for_machine: bool = False
    """Whether the request trusts the first machine, names its serial number, or confirms an inspected one."""
    is_other_machine: bool = False
    """Whether a replacement gives the host another machine than that of its old system."""
    revives: bool = False
    """Whether the host comes back as the last node, with the saved /etc/pve."""


@frozen(kw_only=True)
class HostGuards:
    """Why provd may have to leave the host alone."""

    busy: str | None = None
    """The operation that runs on the host, as a sentence without full stop."""
    protected: str = ""
    """Why the host must not be erased, as a sentence without full stop."""
    own_vmid: int = 0
    """The guest in which provd runs."""
    own_guest: str = ""
    """If provd runs in a guest on the host: a sentence that says so, without full stop."""
    own_doubt: str = ""
    """Why provd cannot tell in which guest it runs."""


@frozen(kw_only=True)
class InstallerFacts:
    """The installer that the machine would get."""

    image: str | ExternalInstaller | None
    """The release to be installed, e.g. `9.2-1`. None: there is no image."""
    image_is_new: bool = False
    """Whether provd has never installed the image successfully."""
    image_refuted_by: int | None = None
    """The ID of the test installation in which the image gave a wrong result."""
    image_processor: Processor | None = None
    boot_mode: BootMode = BootMode.PLAIN
    refusal: Refusal | None = None
    """Why the machine's last installer got no answer file."""
    is_live_stuck: bool = False
    """Whether it could boot the live system, but that got stuck on this machine."""
    public_url: str
    """Where the installer sends its report."""


@frozen(kw_only=True)
class PxeFacts:
    """Whether the machine can be started, and would boot from the network."""

    network_confirmed: bool = True
    accepted_boot_doubts: frozenset[str] = frozenset()
    """The doubts about the host's PXE boot that the owner has accepted in earlier rebuilds."""
    has_network_booted: bool = False
    """Whether the host's NIC has fetched a boot script before."""
    booted_nics: frozenset[Mac] = frozenset()
    """The NICs of all machines from which provd has seen a PXE boot."""
    other_boot_servers: Sequence[Check] = ()
    """The doctor's findings about other servers that answer a PXE boot."""
    power: PowerDriver | NoAnswer | None = None
    """What starts the machine, or why that is not possible. None: no driver is set up."""


@frozen(kw_only=True)
class AddressFacts:
    """The addresses of the host, and who else has them."""

    others: tuple[OtherHost, ...]
    address_conflicts: tuple[AddressConflict, ...] = ()
    """The conflicts over the addresses that are new to the host."""
    address_choice: AddressChoice = Factory(AddressChoice)
    """How the management address was chosen. `RebuildFacts.host` already has the result."""


@frozen(kw_only=True)
class OldSystemFacts:
    """What the machine has run so far, and what is at risk on it."""

    has_only_failed_installations: bool = False
    known: KnownSystem = Factory(KnownSystem)
    answers_offline: bool = False
    """Whether its node is offline in the cluster, but answers over SSH."""
    unsaved: Sequence[PreviewItem] | NoAnswer = ()
    """Without an SSH key: the owner's data on the system disks, or why provd could not list it."""
    awaits_old_system: bool = False
    """Whether an earlier rebuild has ended before its answer file, and the old system is not back."""
    is_still_node: bool = False
    """Whether the cluster lists the host, although its options keep it out."""
    unknown_system_address: str = ""
    """The address at which the host runs a Proxmox system that provd does not know."""
    backups: int = 0
    """How many backups of guests are on its system disk."""
    listed_backups: int | NoAnswer | None = None
    """The same number from the API, or why that failed. Only read without an SSH key."""
    risks: Risks | NoAnswer | None = None
    """What the host's node reports as at risk, or why provd could not ask it.

    None if it does not run, or provd has no SSH key.
    """
    disks_unread: str = ""
    """Why the running node could not tell what is on its disks."""


@frozen(kw_only=True)
class NewNodeFacts:
    """What a host has to fit that is no node yet, and gets no old system back."""

    others: OtherNodes | None = None
    """None if it joins no cluster, or provd cannot read that."""
    networks: Sequence[TrafficNetwork] | NoAnswer = ()
    """The networks for migration and replication. They are read for each new system, also that of a node."""
    compares: bool = False
    """Whether it joins a cluster, which may not exist yet."""
    gets_free_repository: bool = False
    """Whether provd has created the cluster without a subscription."""
    guests: FoundGuests | None = None
    """None if the cluster has not listed them."""
    has_directory: bool = False
    """Whether /etc/pve/nodes has a directory with its name."""
    inspection: Inspection | None = None
    """The host's inspection, if nothing has happened since."""
    lease_conflict: AddressConflict | None = None
    """Who else has the address that it got during that inspection."""

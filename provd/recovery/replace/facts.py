"""The request for a replacement, and everything that its checks need."""

import re
from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Annotated

from attrs import Factory, evolve, frozen
from cattrs import override

from provd.cluster.dead_node.disks import disks_of, node_name
from provd.cluster.dead_node.power_check import SignsOfLife
from provd.cluster.last_node.facts import LastNode
from provd.domain.baremetal.hardware import Disk, Link
from provd.domain.baremetal.identity import Identity, parse_label
from provd.domain.cluster.cluster import Cluster, Node, Survey
from provd.domain.cluster.config_backup import CephServices, ConfigBackup
from provd.domain.cluster.untested import Untested
from provd.domain.disks.names import BY_ID, parse_disk, whole_disk
from provd.domain.disks.recognition import stable_name
from provd.domain.disks.selection import DiskSelection, Pick
from provd.domain.failures import NoAnswer
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.guests.recovery_options import GuestRecovery
from provd.domain.hosts import Host, Mac
from provd.domain.provisioning.restore import Restore
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.recovery.move import Move
from provd.domain.text.printable import AnyText
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.provisioning.manual_install.target import ManualLogin
from provd.provisioning.preflight.facts import RebuildFacts
from provd.recovery.replace.guest_prediction import GuestPrediction


@frozen(kw_only=True)
class ReplaceRequest:
    manual_install: Annotated[ManualLogin | None, override(rename="onto")] = None
    """Use this system, which you have installed. Default: provd installs one by PXE boot."""
    mac: Mac | None = None
    """The card from which another machine boots. Default: the same machine, with a new system disk."""
    cards: Mapping[str, Mac] | None = None
    """The card of that machine that takes each old name. A dry run proposes them; a start needs them."""
    serial: Annotated[Identity, parse_label] | None = None
    """The serial number on its label. With it, the machine joins without a confirmation."""
    trust_first_machine: bool = False
    """As in a rebuild."""
    server_type: str | None = None
    """Of that machine. Default: that of the host."""
    disks: tuple[Annotated[str, parse_disk], ...] = ()
    """The serial numbers of the disks to install on. Without them, provd erases only blank disks, or asks."""
    old_system_is_off: bool = False
    """Your confirmation that the old system is off and stays off. Needed unless a power driver reports it."""
    all_nodes_are_off: bool = False
    """Your confirmation that all old nodes are off and stay off. Needed if no node of the cluster answers."""
    lower_expected_votes: bool = False
    """Let provd give quorum back to the rest of the cluster, as in a cluster of two."""
    restore_guests: tuple[int, ...] = ()
    """Restore these guests from their backups. A dry run shows which ones are `restorable`."""
    newer_replicas: Mapping[str, int] | None = None
    """From the confirmed dry run. If provd finds a newer replica than those, it leaves the choice to you."""
    start_restored: bool = False
    """Start those guests, unless their backups lack a volume. Servers start without this."""
    start_as_before: bool = False
    """Like `start_restored`, but leave off the guests that were off and have no `onboot`."""
    config_backup_id: Annotated[int | None, override(rename="snapshot")] = None
    """The ID of the configuration backup to restore. Default: the newest."""
    restore: Restore | None = None
    """What the node gets back. Default: `everything`, or the choice of an attempt that is not complete."""
    keep_root_password: bool | None = None
    """Whether root gets its old password back, or the one that is set for new hosts. Default: the old one,
    unless provd has installed it."""
    accept_untested: tuple[Untested, ...] = ()
    force: tuple[str, ...] = ()
    """The names of blocked checks to override."""
    cluster_password: Secret | None = None
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""


@frozen(kw_only=True)
class OtherMachine:
    """The machine that takes the dead node's place, if it is not the same one."""

    mac: Mac
    label: Identity | None = None
    """The identity that the machine has reported at its PXE boot."""
    inspected: Identity | None = None
    memory_mib: int | None = None
    spare: Host | None = None
    """The host as which it is registered. The replacement removes that one from provd."""


@frozen(kw_only=True)
class ReplacementFacts:
    """Everything that the checks and the start of a replacement need to know."""

    request: ReplaceRequest
    host: Host
    """The host as it is before the replacement."""
    survey: Survey | NoAnswer | None
    """The cluster as it is now."""
    newcomer: RebuildFacts
    """The facts for the rebuild checks: the host with its new machine, and the cluster without the node."""
    life: SignsOfLife
    config_backup: ConfigBackup | None
    current_at: datetime | None = None
    """When the configuration backup was saved, or last found unchanged."""
    newest: ConfigBackup | None = None
    """The last regular configuration backup."""
    old: SystemFiles | None
    """The contents of the configuration backup. None if there is none, or if `unread` says why not."""
    unread: str = ""
    """Why a configuration backup could not be read. If `old` is set, it was a newer one."""
    candidate: OtherMachine | None
    old_nics: Sequence[Link]
    cards: Mapping[str, Mac]
    """The MAC address for each old NIC name: as requested, else as proposed."""
    guests: Sequence[GuestRecovery] | NoAnswer
    """The recovery options of the node's guests, or why they are unknown."""
    infrastructure_guests: InfrastructureGuests = Factory(InfrastructureGuests)
    """The infrastructure guests, as provd has recorded them."""
    rescued: Mapping[int, RescuedGuest] = Factory(dict)
    backed_up_guests: Mapping[int, BackedUpGuest] = Factory(dict)
    """provd has shut these guests down, and brings them back unasked."""
    move: Move | None = None
    """The prepared move, if provd has switched the node off for this replacement."""
    last_node: LastNode | None = None
    """The saved cluster configuration, if the cluster does not respond and provd has one."""

    @property
    def name(self) -> str:
        """Return the name of the host that is replaced."""
        return self.host.hostname

    @property
    def node(self) -> str:
        """Return the node's name as the cluster spells it. Its guests are in the directory with this name."""
        return self.cluster_node.name if self.cluster_node is not None else node_name(self.host, self.old)

    @property
    def declared_off(self) -> bool:
        """Whether the owner has confirmed that the old system, or every old node, is off."""
        return self.request.old_system_is_off or self.request.all_nodes_are_off

    @property
    def cluster(self) -> Cluster | None:
        """Return the current state of the cluster, or None if there is none or it does not answer."""
        return self.survey.cluster if isinstance(self.survey, Survey) else None

    @property
    def cluster_node(self) -> Node | None:
        """Return the node's entry in the cluster, or None if that is unreadable or does not list it."""
        return self.cluster.node(self.name) if self.cluster is not None else None

    @property
    def ceph(self) -> CephServices:
        """Return the Ceph services that the node gets back, according to its configuration backup.

        There are none for the last node: without another node, Ceph has no monitor to join.
        """
        if self.old is None or self.config_backup is None or self.last_node is not None:
            return CephServices()
        return self.old.ceph | self.config_backup.facts.ceph

    @property
    def prediction(self) -> GuestPrediction:
        """Return the prediction of which guests this request brings back, and in which order."""
        return GuestPrediction(
            recoveries=() if isinstance(self.guests, NoAnswer) else self.guests,
            record=self.infrastructure_guests,
            backed_up_guests=self.backed_up_guests,
            chosen=self.request.restore_guests,
            starts_chosen=self.request.start_restored,
            is_last_node=self.last_node is not None,
        )

    @property
    def old_disks(self) -> Sequence[Disk]:
        """Return the disks of the old machine, according to its configuration backup."""
        return disks_of(self.old)

    @property
    def new_disks(self) -> Sequence[Disk] | None:
        """Return the disks of the new machine, or None if provd has not seen them.

        After a manual installation, its system disks are left out.
        """
        if (manual_install := self.newcomer.manual_install) is not None:
            return manual_install.other_disks
        inspected = self.candidate.inspected if self.candidate is not None else None
        return inspected.disks if inspected is not None else None

    @property
    def disk_selection(self) -> DiskSelection:
        """Return the rule for choosing the installation disks: the named ones, else only blank ones.

        It also lists the old disks that must be spared.
        """
        old = self.old_disks if self.move is not None else ()
        moved_from = tuple(filter(None, (stable_name(disk, old) for disk in old if disk.system)))
        shown = evolve(self.newcomer.disk_selection, moved_from=moved_from)
        if self.request.disks:
            return self._sparing_unnamed(shown)
        was_on_usb = any(disk.system and disk.usb for disk in self.old_disks)
        return DiskSelection(
            names=shown.names,
            listing=shown.listing,
            pick=Pick.NAMED_IF_BLANK if was_on_usb else Pick.ANY_BLANK,
            spared=self._spared(),
            moved_from=moved_from,
        )

    def _sparing_unnamed(self, shown: DiskSelection) -> DiskSelection:
        """Add to a selection of named disks the old data disks and unnamed system disks, as disks to spare.

        A rule or a kernel name can come to mean a disk that the checks have not warned about.
        """
        old = self.old_disks
        spared = self._spared()
        system = [
            stable_name(disk, old) for disk in old if disk.system and disk.device not in self.request.disks
        ]
        names = None if spared is None else (*spared, *filter(None, system))
        return evolve(shown, spared=names, spares_used=not old or not all(system))

    def _spared(self) -> tuple[str, ...] | None:
        """Return stable names of the disks that may hold data, or None if provd cannot identify them all.

        A disk that a guest or a server uses without a file system can look blank.
        """
        if isinstance(self.guests, NoAnswer):
            return None
        old = self.old_disks
        devices = [volume.name for recovery in self.guests for volume in recovery.guest.volumes]
        if not old and any(re.match(r"/dev/([sv]d[a-z]|nvme\d|disk/by-path/)", device) for device in devices):
            return None
        names = [stable_name(disk, old) for disk in old if not disk.system and not disk.usb]
        return (
            (*names, *(whole_disk(device) for device in devices if device.startswith(BY_ID)))
            if all(names)
            else None
        )

"""The request to stop a node, and all facts that the conditions need to decide on it."""

from collections.abc import Mapping, Sequence
from enum import Enum, auto

from attrs import Factory, frozen

from provd.cluster.ok_to_stop.replies import NodeView, Votes
from provd.cluster.ok_to_stop.unavailable import Away, without
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Check, unknown
from provd.domain.cluster.cluster import Cluster, Guest, Node, Survey
from provd.domain.disks.contents import Content
from provd.domain.failures import NoAnswer
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.guests.infrastructure_guests import InfrastructureGuests, Service
from provd.domain.guests.migration import NO_GUESTS, Migrations
from provd.domain.operations import Guests
from provd.proxmox.read.cluster.fencing import Fencing
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.node.services import candidates

AUDITOR = (
    "Give the API token and its user the role PVEAuditor on / with propagation, or enter the root password. "
    "If provd has no SSH key yet, Connect (`provd cluster connect`) creates the key and such a token."
)


class Purpose(Enum):
    """Why a node stops."""

    RESTART = auto()
    MAINTENANCE = auto()
    """provd only empties the node. An operator switches it off."""
    REBUILD = auto()
    REMOVAL = auto()


@frozen(kw_only=True)
class StopRequest:
    """How a node goes away."""

    purpose: Purpose
    guests: Guests = Guests.STAY
    """What provd does with its guests first."""
    shuts_down: bool = False
    """Whether running guests that cannot move are shut down, and start again after the reboot."""
    final_backup_plan: FinalBackupPlan | None = None
    """The plan for final backups: guests that do not move are shut down, and their erased volumes restored.
    """
    is_updated: bool = False
    """Whether the node comes back with the newest packages."""
    keep_entry: bool = False
    """Whether the node's vote stays expected although it leaves the cluster."""
    erases: bool = False
    erased_disks: tuple[Disk, ...] = ()
    """The disks that are erased. If it `erases` and this is empty, any disk may be erased."""
    is_move: bool = False
    """Whether the node moves to new hardware, and is off until that comes.

    Its system disks count as erased, because the new system lacks them.
    """
    restores_cluster: bool = False
    """Whether it gets the saved configuration of its cluster back if it is the only node."""
    discarded: frozenset[int] | None = frozenset()
    """The guests that the operator has discarded. None means all."""
    is_due: bool = False
    """Whether this is the final check. Guests have moved, and the node goes as soon as nothing objects."""

    @property
    def leaves(self) -> bool:
        """Whether the node leaves the cluster."""
        return self.purpose in (Purpose.REBUILD, Purpose.REMOVAL)

    @property
    def backed_up_guests(self) -> frozenset[int] | None:
        """The IDs of the guests that get a final backup, or None if the plan may still choose them."""
        guests = self.final_backup_plan.guests if self.final_backup_plan is not None else ()
        return None if guests is None else frozenset(guest.vmid for guest in guests)

    def discards(self, vmid: int) -> bool:
        """Whether the operator has discarded this guest."""
        return self.discarded is None or vmid in self.discarded


@frozen(kw_only=True)
class Credentials:
    """The available credentials for the cluster."""

    password: bool
    """The root password, from a file or just entered."""
    token: bool
    ssh_key: bool


@frozen(kw_only=True)
class CephAnswer:
    """What Ceph says about stopping the node."""

    objection: str = ""
    """Why Ceph cannot do without the node and the other absent ones. Empty: it can."""
    osds: Sequence[str] = ()
    """The OSDs of the node."""
    problems: tuple[str, ...] = ()
    """Why Ceph is not healthy."""
    other_errors: tuple[str, ...] = ()
    """The errors of Ceph for which provd does not wait."""


@frozen(kw_only=True)
class BackupRules:
    """The settings of the node and the datacenter that affect a final backup and its restore."""

    excludes_paths: bool = False
    """Whether /etc/vzdump.conf leaves files of containers out."""
    next_id: Mapping[str, str] = Factory(dict)


@frozen(kw_only=True)
class StopFacts:
    """All that provd has read about a node and its cluster to decide whether the node may stop.

    `reader.py` fills in the defaults.
    """

    name: str
    survey: Survey | NoAnswer | None
    """What the cluster's API reports. None if the host joins no cluster, or a new one."""
    credentials: Credentials
    away: Away = Factory(Away)
    last_guests: Sequence[Guest] | None = None
    """The node's guests when provd could last read them. None if provd has not seen it in the cluster."""
    in_transit: frozenset[int] = frozenset()
    """The guests that provd has begun to move, and may have shut down for that."""
    machine: Identity | None = None
    """The hardware of the running node. None if provd could not log in to it."""
    contents: Mapping[str, Sequence[Content]] = frozendict()
    """What is on each disk of the node, by its device. Empty if that is unknown."""
    migrations: Migrations | NoAnswer = NO_GUESTS
    """How the guests of the node can move. It is only read if provd moves them."""
    votes: Votes | NoAnswer | None = None
    """The votes as corosync counts them on another node. None without an SSH key, or without another node."""
    configs: Mapping[int, GuestConfig] | NoAnswer | None = None
    """The configurations of all guests in the cluster. None without an SSH key."""
    views: Mapping[str, NodeView | NoAnswer] = frozendict()
    """What the nodes report, by name: this one if it runs, and those whose guests use directories."""
    backup_room: Mapping[str, int | NoAnswer] = frozendict()
    """The free bytes of the storages that can take final backups."""
    backup_rules: BackupRules | NoAnswer = Factory(lambda: NoAnswer("they were not needed"))
    fencing: Fencing | NoAnswer | None = None
    """Whether HA is armed. It is only read for a reboot, or if HA has to migrate services."""
    ceph: CephAnswer | None = None
    """The answer of Ceph. None if it was not asked, because the node does not run Ceph or did not answer."""

    @property
    def cluster(self) -> Cluster | None:
        """The cluster that the host joins, if it responded.

        Nodes that provd's running operations change count as online: the host waits for them.
        """
        cluster = self.survey.cluster if isinstance(self.survey, Survey) else None
        return cluster.with_back(self.others_away) if cluster is not None else None

    @property
    def cluster_node(self) -> Node | None:
        """The host as the cluster lists it."""
        return self.cluster.node(self.name) if self.cluster is not None else None

    @property
    def node_survey(self) -> Survey | None:
        """The survey of the cluster, or None unless it was read and lists the host as a node."""
        return self.survey if isinstance(self.survey, Survey) and self.cluster_node is not None else None

    @property
    def is_online(self) -> bool:
        return self.cluster_node is not None and self.cluster_node.online

    @property
    def rest(self) -> Cluster | None:
        """The cluster without the host."""
        return self.cluster.without_node(self.name) if self.cluster is not None else None

    @property
    def is_only_node(self) -> bool:
        return self.cluster_node is not None and self.rest is not None and not self.rest.nodes

    @property
    def guests(self) -> Sequence[Guest]:
        """The guests on the host. Empty if it is no node of the cluster, or if they are unknown."""
        survey = self.node_survey
        return [guest for guest in survey.guests or () if self.is_this_host(guest.node)] if survey else ()

    @property
    def knows_guests(self) -> bool:
        """Whether the host is a node of the cluster, and the list of guests could be read."""
        return self.node_survey is not None and self.node_survey.guests is not None

    @property
    def view(self) -> NodeView | NoAnswer | None:
        """What the node itself has reported, why that could not be read, or None if it was not asked."""
        return self.views.get(self.cluster_node.name) if self.cluster_node is not None else None

    @property
    def others_away(self) -> frozenset[str]:
        """The other nodes that provd's running operations change."""
        return without(self.away.changing, [self.name])

    @property
    def others_off(self) -> frozenset[str]:
        """The other nodes that are in maintenance, and so may be switched off."""
        off = without(self.away.may_be_off(self._ha_maintenance), [self.name])
        cluster = self.cluster
        # HA keeps the request of a node that was removed.
        return frozenset(name for name in off if cluster is None or cluster.node(name) is not None)

    @property
    def in_maintenance(self) -> bool:
        """Whether an operator has put the host into maintenance, with provd or with HA."""
        return any(map(self.is_this_host, self.away.drained_by_operator(self._ha_maintenance)))

    @property
    def targets(self) -> Sequence[str]:
        """The other nodes that can take guests: online, not in maintenance, and without an operation."""
        online = [node.name for node in self.rest.nodes if node.online] if self.rest is not None else []
        return sorted(without(online, self._ha_maintenance | self.away.closed | self.away.changing))

    @property
    def _ha_maintenance(self) -> frozenset[str]:
        """The nodes that are in HA maintenance. Empty if that is unknown."""
        return (self.survey.ha_maintenance if isinstance(self.survey, Survey) else None) or frozenset()

    def infrastructure_guests(self) -> InfrastructureGuests:
        """Return the recorded infrastructure guests, updated with the guests as they are now."""
        if (survey := self.node_survey) is None:
            return InfrastructureGuests()
        configs = self.configs if isinstance(self.configs, Mapping) else {}
        now = {
            guest.vmid: guest
            for guest in candidates(survey.guests or (), configs, survey.infrastructure_guests)
        }
        return survey.infrastructure_guests.seeing(now.values()).only(now)

    def own_services(self) -> Sequence[Service]:
        """Return the services that the node's own settings use, such as DNS servers.

        This class has not read them, and returns none.
        """
        return ()

    def moves_guests(self, stop_request: StopRequest) -> bool:
        """Whether provd is going to put the host into HA maintenance, and to move its guests."""
        is_wanted = stop_request.guests is not Guests.STAY and not stop_request.is_due
        return is_wanted and self.is_online and self.credentials.ssh_key and not self.is_only_node

    def only_removes_entry(self, stop_request: StopRequest) -> bool:
        """Whether an offline node is removed and keeps its disks. That changes nothing but the votes."""
        return stop_request.purpose is Purpose.REMOVAL and not stop_request.erases and not self.is_online

    def is_this_host(self, name: str) -> bool:
        return name.lower() == self.name.lower()

    def unreadable(self, name: str, message: str, field: str) -> Check:
        """Return the check `name` as unknown, because provd could not read this field of the survey."""
        assert isinstance(self.survey, Survey), "there is no survey"
        advice = AUDITOR if field in self.survey.denied else "Check again in a minute."
        return unknown(name, message, self.survey.unseen.get(field, "the cluster did not report it"), advice)

"""What is asked of the cluster, and everything that the conditions need for their answer."""

from collections.abc import Mapping, Sequence
from enum import Enum, auto
from types import MappingProxyType

from attrs import Factory, frozen

from provd.cluster.ok_to_stop.replies import NodeView, Votes
from provd.cluster.ok_to_stop.unavailable import Away, without
from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.checks import Check, unknown
from provd.domain.cluster.cluster import Cluster, Guest, Node, Survey
from provd.domain.disks.contents import Content
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.guests.infrastructure_guests import Servers, Service
from provd.domain.guests.migration import NO_GUESTS, Migrations
from provd.domain.operations import Guests
from provd.proxmox.read.fencing import Fencing
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.services import candidates

AUDITOR = (
    "Give the API token and its user the role PVEAuditor on / with propagation, or enter the root password. "
    "If provd has no SSH key yet, Connect (`provd cluster connect`) creates the key and such a token."
)


class Purpose(Enum):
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
    """Running guests that cannot move are shut down, and start again after the restart."""
    sit_out: FinalBackupPlan | None = None
    """Guests that do not move are shut down, and their erased volumes come back from a backup."""
    is_updated: bool = False
    """It comes back with the newest packages."""
    keep_entry: bool = False
    """It leaves the cluster, but its vote stays expected."""
    erases: bool = False
    erased_disks: tuple[Disk, ...] = ()
    """If it `erases` and this is empty, any disk may be erased."""
    is_move: bool = False
    """Its system disks count as erased, because the new system lacks them. It is off until that comes."""
    restores_cluster: bool = False
    """If it is the only node, it gets the saved configuration of its cluster back."""
    given_up: frozenset[int] | None = frozenset()
    """The guests that the operator has given up. None: all."""
    is_due: bool = False
    """This is the last look. Guests have moved, and the node goes as soon as nothing objects."""

    @property
    def leaves(self) -> bool:
        """Whether the node leaves the cluster."""
        return self.purpose in (Purpose.REBUILD, Purpose.REMOVAL)

    @property
    def backed_up_guests(self) -> frozenset[int] | None:
        """The guests that sit out. None: the plan may still choose them."""
        guests = self.sit_out.guests if self.sit_out is not None else ()
        return None if guests is None else frozenset(one.vmid for one in guests)

    def gives_up(self, vmid: int) -> bool:
        return self.given_up is None or vmid in self.given_up


@frozen(kw_only=True)
class Credentials:
    """The available credentials for the cluster."""

    password: bool
    """The root password, from a file or just entered."""
    token: bool
    ssh_key: bool


@frozen(kw_only=True)
class CephAnswer:
    objection: str = ""
    """Why Ceph cannot do without the node and the other absent ones. Empty: it can."""
    osds: Sequence[str] = ()
    """Those of the node."""
    problems: tuple[str, ...] = ()
    """Why Ceph is not healthy."""
    other_errors: tuple[str, ...] = ()
    """Those for which provd does not wait."""


@frozen(kw_only=True)
class BackupRules:
    excludes_paths: bool = False
    """/etc/vzdump.conf leaves files of containers out."""
    next_id: Mapping[str, str] = Factory(dict)


@frozen(kw_only=True)
class StopFacts:
    """A text in place of a value says why provd could not read it. `reader.py` fills in the defaults."""

    name: str
    survey: Survey | str | None
    """None: the host joins no cluster, or a new one."""
    credentials: Credentials
    away: Away = Factory(Away)
    last_guests: Sequence[Guest] | None = None
    """Those of the node when provd could last read them. None: provd has not seen it as a member."""
    in_transit: frozenset[int] = frozenset()
    """The guests that provd has begun to move, and may have shut down for that."""
    machine: Identity | None = None
    """Of the running member. None: provd could not log in to it."""
    contents: Mapping[str, Sequence[Content]] = MappingProxyType({})
    """What is on each disk of that member, by its device. Empty: unknown."""
    migrations: Migrations | str = NO_GUESTS
    """How the guests of that member can move. Only read if provd moves them."""
    votes: Votes | str | None = None
    """As corosync counts them on another member. None: there is no SSH key, or no other member."""
    configs: Mapping[int, GuestConfig] | str | None = None
    """Of all guests in the cluster. None: there is no SSH key."""
    views: Mapping[str, NodeView | str] = MappingProxyType({})
    """By node: of this one if it runs, and of those whose guests use directories."""
    backup_room: Mapping[str, int | str] = MappingProxyType({})
    """The free bytes of the storages that can take the backups of guests that sit out."""
    backup_rules: BackupRules | str = "they were not needed"
    fencing: Fencing | str | None = None
    """Only read for a restart."""
    ceph: CephAnswer | None = None
    """None: it was not asked, because the member does not run Ceph or did not answer."""

    @property
    def cluster(self) -> Cluster | None:
        """The cluster that the host joins, if it responded.

        Members that provd's running operations change count as online: the host waits for them.
        """
        cluster = self.survey.cluster if isinstance(self.survey, Survey) else None
        return cluster.with_back(self.others_away) if cluster is not None else None

    @property
    def member(self) -> Node | None:
        """The host as the cluster lists it."""
        return self.cluster.node(self.name) if self.cluster is not None else None

    @property
    def node_survey(self) -> Survey | None:
        """The survey, if the host is a member."""
        return self.survey if isinstance(self.survey, Survey) and self.member is not None else None

    @property
    def is_online(self) -> bool:
        return self.member is not None and self.member.online

    @property
    def rest(self) -> Cluster | None:
        """The cluster without the host."""
        return self.cluster.without_node(self.name) if self.cluster is not None else None

    @property
    def is_only_node(self) -> bool:
        return self.member is not None and self.rest is not None and not self.rest.nodes

    @property
    def guests(self) -> Sequence[Guest]:
        """The guests on the host, if it is a member. Also empty if they are unknown."""
        survey = self.node_survey
        return [one for one in survey.guests or () if self.is_this_host(one.node)] if survey else ()

    @property
    def knows_guests(self) -> bool:
        return self.node_survey is not None and self.node_survey.guests is not None

    @property
    def view(self) -> NodeView | str | None:
        """What the member itself says."""
        return self.views.get(self.member.name) if self.member is not None else None

    @property
    def others_away(self) -> frozenset[str]:
        """The other nodes that provd's running operations change."""
        return without(self.away.changing, [self.name])

    @property
    def others_off(self) -> frozenset[str]:
        """The other members that are in maintenance, and so may be switched off."""
        off, cluster = without(self.away.may_be_off(self._ha_maintenance), [self.name]), self.cluster
        # HA keeps the request of a node that was removed.
        return frozenset(one for one in off if cluster is None or cluster.node(one) is not None)

    @property
    def in_maintenance(self) -> bool:
        """Whether an operator has put the host there."""
        return any(map(self.is_this_host, self.away.emptied_by_operator(self._ha_maintenance)))

    @property
    def targets(self) -> Sequence[str]:
        """The members that can take guests."""
        online = [node.name for node in self.rest.nodes if node.online] if self.rest is not None else []
        return sorted(without(online, self._ha_maintenance | self.away.closed | self.away.changing))

    @property
    def _ha_maintenance(self) -> frozenset[str]:
        return (self.survey.ha_maintenance if isinstance(self.survey, Survey) else None) or frozenset()

    def servers(self) -> Servers:
        """The record, with the guests as they are now."""
        if (survey := self.node_survey) is None:
            return Servers()
        configs = self.configs if isinstance(self.configs, Mapping) else {}
        now = {one.vmid: one for one in candidates(survey.guests or (), configs, survey.servers)}
        return survey.servers.seeing(now.values()).only(now)

    def own_services(self) -> Sequence[Service]:
        """Those that the settings of the node name, if provd has read them."""
        return ()

    def moves_guests(self, stop_request: StopRequest) -> bool:
        """Whether provd is going to put the host into HA maintenance, and to move its guests."""
        is_wanted = stop_request.guests is not Guests.STAY and not stop_request.is_due
        return is_wanted and self.is_online and self.credentials.ssh_key and not self.is_only_node

    def is_only_struck_out(self, stop_request: StopRequest) -> bool:
        """Whether an offline member is removed and keeps its disks. That changes nothing but the votes."""
        return stop_request.purpose is Purpose.REMOVAL and not stop_request.erases and not self.is_online

    def is_this_host(self, name: str) -> bool:
        return name.lower() == self.name.lower()

    def unreadable(self, name: str, message: str, field: str) -> Check:
        """The check `name` needs a field of the survey that provd could not read."""
        assert isinstance(self.survey, Survey), "there is no survey"
        advice = AUDITOR if field in self.survey.denied else "Check again in a minute."
        return unknown(name, message, self.survey.unseen.get(field, "the cluster did not report it"), advice)

"""What provd keeps to give a node back its old system, until the answer file of its rebuild is sent.

The record is stored as JSON, so a new field needs a default.
"""

from datetime import datetime, timedelta
from functools import reduce

from attrs import evolve, frozen

from provd.domain.cluster.old_system import Observation, OldSystem, next_state
from provd.domain.hosts import OperationId

UNWATCHED_FOR = timedelta(minutes=3)
"""In less time, nobody boots the old system, starts a guest on it, and reboots it."""

_ENABLE_SERVICES = (
    "mv /etc/corosync/authkey.disarmed-by-provd /etc/corosync/authkey && "
    "systemctl enable --now corosync pve-ha-crm pve-ha-lrm"
)
RELEASE_GUESTS = "rm -f /etc/systemd/system/pve-guests.service.d/provd-rebuild.conf"


@frozen(kw_only=True)
class Workload:
    """The guests and replication jobs of a node, each as a text that changes with its place or state."""

    guests: tuple[str, ...] = ()
    jobs: tuple[str, ...] = ()


@frozen(kw_only=True)
class WayBack:
    operation_id: OperationId
    """The rebuild."""
    node: str
    state: OldSystem = OldSystem.UNTOUCHED
    mark: str = ""
    """The name of the rebuild in the mark that it leaves on the old system."""
    is_only_node: bool = False
    has_qdevice: bool = False
    online: tuple[str, ...] = ()
    """The other nodes that were online when the node passed its gate."""
    workload: Workload | None = None
    """None: it could not be read."""
    boot_id: str = ""
    config_version: str = ""
    key_digest: str = ""
    host_digest: str = ""
    rebooted_at: datetime | None = None
    watched_at: datetime | None = None
    """Until when provd knows that no guest has run since its final backup."""

    obstacle: str = ""
    """Why only the owner may bring the old system back, as a clause."""
    delay: str = ""
    """Why provd cannot bring it back for now, as a clause."""

    @property
    def is_back(self) -> bool:
        return self.state is OldSystem.BACK

    def after(self, *observations: Observation) -> WayBack:
        return evolve(self, state=reduce(next_state, observations, self.state))

    def is_watched(self, at: datetime) -> bool:
        return self.watched_at is not None and abs(at - self.watched_at) <= UNWATCHED_FOR

    @property
    def message(self) -> str:
        """The text of the unfinished step while the old system is not back."""
        node = self.node
        place = (
            f"The old system of {node} starts no guest by itself."
            if self.is_only_node
            else f"The cluster still lists {node}, but provd has not brought its old system back yet."
        )
        if self.state.is_halfway and not self.is_only_node:
            place += " Its HA may be off."
        if reason := self.obstacle or self.delay:
            return (
                f"{place} provd does not bring it back by itself, because {reason}. To keep that "
                f"system, start it and run `provd host repair {node.lower()}`. "
                "Otherwise rebuild or replace it."
            )
        return (
            f"{place} provd brings it back with its guests as soon as that system answers. "
            "Switch the machine on if it is off. If its screen shows that it hangs, press its reset button."
        )


def hold_message(hostname: str) -> str:
    """Return the text of the unfinished step for a hold on the guests that has outlasted the way back."""
    return (
        f"If {hostname} still has its old system, that starts no guest at boot. A new installation ends this "
        f"hold. To keep that system, start it. Run `provd host repair {hostname} --mark-ready` if the host "
        f"has failed, and then `provd host repair {hostname}`."
    )


def enable_command(*, has_qdevice: bool) -> str:
    """Return the command for a node's console that enables its cluster services again."""
    return _ENABLE_SERVICES + (" && systemctl start corosync-qdevice" if has_qdevice else "")


def console_advice(
    node: str, *, is_only_node: bool, dependent_node: str = "", votes: int = 1, has_qdevice: bool = False
) -> str:
    """Return the commands that bring the old system back without provd.

    `dependent_node` is the other node of two, which has `votes`.
    """
    first = f"If the boot fails while provd is down, start {node} from its disk, and run at its console:"
    last = "Cancel the rebuild before you reboot it again."
    if is_only_node:
        return f"{first} `{RELEASE_GUESTS}`, and for each guest `qm start ID` or `pct start ID`. {last}"
    advice = f"{first} `{enable_command(has_qdevice=has_qdevice)}`. {last}"
    if dependent_node:
        advice += (
            f" If {dependent_node} reboots without {node}, it has no quorum and starts no guest until "
            f"provd or you run `pvecm expected {votes}` there."
        )
    return advice

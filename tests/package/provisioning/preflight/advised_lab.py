"""A small homelab as plain values, and what provd refuses in it. The operation is always about pve3."""

from functools import cached_property
from unittest.mock import sentinel

from attrs import evolve, frozen

from package.provisioning.preflight.rebuild_facts import GOOD, HERE, PINNED, cluster, guest, moving, seen
from package.recovery.replace.replacement_facts import dead
from provd.cluster.ok_to_stop import conditions
from provd.cluster.ok_to_stop.facts import Purpose, StopRequest
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.operations import Guests
from provd.provisioning.preflight.checks.joining import qdevice, quorum
from provd.provisioning.preflight.checks.leaving import replication
from provd.proxmox.read.cluster.fencing import Fencing
from provd.recovery.replace import checks as replacement
from provd.updates.checks import check_running_node

REPLACEMENT = "replacement"
THREE = cluster(3)


@frozen(kw_only=True, slots=False)
class Lab:
    purpose: Purpose | str
    size: int
    qdevice: str = ""
    """`up`, `down`, or `gone` for good."""
    off: frozenset[str] = frozenset()
    dead: frozenset[str] = frozenset()
    """Unlike those that are off, these nodes cannot be started."""
    removed: frozenset[str] = frozenset()
    """The dead nodes that the cluster no longer lists."""
    lowered: bool = False
    maintenance: bool = False
    """Of pve2."""
    key: bool = True
    guest: str = ""
    """What runs on pve3: a `vm`, a `container`, or a VM that is `tied` to it."""
    stopped: bool = False
    ha: Fencing | None = None
    pinned: bool = False
    job: str = ""
    """Replication `from` pve3 or `to` it. pve2 is the other end."""
    disabled: bool = False
    options: frozenset[str] = frozenset()

    @cached_property
    def cluster(self):
        nodes = tuple(evolve(node, online=self.is_up(node.name)) for node in THREE.nodes[-self.size :])
        votes = {"qdevice_votes": int(bool(self.qdevice)), "qdevice_online": self.qdevice in ("", "up")}
        found = evolve(THREE, nodes=tuple(node for node in nodes if node.name not in self.removed), **votes)
        return evolve(found, quorate=self.lowered or found.spare_votes() >= 0)

    def is_up(self, *names):
        return (self.off | self.dead).isdisjoint(names)

    @cached_property
    def facts(self):
        runs = not self.stopped
        closed = frozenset(["pve2"] if self.maintenance else [])
        status = "unknown" if not self.is_up("pve3") else "running" if runs else "stopped"
        own = guest(node="pve3", kind="lxc" if self.guest == "container" else "qemu", status=status)
        service = evolve(HERE, state="started" if runs else "stopped")
        vmid, source, target = (101, "pve3", "pve2") if self.job == "from" else (100, "pve2", "pve3")
        job = ReplicationJob(id=f"{vmid}-0", guest=vmid, source=source, target=target, disabled=self.disabled)
        facts = moving(
            GOOD,
            *([own] if self.guest else []),
            ha_services=(service,) if self.guest and self.ha else (),
            obstacle="it uses hostpci0" if self.guest == "tied" else "",
            shutdown="it is a container" if self.guest == "container" and runs else "",
            replicas=frozenset([target] if self.job == "from" else []),
            refused={target: "its job is disabled"} if self.disabled and self.job == "from" else {},
        )
        survey = {"ha_rules": (PINNED,) if self.pinned else (), "replication": (job,) if self.job else ()}
        return evolve(
            seen(facts, cluster=self.cluster, ha_maintenance=closed, **survey),
            credentials=evolve(GOOD.credentials, ssh_key=self.key),
            away=Away(in_maintenance=closed, closed=closed),
            fencing=(self.ha or Fencing.UNUSED) if self.purpose is Purpose.RESTART else None,
        )

    def refusal(self):
        return [check for check in self._checks() if check and check.blocks and not check.needs_consent]

    def _checks(self):
        facts = self.facts
        purpose = self.purpose
        has = self.options.__contains__
        if purpose == REPLACEMENT:
            asked = dead(
                old_system_is_off=has("--old-system-is-off"),
                lower_expected_votes=has("--lower-expected-votes"),
            )
            asked = evolve(asked, survey=facts.survey, newcomer=facts, config_backup=sentinel.saved_settings)
            names = ("access", "old_system", "quorum", "new_key", "ha")
            return [getattr(replacement, name)(asked) for name in names]
        if purpose in (Purpose.RESTART, Purpose.MAINTENANCE) and (node := check_running_node(facts)).blocks:
            return [node]
        erases = purpose is Purpose.REBUILD or (purpose is Purpose.REMOVAL and has("--erase"))
        moves = purpose is not Purpose.REBUILD or has("--migrate-guests")
        stop_request = StopRequest(
            purpose=purpose,
            guests=Guests.chosen(move=moves, restart=has("--restart-guests")),
            shuts_down=has("--shut-down-guests"),
            erases=erases,
            discarded=frozenset() if erases or facts.is_online else None,
        )
        of_rebuild = (
            (quorum.joining, qdevice.qdevice, replication.replication) if purpose is Purpose.REBUILD else ()
        )
        return [*conditions.check(stop_request, facts), *(check(facts) for check in of_rebuild)]

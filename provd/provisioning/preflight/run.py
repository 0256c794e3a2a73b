"""Whether a host can be rebuilt, checked before anything is erased. A pure function of the `Facts`."""

from collections.abc import Callable, Sequence
from datetime import datetime

from attrs import Factory, evolve, frozen

from provd.cluster.ok_to_stop import conditions
from provd.domain.checks import Check, Result, most_urgent_first
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import Conflict
from provd.domain.hosts import HostId
from provd.domain.text.labels import check_words
from provd.domain.updates.packages import Outlook
from provd.provisioning.manual_install.checks import check_target
from provd.provisioning.manual_install.sheet.offer import with_usb_stick
from provd.provisioning.preflight.checks import (
    boot,
    ceph,
    cluster,
    disks,
    ha_at_join,
    identity,
    image,
    installation,
    layout,
    membership,
    network,
    old_system,
    only_node,
    own_machine,
    processor,
    qdevice,
    quorum,
    reachability,
    replication,
    restore,
    workload,
)
from provd.provisioning.preflight.facts import Facts

CHECKS: tuple[Callable[[Facts], Check | None], ...] = (
    installation.free,
    installation.protection,
    # Is it the right machine, and what is lost?
    disks.disks,
    layout.layout,
    boot.boot,
    identity.name,
    membership.machine,
    workload.own_guest,
    own_machine.unknown_place,
    only_node.cluster,
    only_node.dhcp,
    only_node.way_to_provd,
    workload.maintenance,
    replication.replication,
    replication.copies,
    ceph.osds,
    ceph.packages,
    old_system.system,
    old_system.stranger,
    old_system.keys,
    workload.backups,
    restore.settings,
    restore.script,
    workload.rules,
    # Can provd change the cluster?
    cluster.reached,
    cluster.credentials,
    cluster.permissions,
    qdevice.qdevice,
    # Can it be installed?
    image.image,
    image.first_use,
    processor.processor,
    image.download,
    installation.network_boot,
    installation.boot_evidence,
    installation.memory_size,
    installation.plan,
    installation.answer,
    network.nic,
    network.profile,
    reachability.vlan,
    reachability.other_vlan,
    reachability.guest_network,
    reachability.uplink,
    reachability.cable,
    reachability.bond,
    reachability.ssh,
    installation.power,
    # Can it join again?
    quorum.joining,
    ha_at_join.ha_at_join,
    identity.address,
    identity.address_in_use,
    network.links,
    identity.nodeid,
    cluster.release,
    cluster.certificate,
)

INSTALLING = frozenset(
    {
        *(disks.disks, layout.layout, boot.boot, old_system.stranger, only_node.dhcp),
        *(image.image, image.first_use, image.download, processor.processor, cluster.release),
        *(installation.network_boot, installation.boot_evidence, installation.memory_size),
        *(installation.answer, installation.power, network.nic),
        *(
            reachability.vlan,
            reachability.guest_network,
            reachability.uplink,
            reachability.cable,
            reachability.bond,
        ),
    }
)
"""They are about the network boot and the installer."""

JOINING = tuple(one for one in CHECKS if one not in INSTALLING)
"""They also apply to a system that the owner has installed."""


@frozen(kw_only=True)
class PreflightReport:
    host_id: HostId
    hostname: str
    at: datetime
    checks: tuple[Check, ...]
    participle: str = "rebuilt"
    """What the host can be, if no check blocks it."""
    outlook: Outlook = Factory(Outlook)
    """Of an update or a restart."""

    @property
    def verdict(self) -> Result:
        """`blocked`, `warning` or `ok`."""
        if self.blockers:
            return Result.BLOCKED
        warnings = any(check.result is Result.WARNING for check in self.checks)
        return Result.WARNING if warnings else Result.OK

    @property
    def message(self) -> str:
        if self.blockers:
            names = ", ".join(check_words(check.name) for check in most_urgent_first(self.blockers))
            return f"Blocked: {self.hostname} cannot be {self.participle} now ({names})."
        if any(check.result is Result.WARNING and not check.is_note for check in self.checks):
            return f"Warning: {self.hostname} can be {self.participle}, but read the warnings first."
        if self.verdict is Result.WARNING:
            return f"{self.hostname} can be {self.participle}."
        return f"OK: {self.hostname} can be {self.participle}."

    @property
    def blockers(self) -> tuple[Check, ...]:
        return tuple(check for check in self.checks if check.blocks)

    @property
    def final_blockers(self) -> tuple[Check, ...]:
        """Those that cannot be forced."""
        return tuple(check for check in self.blockers if check.final)

    @property
    def given_up(self) -> tuple[Guest, ...]:
        """The guests that an override of the blocked checks gives up."""
        found = {guest.vmid: guest for check in self.blockers for guest in check.guests}
        return tuple(found[vmid] for vmid in sorted(found))

    @property
    def overridable(self) -> bool:
        """All blocked checks can be forced."""
        return bool(self.blockers) and not self.final_blockers

    def raise_unless_named(self, forced: Sequence[str]) -> None:
        """Raises `BlockedByChecks`. `forced` has the names of the checks that the operator overrides."""
        left = (one for one in self.blockers if one.final or one.needs_consent or one.name not in forced)
        evolve(self, checks=tuple(left)).raise_if_blocked()

    def raise_if_blocked(self, *, forced: bool = False, override: str = "") -> None:
        """Raises `BlockedByChecks`; if `forced`, only for checks that cannot be forced.

        `override` says how to force the others.
        """
        if checks := self.final_blockers if forced else self.blockers:
            reasons = " ".join(f"{check.name}: {check.message}" for check in checks)
            advice = f" {override}" if override and self.overridable else ""
            raise BlockedByChecks(
                f"{self.hostname} cannot be {self.participle} now. {reasons}{advice}", checks
            )


class BlockedByChecks(Conflict):
    """Nothing was started because of these `checks`."""

    def __init__(self, message: str, checks: Sequence[Check]) -> None:
        super().__init__(message)
        self.checks = checks


def run_checks(facts: Facts) -> PreflightReport:
    """The gate says whether the cluster can do without the host. Where it objects, its check counts."""
    found = [*check_target(facts), *(check(facts) for check in (JOINING if facts.onto else CHECKS))]
    checks = {one.name: one for one in found if one is not None}
    for one in conditions.check(facts.stop_request, facts):
        if one.blocks or one.name not in checks or not checks[one.name].blocks:
            checks[one.name] = one
    return PreflightReport(
        host_id=facts.host.id,
        hostname=facts.name,
        at=facts.at,
        checks=tuple(with_usb_stick(one, facts) for one in checks.values()),
    )

"""Checks whether a host can be rebuilt, before anything is erased. A pure function of the `RebuildFacts`."""

import json
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from datetime import datetime

from attrs import Factory, evolve, frozen

from provd.cluster.ok_to_stop import conditions
from provd.domain.checks import Check, Result, most_urgent_first
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import Conflict
from provd.domain.hosts import HostId
from provd.domain.text.channels import Channel, in_words_of
from provd.domain.text.labels import check_words
from provd.domain.text.wording import counted, listed
from provd.domain.updates.packages import UpdatePreview
from provd.provisioning.manual_install.checks import check_target
from provd.provisioning.manual_install.sheet.offer import with_usb_stick
from provd.provisioning.preflight.checks.data import (
    boot,
    disk_data,
    disks,
    layout,
    old_system,
    restore,
    way_back,
)
from provd.provisioning.preflight.checks.installer import (
    boot_mode,
    image,
    installation,
    processor,
    secure_boot,
    server_type,
)
from provd.provisioning.preflight.checks.joining import (
    cluster,
    ha_at_join,
    identity,
    inventory,
    membership,
    new_node,
    profile_storage,
    qdevice,
    quorum,
    storage,
)
from provd.provisioning.preflight.checks.leaving import ceph, only_node, own_machine, replication, workload
from provd.provisioning.preflight.checks.networking import network, reachability, traffic
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.slow_nodes import with_timeouts

CHECKS: tuple[Callable[[RebuildFacts], Check | None], ...] = (
    installation.not_busy,
    installation.protection,
    # Is it the right machine, and what is lost?
    disks.disks,
    layout.layout,
    boot.boot,
    identity.name,
    new_node.former_node,
    membership.machine,
    workload.own_guest,
    own_machine.unknown_provd_location,
    only_node.cluster,
    only_node.dhcp,
    only_node.route_to_provd,
    workload.maintenance,
    replication.replication,
    replication.protected_volumes_erased,
    ceph.osds,
    ceph.packages,
    old_system.system,
    old_system.unknown_system,
    disk_data.disk_data,
    old_system.keys,
    workload.backups,
    restore.settings,
    restore.script,
    server_type.passthrough,
    server_type.absent_gpus,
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
    boot_mode.boot_mode,
    secure_boot.secure_boot,
    installation.boot_entry,
    installation.boot_servers,
    installation.kernel_arguments,
    installation.memory_size,
    installation.plan,
    installation.answer,
    network.nic,
    network.last_refusal,
    network.profile,
    reachability.vlan,
    reachability.other_vlan,
    reachability.guest_network,
    reachability.uplink,
    reachability.cable,
    reachability.bond,
    reachability.ssh,
    installation.power,
    way_back.way_back,
    # Can it join again?
    quorum.joining,
    ha_at_join.ha_at_join,
    identity.confirmation,
    identity.address,
    identity.address_in_use,
    new_node.lease,
    new_node.subnet,
    network.links,
    traffic.migration_network,
    identity.nodeid,
    storage.guest_storage,
    storage.unusable_storage,
    profile_storage.definitions,
    profile_storage.pools,
    cluster.release,
    cluster.certificate,
    inventory.inventory,
)

INSTALLING = frozenset(
    {
        disks.disks,
        layout.layout,
        boot.boot,
        old_system.unknown_system,
        disk_data.disk_data,
        only_node.dhcp,
        image.image,
        image.first_use,
        image.download,
        processor.processor,
        cluster.release,
        installation.network_boot,
        installation.boot_evidence,
        boot_mode.boot_mode,
        installation.memory_size,
        installation.answer,
        installation.power,
        secure_boot.secure_boot,
        network.nic,
        network.last_refusal,
        new_node.lease,
        new_node.subnet,
        installation.boot_entry,
        installation.boot_servers,
        installation.kernel_arguments,
        reachability.vlan,
        reachability.guest_network,
        reachability.uplink,
        reachability.cable,
        reachability.bond,
    }
)
"""The checks about the PXE boot and the installer."""

JOINING = tuple(check for check in CHECKS if check not in INSTALLING)
"""The checks that also apply to a manual installation."""


@frozen(kw_only=True)
class MissingOptions:
    """The options that a blocked request lacks, none of which loses anything."""

    names: tuple[str, ...] = ()
    """The fields that have to be true."""
    untested: tuple[str, ...] = ()
    """The parts that `accept_untested` lacks."""
    remaining: tuple[Check, ...] = ()
    """The checks that still block with all of them."""

    @property
    def fields(self) -> str:
        """The options as the members of a JSON object. Empty if there are none."""
        fields: dict[str, object] = dict.fromkeys(self.names, True)
        return json.dumps(fields | ({"accept_untested": self.untested} if self.untested else {}))[1:-1]


@frozen(kw_only=True)
class PreflightReport:
    """The results of all checks before an operation on a host."""

    host_id: HostId
    hostname: str
    at: datetime
    checks: tuple[Check, ...]
    participle: str = "rebuilt"
    """The word that completes “The host can be …” in messages."""
    update_preview: UpdatePreview = Factory(UpdatePreview)
    """What an update or a reboot would do."""
    missing: MissingOptions = MissingOptions()
    interrupted: tuple[Guest, ...] = ()
    """The guests that restart, or are off for a while."""
    erased: tuple[str, ...] = ()
    """The disks and the data that are gone afterwards."""

    @property
    def verdict(self) -> Result:
        """Return the overall result of the checks: `blocked`, else `warning`, else `ok`."""
        if self.blockers:
            return Result.BLOCKED
        warnings = any(check.result is Result.WARNING for check in self.checks)
        return Result.WARNING if warnings else Result.OK

    @property
    def message(self) -> str:
        """Return a sentence that says whether the operation can start, and which checks block it."""
        if self.blockers:
            names = ", ".join(check_words(check.name) for check in most_urgent_first(self.blockers))
            return f"Blocked: {self.hostname} cannot be {self.participle} now ({names})."
        warnings = (check for check in self.checks if check.result is Result.WARNING and not check.is_note)
        if subjects := [check_words(check.name) for check in warnings]:
            found = f"{counted(subjects, 'warning')} ({', '.join(subjects)})"
            return f"{self.hostname} can be {self.participle}, with {found}."
        if self.verdict is Result.WARNING:
            return f"{self.hostname} can be {self.participle}."
        return f"OK: {self.hostname} can be {self.participle}."

    @property
    def blockers(self) -> tuple[Check, ...]:
        return tuple(check for check in self.checks if check.blocks)

    @property
    def final_blockers(self) -> tuple[Check, ...]:
        """Return the blocking checks that cannot be overridden."""
        return tuple(check for check in self.blockers if check.final)

    @property
    def discarded(self) -> tuple[Guest, ...]:
        """Return the guests that are discarded if the blocking checks are overridden, sorted by ID."""
        by_vmid = {guest.vmid: guest for check in self.blockers for guest in check.guests}
        return tuple(by_vmid[vmid] for vmid in sorted(by_vmid))

    @property
    def overridable(self) -> bool:
        """Whether checks block, and all of them can be overridden."""
        return bool(self.blockers) and not self.final_blockers

    @property
    def losses(self) -> list[str]:
        """Return a line for each thing that the operation erases, discards or interrupts."""
        return [
            *(f"{self.hostname} loses: {what}" for what in self.erased),
            *(f"{self.hostname} discards {guest.label}" for guest in self.discarded),
            *(f"{self.hostname} interrupts {guest.label}" for guest in self.interrupted),
        ]

    def raise_if_grown(self, shown_losses: Collection[str] | None) -> None:
        """Raise `OutdatedPlan` for a loss that a dry run has not shown. None: the request names no plan."""
        raise_if_grown(self.losses, shown_losses, self.blockers)

    def raise_unless_named(self, forced: Sequence[str]) -> None:
        """Raise `BlockedByChecks` unless `forced` names every blocking check.

        `forced` has the names of the checks that the operator overrides. A check that is final or needs
        consent blocks even if it is named.
        """
        remaining = (
            check for check in self.blockers if check.final or check.needs_consent or check.name not in forced
        )
        evolve(self, checks=tuple(remaining)).raise_if_blocked()

    def raise_if_blocked(self, *, forced: bool = False, override: str = "", then: str = "") -> None:
        """Raise `BlockedByChecks` if a check blocks; with `forced`, only if it cannot be overridden.

        `override` is the JSON field with which a request overrides the others. `then` ends the message.
        """
        if checks := self.final_blockers if forced else self.blockers:
            risks_last = sorted(checks, key=lambda check: check.needs_consent)
            reasons = " ".join(f"{check.name}: {check.message}" for check in risks_last)
            message = f"{self.hostname} cannot be {self.participle} now. {reasons} {then}".rstrip()
            raise BlockedByChecks(message, checks, override if self.overridable else "", self.missing)


class BlockedByChecks(Conflict):
    """Nothing was started because of these `checks`. `override` is the JSON field that overrides them."""

    def __init__(
        self, message: str, checks: Sequence[Check], override: str = "", missing: MissingOptions | None = None
    ) -> None:
        super().__init__(message)
        self.checks = checks
        self.override = override
        self.missing = missing or MissingOptions()

    def with_advice(self, channel: Channel) -> str:
        """Return the message with each check's advice after it, and last the fields with which to go on.

        Commands and pages offer those themselves, and commands print the advice with the checks.
        """
        sentences = [str(self)]
        for check in () if channel is Channel.COMMAND else self.checks:
            if not any(check.advice in text for text in sentences):
                before, message, after = sentences[0].partition(f"{check.name}: {check.message}")
                sentences[0] = f"{before}{message} {check.advice}{after}"
        if channel is Channel.API:
            sentences += self._ways_on()
        return in_words_of(channel, " ".join(sentences))

    def _ways_on(self) -> Iterator[str]:
        """Yield the sentences with the missing options, and with the override unless those are enough."""
        fields = self.missing.fields
        checks = self.missing.remaining if fields else self.checks
        if fields:
            yield f"To go on, {'resolve the other checks, and ' if checks else ''}send `{fields}`."
        if self.override and checks and not any(check.final for check in checks):
            how = "the other checks instead, also" if fields else "the checks instead,"
            yield f"To override {how} send `{self.override}`."
            if guests := dict.fromkeys(guest.label for check in checks for guest in check.guests):
                yield f"That discards {listed(list(guests), 20)}."


class OutdatedPlan(BlockedByChecks):
    """Nothing was started, because it would lose more than its dry run has shown."""


def raise_if_grown(
    losses: Iterable[str], shown: Collection[str] | None, blockers: Sequence[Check] = ()
) -> None:
    """Raise `OutdatedPlan` for a loss that is not among the `shown` ones. None: no plan was shown."""
    if shown is not None and (new := sorted(set(losses).difference(shown))):
        message = f"The plan has changed, and nothing has started. New: {listed(new, 10)}. Check again."
        raise OutdatedPlan(message, blockers)


def run_checks(facts: RebuildFacts) -> PreflightReport:
    """Run all preflight checks and the ok-to-stop conditions on `facts`, and return the report.

    A manual installation skips the checks about the installer. The conditions say whether the cluster can do
    without the host. Each replaces the check of the same name, unless only that check blocks.
    """
    results = [
        *check_target(facts),
        *(check(facts) for check in (JOINING if facts.manual_install else CHECKS)),
        *new_node.compared_with_others(facts),
    ]
    checks = {check.name: check for check in results if check is not None}
    for condition in conditions.check(facts.stop_request, facts):
        if condition.blocks or condition.name not in checks or not checks[condition.name].blocks:
            checks[condition.name] = condition
    return PreflightReport(
        host_id=facts.host.id,
        hostname=facts.name,
        at=facts.at,
        checks=with_timeouts(
            (with_usb_stick(check, facts) for check in checks.values()), facts.name, facts.timeouts
        ),
        participle="installed" if facts.is_first_installation else "rebuilt",
    )

"""Checks the request for a rebuild, and starts it. Its steps are in `sequence.py`."""

from collections.abc import Sequence
from typing import Annotated

from attrs import evolve, frozen
from cattrs import override

from provd.cluster.final_backup.plan import BackupPlan
from provd.cluster.ok_to_stop.replication import jobs_of
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.checks import Result
from provd.domain.cluster.untested import Untested
from provd.domain.disks.names import parse_disk
from provd.domain.errors import Conflict, Invalid, ProvdError
from provd.domain.guests.final_backup import FinalBackupPlan
from provd.domain.hosts import Host, HostId
from provd.domain.operations import LONGEST_TEST_MINUTES, Guests, Kind, Operation, Safeguards
from provd.domain.provisioning.restore import Restore
from provd.domain.text.printable import AnyText
from provd.domain.text.secrets import Secret
from provd.domain.updates.rollout import NodeOptions, Rollout
from provd.operations.runner import Operations
from provd.provisioning.needs_live_system import LiveImages
from provd.provisioning.preflight.checks.data.disk_data import guarded_selection
from provd.provisioning.preflight.checks.installer.installation import accepted_boot_doubts
from provd.provisioning.preflight.checks.joining.new_node import takes_repository
from provd.provisioning.preflight.checks.joining.profile_storage import can_confirm
from provd.provisioning.preflight.checks.joining.qdevice import has_qdevice
from provd.provisioning.preflight.checks.joining.storage import adds_storage
from provd.provisioning.preflight.checks.leaving.ceph import runs_ceph
from provd.provisioning.preflight.checks.networking.network import kept_address
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.losses import with_rebuild_losses
from provd.provisioning.preflight.run import PreflightReport, run_checks
from provd.provisioning.preflight.slow_nodes import with_timeouts
from provd.provisioning.rebuild.missing_options import with_missing_options
from provd.provisioning.rebuild.options import RebuildOptions
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.store.cluster import baselines
from provd.store.host_changes import AppState
from provd.store.host_os import data_pools
from provd.store.recovery import move


@frozen(kw_only=True)
class RebuildRequest:
    cluster_password: Secret | None = None
    force: str | None = None
    """The host's name, typed to continue although a check blocks the rebuild."""
    force_only: tuple[str, ...] = ()
    """The names of the checks that `force` overrides. Empty: all, also those that no dry run has shown."""
    discard: Annotated[tuple[int, ...] | None, override(rename="give_up")] = None
    """The IDs of the guests that `force` may discard: `given_up` of a dry run. Default: all that block."""
    drain: bool | None = None
    """Migrate the node's guests away and back. Default: true, unless `proxmox.drain` is false."""
    restart_guests: bool = False
    """Allow provd to shut down guests that cannot migrate live, to move them and to start them again.
    Containers always restart, also those of HA. provd never forces a guest to stop."""
    back_up_guests: bool = False
    """Allow provd to shut down the guests that do not migrate, to back up their volumes that are erased, and
    to restore and start them afterwards."""
    backup_storage: str = ""
    """The storage for these backups. Default: provd chooses one."""
    keep_entry: bool = False
    """Keep the node's entry in the cluster; the host joins again under it."""
    disks: tuple[Annotated[str, parse_disk], ...] = ()
    """Install on these disks instead of the configured ones. To erase exactly what a dry run has shown, send
    its `serials`."""
    test_minutes: int = 0
    """Test the memory for so long, and the disks, before anything is erased. 0: no test."""
    trust_first_machine: bool = False
    """In this rebuild, the first machine that answers with the host's MAC address joins the cluster without a
    confirmation. A machine with another serial number than the known one is still refused."""
    restore: Restore | None = None
    """What a node gets back. Default: `everything`, or the choice of a rebuild that is not complete."""
    keep_root_password: bool | None = None
    """Whether root gets its old password back, or the one that is set for new hosts. Default: the old one,
    unless provd has installed it."""
    accept_untested: tuple[Untested, ...] = ()
    """Your consent to the parts that a dry run lists in `untested`."""
    pool_disks: tuple[str, ...] = ()
    """Your consent to data pools on these blank disks of a new host, from `as_shown` of a dry run."""
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""


@frozen(kw_only=True, eq=False)
class RebuildStarter:
    """Checks requests for a rebuild and starts them, for a single host or a node of a rollout."""

    access: ClusterAccess
    admin: ClusterAdmin
    app_state: AppState
    preflight: Preflight
    passwords: ClusterPasswords
    operations: Operations
    live_images: LiveImages

    async def check(
        self,
        host_id: HostId,
        request: RebuildRequest,
        *,
        confirmed: Host | None = None,
        new_cluster: str = "",
        after: Host | None = None,
    ) -> tuple[PreflightReport, RebuildFacts]:
        """Run the preflight checks of a rebuild without starting it, and return the report and the facts.

        Each way to install a host gets its plan here. `confirmed` is the host as the owner has set it up for
        its inspected machine, and `new_cluster` a cluster that is not planned yet. The same request starts
        the host `after` first. A report that blocks has all options that the request lacks. Raises `Invalid`,
        and `Conflict` if provd cannot test the hardware or the host is being moved.
        """
        report, facts = await self._run_checks(host_id, request, confirmed, new_cluster, after)
        return await self._with_missing_options(request, report, facts), facts

    async def _with_missing_options(
        self, request: RebuildRequest, report: PreflightReport, facts: RebuildFacts
    ) -> PreflightReport:
        if not report.blockers or facts.timeouts:  # No option passes a timeout.
            return report
        reader = self.preflight.stop_facts_reader
        with self.preflight.planning(report.host_id) as timeouts:
            report = await with_missing_options(report, facts, reader, may_drain=request.drain is not False)
        return evolve(report, checks=with_timeouts(report.checks, report.hostname, timeouts))

    async def _run_checks(
        self,
        host_id: HostId,
        request: RebuildRequest,
        confirmed: Host | None = None,
        new_cluster: str = "",
        after: Host | None = None,
    ) -> tuple[PreflightReport, RebuildFacts]:
        if not 0 <= request.test_minutes <= LONGEST_TEST_MINUTES:
            raise Invalid(f"must be between 0 and {LONGEST_TEST_MINUTES}", "test_minutes")
        if request.test_minutes:
            host = self.app_state.host(host_id)
            self.app_state.store.read(lambda db: self.live_images.require_test(db, host))
        if self.app_state.store.read(lambda db: move.of(db, host_id)) is not None:
            name = self.app_state.host(host_id).hostname
            raise Conflict(f"{name} is being moved, and keeps its old disk. See `provd host move {name}`")
        facts = await self.preflight.collect(
            host_id,
            request.cluster_password,
            drain=request.drain,
            restart_guests=request.restart_guests,
            final_backup_plan=FinalBackupPlan.asked(
                request.backup_storage, is_allowed=request.back_up_guests
            ),
            keep_entry=request.keep_entry,
            disks=request.disks,
            restore=request.restore,
            keep_root_password=request.keep_root_password,
            future=confirmed,
            new_cluster=new_cluster,
        )
        choices = evolve(
            facts.choices,
            accept_untested=request.accept_untested,
            vouches_for_machine=request.trust_first_machine or confirmed is not None,
            chooses_system=confirmed is not None,
        )
        facts = evolve(facts, choices=choices)
        if after is not None and facts.first_node == facts.host:
            facts = evolve(facts, first_node=after)
        return with_rebuild_losses(run_checks(facts), facts), facts

    async def start(
        self, host_id: HostId, request: RebuildRequest, by: str, *, in_rollout: bool = False
    ) -> Operation:
        """Run the preflight checks, and start the rebuild unless a check blocks and is not overridden.

        Raises `BlockedByChecks`, `Invalid` for a wrong request, and `Conflict` if the host is busy.
        """
        host = self.app_state.host(host_id)
        if request.force not in (None, host.hostname):
            raise Invalid(f"force must be the name of the host, {host.hostname}", "force")
        must_enter_password = self.access.joins(host) and self.passwords.must_be_entered
        if request.cluster_password is None and must_enter_password:
            raise Invalid(
                "joining the cluster needs its root password: send it as cluster_password, or run "
                "`provd cluster connect` once",
                "cluster_password",
            )
        report, facts = await self._run_checks(host_id, request)
        report.raise_if_grown(request.shown_losses)
        if in_rollout:
            await self._require_same_system(facts)
        elif request.force is None:
            report = await self._with_missing_options(request, report, facts)
        unseen = _has_unseen_blocker(request, report)
        report.raise_if_blocked(
            forced=request.force is not None and not unseen,
            override="" if unseen else f'"force": "{host.hostname}"',
            then="Check again." if unseen else "",
        )
        options = options_of(request, report, facts)
        operation = await self.operations.start(host_id, Kind.REBUILD, by, options)
        if request.cluster_password is not None:
            self.passwords.give(operation.id, request.cluster_password)
        if disks := list(filter(can_confirm, request.pool_disks)):
            await self.app_state.store.write(lambda db: data_pools.confirm(db, operation.id, disks))
        return operation

    async def start_each(
        self, host_ids: Sequence[HostId], request: RebuildRequest, by: str
    ) -> tuple[list[Operation], list[str]]:
        """Start a rebuild of each host. Returns those operations, and why each other one has not started.

        If the first one is refused, that is raised, and nothing starts.
        """
        started = [await self.start(host_ids[0], request, by)]
        refusals = []
        for host_id in host_ids[1:]:
            try:
                started.append(await self.start(host_id, request, by))
            except ProvdError as exc:
                refusals.append(str(exc))
                event = Event.REBUILD_NOT_STARTED
                await self.app_state.note(
                    NewActivity(event=event, message=str(exc), level=Level.WARNING, host_id=host_id)
                )
        return started, refusals

    async def _require_same_system(self, facts: RebuildFacts) -> None:
        """Raise `Conflict` if the node was reinstalled or has left the cluster since its rollout began.

        An old record of a rollout can list a node as waiting, although it was rebuilt already.
        """
        baseline = self.app_state.store.read(lambda db: baselines.of_rollout(db, facts.host.id))
        go_on = f"`provd cluster rollout resume --leave-out {facts.host.hostname}`"
        if facts.cluster_node is not None and await self.admin.is_reinstalled(facts.cluster_node, baseline):
            raise Conflict(
                f"{facts.name} was reinstalled since the rollout began. Accept its new SSH host key with "
                f"`provd cluster forget {facts.name}`, and go on without it: {go_on}"
            )
        if facts.restoration.unused is not None:
            raise Conflict(
                f"{facts.name} has left the cluster, "
                "and a rebuild would not restore its configuration backup. Run "
                f"`provd host replace {facts.host.hostname}`, and then {go_on}"
            )

    async def check_node(self, host_id: HostId, options: NodeOptions) -> tuple[PreflightReport, RebuildFacts]:
        """Run the preflight checks for one node of a rollout, with the rollout's options."""
        return await self._run_checks(host_id, node_request(options))

    async def start_node(self, host_id: HostId, by: str, options: Rollout) -> Operation:
        """Start the rebuild of one node of a rollout, with the rollout's options."""
        return await self.start(host_id, node_request(options), by, in_rollout=True)


def node_request(options: NodeOptions) -> RebuildRequest:
    """Return the rebuild request for a node of a rollout, which always moves its guests away first."""
    return RebuildRequest(
        drain=True,
        restart_guests=options.restart_guests,
        restore=options.restore,
        keep_root_password=options.keep_root_password,
        accept_untested=options.accept_untested,
    )


def options_of(request: RebuildRequest, report: PreflightReport, facts: RebuildFacts) -> RebuildOptions:
    """Build the options of a rebuild operation from its request and the result of its preflight."""
    machine = facts.machine
    return RebuildOptions(
        cluster_node=facts.cluster_node,
        is_first_installation=facts.is_first_installation,
        is_only_node=facts.is_only_node,
        machine=machine if machine is not None and machine.has(facts.host.mac) else None,
        drain=facts.drains,
        guests=Guests.chosen(move=facts.drains, restart=facts.choices.restart_guests),
        keep_entry=request.keep_entry,
        test_minutes=request.test_minutes,
        trust_first_machine=request.trust_first_machine,
        layout=facts.host.layout,
        system_disks=guarded_selection(facts),
        kept_address=kept_address(facts),
        adds_storage=adds_storage(facts),
        takes_repository=takes_repository(facts),
        compares_nodes=facts.new_node.compares,
        found_guests=facts.new_node.guests,
        needs=facts.needs,
        first_network=facts.first_network,
        restore=facts.restoration.restore,
        keep_root_password=facts.restoration.keeps_root_password,
        is_password_chosen=facts.restoration.is_password_chosen,
        accepted_boot_doubts=accepted_boot_doubts(facts),
        overridden=report.blockers,
        qdevice=has_qdevice(facts),
        replication=facts.credentials.ssh_key and bool(jobs_of(facts)),
        safeguards=_safeguards(facts, report),
    )


def check_selection(host_ids: Sequence[HostId]) -> None:
    """Raise `Invalid` unless a request to rebuild several hosts names at least one, and each only once."""
    if not host_ids or len(set(host_ids)) < len(host_ids):
        raise Invalid("select at least one host, and each only once", "hosts")


def _safeguards(facts: RebuildFacts, report: PreflightReport) -> Safeguards:
    """Return what the rebuild must ensure before the node leaves, and what the operator has overridden."""
    ceph = runs_ceph(facts)
    backups = BackupPlan.of(facts.stop_request, facts)
    return Safeguards(
        ceph=ceph,
        overridden=tuple(check.name for check in report.blockers),
        unread=tuple(check.name for check in report.blockers if check.result is Result.UNKNOWN),
        saved_settings=ceph or facts.restoration.needs_config_backup,
        archive_room=facts.restoration.archive_room,
        unarchived=facts.restoration.unarchived,
        no_guests=True,
        final_backup_plan=backups.decided() if backups else None,
        discarded=frozenset(guest.vmid for guest in report.discarded),
    )


def _has_unseen_blocker(request: RebuildRequest, report: PreflightReport) -> bool:
    """Whether a check or a guest blocks that the operator's dry run has not shown."""
    has_check = bool(request.force_only) and any(
        check.name not in request.force_only for check in report.blockers
    )
    has_guest = request.discard is not None and any(
        guest.vmid not in request.discard for guest in report.discarded
    )
    return has_check or has_guest

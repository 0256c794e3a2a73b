"""Checks the request to replace a dead node, and starts it. Its steps are in `operation.py`."""

from collections.abc import Collection, Sequence

from attrs import evolve, frozen

from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import HostIdentity
from provd.domain.cluster.cluster import Node, Survey
from provd.domain.cluster.config_backup import ClusterEntry
from provd.domain.errors import Conflict, Invalid
from provd.domain.failures import NoAnswer
from provd.domain.guests.data_sources import awaited_servers
from provd.domain.guests.recovery_options import GuestRecovery
from provd.domain.hosts import HostId
from provd.domain.operations import Kind, Operation, Safeguards
from provd.domain.recovery.replace import GuestRestore, NewMachine, Replacement, SeenReplica, ShownBackup
from provd.host_os.config_backup.browse.diff_versions import ROOT_KEY, machine_of
from provd.operations.runner import Operations
from provd.provisioning.manual_install.log_in import with_temporary_key
from provd.provisioning.preflight.checks.joining.storage import adds_storage
from provd.provisioning.preflight.losses import lost_files
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.slow_nodes import with_timeouts
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.recovery.replace.checks import run_replacement_checks
from provd.recovery.replace.collect import ReplacementReader
from provd.recovery.replace.facts import ReplacementFacts, ReplaceRequest
from provd.recovery.replace.options import ReplaceOptions
from provd.store import operations
from provd.store.host_changes import AppState
from provd.store.monitoring import node_readings


@frozen(kw_only=True, eq=False)
class ReplaceStarter:
    """Checks and starts the replacement of a dead node."""

    app_state: AppState
    reader: ReplacementReader
    passwords: ClusterPasswords
    operations: Operations

    async def check(
        self, host_id: HostId, request: ReplaceRequest
    ) -> tuple[PreflightReport, ReplacementFacts]:
        """Run the checks without starting anything. Raises `Invalid` and `Conflict`."""
        with self.reader.preflight.planning(host_id) as timeouts:
            facts = await self.reader.collect(host_id, request)
        report = run_replacement_checks(facts)
        prediction = facts.prediction
        lost = (found.guest.label for found in prediction.recoveries if prediction.is_lost(found))
        volumes = (
            f"{key} of {found.guest.label}"
            for found in prediction.recoveries
            for key in prediction.only_on_old_system(found)
        )
        erased = (*lost, *volumes, *lost_files(facts.newcomer.restoration.forecast))
        checks = with_timeouts(report.checks, report.hostname, timeouts)
        return evolve(report, checks=checks, erased=erased), facts

    async def start(self, host_id: HostId, request: ReplaceRequest, by: str) -> Operation:
        """Run the checks, and start the replacement unless one blocks that the request does not override.

        Raises `BlockedByChecks`, `Invalid` and `Conflict`.
        """
        report, facts = await self.check(host_id, request)
        report.raise_if_grown(request.shown_losses)
        report.raise_unless_named(request.force)
        if facts.candidate is not None and facts.old_nics and request.cards is None:
            proposal = ", ".join(f"{name}={mac}" for name, mac in facts.cards.items())
            raise Invalid(
                f"confirm which network card takes which old name. provd proposes {proposal}", "cards"
            )
        stopped = self.app_state.store.read(lambda db: node_readings.stopped_guests(db, facts.host.hostname))
        options = options_of(report, facts, _restores(facts, stopped), stopped)
        await self._end_inspection(facts, by)
        async with with_temporary_key(
            self.reader.manual_install_reader, request.manual_install, options
        ) as ready:
            operation = await self.operations.start(host_id, Kind.REPLACE, by, ready)
            if request.cluster_password is not None:
                self.passwords.give(operation.id, request.cluster_password)
        return operation

    async def _end_inspection(self, facts: ReplacementFacts, by: str) -> None:
        """Cancel a running inspection of the replacement machine.

        Raises `Conflict` if it is otherwise busy.
        """
        spare = facts.candidate.spare if facts.candidate is not None else None
        running = self.app_state.store.read(lambda db: operations.active_on(db, spare.id)) if spare else None
        if running is not None and running.kind is not Kind.INSPECTION:
            raise Conflict(f"{running.noun} {running.id} is in progress on the new machine")
        if running is not None:
            await self.operations.cancel(running.id, by)


def options_of(
    report: PreflightReport,
    facts: ReplacementFacts,
    restores: Sequence[GuestRestore] = (),
    stopped: Collection[int] = (),
) -> ReplaceOptions:
    """Build the options of the replace operation from the checked facts and the guests to restore."""
    request = facts.request
    host = facts.newcomer.host
    saved = facts.config_backup.facts.membership if facts.config_backup is not None else ClusterEntry()
    removed = Node(
        name=facts.node, nodeid=saved.nodeid or 0, votes=saved.votes, online=False, links=saved.links
    )
    machine = machine_of(facts.old) if facts.old is not None and facts.candidate is None else None
    root_key = facts.old.read(ROOT_KEY).split()[1:2] if facts.old is not None else []
    jobs = facts.survey.replication if isinstance(facts.survey, Survey) else None
    return ReplaceOptions(
        cluster_node=facts.cluster_node or removed,
        manual_install=facts.newcomer.manual_install.system
        if facts.newcomer.manual_install is not None
        else None,
        qdevice=facts.cluster is not None and facts.cluster.qdevice_votes > 0,
        replication=any(job.target.lower() == facts.name for job in jobs or ()),
        machine=machine.identity if machine is not None and machine.identity.has(host.mac) else None,
        trust_first_machine=request.trust_first_machine,
        layout=host.layout,
        system_disks=facts.disk_selection,
        kept_address=host.options.address,
        adds_storage=adds_storage(facts.newcomer),
        needs=facts.newcomer.needs,
        first_network=facts.newcomer.first_network,
        restore=facts.newcomer.restoration.restore,
        keep_root_password=facts.newcomer.restoration.keeps_root_password,
        is_password_chosen=facts.newcomer.restoration.is_password_chosen,
        overridden=report.blockers,
        safeguards=Safeguards(ceph=bool(facts.ceph.release)),
        replacement=Replacement(
            machine=_new_machine(facts),
            server_type=host.server_type,
            config_backup_id=facts.config_backup.id
            if facts.config_backup is not None and facts.old is not None
            else None,
            disks=request.disks,
            declared_off=facts.declared_off,
            # The new corosync key comes with a reload, which ends the lowered votes of a rescue.
            lower_votes=request.lower_expected_votes
            or bool(facts.cluster and facts.cluster.has_lowered_votes),
            root_key="".join(root_key),
            restores=tuple(restores),
            stopped=tuple(sorted(stopped)),
            infrastructure_guests=tuple(
                role for server in facts.prediction.infrastructure_guests for role in server.guest.serves
            ),
            starts=facts.prediction.starts,
            revival=facts.last_node.revival if facts.last_node is not None else None,
        ),
    )


def _new_machine(facts: ReplacementFacts) -> NewMachine | None:
    """Return the MAC, identity and NICs of the replacement machine, or None if it is the same machine.

    What a machine says about itself needs a confirmation, unlike the label that an operator has read.
    """
    candidate = facts.candidate
    serial = facts.request.serial
    if candidate is None:
        return None
    return NewMachine(
        mac=candidate.mac,
        identity=HostIdentity(
            known=serial or candidate.inspected or candidate.label,
            confirmed=serial is not None,
            trusts_first=facts.request.trust_first_machine,
        ),
        cards=tuple(Link(name, mac) for name, mac in facts.cards.items()),
    )


def _restores(facts: ReplacementFacts, stopped: Collection[int]) -> Sequence[GuestRestore]:
    """Return a restore order for each guest that the request names. Raises `Invalid` if one is impossible."""
    recoveries = (
        {}
        if isinstance(facts.guests, NoAnswer)
        else {recovery.guest.vmid: recovery for recovery in facts.guests}
    )
    warned_of = facts.request.newer_replicas
    if warned_of is None:
        warned_of = facts.prediction.newer_replicas
    restores = []
    for vmid in dict.fromkeys(facts.request.restore_guests):
        if (guest := recoveries.get(vmid)) is None:
            raise Invalid(f"provd found no guest {vmid} of {facts.name}", "restore_guests")
        if not facts.prediction.can_restore(guest):
            raise Invalid(f"provd does not restore {guest.guest.label}. {guest.message}", "restore_guests")
        # A server that is down, or a data disk of the node, can have a newer one. Without a name, a guest
        # with a final backup would get that one, even if it is gone.
        is_open = awaited_servers(guest.guest) or (
            guest.guest.unsearched and vmid not in facts.backed_up_guests
        )
        backup = guest.backup.volume if guest.backup is not None and not is_open else ""
        was_off = guest.guest.is_off_on_purpose(stopped) and not facts.request.start_restored
        start = facts.request.start_restored or (facts.request.start_as_before and not was_off)
        # Other guests may wait for a server, so they have to learn that it has not started.
        needs_all_data = not facts.request.start_restored and not guest.guest.serves
        declined_replica = max(warned_of.get(str(vmid), 0), 0)
        restores.append(
            GuestRestore(
                vmid=vmid,
                backup=backup,
                shown=_shown_backup(guest, declined_replica),
                replica=_undeclined_replica(guest, declined_replica),
                start=start,
                was_off=was_off,
                needs_all_data=needs_all_data,
            )
        )
    return restores


def _shown_backup(recovery: GuestRecovery, declined_replica: int) -> ShownBackup | None:
    if (backup := recovery.backup) is None:
        return None
    return ShownBackup(backup.volume, int(backup.at.timestamp()), declined_replica)


def _undeclined_replica(recovery: GuestRecovery, declined_replica: int) -> SeenReplica | None:
    if (replica := recovery.guest.replica) is None:
        return None
    seen = SeenReplica(replica.node, int(replica.at.timestamp()), tuple(sorted(replica.holds)))
    return seen if recovery.backup is None or seen.timestamp > declined_replica else None

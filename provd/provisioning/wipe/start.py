"""Starts a wipe, unless a check blocks it."""

from collections.abc import Collection

from attrs import evolve, frozen

from provd.baremetal.protection import Protection
from provd.cluster.ok_to_stop import protected_volumes
from provd.cluster.ok_to_stop.guests import with_last_guests
from provd.cluster.ok_to_stop.quorum import erase_only_node
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.wipe import DiskState, WipedDisk, choose
from provd.domain.checks import Check, Result, impossible, ok, unknown, warning
from provd.domain.cluster.recognition import Lookup
from provd.domain.errors import Conflict, Invalid
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.operations import Kind, Operation
from provd.domain.text.secrets import Secret
from provd.domain.text.wording import capitalized
from provd.operations.runner import Operations
from provd.provisioning.needs_live_system import LiveImages
from provd.provisioning.preflight.checks.joining.membership import other_node
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.run import PreflightReport
from provd.provisioning.preflight.slow_nodes import with_timeouts
from provd.provisioning.wipe.disks import known_disks
from provd.provisioning.wipe.options import WipeOptions
from provd.store import operations
from provd.store.baremetal import wipes
from provd.store.database import now
from provd.store.host_changes import AppState, Change


@frozen(kw_only=True)
class WipeRequest:
    hostname: str
    """The host's name, to confirm that all data on the disks will be lost."""
    disks: tuple[str, ...] | None = None
    """Serial numbers of the disks to erase. Default: all that are known. provd asks about others."""
    force: bool = False
    """Start although provd cannot check whether the host is a node."""
    cluster_password: Secret | None = None


@frozen(kw_only=True, eq=False)
class WipeStarter:
    """Checks and starts wipes, and takes the operator's selection of disks."""

    app_state: AppState
    protection: Protection
    preflight: Preflight
    operations: Operations
    live_images: LiveImages

    async def check(
        self, host_id: HostId, password: Secret | None = None
    ) -> tuple[PreflightReport, tuple[WipedDisk, ...]]:
        """Return the preflight report for a wipe, and the disks that the machine is known to have.

        It changes nothing.
        """
        host = self.app_state.host(host_id)
        with self.preflight.planning(host_id) as timeouts:
            lookup = await self.preflight.look_up(host, password)
        cluster = _check_cluster(host, lookup)
        if isinstance(lookup.survey, NoAnswer) and not cluster.final:
            cluster = with_last_guests(cluster, self.preflight.last_guests(host.hostname) or ())
        disks = self.app_state.store.read(lambda db: known_disks(db, host.id))
        copies = protected_volumes.copies_on(
            host.hostname, lookup.survey, self.app_state.store.read(Away.read)
        )
        kept = filter(None, [protected_volumes.erased(copies)])
        checks = (self._check_free(host), self._check_live_system(host), cluster, *kept, _check_disks(disks))
        report = PreflightReport(
            host_id=host.id,
            hostname=host.hostname,
            at=now(),
            checks=with_timeouts(checks, host.hostname, timeouts),
            participle="erased",
        )
        return report, disks

    async def start(self, host_id: HostId, request: WipeRequest, by: str) -> Operation:
        """Run the checks, and start the operation that erases the requested disks of the host.

        Raises `BlockedByChecks`, and `Invalid` for a wrong request.
        """
        host = self.app_state.host(host_id)
        _check_name(host.hostname, request.hostname)
        report, disks = await self.check(host_id, request.cluster_password)
        report.raise_if_blocked(forced=request.force, override='"force": true')
        chosen = choose(disks, {disk.key for disk in disks} if request.disks is None else request.disks)
        return await self.operations.start(host_id, Kind.WIPE, by, WipeOptions(disks=chosen))

    async def select_disks(
        self, operation_id: OperationId, hostname: str, disks: Collection[str], by: str
    ) -> None:
        """Tell a waiting wipe to erase the disks with these keys, and to keep the others.

        `hostname` is the operator's confirmation. Raises `Conflict` if provd did not ask.
        """

        def decide(change: Change) -> None:
            """Store and log the operator's selection of disks."""
            operation = operations.get(change.db, operation_id)
            wipe = wipes.find(change.db, operation_id)
            if not operation.active or wipe is None or wipe.machine is None:
                raise Conflict(f"operation {operation_id} does not wait for a selection of disks")
            _check_name(operation.hostname, hostname)
            wipe = wipe.decided(disks)
            wipes.put(change.db, operation_id, wipe)
            change.note(
                NewActivity(
                    event=Event.WIPE_DECIDED,
                    message=f"{by} selected {wipe.described(DiskState.WAITING)}",
                    host_id=operation.host_id,
                    operation_id=operation_id,
                )
            )

        await self.app_state.change(decide)

    def _check_free(self, host: Host) -> Check:
        """Return a check that blocks the wipe if the host is busy or protected."""
        if busy := self.app_state.store.read(lambda db: operations.busy(db, host)):
            return impossible("host", f"{busy}.")
        if reason := self.protection.reason(host):
            advice = "Remove the protection on the host's page, or with `provd host unprotect HOST`."
            return impossible("protection", f"{reason}.", advice=advice if host.protected else "")
        return ok("protection", f"{host.hostname} is not protected, and provd does not run on it.")

    def _check_live_system(self, host: Host) -> Check:
        """Return a check that blocks the wipe if the host cannot boot the live system."""
        try:
            self.app_state.store.read(lambda db: self.live_images.require(db, host))
        except Conflict as exc:
            message = "The machine cannot boot the live system, which erases the disks."
            return impossible("live system", message, advice=f"{capitalized(str(exc))}.")
        return ok("live system", "The machine can boot the live system, which erases the disks.")


def _check_cluster(host: Host, lookup: Lookup) -> Check:
    """Return a check that blocks the wipe if the host is or may be a node of the cluster."""
    survey = lookup.survey
    other = other_node(host.hostname, lookup)
    if lookup.is_only_node(host.hostname):
        return impossible(
            "cluster",
            f"{host.hostname} is the only node of its cluster.",
            advice=erase_only_node(host.hostname),
        )
    if lookup.node(host.hostname) is not None:
        return impossible(
            "cluster",
            f"{host.hostname} is in the cluster.",
            advice=f"Press “Remove…” on its page, and type {host.hostname} there to erase its disks too. Or "
            f"run `provd host remove {host.hostname} --cluster remove --erase`.",
        )
    if other is not None and other.result is not Result.OK:
        return evolve(other, name="cluster")
    if isinstance(survey, NoAnswer):
        message = f"provd cannot check whether {host.hostname} is in the cluster."
        return unknown("cluster", message, survey.reason, "Run `provd cluster check`.")
    return ok("cluster", f"{host.hostname} is not in the cluster.")


def _check_name(hostname: str, typed: str) -> None:
    """Raise `Invalid` unless the name that the operator typed as confirmation is the host's name."""
    if typed != hostname:
        raise Invalid(f"must be the name of the host, {hostname}", "hostname")


def _check_disks(disks: tuple[WipedDisk, ...]) -> Check:
    """Return a check that warns if provd knows no disks of the machine yet."""
    if not disks:
        return warning(
            "disks",
            "provd does not know the disks of this machine yet.",
            advice="Select them on the page of the operation when the machine has reported them.",
        )
    return ok("disks", "provd erases only the disks that you select.")

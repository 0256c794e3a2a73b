"""A rebuild, from the request of an operator to a host that is `ready`, in the order in which it happens:

1. `RebuildStarter.start` runs the checks (`provd/preflight/checks`) and starts the operation.
2. `Rebuild.on_start` prepares it, in the transaction that locks the host.
3. `Rebuild.run` has all steps.
4. `Rebuild.on_success` makes the host `ready`, in the transaction that releases the lock.

`runner.py` calls the last three. After a failure or cancellation it calls `clean_up.py` instead of 4.

After a restart of provd, `run` starts from the top again: a wait returns at once if the host is further
already, and a step does nothing if it was done before.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import timedelta
from typing import Annotated

import trio
from attrs import evolve, frozen

from provd.cluster.access import ClusterAccess
from provd.cluster.create.create import ClusterCreation
from provd.cluster.credentials.passwords import ClusterPasswords
from provd.cluster.join.join import ClusterJoin
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.operation_context import OperationContext
from provd.cluster.ssh import key_removal
from provd.cluster.ssh.temporary_key import KEY_LIVES, TemporaryKeys
from provd.config.provisioning import Config
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.checks import Check
from provd.domain.disks.names import parse_disk
from provd.domain.errors import Conflict, DeadlinePassed, Invalid, Reason
from provd.domain.hosts import Host, HostId, StaticAddress
from provd.domain.installation.products import Product
from provd.domain.lifecycle import BOOTS, Boots, Fact, State, advance
from provd.domain.machines.identity import HostIdentity
from provd.domain.operations import (
    LONGEST_TEST_MINUTES,
    Departure,
    Guests,
    Kind,
    Operation,
    OperationOptions,
    Outcome,
    Safeguards,
)
from provd.domain.text.secrets import Secret
from provd.domain.text.wording import duration
from provd.images.installer_access import InstallerAccess
from provd.images.installer_mode import installer_of
from provd.installer import first_boot, memory
from provd.operations import inventory_outbox
from provd.operations.network_start import NetworkStart
from provd.operations.runner import Operations
from provd.preflight.checks.ceph import runs_ceph
from provd.preflight.checks.network import kept_address
from provd.preflight.collect import Preflight
from provd.preflight.facts import Facts
from provd.preflight.last_check import LastCheck
from provd.preflight.preflight import PreflightReport, run_checks
from provd.profile.apply import HostProfiles
from provd.profile.old_system import OldSystem
from provd.progress.deadlines import HostDeadlines
from provd.store import activity, hosts, images, operations
from provd.store.cluster import created_cluster, departures, member_machines, rejoins, safeguards
from provd.store.database import now
from provd.store.host_changes import Change, Fleet
from provd.store.machines import disk_selections, identities

JOIN_TIME = timedelta(hours=4)
"""The end of the temporary SSH key's lifetime, which is kept for the join. An operator has to confirm the
machine before."""

JOINED = Reason("the host is ready, but its guests may not have returned")
"""The result if an operator cancels the return of the guests, or an error ends it."""


@frozen(kw_only=True)
class RebuildRequest:
    cluster_password: Secret | None = None
    force: str | None = None
    """The host's name, typed to continue although a check blocks the rebuild."""
    drain: bool | None = None
    """Default: as configured."""
    restart_guests: bool = False
    """Allow provd to shut down guests that cannot migrate live, to move them and to start them again.
    Containers always restart. provd never forces a guest to stop."""
    keep_entry: bool = False
    """Keep the member's entry in the cluster; the host joins again under it."""
    disks: tuple[Annotated[str, parse_disk], ...] = ()
    """Install on these disks instead of the configured ones. To erase exactly what a dry run has shown, send
    its `serials`."""
    test_minutes: int = 0
    """Test the memory for so long, and the disks, before anything is erased. 0: no test."""
    trust_first_machine: bool = False
    """In this rebuild, the first machine that answers with the host's MAC address joins the cluster without a
    confirmation. A machine with another serial number than the known one is still refused."""


@frozen(kw_only=True, eq=False)
class RebuildStarter:
    access: ClusterAccess
    fleet: Fleet
    preflight: Preflight
    passwords: ClusterPasswords
    operations: Operations
    installer_access: InstallerAccess

    async def check(self, host_id: HostId, request: RebuildRequest) -> tuple[PreflightReport, Facts]:
        """Run the checks without starting anything.

        Raises `Invalid`, and `Conflict` if provd cannot test the hardware.
        """
        if not 0 <= request.test_minutes <= LONGEST_TEST_MINUTES:
            raise Invalid(f"must be between 0 and {LONGEST_TEST_MINUTES}", "test_minutes")
        if request.test_minutes and (problem := self.installer_access.test_problem()):
            raise Conflict(f"provd cannot test the hardware: {problem}")
        facts = await self.preflight.collect(
            host_id,
            request.cluster_password,
            drain=request.drain,
            restart_guests=request.restart_guests,
            keep_entry=request.keep_entry,
            disks=request.disks,
        )
        return run_checks(facts), facts

    async def start(self, host_id: HostId, request: RebuildRequest, by: str) -> Operation:
        """Raises `BlockedByChecks`, `Invalid` for a wrong request, and `Conflict` if the host is busy."""
        host = self.fleet.host(host_id)
        if request.force not in (None, host.hostname):
            raise Invalid(f"force must be the name of the host, {host.hostname}", "force")
        must_enter_password = self.access.joins(host) and self.passwords.must_be_entered
        if request.cluster_password is None and must_enter_password:
            raise Invalid(
                "joining the cluster needs its root password: send it as cluster_password, or set "
                "credentials.cluster_password_file",
                "cluster_password",
            )
        report, facts = await self.check(host_id, request)
        report.raise_if_blocked(
            forced=request.force is not None,
            override=f"To rebuild it anyway, set force to {host.hostname!r}.",
        )
        machine = facts.machine
        options = OperationOptions(
            member=facts.member,
            machine=machine if machine is not None and machine.has(host.mac) else None,
            drain=facts.drains,
            guests=guest_plan(facts, report.blockers),
            keep_entry=request.keep_entry,
            test_minutes=request.test_minutes,
            trust_first_machine=request.trust_first_machine,
            layout=facts.host.layout,
            system_disks=facts.disk_selection,
            kept_address=kept_address(facts),
            overridden=report.blockers,
            safeguards=_safeguards(facts, report.blockers, forced=request.force is not None),
        )
        operation = await self.operations.start(host_id, Kind.REBUILD, by, options)
        if request.cluster_password is not None:
            self.passwords.give(operation.id, request.cluster_password)
        return operation


def check_selection(host_ids: Sequence[HostId]) -> None:
    """Check a request to rebuild several hosts. Raises `Invalid`."""
    if not host_ids or len(set(host_ids)) < len(host_ids):
        raise Invalid("select at least one host, and each only once", "hosts")


def _safeguards(facts: Facts, overridden: Sequence[Check], *, forced: bool) -> Safeguards:
    ceph = runs_ceph(facts)
    return Safeguards(
        ceph=ceph,
        overridden=tuple(check.name for check in overridden),
        saved_settings=ceph or (facts.machine is not None and not forced),
        no_guests=all(check.name != "guests" for check in overridden),
    )


def guest_plan(facts: Facts, overridden: Sequence[Check]) -> Guests:
    """An operator who forces a rebuild despite its guests gives them up."""
    if not facts.drains or any(check.name == "guests" for check in overridden):
        return Guests.STAY
    return Guests.RESTART if facts.restart_guests else Guests.MOVE


@frozen(kw_only=True, eq=False)
class Rebuild:
    config: Config
    access: ClusterAccess
    fleet: Fleet
    keys: TemporaryKeys
    passwords: ClusterPasswords
    network_start: NetworkStart
    deadlines: HostDeadlines
    leave: ClusterLeave
    join: ClusterJoin
    create: ClusterCreation
    profiles: HostProfiles
    old_system: OldSystem
    last_check: LastCheck

    def on_start(self, change: Change, host: Host, operation: Operation, options: OperationOptions) -> None:
        if advance(host.state, Fact.REBUILD_STARTED) is not State.PXE_READY:
            raise Conflict(f"{host.hostname} is {host.state} and cannot be rebuilt now")
        if host.protected:
            raise Conflict(f"{host.hostname} is protected: {host.protected}")
        rejoins.forget(change.db, host.id)
        _expect_machine(change, host, operation, options)
        self.keys.create(change, operation)
        if options.layout is not None:
            hosts.set_layout(change.db, host.id, options.layout)
        if options.system_disks is not None:
            disk_selections.put(change.db, operation.id, options.system_disks)
        if not self.config.proxmox.installer_url:
            _choose_image(change, host, operation, self.profiles.server_types.product_of(host))
        if options.member is None:
            self._offer_installer(change, host, operation)
        else:
            departures.put(change.db, operation.id, Departure.of(options.member, options))
            safeguards.put(change.db, operation.id, options.safeguards)
        if options.kept_address is not None and host.options.address is None:
            _keep_address(change, host, operation, options.kept_address)
        if options.overridden:
            _record_overridden(change, host, operation, options.overridden)

    async def run(self, operation: Operation) -> None:
        context = OperationContext(fleet=self.fleet, operation=operation)
        host = context.host
        if self.fleet.store.read(lambda db: operations.get(db, operation.id)).ending is Outcome.DONE:
            # Only the last step was left when provd was restarted or the operation was paused.
            await self.leave.return_guests(await self.passwords.add_to(context))
            return
        self.keys.check(context)

        # A cluster member works as before until the other members have quorum without it.
        if context.must_leave:
            self.last_check.require_image(context)
            context = await self.passwords.add_to(context)
            await self.old_system.save(context)
            await self.leave.drain(context)
            await self.old_system.stop_ceph(context)
            await self.leave.acquire_lock(
                context,
                lambda change: self._offer_installer(change, host, operation),
                [self.old_system.ceph_obstacle, self.last_check.run],
            )

        # The installer is offered. The machine restarts, or somebody powers it on.
        must_boot = context.host.state is State.PXE_READY
        if must_boot:
            await self.leave.leave_and_restart(context)
        with self.deadlines.deadline(host.id, State.PXE_READY):
            if must_boot:
                await self.network_start.run(host.id)
            await self.fleet.reached(host.id, State.PXE_BOOTED)
        await self.leave.leave_when_offline(context)  # no-op if it has left above
        await self.deadlines.wait_while(host.id, State.PXE_BOOTED)  # until the installer gets its answer file
        await self.deadlines.wait_while(host.id, State.INSTALLING)  # until the installer is done
        await self.deadlines.wait_while(host.id, State.INSTALLED)  # until the new system calls home

        # The new system runs, and provd can log in to it with a temporary SSH key.
        ssh = self.keys.ssh(context)
        old = await self.old_system.settings(context)
        with self.deadlines.deadline(host.id, State.FIRST_BOOT):
            await self.profiles.apply(context, ssh, State.FIRST_BOOT, old)
            await self.old_system.compare(context, ssh, old)
            await first_boot.restart_if_needed(context, ssh)
            if not self.access.joins(context.host):
                # The steps that otherwise follow the join.
                await self.profiles.apply(context, ssh, State.JOINING, old)
                await key_removal.remove_and_verify(context, ssh)
                return

        await self._confirm_machine(context)

        # One host at a time joins the cluster. The first host of a new cluster creates it.
        context = await self.passwords.add_to(context)
        join = self.create if self.access.creates(context.host) else self.join
        await join.acquire_lock(context)
        with self._join_deadline(context):
            await join.run(context, ssh, await self.profiles.links(context, ssh))
        await self.profiles.apply(context, ssh, State.JOINING, old)  # each step has its own time limit
        with self._join_deadline(context):
            await key_removal.remove_and_verify(context, ssh)

        # The return of the guests can take hours.
        await finish_join(context)
        await self.leave.return_guests(context)

    def on_success(self, change: Change, operation: Operation) -> None:
        assert operation.host_id is not None, "a host with an operation is not removed"
        joined = self.access.joins(hosts.get(change.db, operation.host_id))
        host = change.fact(
            operation.host_id,
            Fact.COMPLETED,
            f"{operation.hostname} is {'a member of the cluster' if joined else 'ready, without a cluster'}",
        )
        self.passwords.forget(operation.id)
        created_cluster.finish(change.db, host.id)
        rejoins.forget(change.db, host.id)
        identities.update(change.db, host.id, HostIdentity.after_success)
        member_machines.after_erasing(change.db, host, joined=joined)
        inventory_outbox.put(change, self.config.infrastructure, host, operation)

    def on_resume(self, change: Change, host: Host) -> None:
        if BOOTS[host.state] is Boots.INSTALLER:
            operation = operations.active_on(change.db, host.id)
            assert operation is not None, "it is this one"
            hosts.arm(change.db, host.id, self.deadlines.installer_end(host, operation, change.at))

    async def _confirm_machine(self, context: OperationContext) -> None:
        """Wait until an operator has confirmed the machine, unless it is known.

        Anyone can have its MAC, and the next steps would let it into the cluster.
        """
        host = context.host
        identity = self.fleet.store.read(lambda db: identities.get(db, host.id))
        if identity.established or not self.access.must_confirm(host):
            return
        if identity.undecided is not None:
            await context.report(
                Event.HOST_MACHINE_NEW,
                f"waiting for confirmation of this machine: {identity.undecided.described}. Confirm it on "
                "the dashboard, or with `provd machine confirm`. A rebuild with `trust_first_machine` does "
                "not wait here",
            )
        left = (self.keys.expiry(context) or now()) - JOIN_TIME - now()
        with trio.move_on_after(max(0.0, left.total_seconds())):
            await self.fleet.found(host.id, lambda db: identities.get(db, host.id).established or None)
            return
        raise DeadlinePassed(
            f"Nobody confirmed the machine within {duration((KEY_LIVES - JOIN_TIME).total_seconds())}.",
            advice=["Rebuild the host and confirm the machine, or enter its serial number at registration."],
        )

    def _offer_installer(self, change: Change, host: Host, operation: Operation) -> None:
        message = f"rebuild started by {operation.started_by}: the installer will be offered to {host.mac}"
        change.offer_installer(host.id, self.deadlines.installer_end(host, operation, change.at), message)

    @contextmanager
    def _join_deadline(self, context: OperationContext) -> Iterator[None]:
        """A timeout names the last step of the join."""
        try:
            with self.deadlines.deadline(context.host.id, State.JOINING):
                yield
        except DeadlinePassed as exc:
            last = self.fleet.store.read(lambda db: activity.seen_last(db, context.operation.id))
            seen = [f"seen last: {line.message}" for line in last]
            raise DeadlinePassed(exc.reason.cause, evidence=seen, advice=exc.reason.advice) from exc


async def finish_join(context: OperationContext) -> None:
    """Let other hosts join. From now on, neither an error nor a cancellation undoes this join."""

    def write(change: Change) -> None:
        operations.decide(change.db, context.operation, Outcome.DONE, JOINED)
        departures.release_lock(change.db, context.operation.id)

    await context.fleet.change(write)


def _expect_machine(change: Change, host: Host, operation: Operation, options: OperationOptions) -> None:
    trust = options.trust_first_machine
    identities.update(
        change.db, host.id, lambda known: known.before_rebuild(options.machine, trust_first=trust)
    )
    if trust:
        change.note(
            NewActivity(
                event=Event.HOST_MACHINE_CONFIRMED,
                message=f"{operation.started_by} trusts the first machine that answers as {host.mac}, "
                "for this rebuild",
                host_id=host.id,
                operation_id=operation.id,
            )
        )


def _keep_address(change: Change, host: Host, operation: Operation, address: StaticAddress) -> None:
    hosts.set_options(change.db, host.id, evolve(host.options, address=address))
    message = f"{host.hostname} keeps its address: {address.cidr} was saved as its option `address`"
    change.note(
        NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host.id, operation_id=operation.id)
    )


def _record_overridden(change: Change, host: Host, operation: Operation, checks: Sequence[Check]) -> None:
    names = ", ".join(check.name for check in checks)
    reasons = " ".join(check.message for check in checks)
    change.note(
        NewActivity(
            event=Event.REBUILD_OVERRIDDEN,
            message=f"{operation.started_by} overrode these checks: {names}. {reasons}",
            level=Level.WARNING,
            host_id=host.id,
            operation_id=operation.id,
        )
    )


def _choose_image(change: Change, host: Host, operation: Operation, product: Product) -> None:
    """This operation installs the image that is the default now, even if the default changes."""
    image = images.default(change.db, product)
    if image is None:
        raise Conflict(
            f"there is no image to install: import an ISO of {product.label} with"
            " `provd image import FILE.iso` or on the Images page"
        )
    operations.set_image(change.db, operation.id, image.id)
    installer = installer_of(image)
    if not memory.fits(installer, host.memory_mib):
        change.note(
            NewActivity(
                event=Event.HOST_MEMORY_LOW,
                message=f"{host.hostname} has {host.memory_mib} MiB of memory, but the installer of "
                f"{image.release} needs {memory.memory_needed(installer)} MiB for a network boot",
                level=Level.WARNING,
                host_id=host.id,
            )
        )

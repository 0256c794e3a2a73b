"""Adds a system that the owner has installed to the cluster, as a new node."""

from functools import partial
from typing import Annotated

from attrs import evolve, frozen
from cattrs import override

from provd.config.server_types import ServerTypes
from provd.domain.cluster.untested import Untested
from provd.domain.errors import Conflict, Invalid
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.hosts import Host, HostOptions, StaticAddress, parse_hostname
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Operation
from provd.domain.text.secrets import Secret
from provd.operations.runner import Operations
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.host_check import HostCheck
from provd.provisioning.hosts.register import UNREGISTERED, HostDefinition, HostRegistry, unregistered
from provd.provisioning.hosts.server_type import choose_server_type
from provd.provisioning.manual_install.log_in import with_temporary_key
from provd.provisioning.manual_install.target import ManualInstallReader, ManualLogin, ManualSystem
from provd.provisioning.preflight.checks.joining.new_node import takes_repository
from provd.provisioning.preflight.checks.joining.qdevice import has_qdevice
from provd.provisioning.preflight.checks.joining.storage import adds_storage
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport, run_checks
from provd.provisioning.rebuild.options import RebuildOptions
from provd.provisioning.rebuild.steps.join import MARK_AS_READY, has_joined
from provd.proxmox.access import ClusterAccess
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.store import hosts
from provd.store.baremetal import manual_installs
from provd.store.cluster import node_machines
from provd.store.database import Db, Store, now
from provd.store.host_changes import Change
from provd.store.host_os import config_backup


@frozen(kw_only=True)
class AddRequest:
    manual_install: Annotated[ManualLogin, override(rename="onto")]
    hostname: Annotated[str, parse_hostname] | None = None
    """Default: the name that you have entered in the installer."""
    address: StaticAddress | None = None
    """Default: the one that it has."""
    server_type: str | None = None
    force: tuple[str, ...] = ()
    """The names of blocked checks to override."""
    accept_untested: tuple[Untested, ...] = ()
    cluster_password: Secret | None = None


@frozen(kw_only=True, eq=False)
class SystemAdder:
    """Checks a manually installed system, and starts the operation that joins it to the cluster."""

    store: Store
    server_types: ServerTypes
    access: ClusterAccess
    reader: ManualInstallReader
    preflight: Preflight
    registry: HostRegistry
    passwords: ClusterPasswords
    operations: Operations

    async def check(self, request: AddRequest) -> tuple[PreflightReport, RebuildFacts]:
        """Read the system, and return the preflight report and facts for adding it as a new node.

        It changes and registers nothing. Raises `Invalid` and `Conflict`.
        """
        if not self.access.exists:
            advice = "To begin with this system, run `provd cluster connect ADDRESS`."
            raise Conflict("provd has no cluster that a node could join.", advice=[advice])
        target = await self.reader.read(request.manual_install)
        host = self.store.read(partial(self._host, request, target))
        if self.server_types.is_standalone(host):
            raise Invalid("this host would not join the cluster: choose another server type", "server_type")
        target = self.reader.for_host(target, host)
        # The installer has not checked that its address is free, so that counts as new to the host.
        host = evolve(target.system.given_to(host), ip=None)
        facts = await self.preflight.collect(host.id, request.cluster_password, future=host, is_addition=True)
        if facts.cluster_node is not None:
            raise _name_is_taken(host.hostname)
        host = evolve(facts.host, ip=target.system.ip)
        facts = evolve(
            facts.taking(target),
            host=host,
            choices=evolve(facts.choices, accept_untested=request.accept_untested),
        )
        report = evolve(run_checks(facts), participle="added")
        if not report.final_blockers:  # Those have the better advice for a machine that runs already.
            self.store.read(lambda db: self._rules(db).check(evolve(host, ip=None)))
        return report, facts

    async def start(self, request: AddRequest, by: str) -> Operation:
        """Run the checks, register the system as a host, and start the operation that adds it to the cluster.

        Raises `BlockedByChecks`, `Invalid` and `Conflict`. Then no host was registered.
        """
        report, facts = await self.check(request)
        report.raise_unless_named(request.force)
        if facts.cluster is None:  # It could list a node with this name.
            raise Conflict("The cluster does not respond.", advice=["Run `provd cluster check`."])
        async with with_temporary_key(
            self.reader, request.manual_install, options_of(report, facts)
        ) as options:
            register = partial(self._register, facts.host, by)
            operation = await self.operations.start_on(register, Kind.ADD, by, options)
            if request.cluster_password is not None:
                self.passwords.give(operation.id, request.cluster_password)
        return operation

    def _rules(self, db: Db) -> HostCheck:
        """Return the rules for hosts without the stored guests, because the plan has just read the guests."""
        return evolve(self.registry.check_in(db), guests=InfrastructureGuests())

    def _host(self, request: AddRequest, target: ManualSystem, db: Db) -> Host:
        """Return the host that the system would become, without storing it.

        It is based on the existing host if an inspection or an earlier attempt has registered the machine.
        Raises `Invalid` if the name is taken.
        """
        known = _unused_host(db, target)
        name = request.hostname or parse_hostname(target.fresh.name)
        if hosts.is_name_taken(db, name, known.id if known else UNREGISTERED):
            raise _name_is_taken(name)
        host = known or unregistered(name, target.mac, "", now())
        return evolve(
            host,
            hostname=name,
            server_type=choose_server_type(self.server_types, request.server_type or host.server_type),
            options=evolve(host.options, address=request.address or target.address),
        )

    def _register(self, host: Host, by: str, change: Change) -> Host:
        """Store `host`: register it if it is new, and set its name, server type and address.

        Raises `Invalid` if another host has the name.
        """
        db = change.db
        host_id = host.id
        if hosts.is_name_taken(db, host.hostname, host_id):
            raise _name_is_taken(host.hostname)
        if host_id == UNREGISTERED:
            learned = HostOptions(address=host.options.address)
            new = HostDefinition(
                mac=host.mac, server_type=host.server_type, hostname=host.hostname, learned=learned
            )
            host_id = self.registry.add(change, new, by, Allocator(db), self._rules(db)).id
        hosts.rename(db, host_id, host.hostname)
        hosts.set_server_type(db, host_id, host.server_type)
        hosts.set_options(db, host_id, evolve(hosts.get(db, host_id).options, address=host.options.address))
        return hosts.get(db, host_id)


def options_of(report: PreflightReport, facts: RebuildFacts) -> RebuildOptions:
    """Return the operation's options for a manual installation, with the blocked checks as overridden."""
    assert facts.manual_install is not None
    return RebuildOptions(
        manual_install=facts.manual_install.system,
        adds_storage=adds_storage(facts),
        takes_repository=takes_repository(facts),
        compares_nodes=facts.new_node.compares,
        found_guests=facts.new_node.guests,
        overridden=report.blockers,
        qdevice=has_qdevice(facts),
    )


def _unused_host(db: Db, target: ManualSystem) -> Host | None:
    """Return the registered host that has one of the system's MAC addresses, or None.

    Raises `Conflict` if the machine is or was a node.
    """
    matches = hosts.find_by_mac(db, [link.mac for link in target.system.machine.links])
    for host in matches:
        is_same_system = target.system.machine_id in manual_installs.unfinished(db, host.id)
        if is_same_system and host.state is State.FAILED and has_joined(db, host.id):
            raise Conflict(f"{host.hostname} has already joined the cluster.", advice=[MARK_AS_READY])
        was_node = config_backup.latest(db, host.id) is not None or node_machines.is_node(db, host)
        if was_node or host.state is State.READY:
            replace = f"provd host replace {host.hostname} --onto {target.system.address}"
            advice = f"To bring that node back, run `{replace}`. Otherwise remove that host first."
            raise Conflict(f"This machine is the host {host.hostname}.", advice=[advice])
    return next(iter(matches), None)


def _name_is_taken(name: str) -> Invalid:
    return Invalid(f"another machine is called {name}: choose another name, or replace that node", "hostname")

"""Registers, configures and removes hosts."""

from datetime import datetime
from typing import Annotated

from attrs import Factory, evolve, frozen

from provd.baremetal.power.passwords import PowerPasswords, without_passwords
from provd.cluster.old_volumes.records import list_adopted
from provd.config.provisioning import Config
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.identity import HostIdentity, Identity, Question, parse_label
from provd.domain.cluster.recognition import recognize
from provd.domain.errors import Conflict, Duplicate
from provd.domain.hosts import NO_OPTIONS, Host, HostId, HostOptions, Mac, parse_hostname, parse_reason
from provd.domain.lifecycle import BOOTS, Boots, State
from provd.domain.provisioning.declared_options import (
    declare,
    declare_file,
    differences,
    options_of,
    settings_of,
    with_learned,
)
from provd.domain.provisioning.hidden_secrets import with_kept_values
from provd.domain.versions import check_version
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.host_check import HostCheck, Taken, host_version
from provd.provisioning.hosts.server_type import IMPORTED, awaits_type, has_too_few_disks, with_type
from provd.provisioning.hosts.used_names import UsedNames
from provd.store import hosts, operations
from provd.store.baremetal import identities
from provd.store.cluster import created_cluster, node_machines
from provd.store.database import Db
from provd.store.host_changes import AppState, Change
from provd.store.host_os import removed_hosts

UNREGISTERED = HostId(0)
"""The ID of a host that exists only in memory."""


@frozen(kw_only=True)
class HostDefinition:
    """What the operator decides about a host."""

    mac: Mac
    server_type: str
    hostname: Annotated[str, parse_hostname] | None = None
    """Default: its name in the cluster, or the prefix of the server type with the next free number."""
    serial: Annotated[Identity, parse_label] | None = None
    """The machine's serial number or UUID."""
    protected: Annotated[str, parse_reason, str] | None = None
    """Why the host must not be rebuilt."""
    options: HostOptions = Factory(HostOptions)
    learned: HostOptions = Factory(HostOptions)
    """What provd had learned at an export. Until its first operation, a host takes what it lacks."""


@frozen(eq=False)
class HostRegistry:
    """Registers, configures, protects and removes hosts in provd's database."""

    _config: Config
    _server_types: ServerTypes
    _app_state: AppState
    _power_passwords: PowerPasswords
    _used_names: UsedNames | None = None

    async def used_names(self) -> frozenset[str]:
        """Ask the cluster for its nodes, and return the names that provd must not propose."""
        return await self._used_names.read() if self._used_names is not None else frozenset()

    async def register(self, wanted: HostDefinition, by: str) -> Host:
        """Register a host as `add` does, in a transaction of its own."""
        used = await self.used_names()
        return await self._app_state.change(
            lambda change: self.add(
                change, wanted, by, Allocator(change.db, used, is_free=self.check_in(change.db).is_free)
            )
        )

    def check_in(self, db: Db) -> HostCheck:
        """Return the rules for the values of hosts, as they apply to this state of the database."""
        return HostCheck(db, self._config, self._server_types)

    def add(
        self,
        change: Change,
        wanted: HostDefinition,
        by: str,
        allocator: Allocator,
        rules: HostCheck | None = None,
    ) -> Host:
        """Register a host, with a name and an address from `allocator` where it needs them, and return it.

        If the machine was imported and is still unconfigured, that host is updated instead. Raises `Invalid`
        for a wrong value, and `Conflict` if its MAC address or name is in use.
        """
        rules = rules or self.check_in(change.db)
        server_type = rules.server_type(wanted.server_type)
        if (imported := self._imported(change.db, wanted)) is not None:
            hosts.set_mac(change.db, imported.id, wanted.mac)
            return self.update(change, hosts.get(change.db, imported.id), wanted, by, allocator, rules)
        name = (
            wanted.hostname
            or _node_name(change.db, wanted.mac)
            or allocator.hostname(server_type.hostname_prefix)
        )
        label = hosts.label_seen(change.db, wanted.mac)
        declared = without_passwords(with_kept_values(wanted.options, NO_OPTIONS))
        learned = without_passwords(wanted.learned)
        options = options_of(settings_of(learned) | settings_of(declared))
        new = unregistered(name, wanted.mac, wanted.server_type, change.at)
        try:
            rules.check(evolve(new, options=options, declared=declared), serial=wanted.serial)
        except Taken as exc:
            raise Duplicate(str(exc), exc.field) from exc
        if options.address is None and not options.dhcp and server_type.addresses is not None:
            options = evolve(options, address=allocator.address(server_type.addresses))
        host_id = hosts.register(change.db, name, wanted.mac, wanted.server_type, declared, change.at).id
        hosts.set_options(change.db, host_id, options)
        host = hosts.get(change.db, host_id)
        removed_hosts.give_back(change.db, host)
        list_adopted(change.db)
        self._power_passwords.save(change.db, host, wanted.options)
        if wanted.serial is not None:
            identities.put(change.db, host.id, HostIdentity(known=wanted.serial, confirmed=True))
        elif label:  # reported by the machine itself, so somebody has to confirm it
            identities.put(change.db, host.id, HostIdentity(known=parse_label(label)))
        recognized = node_machines.of_host(change.db, host)
        doubt = ""
        if recognized is not None and not recognized.cluster_node.is_called(name):
            doubt = f". It may be {recognized.cluster_node}: both have {recognized.evidence}"
        change.note(
            NewActivity(
                event=Event.HOST_REGISTERED,
                message=f"registered by {by}: {wanted.mac}, {server_type.display_name}{doubt}",
                level=Level.WARNING if doubt else Level.INFO,
                host_id=host.id,
            )
        )
        return self._protect(change, host, wanted.protected, by) if wanted.protected else host

    def _imported(self, db: Db, wanted: HostDefinition) -> Host | None:
        """Return the host that was imported for this machine when the cluster was connected.

        None if there is none, or if the owner has used or configured it.
        """
        if wanted.server_type == IMPORTED or IMPORTED not in self._server_types.current:
            return None
        name = _node_name(db, wanted.mac)
        if name is None or name not in hosts.hostnames(db) or wanted.hostname not in (None, name):
            return None
        host = hosts.named(db, name)
        is_mac_free = all(other.id == host.id for other in hosts.find_by_mac(db, [wanted.mac]))
        is_plain = evolve(host.options, disks=None) == HostOptions()
        return host if is_mac_free and is_plain and awaits_type(db, self._server_types, host) else None

    def update(
        self,
        change: Change,
        host: Host,
        wanted: HostDefinition,
        by: str,
        allocator: Allocator,
        rules: HostCheck | None = None,
    ) -> Host:
        """Update a registered host to match its definition, and return it.

        Only what differs from its last definition is changed. Without `serial`, `protected`, `address` or
        `disks`, the host keeps its own. Raises `Conflict` for what cannot change, and `Invalid` for a wrong
        value.
        """
        if wanted.hostname not in (None, host.hostname):
            raise Conflict(
                f"{host.mac} is {host.hostname}, and hosts cannot be renamed this way: correct the name in "
                f"the file, or run `provd host edit {host.hostname} --name {wanted.hostname}`"
            )
        new = declare_file(host, without_passwords(with_kept_values(wanted.options, host.options)))
        if operations.last_kind(change.db, host.id) is None:
            learned = without_passwords(wanted.learned)
            server_type = self._server_types.current.get(wanted.server_type)
            if server_type is not None and has_too_few_disks(learned, server_type):
                learned = evolve(learned, disks=None)
            new = with_learned(new, learned)
        if wanted.server_type != host.server_type:
            new = self._change_type(change, new, wanted.server_type, by, allocator)
        (rules or self.check_in(change.db)).check(new, host, wanted.serial)
        host = self._save(change, host, new, wanted.options, by)
        identity = identities.get(change.db, host.id)
        if wanted.serial is not None and not identity.is_confirmed_as(wanted.serial):
            identities.put(change.db, host.id, evolve(identity, known=wanted.serial, confirmed=True))
            change.note(
                NewActivity(
                    event=Event.HOST_MACHINE_CONFIRMED,
                    message=f"{by} entered the machine: {wanted.serial.described}",
                    host_id=host.id,
                )
            )
        if wanted.protected not in (None, host.protected):
            host = self._protect(change, host, wanted.protected or "", by)
        return host

    def _change_type(self, change: Change, host: Host, key: str, by: str, allocator: Allocator) -> Host:
        """Change the host's server type, log that, and return the host with the options that follow from it.

        Raises `Conflict` if the host is busy.
        """
        server_type = self.check_in(change.db).server_type(key)
        if (busy := operations.busy(change.db, host)) is not None:
            raise Conflict(busy)
        host = with_type(change.db, self._server_types, host, key, allocator)
        hosts.set_server_type(change.db, host.id, key)
        change.note(
            NewActivity(
                event=Event.HOST_CONFIGURED,
                message=f"server type changed by {by}: {server_type.display_name}",
                host_id=host.id,
            )
        )
        return host

    async def ignore(self, mac: Mac, ignored: bool, by: str) -> None:
        """Ignore a discovered machine, or show it again. Raises `NotFound`."""

        def write(change: Change) -> None:
            if not hosts.ignore_sighting(change.db, mac, ignored):
                return
            change.note(
                NewActivity(
                    event=Event.MACHINE_IGNORED if ignored else Event.MACHINE_UNIGNORED,
                    message=f"unknown machine {mac} is {'ignored' if ignored else 'shown again'}: {by}",
                )
            )

        await self._app_state.change(write)

    async def configure(
        self, host_id: HostId, options: HostOptions, by: str, if_match: str | None = None
    ) -> Host:
        """Replace the options of a host, which keeps its learned address and disks unless they name others.

        An option that does not change stays declared or learned. Raises `Invalid` for a wrong value, and
        `Changed` if the host is not of the version `if_match`.
        """

        def write(change: Change) -> Host:
            host = hosts.get(change.db, host_id)
            check_version(if_match, host_version(change.db, host))
            new = declare(
                host, differences(host.options, without_passwords(with_kept_values(options, host.options)))
            )
            self.check_in(change.db).check(new, host)
            has_password = options != without_passwords(options)
            return self._save(change, host, new, options, by, is_news=has_password)

        return await self._app_state.change(write)

    def _save(
        self, change: Change, old: Host, new: Host, given: HostOptions, by: str, *, is_news: bool = False
    ) -> Host:
        """Store the options of `new`, and separately the power passwords in `given`."""
        hosts.save_declared(change.db, new)
        has_given_drivers = without_passwords(given).power == new.options.power
        self._power_passwords.save(change.db, new, given if has_given_drivers else new.options)
        if is_news or new.options != old.options:
            message = f"options changed by {by}"
            change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=new.id))
        return hosts.get(change.db, new.id)

    async def protect(self, host_id: HostId, reason: str, by: str, if_match: str | None = None) -> Host:
        """Protect the host against rebuilds, or remove the protection if `reason` is empty.

        Protecting it raises `Conflict` during an operation.
        """

        def write(change: Change) -> Host:
            host = hosts.get(change.db, host_id)
            check_version(if_match, host_version(change.db, host))
            return self._protect(change, host, reason, by)

        return await self._app_state.change(write)

    def _protect(self, change: Change, host: Host, reason: str, by: str) -> Host:
        """Set and log the host's protection in this transaction. An empty `reason` removes it."""
        if reason and (busy := operations.busy(change.db, host)) is not None:
            raise Conflict(busy)
        hosts.protect(change.db, host.id, reason)
        change.note(
            NewActivity(
                event=Event.HOST_PROTECTED if reason else Event.HOST_UNPROTECTED,
                message=f"protected by {by}: {reason}" if reason else f"protection removed by {by}",
                host_id=host.id,
            )
        )
        return hosts.get(change.db, host.id)

    async def decide_machine(self, host_id: HostId, key: str, by: str, *, accept: bool) -> Host:
        """Accept the machine with the identity `key` as this host, or dismiss it.

        Raises `Conflict` if it no longer waits for a decision, or if it is installed anyway.
        """

        def write(change: Change) -> Host:
            host = hosts.get(change.db, host_id)
            # Dismissing a new machine would not stop its installation.
            is_new = (
                identities.get(change.db, host_id).question(host.state, must_confirm=True) is Question.NEW
            )
            if not accept and (is_new or BOOTS[host.state] is not Boots.INSTALLER):
                raise Conflict(f"{host.hostname} is {host.state}: cancel its operation instead")
            machine = identities.decide(change.db, host_id, key, accept=accept)
            change.note(
                NewActivity(
                    event=Event.HOST_MACHINE_CONFIRMED if accept else Event.HOST_MACHINE_DISMISSED,
                    message=f"{by} {'confirmed' if accept else 'dismissed'} the machine: {machine.described}",
                    host_id=host_id,
                )
            )
            return host

        return await self._app_state.change(write)

    async def remove(self, host_id: HostId, by: str) -> None:
        """Remove a host from provd without changing the machine.

        Raises `Conflict` if an operation uses it, or provd is connected to it as its single node.
        """

        def write(change: Change) -> None:
            host = hosts.get(change.db, host_id)
            holder = operations.active_on(change.db, host_id)
            if holder is not None:
                raise Conflict(
                    f"{holder.noun} {holder.id} of {host.hostname} is in progress: cancel it first"
                )
            if reason := created_cluster.why_needed(change.db, host):
                raise Conflict(reason)
            protection = f". Its protection has ended: {host.protected}" if host.protected else ""
            change.note(
                NewActivity(
                    event=Event.HOST_REMOVED,
                    message=f"{host.hostname} ({host.mac}) removed by {by}{protection}",
                    level=Level.WARNING if protection else Level.INFO,
                    host_id=host_id,
                )
            )
            removed_hosts.remove(change.db, host, change.at)

        await self._app_state.change(write)


def unregistered(name: str, mac: Mac, server_type: str, at: datetime) -> Host:
    """Return a host without options that exists only in memory, for the checks."""
    return Host(
        id=UNREGISTERED,
        hostname=name,
        mac=mac,
        server_type=server_type,
        options=HostOptions(),
        state=State.REGISTERED,
        state_since=at,
        registered_at=at,
    )


def _node_name(db: Db, mac: Mac) -> str | None:
    """Return the name of the cluster node that has this network card, or None."""
    recognized = recognize(node_machines.current(db), "", mac, None, ())
    return parse_hostname(recognized.cluster_node.name) if recognized is not None else None

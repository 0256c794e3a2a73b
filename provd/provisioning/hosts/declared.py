"""Compares a list of host definitions with the registered hosts, and changes all of them together.

A plan is the same change, rolled back, so it shows exactly what `apply` does. Neither starts a rebuild or
removes a host.
"""

import hashlib
import json
from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve, frozen

from provd.baremetal.power.passwords import without_passwords
from provd.config.server_types import ServerTypes
from provd.domain.baremetal.identity import Identity, best_label
from provd.domain.errors import Conflict, Problem, Refused
from provd.domain.hosts import Host, HostOptions
from provd.domain.lifecycle import State
from provd.domain.provisioning.declared_options import replaced, split, unheeded
from provd.domain.provisioning.hidden_secrets import with_kept_values
from provd.domain.text.wording import listed
from provd.provisioning.hosts.allocator import Allocator
from provd.provisioning.hosts.host_check import HostCheck, new_serial
from provd.provisioning.hosts.register import HostDefinition, HostRegistry
from provd.provisioning.hosts.server_type import type_notes
from provd.store import hosts
from provd.store.baremetal import identities
from provd.store.database import Db
from provd.store.host_changes import AppState, Change
from provd.store.host_options import options_to_json

Values = Mapping[str, object]
Written = tuple[Host, Host | None, Identity | None]
"""A host as it is now, as it was, and its new serial number."""

_OF_INSTALLATION = frozenset(
    {"server_type", "product", "cluster", "links", "nodeid", "address", "dhcp", "disks", "filesystem", "raid"}
    | {"timezone", "keyboard", "country", "mailto", "domain"}
)
"""The settings that only an installation puts on a machine."""


@frozen(kw_only=True)
class HostsFile:
    """The definitions of hosts, for example from a YAML file."""

    hosts: tuple[HostDefinition, ...]

    def validation_errors(self) -> Iterator[Problem]:
        """Yield an error for each MAC address that an earlier host in the file has too."""
        seen = set()
        for number, host in enumerate(self.hosts):
            if host.mac in seen:
                yield ("hosts", number, "mac"), f"{host.mac} is used twice"
            seen.add(host.mac)


@frozen
class FieldChange:
    name: str
    before: object
    after: object


@frozen(kw_only=True)
class HostChange:
    hostname: str
    is_new: bool
    fields: Sequence[FieldChange] = ()
    problem: str = ""
    """Why it is not possible."""
    notes: Sequence[str] = ()


@frozen(kw_only=True)
class HostsPlan:
    changes: Sequence[HostChange]
    """Hosts that stay as they are have none."""
    unlisted: Sequence[str]
    """Registered hosts without a definition. They also stay as they are."""
    notes: Sequence[str] = ()
    """Where a host differs from what its definition suggests, and stays so."""
    next_steps: Sequence[str] = ()

    @property
    def id(self) -> str:
        """A short hash of the changes, so equal plans have equal IDs."""
        return hashlib.sha256(repr(self.changes).encode()).hexdigest()[:16]


class _RollBack(Exception):
    """Rolls back the transaction of a dry run, and carries its plan to the caller."""

    def __init__(self, plan: HostsPlan) -> None:
        self.plan = plan


@frozen
class DeclaredHosts:
    """Makes the registered hosts match a list of definitions, or previews that."""

    registry: HostRegistry
    server_types: ServerTypes
    app_state: AppState

    async def plan(self, definitions: Sequence[HostDefinition], by: str) -> HostsPlan:
        """Return the changes that `apply` would make, by making them in a transaction that is rolled back."""
        used = await self.registry.used_names()

        def write(change: Change) -> None:
            raise _RollBack(self._write(change, definitions, by, used))

        try:
            await self.app_state.change(write)
        except _RollBack as done:
            return done.plan
        raise AssertionError

    async def apply(
        self, definitions: Sequence[HostDefinition], by: str, plan_id: str | None = None
    ) -> HostsPlan:
        """Register and update the hosts to match the definitions, all or none, and return the changes.

        Raises `Conflict` if a change is impossible, or if the changes differ from the plan `plan_id`.
        """
        used = await self.registry.used_names()

        def write(change: Change) -> HostsPlan:
            plan = self._write(change, definitions, by, used)
            if problems := [f"{host.hostname}: {host.problem}" for host in plan.changes if host.problem]:
                raise Conflict(f"nothing has changed. {'; '.join(problems)}")
            if plan_id not in (None, plan.id):
                raise Conflict(
                    "nothing was changed: the hosts have changed since the plan. Run `provd apply` again"
                )
            return plan

        return await self.app_state.change(write)

    def _write(
        self, change: Change, definitions: Sequence[HostDefinition], by: str, used: frozenset[str]
    ) -> HostsPlan:
        """Register or update each defined host in this transaction, and return the changes as a plan.

        A host without a name gets none of the `used` ones.
        """
        named = {wanted.mac: wanted.hostname for wanted in definitions}
        for current in hosts.find_by_mac(change.db, named):
            if named[current.mac] in (None, current.hostname):
                hosts.forget_replaced_mac(change.db, current.id)
        known = (hosts.declared_as(change.db, wanted.mac, wanted.hostname) for wanted in definitions)
        defined = {host.id for host in known if host is not None}
        unlisted = [host.hostname for host in hosts.everyone(change.db) if host.id not in defined]
        names = used | {definition.hostname for definition in definitions if definition.hostname}
        given = [part for definition in definitions for part in (definition.options, definition.learned)]
        rules = evolve(self.registry.check_in(change.db), checks_unique=False)
        allocator = Allocator(change.db, names, given, rules.is_free)
        written = [self._write_one(change, definition, by, allocator, rules) for definition in definitions]
        final = self.registry.check_in(change.db)
        changes = [_if_unique(host, values, final) for host, values in written]
        return HostsPlan(
            changes=[host for host in changes if host.fields or host.problem],
            unlisted=unlisted,
            notes=[note for host in changes for note in host.notes],
            next_steps=list(_next_steps(change.db, changes)),
        )

    def _write_one(
        self, change: Change, wanted: HostDefinition, by: str, allocator: Allocator, rules: HostCheck
    ) -> tuple[HostChange, Written | None]:
        """Register the defined host, or update the one with its MAC address, and return the changed fields.

        A refusal is returned as the `problem`, and not raised. It also returns what is still to be checked.
        """
        host = hosts.declared_as(change.db, wanted.mac, wanted.hostname)
        notes = []
        if host is not None and host.mac != wanted.mac:
            notes.append(
                f"{host.hostname} has moved to the machine {host.mac}. Update `mac` and `serial` in the file."
            )
            wanted = evolve(wanted, serial=None)
        before = flatten(_described(change.db, host, options=host.options)) if host is not None else {}
        serial = new_serial(change.db, host, wanted.serial)
        try:
            if host is None:
                after = self.registry.add(change, wanted, by, allocator, rules)
            else:
                after = self.registry.update(change, host, wanted, by, allocator, rules)
        except Refused as exc:
            name = host.hostname if host is not None else wanted.hostname or str(wanted.mac)
            return HostChange(hostname=name, is_new=host is None, problem=str(exc)), None
        fields = list(differences(before, flatten(_described(change.db, after, options=after.options))))
        notes += [
            _replaced_note(after, name)
            for name in replaced(after, with_kept_values(wanted.options, after.options))
        ]
        if ignored := unheeded(after, without_passwords(wanted.learned)):
            notes.append(
                f"{after.hostname} does not have the {listed(ignored)} under `learned` in the file. To set a "
                "value, write it under `options`. Otherwise export the hosts again."
            )
        if host is not None:
            notes += type_notes(self.server_types, host, after)
        result = HostChange(hostname=after.hostname, is_new=host is None, fields=fields, notes=notes)
        return result, (after, host, serial)


def _replaced_note(host: Host, option: str) -> str:
    """Return the note about an option of the file that an operation has replaced."""
    advice = "apply the file once without that option"
    if option in ("address", "disks"):
        advice = f"set it with `provd host edit {host.hostname}`"
    return (
        f"{host.hostname} keeps the option `{option}` that an operation has given it in place of the file's. "
        f"An export shows it. For the file's value, {advice}."
    )


def _next_steps(db: Db, changes: Sequence[HostChange]) -> Iterator[str]:
    """Yield a sentence for each way in which these changes get onto the machines, with the hosts."""
    states = {host.hostname: host.state for host in hosts.everyone(db)}
    new = []
    with_profile = []
    later = []
    for host in changes:
        if host.problem or not host.fields:
            continue
        names = {field.name.partition(".")[2].partition(".")[0] or field.name for field in host.fields}
        if states[host.hostname] is State.REGISTERED:
            new.append(host.hostname)
            continue
        if names & {"profile", "server_type"}:
            with_profile.append(host.hostname)
        if names & _OF_INSTALLATION:
            later.append(host.hostname)
    if new:
        yield f"To install {listed(new)}: provd host install {_argument(new)}"
    if with_profile:
        yield (
            f"To apply the profile to {listed(with_profile)}: "
            f"provd host apply-profile {_argument(with_profile)}"
        )
    if later:
        yield f"The settings of the installer apply at the next installation of {listed(later)}."


def _argument(hostnames: Sequence[str]) -> str:
    return hostnames[0] if len(hostnames) == 1 else "NAME"


def _if_unique(result: HostChange, written: Written | None, rules: HostCheck) -> HostChange:
    """Return the change of a host, or the problem if another machine has its new address or serial number."""
    try:
        if written is not None:
            rules.check_unique(*written)
    except Refused as exc:
        return HostChange(hostname=result.hostname, is_new=result.is_new, problem=str(exc))
    return result


def definition_of(db: Db, host: Host) -> Values:
    """Return the definition of a registered host, with the learned options apart from its owner's."""
    options, learned = split(host)
    return _described(db, host, options=options, learned=learned)


def _described(db: Db, host: Host, **parts: HostOptions) -> Values:
    """Return a host with these `parts` of its options as plain values, without the empty ones."""
    identity = identities.get(db, host.id)
    serial = None
    if identity.confirmed and identity.known is not None:
        serial = best_label(*identity.known.serials, identity.known.uuid)
    values = {
        "hostname": host.hostname,
        "mac": str(host.mac),
        "server_type": host.server_type,
        "serial": serial,
        "protected": host.protected,
        **{name: json.loads(options_to_json(options)) for name, options in parts.items()},
    }
    return {name: value for name, value in values.items() if value}


def flatten(values: Values, prefix: str = "") -> dict[str, object]:
    """Flatten nested mappings: `{"options": {"raid": "raid1"}}` becomes `{"options.raid": "raid1"}`."""
    flattened: dict[str, object] = {}
    for name, value in values.items():
        flattened |= (
            flatten(value, f"{prefix}{name}.") if isinstance(value, Mapping) else {prefix + name: value}
        )
    return flattened


def differences(before: Values, after: Values) -> Iterator[FieldChange]:
    """Yield a change for each key whose value differs between the two mappings."""
    for name in dict.fromkeys([*before, *after]):
        if before.get(name) != after.get(name):
            yield FieldChange(name, before.get(name), after.get(name))

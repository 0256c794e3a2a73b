"""Changes the stored settings: validates them together, saves them, and applies them."""

import json
import logging
from collections.abc import Callable, Iterator, Mapping, Sequence

import trio
from attrs import evolve

from provd.admin.settings import keys, rules, sealing
from provd.admin.settings.keys import Values, path_of
from provd.admin.settings.layers import layers_of, stored_types
from provd.admin.settings.own_address import has_moved, own_addresses, proposed_address, url_at
from provd.baremetal.installer.plan import error_before_selection, plan_or_reason
from provd.baremetal.installer.type_problems import type_problems
from provd.config.dotted_keys import nested
from provd.config.examples import has_example
from provd.config.provisioning import Config
from provd.config.server_types import ServerType, ServerTypes
from provd.config.yaml_types import typed
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Conflict, Invalid, Problem
from provd.domain.failures import NoPlan
from provd.domain.lifecycle import State
from provd.domain.operations import TRAITS
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.provisioning.products import Product
from provd.domain.text.input_parser import EMPTY, InputErrors, show_path
from provd.domain.text.secrets import Secret
from provd.domain.versions import check_version, version_of
from provd.monitoring.notifications.notifier import Notifier, read_target
from provd.store import hosts, operations
from provd.store.admin import accounts, settings
from provd.store.change_signal import ChangeSignal
from provd.store.cluster import node_machines
from provd.store.database import Db
from provd.store.host_changes import AppState, Change
from provd.system.keys import Seal
from provd.system.password_hash import hash_password

log = logging.getLogger("provd.settings")

DEFAULT_TYPE_KEY = f"{keys.SERVER_TYPES}.default"
DEFAULT_TYPE = {"display_name": "Proxmox VE node", "boot_disk": "system disk", "hostname_prefix": "pve"}
PASSWORD_LENGTHS = range(8, 65)
"""The lengths of a root password that Proxmox VE accepts."""
IDLE_CHECK_SECONDS = 5.0
WRITE_SECONDS = 30.0


class Settings:
    """The stored settings of the running daemon.

    A change updates the `config`, `server_types` and `notifier` that all its parts share.
    """

    def __init__(
        self,
        config: Config,
        server_types: ServerTypes,
        app_state: AppState,
        seal: Seal,
        notifier: Notifier,
        environ: Mapping[str, str],
    ) -> None:
        self.layers = layers_of(config, environ)
        self.changed = ChangeSignal()
        self._config = config
        self._server_types = server_types
        self._app_state = app_state
        self._seal = seal
        self._notifier = notifier
        self._lock = trio.Lock()
        self._is_urgent = False
        usable, invalid = self.layers.usable(
            sealing.open_settings(app_state.store.read(settings.everything), seal)
        )
        self.stored: Values = usable
        """The valid stored settings, with their secrets."""
        self.invalid = invalid
        """The stored keys that provd ignores, each with the reason."""
        for key, reason in invalid.items():
            log.warning("ignoring the stored setting %s: %s", key, reason)
        self.wanted = config
        """The configuration that applies as soon as nothing is running."""
        if self.stored:
            self._apply(self.stored, self.layers.checked_config(self.stored), stored_types(self.stored))

    async def add_default_type(self) -> None:
        """Store a server type if there is none, so that hosts can be registered without a file."""
        if DEFAULT_TYPE_KEY in self.invalid:  # It stays stored until an administrator decides.
            return
        if not self._server_types.current:
            await self.change({DEFAULT_TYPE_KEY: DEFAULT_TYPE}, by="provd")

    def file_of(self, key: str) -> str:
        """Return the YAML file that decides this key, so that a stored value has no effect, or an empty text.

        For provisioning.yaml, it has the form `path:line`.
        """
        section, *name = path_of(key)
        if section == keys.SERVER_TYPES:
            return str(self._server_types.path) if name[0] in self._server_types.from_file else ""
        line = self.layers.line_of(key)
        return "" if line is None else f"{self.layers.document.source}:{line}"

    def version(self, key: str | None = None) -> str:
        """Return the version of a stored setting, or of all. It does not help to guess a secret in them."""
        value = self.stored if key is None else self.stored.get(key)
        return version_of(
            None if value is None else self._seal.token(f"versions/{version_of(value)}").reveal()
        )

    async def change(self, changes: Values, *, by: str, if_match: str | None = None) -> None:
        """Validate, save and apply all changes or none.

        The value None removes a key. `if_match` has the version of all settings, or those of the sorted keys
        of `changes` with dots between them. Raises `Invalid` and `Conflict`.
        """
        async with self._lock:
            check_version(if_match, self.version(), ".".join(map(self.version, sorted(changes))))
            try:
                stored = self._with_changes(changes)
                changed = [
                    key for key in changes if changes[key] in EMPTY or stored[key] != self.stored.get(key)
                ]
                config, types = self._validate(stored, changed)
                await rules.require_usable_urls(config, changed)
            except InputErrors as exc:
                raise Invalid(str(exc), show_path(exc.found[0][0]), exc.found) from exc

            def write(change: Change) -> None:
                """Check the hosts against the new settings, save or remove the changed keys, and log that."""
                rows = {row.key for row in settings.everything(change.db)}
                if not (saved := [key for key in changed if key in stored or key in rows]):
                    return
                self._check_hosts(change.db, config, {**types, **self._server_types.from_file})
                for key in saved:
                    if key in stored:
                        settings.put(change.db, sealing.seal_setting(key, stored[key], self._seal))
                    else:
                        settings.remove(change.db, key)
                message = f"{by} changed the settings: {', '.join(saved)}"
                change.note(NewActivity(event=Event.SETTINGS_CHANGED, message=message))

            await self._app_state.change(write, deletes_secrets=True)
            self.invalid = {key: reason for key, reason in self.invalid.items() if key not in changes}
            self._apply(stored, config, types)
            await self.end_account_sessions()

    async def end_account_sessions(self) -> None:
        """Sign out all Proxmox VE accounts if the sign-in with accounts is off. Their roles stay."""
        if not self._config.proxmox.sign_in:
            with trio.fail_after(WRITE_SECONDS, shield=True):
                await self._app_state.change(lambda change: accounts.sign_out(change.db))

    async def propose(self, values: Values, *, by: str) -> None:
        """Save those of the values whose keys neither a file nor an administrator has set.

        Raises like `change`.
        """
        unset = (key for key in values if not self.file_of(key) and not self.layers.is_set(key, self.stored))
        await self.change({key: values[key] for key in unset}, by=by)

    async def use_ssh_port(self, port: int, *, by: str) -> None:
        """Save the SSH port and apply it at once, so no operation may be running.

        Raises `Invalid` if a file sets another one.
        """
        config = self._config
        if port != config.ssh.port:
            await self.change({keys.SSH_PORT: str(port)}, by=by)
            config.ssh.port = port
            config.stored = {**config.stored, keys.SSH_PORT: self.stored[keys.SSH_PORT]}

    async def set_root_password(self, password: Secret, *, by: str) -> None:
        """Store the hash of the root password for new hosts."""
        if len(password.reveal()) not in PASSWORD_LENGTHS or "\0" in password.reveal():
            reason = f"must have {PASSWORD_LENGTHS[0]} to {PASSWORD_LENGTHS[-1]} characters that you can type"
            raise Invalid(f"password: {reason}", "password", [(("password",), reason)])
        hashed = await trio.to_thread.run_sync(hash_password, password)
        await self.change({keys.ROOT_HASH: hashed.reveal()}, by=by)

    def proposed_network(self, interface: str | None = None) -> dict[str, str]:
        """Return the proposed PXE interface, subnet and public URL by key.

        It has only the URL if this machine has no fitting LAN address.
        """
        config = self.wanted
        has_left = self.is_url_outdated and not self.file_of("pxe.subnet") and not proposed_address(config)
        if interface is not None and (interface != config.pxe.interface or has_left):
            config = evolve(config, pxe=evolve(config.pxe, interface=interface, subnet=None))
        own = proposed_address(config)
        lan = {"pxe.interface": own.interface, "pxe.subnet": str(own.address.network)} if own else {}
        return {**lan, keys.PUBLIC_URL: url_at(config, own)}

    @property
    def is_url_outdated(self) -> bool:
        """Whether the stored public URL applies and names an address that this machine no longer has."""
        return keys.PUBLIC_URL in self.stored and not self.file_of(keys.PUBLIC_URL) and has_moved(self.wanted)

    async def confirm_network(self, chosen: Values | None = None, *, by: str) -> None:
        """Turn PXE boot on and save its network settings.

        provd's proposal fills in what is neither `chosen` nor set. Raises `Invalid`.
        """
        given = {key: value for key, value in (chosen or {}).items() if value not in EMPTY}
        interface = given.get("pxe.interface")
        proposed = self.proposed_network(str(interface) if interface else None)
        if "pxe.subnet" not in {*proposed, *given} and not self.file_of("pxe.subnet"):
            names = ", ".join(dict.fromkeys(own.interface for own in own_addresses())) or "none"
            reason = f"needs an IPv4 address on a LAN, where provd listens. Interfaces with one: {names}"
            raise Invalid(f"pxe.interface: {reason}", "pxe.interface", [(("pxe", "interface"), reason)])
        subnet = proposed.get("pxe.subnet")
        follows = self.is_url_outdated and subnet is not None and given.get("pxe.subnet", subnet) == subnet
        if keys.PUBLIC_URL in self.stored and not follows:
            del proposed[keys.PUBLIC_URL]
        values = {
            key: value for key, value in {"pxe.enabled": True, **proposed}.items() if not self.file_of(key)
        }
        await self.change({**values, **given}, by=by)

    @property
    def pending(self) -> list[str]:
        """The saved keys that do not apply yet."""
        waiting = {key for key in keys.WHEN_IDLE if self.stored.get(key) != self._config.stored.get(key)}
        if self.layers.is_set(keys.PUBLIC_URL, self.stored):
            return sorted(waiting)
        moved = self.wanted.server.public_url != self._config.server.public_url
        return sorted((waiting | {keys.PUBLIC_URL}) if moved else waiting)

    def request_rebuild(self) -> None:
        """Make the daemon rebuild its parts at once, even if it is busy, by ending `wait_until_due`."""
        self._is_urgent = True
        self.changed.notify()

    async def wait_until_due(self, busy: Callable[[], str]) -> Config:
        """Wait until some keys are pending and nothing is `busy`, or `request_rebuild` is called.

        Return the new configuration.
        """
        while True:
            changed = self.changed.next()
            if not self.layers.is_set(keys.PUBLIC_URL, self.stored):
                self.wanted = self.layers.config(self.stored)  # The network can start later than provd.
            if self._is_urgent or (self.pending and not busy()):
                return self.wanted
            with trio.move_on_after(IDLE_CHECK_SECONDS):
                await changed.wait()

    def _with_changes(self, changes: Values) -> dict[str, object]:
        """Return the stored settings with the changes applied, without saving them. An empty value removes a
        key, and *** keeps a secret.

        Raises `InputErrors` for a key that provd does not store or that a file sets, and for a value of the
        example.
        """
        stored = dict(self.stored)
        problems: list[Problem] = []
        for key, value in changes.items():
            if reason := keys.why_not_stored(key):
                problems.append((path_of(key), reason))
            elif value in EMPTY:
                stored.pop(key, None)
            elif file := self.file_of(key):
                problems.append((path_of(key), f"is set by {file}. Change it there, or remove it there"))
            elif has_example(value):
                problems.append((path_of(key), "has a value of the example. Use your own"))
            else:
                kind = ServerType if path_of(key)[0] == keys.SERVER_TYPES else str
                # Secrets are only found, and so encrypted, under their nested keys.
                stored[key] = typed(nested(json.loads(json.dumps(value)), kind, path_of(key)), kind)
                problems += sealing.restore_secrets(key, stored[key], self.stored.get(key))
        if problems:
            raise InputErrors(*problems)
        return stored

    def _validate(self, stored: Values, changed: Sequence[str]) -> tuple[Config, Mapping[str, ServerType]]:
        """Return the configuration and the server types for these settings.

        Raises `InputErrors` if they break a rule; some rules apply only to `changed` keys.
        """
        config = self.layers.config(stored)
        types = stored_types(stored)
        problems = list(rules.server_type_errors(types))
        for name in keys.named(stored, keys.NOTIFY):
            if not self.file_of(f"{keys.NOTIFY}.{name}"):
                problems += rules.target_errors(name, config.notify[name])
        if config.pxe.enabled and set(changed) & set(keys.NETWORK_BOOT) and not self.file_of("pxe.enabled"):
            problems += rules.lan_errors(config)
        if {"install.filesystem", "install.raid"} & set(changed) and not self.file_of("install.raid"):
            problems += rules.raid_errors(config.install)
        if problems := problems or list(self._type_errors(config, types)):
            raise InputErrors(*problems)
        return config, types

    def _type_errors(self, config: Config, stored: Mapping[str, ServerType]) -> Iterator[Problem]:
        """Yield why a changed server type cannot work, and what these settings break in another one.

        The last type cannot be removed.
        """
        before = self._server_types.current
        types = {**stored, **self._server_types.from_file}
        if before and not types:
            yield (keys.SERVER_TYPES, next(iter(before))), "is the last server type. Add another one first"
        scripts = self._server_types.scripts
        for name, server_type in types.items():
            is_changed = server_type != before.get(name)
            known = [] if is_changed else list(type_problems(self._config, server_type, scripts))
            for path, reason in type_problems(config, server_type, scripts):
                if (path, reason) not in known:
                    yield (keys.SERVER_TYPES, name, *path), reason

    def _check_hosts(self, db: Db, config: Config, types: Mapping[str, ServerType]) -> None:
        """Raise `Conflict` if the new settings remove a server type that is in use, make a host impossible to
        install, give a node another product, or change the plan of a running rebuild.
        """
        running = {
            operation.host_id: operation
            for operation in operations.active(db)
            if TRAITS[operation.kind].states
        }
        nodes = {node.name.lower() for node in node_machines.current(db)}
        for host in hosts.everyone(db):
            old = self._server_types.of(host)
            new = types.get(host.server_type)
            if old is not None and new is None:
                raise Conflict(
                    f"the server type {host.server_type} is in use. Give {host.hostname} another one first"
                )
            follows_type = host.hostname in nodes and not host.options.product
            if follows_type and old and new and new.product not in (old.product, Product.PVE):
                raise Conflict(
                    f"{host.hostname} is in the cluster, and has the server type {host.server_type}. "
                    f"Add another type for {new.product.label}"
                )
            before = plan_or_reason(self._config, old, host)
            after = plan_or_reason(config, new, host)
            is_new = host.state is State.REGISTERED
            selects_disks = is_new and new is not None and error_before_selection(config, new, host) is None
            if isinstance(after, NoPlan) and not isinstance(before, NoPlan) and not selects_disks:
                raise Conflict(f"with these settings, {host.hostname} could not be installed: {after}")
            if (
                isinstance(before, InstallPlan)
                and isinstance(after, InstallPlan)
                and not before.root_password_hash
            ):
                before = evolve(before, root_password_hash=after.root_password_hash)  # It waits for one.
            if not (operation := running.get(host.id)):
                continue
            if (before, _post_install_settings(old)) != (after, _post_install_settings(new)):
                raise Conflict(
                    f"{operation.noun} {operation.id} of {host.hostname} uses these settings. "
                    "Save them when it has ended"
                )

    def _apply(self, stored: Values, wanted: Config, types: Mapping[str, ServerType]) -> None:
        """Adopt the new settings, apply those that need no rebuild of daemon parts, and signal the change."""
        self.stored = stored
        self.wanted = wanted
        config = self._config
        config.install = wanted.install
        config.credentials = wanted.credentials
        config.identity = wanted.identity
        config.notify = wanted.notify
        config.heartbeat = wanted.heartbeat
        config.proxmox = evolve(config.proxmox, sign_in=wanted.proxmox.sign_in)
        self._server_types.use_stored(types)
        # Those of the file stay as they were read at the start.
        self._notifier.use(
            [
                self._notifier.targets[name]
                if self.file_of(f"{keys.NOTIFY}.{name}")
                else read_target(name, target, None)
                for name, target in config.notify.items()
            ]
        )
        self.changed.notify()


def _post_install_settings(server_type: ServerType | None) -> object:
    """Return what a host of this type gets after its installation: the GPU setting and the profile."""
    return server_type and (server_type.gpu, server_type.profile)

"""Reads the system that a rebuild erases, from the running node or from its configuration backup."""

import json
from contextlib import suppress

from attrs import evolve, frozen

from provd.domain.activity import Event
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ContentDamaged, StoreError, StoreUnavailable
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.provisioning.profile import Repositories
from provd.domain.provisioning.restore import Restore
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.archives import Archives
from provd.host_os.config_backup.etc_pve.save import own_part
from provd.host_os.config_backup.read.collect import Detail, read_settings
from provd.host_os.config_backup.read.from_api import read_report, with_root_hash
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.profile.current_settings import Present, read_current_settings
from provd.host_os.restore import accounts, network
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.still_missing import with_missing
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.context import OperationContext
from provd.store.baremetal import installed_systems
from provd.store.cluster import created_cluster
from provd.store.database import Store
from provd.store.host_os import config_backup


@frozen
class SystemReader:
    """Reads the system that a rebuild erases, and plans what is restored from it."""

    admin: ClusterAdmin
    connection: ClusterConnection
    store: Store
    profiles: HostProfiles
    backup_files: ConfigBackupFiles
    archives: Archives

    async def present(self, host: Host) -> Present:
        """Read a running node's address and settings over SSH, as host options. Raises `OutsideFailed`."""
        await self.admin.cluster(None)  # finds the node's address
        async with self.admin.open_node(host.hostname) as session:
            return await read_current_settings(session.run, host.options)

    async def settings(self, context: OperationContext, backup: ConfigBackup | None) -> SystemFiles | None:
        """Load the node's own files from a configuration backup, or return None if there are none.

        Raises `Incomplete` if they are damaged or encrypted with another key.
        """
        if backup is None or not backup.has_archive:
            return None
        try:
            return await self.open(backup)
        except StoreUnavailable:
            raise
        except StoreError as exc:
            problem = "damaged" if isinstance(exc, ContentDamaged) else "encrypted with another database key"
            message = f"the configuration backup of the old system is {problem}"
            raise context.incomplete(Event.SETTINGS_MISSING, message) from exc

    async def open(self, backup: ConfigBackup) -> SystemFiles:
        """Load the node's own files from a configuration backup, without the cluster's files in /etc/pve.

        They are adapted to other NICs if the backup has a mapping for them. Raises `StoreError` and
        `ProfileFailed`.
        """
        old = own_part(await self.backup_files.open(backup))
        return old if backup.facts.cards is None else network.with_nics(old, backup.facts.cards)

    async def read(
        self,
        node: str,
        password: Secret | None,
        detail: Detail = Detail.RUNNING,
        *,
        needs_root_hash: bool = False,
    ) -> SystemFiles:
        """Read the settings of a running node over SSH, or through the API if provd has no SSH key.

        Through the API, root's password hash takes the node's shell, so it is read only with
        `needs_root_hash`. The caller sets the deadline. Raises `ClusterFailed`, `SshFailed` and
        `ProfileFailed`.
        """
        if self.admin.key is None:
            api = await self.connection.api_client(password)
            system = await read_report(api, node)
            return await with_root_hash(api, node, system) if api.is_root and needs_root_hash else system
        async with self.admin.open_node(node) as session:
            return await read_settings(session.run, detail)

    async def with_later_passwords(self, host: Host, backup: ConfigBackup, saved: SystemFiles) -> SystemFiles:
        """Return `saved`, the system in `backup`, with the last password that the owner has given root since.

        The owner may have changed it on a system that was only half restored, and that a later attempt has
        saved. Raises `StoreError` and `ProfileFailed`.
        """
        for later in reversed(self.store.read(lambda db: config_backup.history(db, host.id))):
            if later.id > backup.id and later.operation_id is not None:
                with suppress(ContentDamaged):  # It must not keep the intact one from being restored.
                    saved = self.with_newer_password(saved, await self.open(later))
        return saved

    def with_newer_password(self, saved: SystemFiles, newer: SystemFiles) -> SystemFiles:
        """Return the `saved` system with the root password of a `newer` one, unless provd installed that."""
        password_hash = accounts.root_hash(newer)
        if not password_hash or self.store.read(
            lambda db: installed_systems.has_installed_root_hash(db, password_hash)
        ):
            return saved
        text = accounts.with_root_password(newer, saved.lines(accounts.SHADOW))
        return SystemFiles({**saved.entries, accounts.SHADOW: Entry.of(text)})

    def in_use(
        self, host: Host, pinned: ConfigBackup, saved: SystemFiles, running: SystemFiles
    ) -> SystemFiles | None:
        """Return a ready host's `running` system, with what it still lacks of `saved`, which is in `pinned`.

        Returns None if a rebuild has to restore `saved` as a whole: the running system has not been compared
        with it, or lacks too much.
        """
        is_compared = running.machine_id and running.machine_id == pinned.facts.compared_with
        if host.state is not State.READY or not (is_compared and pinned.missing):
            return None
        system = with_missing(running, saved, json.loads(pinned.missing), host.state_since.timestamp())
        return system and self.with_newer_password(system, running)

    def plan(
        self, host: Host, old: SystemFiles, restore: Restore, archive_room: int | None = None
    ) -> RestorePlan:
        """Build the plan of what a rebuild restores from the `old` system.

        What the options of the host or its server type set does not come from the old system. If
        `archive_room` is None, it is what provd can archive of a running node now.
        """
        if archive_room is None:
            archive_room = self.archives.room() if self.admin.key is not None else 0
        address = host.options.address
        server_type = self.profiles.server_types.of(host)
        configured = set()
        own = network.static_address(old)
        servers = {*network.dns_servers(old), *([str(own.dns)] if own and network.dns_servers(old) else ())}
        if address is not None and str(address.dns) not in servers:
            configured.add("etc/resolv.conf")
        if server_type is not None and server_type.zfs.arc_max is not None:
            configured.add("etc/modprobe.d/zfs.conf")
        plan = RestorePlan(
            old,
            restore,
            self.profiles.of(host),
            frozenset(configured),
            archive_room,
            earlier=self.store.read(lambda db: self.profiles.earlier(db, host)),
        )
        if plan.is_clean and self.needs_free_repository(host):
            return evolve(plan, profile=evolve(plan.profile, repositories=Repositories.NO_SUBSCRIPTION))
        return plan

    def needs_free_repository(self, host: Host) -> bool:
        """Whether a node that restores nothing should get the no-subscription repository.

        It should if provd created the cluster without a subscription, and the profile sets no repository or
        key.
        """
        cluster = self.store.read_cached(created_cluster.get)
        profile = self.profiles.of(host)
        is_named = profile.repositories or profile.subscription_key
        return cluster is not None and cluster.no_subscription and not is_named

"""Reads the system that a rebuild would restore, and adds it to the facts."""

import re
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import evolve, frozen

from provd.baremetal.installer.plan import plan_or_reason
from provd.config.provisioning import Config
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed, StoreError
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Outcome
from provd.domain.provisioning import kernel_workarounds
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.restore import Restore
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.read import from_api
from provd.host_os.config_backup.read.collect import Detail
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.profile import own_script
from provd.host_os.restore import accounts, network
from provd.host_os.restore.address import choose_address
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.preview import PreviewItem, RestorePreview, forecast
from provd.provisioning.preflight.fact_groups import Restoration
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.peer import find_peer
from provd.proxmox.read_limit import reading
from provd.store import operations
from provd.store.baremetal import disk_selections, installed_systems
from provd.store.cluster import safeguards
from provd.store.database import Db
from provd.store.host_os import config_backup

DEBIAN = {"8": "bookworm", "9": "trixie", "10": "forky"}
"""The code name of Debian, by the major release of Proxmox VE."""

_PRESENT_DATA = re.compile(
    r"provd/(stock|unmeasured|covered|not-uncovered|guests|guest-volumes|storage-places|datasets|volumes)"
)
"""The entries that describe data.

A configuration backup restores the settings, but it is today's data that is erased.
"""


async def forecast_for(plan: RestorePlan, facts: RebuildFacts) -> RestorePreview:
    """Compute what `plan` restores, changes and loses, given the Debian release of the new image."""
    old = plan.old.release
    release = DEBIAN.get(str(facts.installer.image).partition(".")[0], old) if old else ""
    needs = evolve(facts, restoration=Restoration(plan=plan)).needs
    configured = facts.server_type.installer_arguments if facts.server_type is not None else ()
    arguments = kernel_workarounds.merged(needs.kernel_arguments, configured)
    return await trio.to_thread.run_sync(forecast, plan, release, arguments)


def _with_present_data(saved: SystemFiles, present: SystemFiles) -> SystemFiles:
    """Return the `saved` settings, with their entries about guests, volumes and other data from `present`."""
    return SystemFiles(
        {path: entry for path, entry in saved.entries.items() if not _PRESENT_DATA.fullmatch(path)}
        | {path: entry for path, entry in present.entries.items() if _PRESENT_DATA.fullmatch(path)}
    )


def _archive_room_of(db: Db, pinned: ConfigBackup | None) -> int:
    """Return the room of the archive that was made together with this backup."""
    if pinned is None or pinned.operation_id is None:
        return 0
    return safeguards.of(db, pinned.operation_id).archive_room


def _released_disks(db: Db, pinned: ConfigBackup | None) -> Sequence[tuple[str, ...]]:
    """Return the system disks of the unfinished rebuild that pinned this backup, as planned and as selected.

    Empty unless that rebuild has passed the ok-to-stop gate.
    """
    if pinned is None or pinned.operation_id is None or safeguards.of(db, pinned.operation_id).stayed is None:
        return ()
    selection = disk_selections.find(db, pinned.operation_id)
    return tuple(filter(None, (selection.names, selection.new_names))) if selection is not None else ()


def _repeated_attempt(db: Db, host: Host, pinned: ConfigBackup | None) -> ConfigBackup | None:
    """Return the configuration backup with the choices of the attempt that a rebuild would repeat."""
    if pinned is not None or host.state is not State.FAILED:
        return pinned
    last = config_backup.of_last_operation(db, host.id)
    if last is None or last.operation_id is None:
        return None
    return last if operations.get(db, last.operation_id).outcome is not Outcome.DONE else None


def with_root_password(
    db: Db, plan: RestorePlan, wanted: bool | None, earlier: ConfigBackup | None
) -> RestorePlan:
    """Return the plan with the choice of root's password: the `wanted` one, or that of an `earlier` attempt.

    Without either, root keeps a password that provd has not installed.
    """
    if wanted is None and earlier is not None and earlier.facts.is_password_chosen:
        wanted = earlier.facts.keep_root_password
    if wanted is not None:
        return evolve(plan, keep_root_password=wanted, is_password_chosen=True)
    is_installed = installed_systems.has_installed_root_hash(db, accounts.root_hash(plan.old))
    return evolve(plan, keep_root_password=not is_installed)


@frozen(eq=False)
class RestorationReader:
    """Reads the old system of a host, from its running node or a configuration backup."""

    config: Config
    old_system: SystemReader

    async def add_to(
        self,
        facts: RebuildFacts,
        restore: Restore | None,
        password: Secret | None,
        keep_root_password: bool | None = None,
    ) -> RebuildFacts:
        """Return `facts` with the old system's settings, and the plan and forecast of their restore.

        The settings come from the running node or a configuration backup. It also updates the host's address,
        and finds a peer for the VLAN tag. If `restore` is None, the choice of an unfinished rebuild applies,
        or else everything comes back.
        """
        pinned = self.old_system.store.read(lambda db: config_backup.pinned(db, facts.host.id))
        earlier = self.old_system.store.read(lambda db: _repeated_attempt(db, facts.host, pinned))
        restore = restore or (earlier.facts.restore if earlier is not None else Restore.EVERYTHING)
        found = Restoration(restore=restore, script_problem=await self._script_problem(facts))
        found = evolve(found, room_advice=self.old_system.archives.advice_on_room())
        saved = None
        found = evolve(
            found, released_disks=self.old_system.store.read(lambda db: _released_disks(db, pinned))
        )
        found = evolve(found, is_last_node=pinned is not None and pinned.facts.revival is not None)
        if facts.cluster_node is not None and facts.is_running_node:
            try:
                with reading(facts.cluster_node.name, "its configuration"):
                    # A shell that has failed blocks the rebuild already, and must not cost the settings.
                    has_shell = not isinstance(facts.old_system.unsaved, NoAnswer)
                    present = await self.old_system.read(
                        facts.cluster_node.name, password, Detail.SIZES, needs_root_hash=has_shell
                    )
                    found = evolve(found, present=present)
            except (ClusterFailed, SshFailed, ProfileFailed) as exc:
                found = evolve(found, unread=str(exc))
        if pinned is not None and pinned.has_archive and facts.survey is not None:
            try:
                saved = await self.old_system.open(pinned)
                saved = await self.old_system.with_later_passwords(facts.host, pinned, saved)
            except (StoreError, ProfileFailed) as exc:
                found = found if found.present else evolve(found, unread=str(exc))
        in_use = None
        if found.present is not None:
            facts = self._with_installer_settings(facts, found.present)
            if pinned is not None and saved is not None:
                in_use = self.old_system.in_use(facts.host, pinned, saved, found.present)
                saved = in_use or self.old_system.with_newer_password(
                    _with_present_data(saved, found.present), found.present
                )
        is_unlisted = isinstance(facts.survey, Survey) and facts.cluster_node is None
        if is_unlisted and saved is None and restore is not Restore.CLEAN:
            latest = self.old_system.store.read(lambda db: config_backup.latest(db, facts.host.id))
            found = evolve(found, unused=latest)
        source = pinned if found.present is None and saved is not None else None
        is_static = facts.host.options.address is not None or facts.install_facts.address is not None
        if found.present is None and saved is None and is_static:
            source = self.old_system.store.read(lambda db: config_backup.latest(db, facts.host.id))
            if source is not None and source.has_archive:
                with suppress(StoreError, ProfileFailed):  # This rebuild restores nothing from it.
                    found = evolve(found, last_saved=await self.old_system.open(source))
        facts = self._with_newest_address(facts, found.present or saved or found.last_saved, source)
        if (old := saved or found.present) is not None and old.source:
            plan = self.old_system.plan(facts.host, old, restore)
            if found.present is None:
                room = self.old_system.store.read(lambda db: _archive_room_of(db, pinned))
                plan = evolve(plan, archive_room=room, is_saved=True)
            plan = self.old_system.store.read(
                partial(with_root_password, plan=plan, wanted=keep_root_password, earlier=earlier)
            )
            preview = await forecast_for(plan, facts)
            if pinned is not None and saved is not None and found.present is not None and in_use is None:
                since = f"all changes since {pinned.taken_at:%Y-%m-%d %H:%M} UTC"
                preview.lost.append(
                    PreviewItem(
                        f"{since}: provd restores those settings until the host has no unfinished steps, and "
                        "keeps today's in a configuration backup"
                    )
                )
            entry = facts.cluster_node or (pinned.facts.membership if pinned else None)
            found = evolve(found, plan=plan, forecast=preview, links=entry.links if entry else {})
        facts = evolve(facts, restoration=found)
        return evolve(facts, peer=await find_peer(self.old_system, facts, password))

    async def add_config_backup_to(self, facts: RebuildFacts) -> RebuildFacts:
        """Return `facts` with the restore plan from the host's pinned configuration backup, if there is one.

        This is for a running rebuild, which has saved the system already.
        """
        pinned = self.old_system.store.read(lambda db: config_backup.pinned(db, facts.host.id))
        if pinned is None or not pinned.has_archive:
            return facts
        plan = self.old_system.plan(facts.host, await self.old_system.open(pinned), pinned.facts.restore)
        return evolve(facts, restoration=Restoration(plan=plan, links=pinned.facts.membership.links))

    def _with_newest_address(
        self, facts: RebuildFacts, system: SystemFiles | None, source: ConfigBackup | None
    ) -> RebuildFacts:
        """Return `facts` with the host's newest known address, and an install plan for it.

        That replaces an option `address` which a system has already used, and which may be outdated. An
        option that was never used stays.
        """
        if facts.host.address_used_at is None:
            return facts
        choice = choose_address(facts.host, system, source, facts.cluster_node)
        host = choice.given_to(facts.host)
        plan = plan_or_reason(self.config, facts.server_type, host)
        return evolve(facts, host=host, plan=plan, addressing=evolve(facts.addressing, address_choice=choice))

    def _with_installer_settings(self, facts: RebuildFacts, present: SystemFiles) -> RebuildFacts:
        """Return `facts` with the address, domain and time zone of `present` where no other source has them.

        That is the case without an SSH key.
        """
        if facts.install_facts.address is None:
            facts = evolve(
                facts, install_facts=evolve(facts.install_facts, address=network.static_address(present))
            )
        if present.source != "api":
            return facts
        host = evolve(facts.host, layout=from_api.layout(present, facts.name, facts.host.layout or Layout()))
        plan = plan_or_reason(self.config, facts.server_type, host)
        return facts if isinstance(plan, NoPlan) else evolve(facts, host=host, plan=plan)

    async def _script_problem(self, facts: RebuildFacts) -> str:
        """Return why the script of the host's profile cannot be read. Empty if it can, or there is none."""
        try:
            if facts.profile.script:
                await own_script.read(self.old_system.profiles.server_types.scripts / facts.profile.script)
        except ProfileFailed as exc:
            return str(exc)
        return ""

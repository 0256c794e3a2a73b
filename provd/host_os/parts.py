"""Builds the parts that save, restore and set up the system of a node."""

from attrs import frozen

from provd.host_os.config_backup.archives import Archives
from provd.host_os.config_backup.browse.reading import SavedFiles
from provd.host_os.config_backup.daily import DailyConfigBackups
from provd.host_os.config_backup.kept_copies import KeptCopies
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.profile.host_setup import HostSetup
from provd.operations.parts import Engine
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


@frozen(kw_only=True, eq=False)
class HostOsParts:
    system_reader: SystemReader
    setup: HostSetup
    config_backups: DailyConfigBackups
    saved_files: SavedFiles
    kept_copies: KeptCopies

    @classmethod
    def build(cls, core: CoreParts, proxmox: ProxmoxParts, engine: Engine) -> HostOsParts:
        """Create the objects for configuration backups and profiles, and give steps those that they need."""
        config = core.config
        profiles = HostProfiles(core.server_types)
        files = ConfigBackupFiles(core.store, core.seal)
        archives = Archives(config.paths.archives, core.seal, config.proxmox.archive_limit)
        reader = SystemReader(proxmox.admin, proxmox.connection, core.store, profiles, files, archives)
        setup = HostSetup(
            profiles=profiles, admin=proxmox.admin, store=core.store, seal=core.seal, backup_files=files
        )
        engine.services.add(profiles, reader, setup)
        return cls(
            system_reader=reader,
            setup=setup,
            config_backups=DailyConfigBackups(
                app_state=core.app_state,
                access=proxmox.access,
                old_system=reader,
                is_on=config.proxmox.snapshots,
            ),
            saved_files=SavedFiles(files, archives),
            kept_copies=KeptCopies(core.app_state, files, archives),
        )

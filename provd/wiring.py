"""Builds the daemon from the configuration. Each package builds its own parts, in its `parts.py`.

Parts that others depend on are opened first and closed last: the database is outermost.
"""

from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager

import trio
from attrs import asdict

from provd.admin import upgrade
from provd.admin.parts import AdminParts, open_settings
from provd.admin.settings.layers import open_server_types
from provd.baremetal.images.jobs import open_image_jobs
from provd.baremetal.parts import BaremetalParts
from provd.baremetal.pxe import boot_servers
from provd.cluster.parts import ClusterParts
from provd.config.provisioning import Config
from provd.host_os.parts import HostOsParts
from provd.monitoring.notifications.notifier import Notifier, read_targets
from provd.monitoring.parts import MonitoringParts
from provd.operation_registry import REGISTRY
from provd.operations.parts import open_engine
from provd.parts import Parts
from provd.provisioning.parts import ProvisioningParts
from provd.proxmox.credentials.files import credentials_dir, read_cluster_credentials
from provd.proxmox.parts import open_proxmox
from provd.recovery.parts import RecoveryParts
from provd.rehearsal.start import RehearsalStarter
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import AppState
from provd.store.parts import CoreParts
from provd.store.reserve import free_reserve
from provd.system.keys import Seal, load_master_key
from provd.updates.parts import UpdateParts
from provd.web.monitoring.alarms import connect_alarms

WRITE_SECONDS = 5.0
"""Time to save pending activity rows at shutdown."""


@asynccontextmanager
async def open_parts(config: Config, environ: Mapping[str, str]) -> AsyncIterator[Parts]:
    """Build all parts, and close them when the block ends. No server listens yet."""
    credentials = credentials_dir(environ)
    server_types = open_server_types(config)
    boot = boot_servers.open_network_boot(config)
    cluster_credentials = read_cluster_credentials(config.credentials, credentials)
    free_reserve(config.paths.state_dir)
    with open_store(config.paths.database) as store:
        store.check()
        seal = Seal(load_master_key(config.paths.state_dir, credentials))
        app_state = AppState(store, ChangeSignal())
        core = CoreParts(
            config=config,
            environ=environ,
            server_types=server_types,
            store=store,
            seal=seal,
            app_state=app_state,
        )
        notifier = Notifier(app_state, read_targets(config, credentials), config.dashboard_url)
        settings = await open_settings(core, notifier)
        async with (
            open_proxmox(core, cluster_credentials) as proxmox,
            open_image_jobs(config, app_state) as image_jobs,
            open_engine(core, proxmox, REGISTRY) as engine,
        ):
            baremetal = await BaremetalParts.build(core, proxmox, engine, boot, image_jobs)
            host_os = HostOsParts.build(core, proxmox, engine)
            cluster = ClusterParts.build(core, proxmox, engine, baremetal.power, settings)
            provisioning = ProvisioningParts.build(
                core, proxmox, engine, baremetal, host_os, cluster, settings
            )
            monitoring = MonitoringParts.build(core, proxmox, notifier, provisioning.node_importer.follow)
            backup_files = host_os.system_reader.backup_files
            admin = AdminParts.build(core, proxmox, baremetal, cluster, monitoring, settings, backup_files)
            with trio.move_on_after(upgrade.START_SECONDS):
                await admin.conversions.convert_backups()
            updates = UpdateParts.build(core, proxmox, engine, baremetal, provisioning)
            parts = Parts(
                **asdict(core, recurse=False),
                operations=engine.operations,
                sequencer=engine.sequencer,
                proxmox=proxmox,
                baremetal=baremetal,
                host_os=host_os,
                cluster=cluster,
                monitoring=monitoring,
                admin=admin,
                provisioning=provisioning,
                updates=updates,
                rehearsal_starter=RehearsalStarter(config, updates.restart_starter.checks, engine.operations),
                recovery=RecoveryParts.build(
                    core, proxmox, engine, host_os, cluster, provisioning, monitoring, admin
                ),
            )
            connect_alarms(parts)
            yield parts
        with trio.move_on_after(WRITE_SECONDS):
            await baremetal.boot_tracker.discovered_machines.write()
            await app_state.write_pending()

"""Builds all parts of the daemon from the configuration.

Parts that others depend on are opened first and closed last: the database is outermost.
"""

from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path

import trio

from provd.admin.doctor.background import BackgroundChecks
from provd.admin.doctor.doctor import Doctor
from provd.admin.doctor.sealed_values import SealedValues
from provd.admin.doctor.storage import KnownImage
from provd.admin.self_backup.authority import CheckedAuthority
from provd.admin.self_backup.contents import Contents
from provd.admin.self_backup.parts import Recovery
from provd.admin.settings.layers import open_server_types
from provd.admin.settings.settings import Settings
from provd.baremetal.images.downloads import Downloads
from provd.baremetal.images.files import ImageFiles
from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL
from provd.baremetal.images.installer_mode import build_mode_file, installer_of
from provd.baremetal.images.jobs import open_image_jobs
from provd.baremetal.images.library import ImageLibrary
from provd.baremetal.images.samples import ImageSamples
from provd.baremetal.images.tool_access import ToolAccess
from provd.baremetal.installer.answer_server import answer_server
from provd.baremetal.installer.plan import plan_or_reason
from provd.baremetal.live_system.system import build_system
from provd.baremetal.power.control import PowerControl
from provd.baremetal.power.passwords import PowerPasswords
from provd.baremetal.protection import Protection
from provd.baremetal.pxe import boot_servers
from provd.baremetal.pxe.boot_once import ToolStarter
from provd.baremetal.pxe.boot_progress import BootTrail
from provd.baremetal.pxe.database_policy import HostBootPolicy
from provd.baremetal.pxe.shim_finder import ShimFinder
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.cluster.connect.connect import ClusterConnector
from provd.cluster.create.create import ClusterCreation
from provd.cluster.dead_node.power_check import OldMachines
from provd.cluster.join.join import ClusterJoin
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.monitor import ClusterMonitor
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.reader import StopFactsReader
from provd.cluster.old_volumes.guard import ReplicationGuard
from provd.cluster.old_volumes.watch import OldVolumeWatch
from provd.config.provisioning import Config
from provd.domain.operations import Kind
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.archives import Archives
from provd.host_os.config_backup.daily import DailyConfigBackups
from provd.host_os.config_backup.read_node import SystemReader
from provd.host_os.config_backup.reading import SavedFiles
from provd.host_os.config_backup.stored_files import ConfigBackupFiles
from provd.host_os.profile.apply import HostProfiles
from provd.monitoring.health.alerting import Alerting
from provd.monitoring.health.watch import NodeWatch
from provd.monitoring.notifications.notifier import Notifier, read_targets
from provd.operations.context import Services
from provd.operations.progress.deadlines import HostDeadlines
from provd.operations.progress.usual_times import UsualTimes
from provd.operations.runner import open_operations
from provd.operations.sequence import Sequencer
from provd.provisioning.add.create_cluster import ClusterCreator
from provd.provisioning.add.start import MachineAdder
from provd.provisioning.callbacks.boot_scripts import BootScripts
from provd.provisioning.callbacks.disk_reports import DiskReports
from provd.provisioning.callbacks.guest_check import GuestCheck
from provd.provisioning.callbacks.installer_log_reports import InstallerLogReports
from provd.provisioning.callbacks.installer_requests import InstallerRequests
from provd.provisioning.callbacks.live_reports import LiveReports
from provd.provisioning.callbacks.wipe_reports import WipeReports
from provd.provisioning.hosts.import_nodes import NodeImporter
from provd.provisioning.hosts.inventory import remove_from_inventory
from provd.provisioning.hosts.mark_ready import ReadyMarker
from provd.provisioning.hosts.register import HostRegistry
from provd.provisioning.manual_install.start import SystemAdder
from provd.provisioning.manual_install.target import ManualInstallReader
from provd.provisioning.preflight.address_conflicts import AddressConflicts
from provd.provisioning.preflight.collect import Preflight
from provd.provisioning.preflight.install_facts import InstallFactsReader
from provd.provisioning.preflight.last_check import LastCheck
from provd.provisioning.preflight.node_reader import NodeReader
from provd.provisioning.preflight.restore_facts import RestorationReader
from provd.provisioning.preflight.unknown_systems import UnknownSystems
from provd.provisioning.rebuild.start import RebuildStarter
from provd.provisioning.remove.start import DecommissionStarter
from provd.provisioning.selftest.checks import SelftestChecks
from provd.provisioning.selftest.machines import SelftestMachines
from provd.provisioning.selftest.start import SelftestStarter
from provd.provisioning.wipe.disks import DiskWipe
from provd.provisioning.wipe.start import WipeStarter
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.api.logins import Logins
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.files import credentials_dir, read_cluster_credentials
from provd.proxmox.credentials.own_token import OwnToken
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.read.node_machines import NodeMachines
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.proxmox.ssh.temporary_key import TemporaryKeys
from provd.recovery.forecast.forecaster import Forecaster
from provd.recovery.forecast.service import Forecasts
from provd.recovery.move.start import MoveStarter
from provd.recovery.replace.collect import ReplacementReader
from provd.recovery.replace.start import ReplaceStarter
from provd.recovery.rescue.collect import RescueReader
from provd.recovery.rescue.start import Rescues
from provd.store.change_signal import ChangeSignal
from provd.store.database import open_store
from provd.store.host_changes import Fleet
from provd.store.images import Image
from provd.store.reserve import free_reserve
from provd.system.keys import Seal, load_master_key
from provd.system.loop_delay import LoopDelay
from provd.updates.checks import NodeChecks
from provd.updates.pending import PendingUpdates
from provd.updates.restart_preview import RestartPreviews
from provd.updates.rollout import Rollouts
from provd.updates.schedule import UpdateScheduler
from provd.updates.start import RestartStarter, UpdateStarter
from provd.web.daemon_parts import Parts
from provd.web.monitoring.alarms import connect_alarms

WRITE_SECONDS = 5.0
"""Time to save pending activity rows at shutdown."""


@asynccontextmanager
async def open_parts(config: Config, environ: Mapping[str, str]) -> AsyncIterator[Parts]:
    credentials = credentials_dir(environ)
    server_types = open_server_types(config)
    boot = boot_servers.open_network_boot(config)
    cluster = read_cluster_credentials(config.credentials, credentials)
    free_reserve(config.paths.state_dir)
    with open_store(database_path(config)) as store:
        store.check()
        seal = Seal(load_master_key(config.paths.state_dir, credentials))
        change_signal = ChangeSignal()
        fleet = Fleet(store, change_signal)
        notifier = Notifier(fleet, read_targets(config, credentials), config.dashboard_url)
        settings = Settings(config, server_types, fleet, seal, notifier, environ)
        await settings.add_default_type()
        await settings.end_account_sessions()
        access = ClusterAccess(config, server_types, cluster, store, seal)
        passwords = ClusterPasswords(access)
        logins = Logins()
        connection = ClusterConnection(access, store, fleet, logins)
        connection.own_guest.named = config.proxmox.own_guest
        protection = Protection(connection.own_guest)
        keys = TemporaryKeys(config.ssh, seal)
        keys.check_all(store)
        power_passwords = PowerPasswords(seal, credentials)
        power = PowerControl(fleet, server_types, power_passwords, lambda: boot.lan)
        trail = BootTrail(
            fleet,
            public_url=config.server.public_url,
            installer_url=config.proxmox.installer_url or config.server.image_url,
            own_images=not config.proxmox.installer_url,
            pxe=config.pxe.enabled,
            downloading=lambda host_id: downloads.is_reading(host_id),  # see below: it needs the trail, too
        )
        network_start = NetworkStart(power, trail)
        deadlines, membership_lock = HostDeadlines(config, server_types, fleet), MembershipLock(fleet)
        node_keys = NodeKeys(fleet, config.ssh)
        admin = ClusterAdmin(connection, node_keys, config.ssh, access)
        own_token = OwnToken(access, connection, admin, fleet, logins)
        node_machines = NodeMachines(store, connection, admin)
        gate = Gate(connection, StopFactsReader(admin), membership_lock)
        leave, join = (
            ClusterLeave(membership_lock, admin),
            ClusterJoin(membership_lock, admin, gate.may_be_off),
        )
        create = ClusterCreation(access, membership_lock, admin)
        profiles = HostProfiles(server_types)
        config_backup_files = ConfigBackupFiles(store, seal)
        archives = Archives(config.paths.archives, seal, config.proxmox.archive_limit)
        old_system = SystemReader(admin, connection, store, profiles, config_backup_files, archives)
        old_machines = OldMachines(node_machines, power, lambda: (config.proxmox.api_port, config.ssh.port))
        manual_install_reader = ManualInstallReader(config, server_types, store)
        rescue_reader = RescueReader(old_system, old_machines)
        live_system = await trio.to_thread.run_sync(build_system)
        installer_access = InstallerAccess(
            config,
            fleet,
            seal,
            partial(mode_file_of, config),
            live_system,
        )
        image_samples = ImageSamples(config.server.image_url, ImageFiles(config.paths.images_dir))
        preflight = Preflight(
            config=config,
            store=store,
            server_types=server_types,
            survey=connection.survey,
            refusal=lambda: fleet.authority.refusal,
            machine_of=admin.machine_of,
            last_guests=connection.last_guests,
            stop_facts_reader=gate.reader,
            boot_mode=installer_access.boot_mode,
            image_processor=installer_access.processor,
            access=access,
            protection=protection,
            power=power,
            install_facts=InstallFactsReader(config, admin, image_samples),
            restoration=RestorationReader(config, old_system),
            members=node_machines,
            reader=NodeReader(admin, connection),
            address_conflicts=AddressConflicts(config, admin, boot.neighbours.by_arp),
            strangers=UnknownSystems(config, boot.neighbours.addresses_of),
        )
        pending_updates = PendingUpdates(fleet, admin, connection)
        node_checks = NodeChecks(preflight, pending_updates)
        disk_wipe = DiskWipe(
            fleet=fleet, network_start=network_start, deadlines=deadlines, installer_access=installer_access
        )
        selftest_machines = SelftestMachines(fleet, admin, connection)
        replication = ReplicationGuard(fleet, admin)
        for scheduled_job in OldVolumeWatch(replication).scheduled_jobs:
            fleet.background_jobs.add(scheduled_job)
        sequencer = Sequencer(
            Services(
                config=config,
                fleet=fleet,
                access=access,
                admin=admin,
                keys=keys,
                ssh_logins=connection.ssh_logins,
                passwords=passwords,
                protection=protection,
                network_start=network_start,
                deadlines=deadlines,
                leave=leave,
                join=join,
                create=create,
                profiles=profiles,
                old_system=old_system,
                old_machines=old_machines,
                rescue_reader=rescue_reader,
                own_token=own_token,
                replication=replication,
                gate=gate,
                last_check=LastCheck(preflight),
                node_checks=node_checks,
                membership_lock=membership_lock,
                disk_wipe=disk_wipe,
                selftest_machines=selftest_machines,
                remove_from_inventory=partial(remove_from_inventory, config, environ),
            )
        )
        downloads = Downloads(partial(boot_servers.report_download, fleet, trail.heard))
        async with (
            logins,
            connection.ssh_logins.keep(),
            open_image_jobs(config, fleet) as image_jobs,
            open_operations(fleet, sequencer) as operations,
        ):
            rebuild_starter = RebuildStarter(
                access=access,
                admin=admin,
                fleet=fleet,
                preflight=preflight,
                passwords=passwords,
                operations=operations,
                installer_access=installer_access,
            )
            update_starter = UpdateStarter(node_checks, operations)
            restart_starter = RestartStarter(node_checks, operations)
            tool_access = ToolAccess(config.server.image_url, image_jobs.library.tools, store, seal)
            tool_starter = ToolStarter(fleet, tool_access, power)
            decommission_starter = DecommissionStarter(
                fleet,
                connection,
                passwords,
                operations,
                rebuild_starter.preflight,
                drain=config.proxmox.drain,
            )
            disk_reports = DiskReports(
                fleet, deadlines, lambda host: plan_or_reason(config, server_types.of(host), host)
            )
            installer_requests = InstallerRequests(
                config=config,
                server_types=server_types,
                fleet=fleet,
                runner=operations,
                seal=seal,
                installer_access=installer_access,
                heard=trail.heard,
                mac_of=boot.mac_of,
                other_sender=boot.other_sender,
                clock_difference=connection.clock_difference,
                members=node_machines,
                disks=disk_reports,
                guests=GuestCheck(fleet, admin, passwords, operations),
            )
            registry = HostRegistry(config, server_types, fleet, power_passwords)
            creator = ClusterCreator(
                access=access, server_types=server_types, fleet=fleet, rebuilds=rebuild_starter
            )
            importer = NodeImporter(
                access=access,
                connection=connection,
                admin=admin,
                machines=node_machines,
                server_types=server_types,
                registry=registry,
                fleet=fleet,
                settings=settings,
            )
            monitor = ClusterMonitor(access, config.ssh, connection, node_keys, fleet, importer.follow)
            rollout_runner = Rollouts(
                fleet=fleet,
                starters={
                    Kind.REBUILD: rebuild_starter,
                    Kind.UPDATE: update_starter,
                    Kind.RESTART: restart_starter,
                },
                download=pending_updates.download,
                clock_doubt=connection.clock_doubt,
                passwords=passwords,
                protection=protection,
                survey=connection.survey,
            )
            connector = ClusterConnector(
                config=config,
                access=access,
                connection=connection,
                node_keys=node_keys,
                fleet=fleet,
                settings=settings,
            )
            contents = Contents(config, environ, settings, server_types, notifier, access, store, seal)
            recovery = Recovery.build(contents, connector, admin, monitor)
            fleet.authority = CheckedAuthority(recovery.copies)
            node_watch = NodeWatch(fleet=fleet, connection=connection, admin=admin, monitor=monitor)
            replacement_reader = ReplacementReader(
                config=config,
                preflight=preflight,
                old_system=old_system,
                old_machines=old_machines,
                onto=manual_install_reader,
            )
            forecaster = Forecaster(replacement_reader, rescue_reader, recovery.copies)
            snapshots = DailyConfigBackups(
                fleet=fleet, access=access, old_system=old_system, is_on=config.proxmox.snapshots
            )
            parts = Parts(
                config=config,
                settings=settings,
                server_types=server_types,
                store=store,
                seal=seal,
                change_signal=change_signal,
                fleet=fleet,
                host_registry=registry,
                deadlines=deadlines,
                usual_times=UsualTimes(store),
                membership_lock=membership_lock,
                operations=operations,
                sequencer=sequencer,
                rebuild_starter=rebuild_starter,
                update_starter=update_starter,
                move_starter=MoveStarter(store, preflight, operations),
                restart_starter=restart_starter,
                selftest_starter=SelftestStarter(
                    SelftestChecks(config, server_types, selftest_machines, installer_access), operations
                ),
                selftest_machines=selftest_machines,
                pending_updates=pending_updates,
                restart_previews=RestartPreviews(node_checks.preview, fleet.page_signal.notify),
                ready_marker=ReadyMarker(
                    access=access, fleet=fleet, inventory=config.infrastructure, survey=connection.survey
                ),
                cluster_creator=creator,
                cluster_connector=connector,
                recovery=recovery,
                node_importer=importer,
                machine_adder=MachineAdder(
                    config=config,
                    server_types=server_types,
                    access=access,
                    fleet=fleet,
                    registry=registry,
                    operations=operations,
                    installer_access=installer_access,
                    rebuilds=rebuild_starter,
                    creator=creator,
                ),
                system_adder=SystemAdder(
                    store=store,
                    server_types=server_types,
                    access=access,
                    reader=manual_install_reader,
                    preflight=preflight,
                    registry=registry,
                    passwords=passwords,
                    operations=operations,
                ),
                rollouts=rollout_runner,
                update_scheduler=UpdateScheduler(
                    fleet=fleet,
                    rollout_runner=rollout_runner,
                    pending=pending_updates,
                    find_nodes=connection.member,
                ),
                decommission_starter=decommission_starter,
                rescues=Rescues(fleet, rescue_reader, operations),
                replace_starter=ReplaceStarter(
                    fleet=fleet,
                    reader=replacement_reader,
                    passwords=passwords,
                    operations=operations,
                ),
                snapshots=snapshots,
                forecasts=Forecasts(fleet=fleet, watch=node_watch, snapshots=snapshots, look=forecaster.look),
                wipe_starter=WipeStarter(
                    fleet=fleet,
                    protection=protection,
                    preflight=rebuild_starter.preflight,
                    operations=operations,
                    installer_access=installer_access,
                ),
                protection=protection,
                old_system=old_system,
                saved_files=SavedFiles(config_backup_files, archives),
                passwords=passwords,
                cluster_connection=connection,
                cluster_monitor=monitor,
                node_watch=node_watch,
                judge=Alerting(fleet, node_watch.reports),
                node_machines=node_machines,
                cluster_access=access,
                own_token=own_token,
                boot_scripts=BootScripts(
                    config, server_types, fleet, tool_starter, installer_access, trail.heard, disk_reports
                ),
                installer_requests=installer_requests,
                live_reports=LiveReports(
                    fleet,
                    operations,
                    installer_access,
                    trail.heard,
                    WipeReports(fleet, installer_requests.identity, installer_requests.check_state),
                    disk_reports,
                    InstallerLogReports(fleet, operations, installer_requests.identity),
                ),
                boot=boot,
                boot_policy=HostBootPolicy(fleet, config.pxe.unknown, trail.heard, lambda: boot.has_shim),
                shim_finder=ShimFinder(
                    fleet=fleet, boot=boot, images_dir=config.paths.images_dir, read_file=admin.read_file
                ),
                trail=trail,
                power=power,
                network_start=network_start,
                tool_starter=tool_starter,
                installer_access=installer_access,
                downloads=downloads,
                image_jobs=image_jobs,
                image_samples=image_samples,
                sealed_values=SealedValues(seal),
                background_checks=BackgroundChecks(config, connection.clock_difference),
                doctor=Doctor(
                    config,
                    environ,
                    images=partial(known_images, image_jobs.library),
                    loaders=boot.loaders if config.pxe.enabled else None,
                    power=power,
                    loader_url=lambda: f"{boot.base_url(config.server)}/boot" if boot.address else "",
                    cluster=lambda: connection.confirmed_section,
                ),
                loop_delay=LoopDelay(),
                notifier=notifier,
            )
            connect_alarms(parts)
            yield parts
        with trio.move_on_after(WRITE_SECONDS):
            await trail.discovered_machines.write()
            await fleet.write_pending()


def known_images(library: ImageLibrary) -> list[KnownImage]:
    """The image files that `provd doctor` checks."""
    return [
        KnownImage(
            name=image.name,
            default=image.is_default,
            files={library.files.of(image.name) / file: None for file in (KERNEL, INITRD, ISO)},
        )
        for image in library.everything()
    ]


def mode_file_of(config: Config, image: Image, token: Secret) -> bytes:
    """auto-installer-mode.toml with the answer URL and the token for it."""
    server = answer_server(config)
    url, fingerprint = f"{server.url}/api/boot/answer", server.fingerprint or None
    return build_mode_file(installer_of(image), url, fingerprint=fingerprint, token=token)


def database_path(config: Config) -> Path:
    return config.paths.database

"""Builds the parts that boot, power and install machines."""

from functools import partial

import trio
from attrs import frozen

from provd.baremetal.images.downloads import Downloads
from provd.baremetal.images.files import ImageFiles
from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.images.installer_mode import build_mode_file, installer_of
from provd.baremetal.images.jobs import ImageJobs
from provd.baremetal.images.samples import ImageSamples
from provd.baremetal.images.tool_access import ToolAccess
from provd.baremetal.installer.answer_server import answer_server
from provd.baremetal.live_system.system import build_system
from provd.baremetal.power.control import PowerControl
from provd.baremetal.power.passwords import PowerPasswords
from provd.baremetal.progress.deadlines import HostDeadlines
from provd.baremetal.protection import Protection
from provd.baremetal.pxe import boot_servers
from provd.baremetal.pxe.boot_once import ToolStarter
from provd.baremetal.pxe.boot_progress import BootTracker
from provd.baremetal.pxe.boot_servers import NetworkBoot
from provd.baremetal.pxe.database_policy import HostBootPolicy
from provd.baremetal.pxe.loader_records import LoaderRecords
from provd.baremetal.pxe.shim_finder import ShimFinder
from provd.baremetal.pxe.start_machine import NetworkStart
from provd.baremetal.stuck_live_systems import StuckLiveSystems
from provd.config.provisioning import Config
from provd.domain.text.secrets import Secret
from provd.operations.parts import Engine
from provd.proxmox.credentials.files import credentials_dir
from provd.proxmox.parts import ProxmoxParts
from provd.store.images import Image
from provd.store.parts import CoreParts
from provd.system.unpacked import live_programs


@frozen(kw_only=True, eq=False)
class BaremetalParts:
    boot: NetworkBoot
    boot_policy: HostBootPolicy
    loader_records: LoaderRecords
    shim_finder: ShimFinder
    boot_tracker: BootTracker
    power: PowerControl
    power_passwords: PowerPasswords
    network_start: NetworkStart
    tool_starter: ToolStarter
    installer_access: InstallerAccess
    downloads: Downloads
    image_jobs: ImageJobs
    image_samples: ImageSamples
    deadlines: HostDeadlines
    protection: Protection

    @classmethod
    async def build(
        cls, core: CoreParts, proxmox: ProxmoxParts, engine: Engine, boot: NetworkBoot, image_jobs: ImageJobs
    ) -> BaremetalParts:
        """Create the objects for PXE boot, power control and installers, and offer some to steps."""
        config = core.config
        app_state = core.app_state
        power_passwords = PowerPasswords(core.seal, credentials_dir(core.environ))
        power = PowerControl(app_state, core.server_types, power_passwords, lambda: boot.lan)
        boot_tracker = BootTracker(
            app_state,
            public_url=config.server.public_url,
            installer_url=config.proxmox.installer_url or config.server.image_url,
            own_images=not config.proxmox.installer_url,
            pxe=config.pxe.enabled,
            pxe_trouble=lambda: boot.trouble,
            downloading=lambda host_id: downloads.is_downloading(host_id),  # Each of the two needs the other.
            kernel_arguments=core.server_types.installer_arguments,
            boot_choice=core.server_types.boot_choice,
        )
        downloads = Downloads(partial(boot_servers.report_download, app_state, boot_tracker.on_contact))
        live_system = await trio.to_thread.run_sync(build_system, live_programs(core.environ))
        tool_access = ToolAccess(config.server.image_url, image_jobs.library.tools, core.store, core.seal)
        loader_records = LoaderRecords(core.store)
        parts = cls(
            boot=boot,
            boot_policy=HostBootPolicy(
                app_state, config.pxe.unknown, boot_tracker.on_contact, lambda: boot.loaders, loader_records
            ),
            loader_records=loader_records,
            shim_finder=ShimFinder(
                app_state=app_state,
                boot=boot,
                images_dir=config.paths.images_dir,
                read_file=proxmox.admin.read_file,
            ),
            boot_tracker=boot_tracker,
            power=power,
            power_passwords=power_passwords,
            network_start=NetworkStart(app_state, power, boot_tracker),
            tool_starter=ToolStarter(app_state, tool_access, power),
            installer_access=InstallerAccess(
                config,
                app_state,
                core.seal,
                partial(_mode_file, config),
                StuckLiveSystems(core.store, loader_records),
                live_system,
            ),
            downloads=downloads,
            image_jobs=image_jobs,
            image_samples=ImageSamples(config.server.image_url, ImageFiles(config.paths.images_dir)),
            deadlines=HostDeadlines(config, core.server_types, app_state, boot_tracker.final_diagnosis),
            protection=Protection(proxmox.connection.own_guest),
        )
        engine.services.add(
            loader_records, boot_tracker, parts.network_start, parts.deadlines, parts.protection
        )
        return parts


def _mode_file(config: Config, image: Image, token: Secret) -> bytes:
    """Return auto-installer-mode.toml with the answer URL and the token for it."""
    server = answer_server(config)
    url = f"{server.url}/api/boot/answer"
    fingerprint = server.fingerprint or None
    return build_mode_file(installer_of(image), url, fingerprint=fingerprint, token=token)

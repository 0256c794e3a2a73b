"""Serves the boot scripts for iPXE and GRUB, which tell a machine what to boot next.

Machines are untrusted: a MAC address names a host, but proves nothing. The only secret in these scripts is
the URL of the installer's files.
"""

from collections.abc import Callable

import trio
from attrs import field, frozen

from provd.baremetal.images.installer_access import InstallerAccess
from provd.baremetal.pxe.boot_once import ToolStarter
from provd.baremetal.pxe.grub import scripts as grub
from provd.baremetal.pxe.ipxe import scripts
from provd.baremetal.pxe.ipxe.loaders import IpxeVersion
from provd.config.provisioning import Config, Unknown
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.baremetal.boot_loaders import GRUB
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import Invalid, MachineRefused
from provd.domain.hosts import Host, LocalBoot, Mac
from provd.domain.lifecycle import Boots, Fact, advance
from provd.domain.operations import Operation
from provd.domain.provisioning.boot_mode import BootMode
from provd.domain.text.untrusted_json import one_line
from provd.provisioning.callbacks.active_host import active_host, registered_host
from provd.provisioning.callbacks.disk_reports import DiskReports
from provd.store.host_changes import AppState
from provd.system.rate_limit import RateLimit

LONGEST_HELLO = 200


@frozen
class _Offer:
    """The installer or live system that a machine may boot, with its operation and the URL of its files."""

    operation: Operation
    base_url: str
    live_only: bool
    """Whether it boots only the live system, to inspect the machine or erase disks. Nothing is installed."""


@frozen(eq=False)
class BootScripts:
    """Chooses the boot script for each machine that boots by PXE, and records the request."""

    _config: Config
    _server_types: ServerTypes
    _app_state: AppState
    _tool_starter: ToolStarter
    _installer_access: InstallerAccess
    _on_contact: Callable[[BootContact], None]
    _disks: DiskReports
    _scripts: RateLimit = field(init=False, factory=lambda: RateLimit(burst=1, seconds=60))
    """Limits the activity rows, because machines can cause any number of them."""

    async def script(
        self, mac_text: str, address: str, user_agent: str | None, label: str = "", model: str = ""
    ) -> str:
        """Return the iPXE script that boots a tool, the live system, the installer or the local disk.

        An unregistered machine is recorded, unless `pxe.unknown` is `ignore`. It gets a menu with
        `pxe.unknown: menu`, and otherwise raises `MachineRefused`. `user_agent` has the version of iPXE, and
        `label` is the machine's serial number or UUID.
        """
        mac = parse_mac(mac_text)
        known = registered_host(self._app_state, [mac])
        if known is None:
            return self._script_for_unknown_machine(mac, address, label, model)
        version = IpxeVersion.of_user_agent(user_agent)
        client = f"iPXE {version}" if version else "an unknown client"
        self._report(known, Hop.SCRIPT, f"fetched its boot script with {client}", address)
        await self._refresh_authority(known)
        if (tool := await self._tool_starter.script(known, address)) is not None:
            return tool
        local_boot = known.options.local_boot or LocalBoot.EXIT
        offer = await self._offer(known, address)
        if offer is None:
            return scripts.local_disk_script(known.hostname, local_boot)
        arguments = self._server_types.installer_arguments(known)
        if offer.live_only:
            return scripts.live_script(
                hostname=known.hostname,
                base_url=offer.base_url,
                arguments=arguments,
                local_boot=local_boot,
            )
        return scripts.installer_script(
            hostname=known.hostname,
            base_url=offer.base_url,
            form=self._form(known, offer.operation, version),
            arguments=arguments,
            local_boot=local_boot,
        )

    async def grub_script(self, mac_text: str, address: str) -> str:
        """Return the GRUB script that boots the live system, the installer or the local disk.

        Machines with Secure Boot request it. Raises `MachineRefused` for an unregistered machine.
        """
        mac = parse_mac(mac_text)
        known = registered_host(self._app_state, [mac])
        if known is None:
            raise MachineRefused(f"{mac} is not registered")
        self._report(known, Hop.SCRIPT, "fetched its boot script with GRUB: Secure Boot is on", address, GRUB)
        await self._refresh_authority(known)
        offer = await self._offer(known, address)
        if offer is None:
            return grub.local_disk_script(known.hostname)
        arguments = self._server_types.installer_arguments(known)
        if offer.live_only:
            return grub.live_script(hostname=known.hostname, base_url=offer.base_url, arguments=arguments)
        return grub.installer_script(
            hostname=known.hostname,
            base_url=offer.base_url,
            live=self._starts_live(known, offer.operation),
            arguments=arguments,
        )

    async def _refresh_authority(self, host: Host) -> None:
        """Check again whether this provd may act, if the host is about to boot anything but its local disk.

        provd may have just started. A machine that boots its disk anyway does not wait for the cluster.
        """
        if (
            self._app_state.offers_installer(host)
            or self._installer_access.live_task_of(host) is not None
            or self._tool_starter.find(host.id) is not None
        ):
            await self._app_state.authority.observe()

    async def _offer(self, host: Host, address: str) -> _Offer | None:
        """Record the script request, and return the installer or live system that the machine may boot.

        None means that it boots from its local disk.
        """
        if (live := self._installer_access.live_task_of(host)) is not None:
            self._live_script_fetched(host, address)
            return _Offer(live, self._installer_access.base_url(live), live_only=True)
        host = await self._script_fetched(host, address)
        if self._app_state.boots(host) is not Boots.INSTALLER:
            return None
        active = active_host(self._app_state, host.id)
        self._app_state.last_contact_at[host.id] = trio.current_time()
        await self._disks.restarted(active)
        operation = active.operation
        elsewhere = self._config.proxmox.installer_url
        return _Offer(operation, elsewhere or self._installer_access.base_url(operation), live_only=False)

    def _form(self, host: Host, operation: Operation, version: IpxeVersion | None) -> scripts.InitrdForm:
        """Choose how the iPXE script loads the installer: via the live system, or in a form iPXE supports."""
        if self._config.proxmox.installer_url:
            return (
                scripts.InitrdForm.SEPARATE
            )  # other web servers have only the three files of Proxmox's tool
        return scripts.InitrdForm.LIVE if self._starts_live(host, operation) else scripts.form_for(version)

    def _starts_live(self, host: Host, operation: Operation) -> bool:
        """Whether the installer is started through the live system, and not directly by the boot loader.

        After a live system got stuck, the boot loader downloads the ISO itself, which is logged. If that
        fails too, the live system is tried again. A hardware test is never skipped.
        """
        if self._config.proxmox.installer_url:
            return False
        if operation.test_minutes:
            return True
        if self._installer_access.boot_mode_of(operation) is not BootMode.LIVE:
            return False
        if self._installer_access.skips_live_system(host, operation):
            self._note_direct_boot(operation)
            return False
        return True

    def _note_direct_boot(self, operation: Operation) -> None:
        """Log a rate-limited warning that this boot skips the live system, which got stuck before."""
        if self._scripts.allows((operation.host_id, "direct boot")):
            self._app_state.note_soon(
                NewActivity(
                    event=Event.BOOT_DIRECT,
                    message="the live system did not reach the installer at its last attempt, so this boot "
                    "starts the installer directly. The live system may have no driver for the network card",
                    level=Level.WARNING,
                    host_id=operation.host_id,
                )
            )

    def _live_script_fetched(self, host: Host, address: str) -> None:
        """Log that the host fetched the boot script for the live system, at most once a minute."""
        if self._scripts.allows((host.id, "live system")):
            message = f"{address} fetched its boot script: live system"
            self._app_state.note_soon(
                NewActivity(event=Event.HOST_SCRIPT_FETCHED, message=message, host_id=host.id)
            )

    async def _script_fetched(self, host: Host, address: str) -> Host:
        """Record that the host fetched its boot script, and return the host in its resulting state.

        A state change is saved before the response. Other activity rows can be written later.
        """
        boots = self._app_state.boots(host)
        message = f"{address} fetched its boot script: {boots}"
        if boots is Boots.INSTALLER and advance(host.state, Fact.SCRIPT_FETCHED) is not host.state:
            return await self._app_state.change(
                lambda change: change.fact(host.id, Fact.SCRIPT_FETCHED, message)
            )
        if self._scripts.allows((host.id, host.state, host.armed_until, boots)):
            self._app_state.note_soon(
                NewActivity(event=Event.HOST_SCRIPT_FETCHED, message=message, host_id=host.id)
            )
        return host

    def _script_for_unknown_machine(self, mac: Mac, address: str, label: str, model: str) -> str:
        """Record an unregistered machine and return its iPXE menu, as far as `pxe.unknown` allows.

        Raises `MachineRefused` unless that setting is `menu`.
        """
        unknown = self._config.pxe.unknown
        if unknown is not Unknown.IGNORE:
            message = "requested an iPXE script"
            self._on_contact(
                BootContact(
                    mac=mac, hop=Hop.SCRIPT, message=message, address=address, label=label, model=model
                )
            )
        if unknown is not Unknown.MENU:
            raise MachineRefused(f"{mac} is not registered")
        return scripts.unknown_script(mac=mac, base_url=self._config.server.public_url)

    def hello(self, mac_text: str, address: str, about: str, model: str = "") -> str:
        """Record that an unregistered machine asks, from its boot menu, to be registered.

        Returns the iPXE script that confirms it. `about` is the machine's description of itself. Raises
        `MachineRefused` if the machine cannot have got the menu.
        """
        mac = parse_mac(mac_text)
        if (
            self._config.pxe.unknown is not Unknown.MENU
            or registered_host(self._app_state, [mac]) is not None
        ):
            raise MachineRefused(f"{mac} got no menu that could send this request")
        message = one_line(f"asks to be registered: {about}", LONGEST_HELLO)
        self._on_contact(BootContact(mac=mac, hop=Hop.SCRIPT, message=message, address=address, model=model))
        return scripts.listed_script(mac)

    def _report(self, host: Host, hop: Hop, message: str, address: str, loader: str = "") -> None:
        self._on_contact(BootContact(mac=host.mac, hop=hop, message=message, address=address, loader=loader))


def parse_mac(text: str) -> Mac:
    """Parse a MAC address that a machine has sent. Raises `MachineRefused` if it is not valid."""
    try:
        return Mac.parse(text)
    except Invalid as exc:
        raise MachineRefused(str(exc)) from exc

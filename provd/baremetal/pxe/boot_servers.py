"""Runs the boot servers (proxy DHCP and TFTP) and reports what machines do with them.

They run while the interface has its address. After a power failure, that may take longer than provd's start.
"""

import logging
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from ipaddress import IPv4Address, IPv4Interface, ip_address
from pathlib import Path

import trio
from attrs import Factory, define, evolve, field

from provd.baremetal.images.downloads import DownloadProgress
from provd.baremetal.images.installer_files import ISO, KERNEL, MERGED
from provd.baremetal.images.live_file import LIVE
from provd.baremetal.power.wake_on_lan import Lan
from provd.baremetal.pxe import interfaces
from provd.baremetal.pxe.capture import PacketRecorder
from provd.baremetal.pxe.database_policy import HostBootPolicy
from provd.baremetal.pxe.dhcp import server as dhcp_server
from provd.baremetal.pxe.dhcp.proxy import BootLocations, Ports
from provd.baremetal.pxe.dhcp.reservation import PortReservation
from provd.baremetal.pxe.dhcp.sockets import has_server, holder_of, is_exclusive
from provd.baremetal.pxe.grub.version import grub_problem
from provd.baremetal.pxe.ipxe.boot_files import BootFiles
from provd.baremetal.pxe.ipxe.loaders import Loaders, identify, load_loaders
from provd.baremetal.pxe.neighbours import Neighbours
from provd.baremetal.pxe.tftp import server as tftp_server
from provd.baremetal.pxe.tftp.transfer import Read, TransferOutcome
from provd.config.provisioning import Config, PxeSection, ServerSection
from provd.domain.activity import Event, NewActivity
from provd.domain.baremetal.boot_loaders import GRUB, SHIM
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import ConfigError, Conflict, NotFound, flatten_errors
from provd.domain.hosts import HostId, Mac
from provd.domain.text import wording
from provd.store.database import now
from provd.store.host_changes import AppState

log = logging.getLogger("provd.netboot")

TFTP_PORT = 69
RETRY_SECONDS = 10.0
"""Pause after a failed start, as when another program uses a port."""

WHOLE = frozenset({ISO, MERGED})
"""A machine that has downloaded one of these has everything the installer needs to start."""

NO_SHIM = "neither the default image nor a cluster node has shim and a network GRUB 2.12 or later"


@define(kw_only=True)
class NetworkBoot:
    """State shared by the boot servers and the web interface."""

    address: IPv4Interface | None
    """provd's current address on the provisioning LAN. None: it has none, or `pxe.enabled` is false."""
    trouble: str = ""
    """Why the boot servers do not run."""
    loaders: Loaders
    files: BootFiles
    neighbours: Neighbours
    recorder: PacketRecorder
    reservation: PortReservation = field(factory=lambda: PortReservation(None))
    dhcp_replies: Counter[str] = field(factory=Counter)
    """The number of DHCP replies by message type, since provd started."""
    tftp_transfers: Counter[str] = field(factory=Counter)
    """The number of TFTP transfers by outcome, since provd started."""
    tftp_bytes: Counter[str] = field(factory=Counter)
    """The bytes sent by TFTP, by outcome."""
    _configured: Loaders = field(init=False, default=Factory(lambda self: self.loaders, takes_self=True))
    """The loaders in `pxe.loader_dir`."""
    _image_problem: str = field(init=False, default=NO_SHIM)

    @property
    def shim_problem(self) -> str:
        """Why provd cannot boot machines with Secure Boot. Empty if it has shim and a usable GRUB."""
        return "" if self.loaders.has_shim else self._image_problem

    @property
    def shim_source(self) -> Path:
        """The directory from which shim is served."""
        return self.loaders.by_name[SHIM].path.parent

    def use_signed_loaders(self, directory: Path) -> None:
        """Serve shim and GRUB from the directory of an image if usable, else those in `loader_dir`."""
        signed = {}
        self._image_problem = NO_SHIM
        for name in (SHIM, GRUB):
            with suppress(OSError):
                path = directory / name
                content = path.read_bytes()
                if name == GRUB and (problem := grub_problem(content)):
                    self._image_problem = f"the image {directory.name} has {problem}"
                elif loader := identify(name, path, content):
                    signed[name] = loader
        self.loaders = self._configured
        if len(signed) == 2:
            self.loaders = evolve(self.loaders, by_name={**self.loaders.by_name, **signed})
        self.files.use(self.loaders)

    @property
    def lan(self) -> Lan | None:
        """provd's address and the broadcast address on the provisioning LAN. None without an address."""
        if self.address is None:
            return None
        return Lan(address=self.address.ip, broadcast=interfaces.broadcast_of(self.address))

    def base_url(self, server: ServerSection) -> str:
        """Return provd's URL for machines on the provisioning LAN."""
        return url_at(server, self.address.ip) if self.address is not None else server.public_url

    def mac_of(self, address: str) -> Mac | None:
        """Return the MAC that uses an IPv4 address, or None if it is unknown."""
        try:
            return self.neighbours.mac_of(IPv4Address(address))
        except ValueError:
            return None

    def other_sender(self, address: str, expected: Mac) -> Mac | None:
        """Return the MAC of the client at `address` if it is certainly not the NIC `expected`, else None.

        See `Neighbours.other_sender`.
        """
        try:
            return self.neighbours.other_sender(IPv4Address(address), expected)
        except ValueError:
            return None


def open_network_boot(config: Config) -> NetworkBoot:
    """Load the iPXE builds, find provd's address, and return the state that the boot servers share.

    Never fails: `Loaders.problems` and `NetworkBoot.trouble` tell what is missing.
    """
    pxe = config.pxe
    loaders = Loaders(directory=pxe.loader_dir, by_name={}, usual={})
    if pxe.enabled:
        loaders = read_loaders(pxe)
        for sentence in loaders.problems():
            log.warning("%s", sentence)
    return NetworkBoot(
        address=find_address(pxe)[0] if pxe.enabled else None,
        loaders=loaders,
        files=BootFiles(loaders),
        neighbours=Neighbours(),
        recorder=PacketRecorder(),
        reservation=PortReservation(config.paths.state_dir),
    )


def read_loaders(pxe: PxeSection) -> Loaders:
    """Read the configured boot loaders. If that fails, there are none, and `complaints` has the reason."""
    try:
        return load_loaders(pxe.loader_dir, pxe.loaders)
    except ConfigError as exc:
        return Loaders(directory=pxe.loader_dir, by_name={}, usual={}, complaints=(str(exc),))


def find_address(pxe: PxeSection) -> tuple[IPv4Interface | None, int, str]:
    """Return provd's address on the provisioning LAN, the index of its interface, and an empty text.

    If it has none, returns None, 0 and what is missing.
    """
    name, subnet = pxe.lan
    try:
        interface = interfaces.find(name)
        return interfaces.address_in(interface, subnet), interface.index, ""
    except (ConfigError, OSError) as exc:
        return None, 0, str(exc)


async def serve(
    config: Config,
    boot: NetworkBoot,
    boot_policy: HostBootPolicy,
    on_change: Callable[[], None] = lambda: None,
    *,
    task_status: trio.TaskStatus[None] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve DHCP and TFTP until cancelled, whenever the interface has an address in `pxe.subnet`.

    Reports `started` when the servers run, or `boot.trouble` tells why not. Calls `on_change` when that
    changes.
    """
    started = trio.Event()

    def report(trouble: str) -> None:
        if trouble != boot.trouble:
            if trouble:
                log.warning("PXE boot is waiting: %s", trouble)
            boot.trouble = trouble
            on_change()
        if not started.is_set():
            started.set()
            task_status.started()

    with interfaces.changes() as changed:
        while True:
            boot.address, index, missing = find_address(config.pxe)
            async with trio.open_nursery() as nursery:
                if boot.address is None:
                    report(missing)
                else:
                    nursery.start_soon(serve_at, boot.address, config, boot, boot_policy, report)
                while find_address(config.pxe) == (boot.address, index, missing):
                    await changed()
                nursery.cancel_scope.cancel(reason="the address changed")


async def serve_at(
    address: IPv4Interface,
    config: Config,
    boot: NetworkBoot,
    boot_policy: HostBootPolicy,
    report: Callable[[str], None],
) -> None:
    """Serve DHCP and TFTP on this address until cancelled. Tries again while a port is in use."""
    while True:
        released = boot.reservation.released.next()
        try:
            async with trio.open_nursery() as nursery:
                await nursery.start(open_servers, address.ip, config, boot, boot_policy)
                report("")
        except* (ConfigError, OSError) as group:
            report(str(flatten_errors(group)[0]))
        with trio.move_on_after(RETRY_SECONDS):
            await released.wait()


async def open_servers(
    address: IPv4Address,
    config: Config,
    boot: NetworkBoot,
    boot_policy: HostBootPolicy,
    *,
    task_status: trio.TaskStatus[None] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve DHCP and TFTP until cancelled. Raises `ConfigError` if a port cannot be opened."""
    server = config.server
    (interface, subnet) = config.pxe.lan
    base_url = url_at(server, address)
    directions = BootLocations(
        loader_for=lambda firmware, wanted: (
            loader.name if (loader := boot.loaders.pick(firmware.architecture, wanted)) else None
        ),
        loader_url=lambda ours, name: f"{url_at(server, ours)}/boot/{name}",
        script_url=lambda ours, mac: f"{url_at(server, ours)}/ipxe/{mac.text.replace(':', '-')}",
    )
    async with trio.open_nursery() as nursery:
        _, sharing = await nursery.start(
            partial(
                dhcp_server.serve,
                boot_policy,
                interface=interface,
                subnet=subnet,
                directions=directions,
                unknown=config.pxe.unknown,
                neighbours=boot.neighbours,
                recorder=boot.recorder,
                replies=boot.dhcp_replies,
                ports=Ports(),
                reservation=boot.reservation,
            )
        )
        try:
            await nursery.start(
                partial(
                    tftp_server.serve,
                    boot.files.at(base_url),
                    str(address),
                    port=TFTP_PORT,
                    on_read=partial(report_read, boot, boot_policy.on_contact, base_url),
                    on_packet=partial(record, boot),
                )
            )
        except OSError as exc:
            raise ConfigError(
                f"cannot open UDP port {TFTP_PORT} on {address} for TFTP: {exc.strerror}. Run `provd doctor`"
            ) from exc
        log.info("PXE boot on %s, address %s, UDP port 67 %s", interface, address, sharing.value)
        task_status.started()


async def forget_dhcp_server(boot: NetworkBoot, app_state: AppState, *, by: str) -> None:
    """Stop leaving the DHCP port free for another server, if provd does.

    Raises `Conflict` while a server still uses it exclusively, and `StoreError`.
    """
    if not boot.reservation.exists:
        return
    port = Ports().dhcp
    if has_server(port) and await is_exclusive(port):
        raise Conflict(
            f"UDP port {port} is still used exclusively by {holder_of(port)}. Remove that server first"
        )
    message = f"{by} said that the other DHCP server on this machine is gone"
    await app_state.change(
        lambda change: change.note(NewActivity(event=Event.SETTINGS_CHANGED, message=message))
    )
    await boot.reservation.release()


def url_at(server: ServerSection, address: IPv4Address) -> str:
    """Return provd's base URL on the LAN of `address`, or `public_url` if it does not listen there.

    Uses the address, because firmware may have no DNS server.
    """
    if ip_address(server.listen_host) in (address, IPv4Address(0), ip_address("::")):
        return f"http://{address}:{server.listen_port}"
    return server.public_url


def report_read(
    boot: NetworkBoot, on_contact: Callable[[BootContact], None], base_url: str, read: Read
) -> None:
    """Count a finished TFTP transfer, and report it as a boot step unless it was a size probe.

    OVMF asks for the size first, then aborts.
    """
    boot.tftp_transfers[read.outcome] += 1
    boot.tftp_bytes[read.outcome] += read.sent
    mac = boot.mac_of(read.peer)
    file = boot.files.find(read.name, base_url=base_url)
    if mac is None or file is None or read.outcome is TransferOutcome.PROBE:
        return
    if read.sent >= read.size:
        message = f"downloaded {read.name} by TFTP: {amount(read.sent, read.seconds)}"
        hop = file.hop
    else:
        message = f"failed to download {read.name} by TFTP ({read.sent} of {read.size} bytes): {read.reason}"
        hop = Hop.DISCOVER
    on_contact(BootContact(mac=mac, hop=hop, message=message, address=read.peer, loader=file.loader))


def record(boot: NetworkBoot, source: tuple[str, int], target: tuple[str, int], payload: bytes) -> None:
    """Add a TFTP datagram to the packet capture of the machine at the other end, if its MAC is known."""
    ours = str(boot.address.ip) if boot.address is not None else ""
    mac = boot.mac_of(target[0] if source[0] == ours else source[0])
    if mac is not None:
        boot.recorder.record(mac, source=source, target=target, payload=payload)


def report_download(
    app_state: AppState, on_contact: Callable[[BootContact], None], progress: DownloadProgress
) -> None:
    """Report a finished or interrupted download of an installer file as a boot step of its host."""
    try:
        mac = app_state.host(HostId(progress.host_id)).mac
    except NotFound:
        return
    if not progress.complete:
        percent = 100 * progress.sent // max(progress.total, 1)
        message = f"lost the connection at {percent}% of {progress.name}"
        hop = Hop.KERNEL
    elif progress.name == KERNEL:
        message = f"downloaded the installer kernel: {amount(progress.total)}"
        hop = Hop.KERNEL
    elif progress.name == LIVE:
        message = f"downloaded the live system: {amount(progress.total)}"
        hop = Hop.LIVE_SYSTEM
    elif progress.name in WHOLE:
        seconds = (now() - progress.since).total_seconds()
        message = f"downloaded {progress.name}: {amount(progress.total, seconds)}"
        hop = Hop.INITRD
    else:
        return
    on_contact(BootContact(mac=mac, hop=hop, message=message, address=progress.address))


def amount(size: int, seconds: float | None = None) -> str:
    """Format a size with optional duration and speed: `275 KiB in 0.4 s`, `1.7 GiB in 18 s (96 MiB/s)`."""
    text = wording.size(size)
    if not seconds:
        return text
    rate = f" ({size / seconds / (1 << 20):.3g} MiB/s)" if size >= 1 << 20 else ""
    return f"{text} in {seconds:.2g} s{rate}" if seconds < 10 else f"{text} in {seconds:.0f} s{rate}"

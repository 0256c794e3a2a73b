"""The doctor's checks and what each of them needs. runner.py runs them concurrently."""

import errno
import os
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from ipaddress import IPv4Address
from pathlib import Path

from attrs import frozen

from provd.admin.doctor import addresses, storage
from provd.admin.doctor import dhcp as dhcp_checks
from provd.admin.doctor import ports as port_checks
from provd.admin.doctor.clock import check_clock
from provd.admin.doctor.inventory import check_inventory
from provd.admin.doctor.ports import Port, Transport
from provd.admin.doctor.runner import DoctorProbe, run
from provd.baremetal.pxe import interfaces
from provd.baremetal.pxe.dhcp import probe
from provd.baremetal.pxe.dhcp.reservation import PortReservation
from provd.baremetal.pxe.ipxe.loaders import load_loaders
from provd.config.first_start import unconfirmed_network
from provd.config.provisioning import Config
from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.errors import ConfigError
from provd.system import clock
from provd.system.threads import lane

LISTENING = 4.5
"""Seconds to wait for DHCP offers.

Before its first one, dnsmasq checks for three seconds whether the address is in use.
"""
# Time limits in seconds for local checks, and for those that contact other machines.
BRIEF = 10.0
REMOTE = 20.0


DHCP = 67
BOOT_SERVER = 4011
TFTP = 69

NOT_USED = "Not used: pxe.enabled is false."


@frozen(kw_only=True)
class Environment:
    """The facts about this machine and provd's process that several checks need."""

    config: Config
    daemon: Collection[int]
    """The process IDs of the running provd, as far as they are visible."""
    pid: int
    """The process whose capabilities count: provd's, or else this one."""
    local: IPv4Address | None
    """provd's address on the provisioning network."""
    images: storage.Images | None


async def examine(
    config: Config,
    environ: Mapping[str, str],
    *,
    images: storage.Images | None = None,
    listening: float | None = LISTENING,
    in_daemon: bool = False,
    more: Sequence[DoctorProbe] = (),
) -> list[Check]:
    """Run all of the doctor's checks concurrently and return their results.

    It is safe to cancel, and takes `REMOTE` seconds at most. `images` lists the installer images, in this
    thread; without it they are not checked. `listening` is how many seconds to wait for replies to a DHCP
    test packet; with None, none is sent. `in_daemon` says that this process is provd itself. `more` are
    additional checks that need the daemon's parts.
    """
    environment = await in_thread(read_environment, config, images, in_daemon)
    credentials_dir = environ.get("CREDENTIALS_DIRECTORY")
    brief = partial(DoctorProbe, seconds=BRIEF)
    dhcp_seconds = BRIEF + (listening or 0)
    probes = [
        brief(name="interface", run=local(check_interface, config)),
        brief(name="ports", run=local(check_ports, environment)),
        brief(name="privileges", run=local(check_privileges, environment)),
        DoctorProbe(
            name=dhcp_checks.CHECK,
            seconds=dhcp_seconds,
            run=partial(check_dhcp_servers, environment, listening),
        ),
        brief(name="loaders", run=local(check_loaders, config)),
        brief(name="images", run=partial(check_images, environment)),
        brief(name="disk", run=partial(check_disk, environment)),
        DoctorProbe(name="server.public_url", seconds=REMOTE, run=partial(check_public_url, environment)),
        DoctorProbe(name="server.image_url", seconds=REMOTE, run=partial(check_image_url, environment)),
        DoctorProbe(name="cluster", seconds=REMOTE, run=partial(check_cluster, config)),
        DoctorProbe(name="inventory", seconds=REMOTE, run=partial(check_inventory, config, environ)),
        brief(name="clock", run=local(check_own_clock)),
        brief(
            name="credentials",
            run=local(
                storage.check_credentials,
                config.credentials,
                Path(credentials_dir) if credentials_dir else None,
            ),
        ),
        *more,
    ]
    return await run(probes)


def read_environment(config: Config, images: storage.Images | None, in_daemon: bool) -> Environment:
    """Gather what the checks share: provd's process IDs, found by its lock file, and its LAN address."""
    locked = port_checks.lock_holders(config.paths.state_dir / "provd.lock")
    daemon = {os.getpid()} if in_daemon else set(locked)
    return Environment(
        config=config,
        daemon=daemon,
        pid=min(daemon, default=os.getpid()),
        local=own_address(config),
        images=images,
    )


def own_address(config: Config) -> IPv4Address | None:
    """Return provd's address on the provisioning network, or None if it has none.

    `check_interface` reports that.
    """
    name = config.pxe.interface
    subnet = config.pxe.subnet
    if name is None or subnet is None:
        return None
    try:
        return interfaces.address_in(interfaces.find(name), subnet).ip
    except ConfigError:
        return None


async def in_thread[T](function: Callable[..., T], *arguments: object) -> T:
    """Call a blocking function in a thread and return its result.

    A disk that hangs blocks only that thread.
    """
    return await lane(function).run(partial(function, *arguments))


def local(
    function: Callable[..., Iterable[Check]], *arguments: object
) -> Callable[[], Awaitable[list[Check]]]:
    """Wrap a synchronous check in an async function that runs it in a thread and returns its results."""
    return partial(lane(function).run, lambda: list(function(*arguments)))


# --- this machine ---------------------------------------------------------------------------------


def check_own_clock() -> Iterable[Check]:
    """Check whether NTP synchronizes the clock of this machine."""
    return [check_clock()]


def check_interface(config: Config) -> Iterable[Check]:
    """Check that the network is confirmed and, if PXE boot is on, that its interface is up in the subnet."""
    name = config.pxe.interface
    subnet = config.pxe.subnet
    if not config.network_confirmed:
        return [unconfirmed_network("interface")]
    if not config.pxe.enabled or name is None or subnet is None:
        return [ok("interface", NOT_USED)]
    return port_checks.check_interface(name, subnet)


def check_ports(environment: Environment) -> Iterable[Check]:
    """Check that each port that provd needs is free or used by provd.

    The UDP ports count only with PXE boot.
    """
    listeners = listening(environment.config)
    if not environment.config.pxe.enabled:
        return [
            ok("ports", f"UDP ports {DHCP}, {BOOT_SERVER} and {TFTP} are not used: pxe.enabled is false."),
            *(port_checks.check_port(port, environment.daemon) for port in listeners),
        ]
    address = str(environment.local or "0.0.0.0")
    dhcp = Port(transport=Transport.UDP, address="0.0.0.0", number=DHCP, purpose="DHCP")
    others = [
        Port(transport=Transport.UDP, address=address, number=BOOT_SERVER, purpose="PXE boot server"),
        Port(transport=Transport.UDP, address=address, number=TFTP, purpose="TFTP"),
        *listeners,
    ]
    is_reserved = PortReservation(environment.config.paths.state_dir).exists
    return [
        port_checks.check_dhcp_port(dhcp, environment.daemon, environment.pid, is_reserved=is_reserved),
        *(port_checks.check_port(port, environment.daemon) for port in others),
    ]


def listening(config: Config) -> Sequence[Port]:
    """Return the TCP ports that provd is configured to listen on: HTTP, images and, if set, HTTPS."""
    purposes = {"server.listen": config.server.listen, "server.image_listen": config.server.image_listen}
    if config.https.listen is not None:
        purposes["https.listen"] = config.https.listen
    return [
        Port(
            transport=Transport.TCP,
            address=value.rpartition(":")[0].strip("[]"),
            number=int(value.rpartition(":")[2]),
            purpose=key,
        )
        for key, value in purposes.items()
    ]


def check_privileges(environment: Environment) -> Iterable[Check]:
    """Check that provd, or else this process, may bind the privileged ports that provd needs."""
    ports = {port.number for port in listening(environment.config)}
    if environment.config.pxe.enabled:
        ports |= {DHCP, TFTP, BOOT_SERVER}
    name = f"provd (pid {environment.pid})" if environment.daemon else f"this process (uid {os.geteuid()})"
    return [port_checks.check_privileges(environment.pid, name, ports)]


def check_loaders(config: Config) -> Iterable[Check]:
    """Check that the iPXE boot loaders are installed, if PXE boot is on."""
    check = "loaders"
    if not config.pxe.enabled:
        return [ok(check, NOT_USED)]
    advice = "Correct pxe.loader_dir and pxe.loaders. For missing default builds, run `provd setup` as root."
    try:
        loaders = load_loaders(config.pxe.loader_dir, config.pxe.loaders)
    except ConfigError as exc:
        return [blocked(check, f"{exc}.", advice=advice)]
    if not loaders.usual:
        return [blocked(check, f"No iPXE build in {config.pxe.loader_dir}.", advice=advice)]
    names = ", ".join(f"{loader.name} for {kind}" for kind, loader in loaders.usual.items())
    replace = "If a machine does not boot, put a build from ipxe.org into pxe.loader_dir, and restart provd."
    return [
        ok(check, f"Available: {names}."),
        *(warning(check, f"{problem}.", advice=replace) for problem in loaders.problems()),
    ]


async def check_images(environment: Environment) -> Iterable[Check]:
    """Check that the installer images are complete. The result is unknown without a list of the images."""
    if environment.images is None:
        return [
            unknown(
                "images",
                "Only the running provd knows the installer images.",
                advice="See the page Doctor on the dashboard.",
            )
        ]
    return await local(
        storage.check_images, list(environment.images()), environment.config.proxmox.installer_url
    )()


async def check_disk(environment: Environment) -> Iterable[Check]:
    """Check the free disk space for the state directory and the image directory."""
    paths = environment.config.paths
    known = list(environment.images()) if environment.images else []
    return await local(storage.check_disk, [paths.state_dir, paths.images_dir], known, paths.archives)()


# --- the network ----------------------------------------------------------------------------------


async def check_dhcp_servers(environment: Environment, seconds: float | None) -> Iterable[Check]:
    """Send a test DHCP DISCOVER on the PXE interface, and rate the replies that arrive within `seconds`.

    With None, the check is skipped.
    """
    pxe = environment.config.pxe
    if not pxe.enabled or pxe.interface is None or pxe.subnet is None:
        return [ok(dhcp_checks.CHECK, NOT_USED)]
    if seconds is None:
        return [unknown(dhcp_checks.CHECK, "Skipped: no test packet was sent.")]
    nics = await in_thread(interfaces.interfaces)
    interface = next((nic for nic in nics if nic.name == pxe.interface), None)
    if interface is None or not interface.up or environment.local is None:
        return [unknown(dhcp_checks.CHECK, f"{pxe.interface} cannot send a test packet.")]
    try:
        servers = await probe.ask(interface, seconds)
    except OSError as exc:
        return [probe_failed(exc)]
    own = {address.ip for nic in nics for address in nic.addresses}
    return dhcp_checks.check_replies(servers, own, pxe.subnet, interface.name)


def probe_failed(exc: OSError) -> Check:
    """Return an unknown result that explains why the DHCP test packet could not be sent, with advice."""
    sentence = f"The test packet could not be sent: {exc.strerror}."
    if exc.errno == errno.EADDRINUSE:
        port = Port(transport=Transport.UDP, address="0.0.0.0", number=probe.CLIENT, purpose="DHCP client")
        holders = ", ".join(map(str, port_checks.holders(port))) or "a process that this user cannot see"
        return unknown(
            dhcp_checks.CHECK,
            f"The test packet could not be sent: {port} is used exclusively by {holders}.",
            advice="Give the interface a static address and stop its DHCP client: provd's address must not "
            "change.",
        )
    if exc.errno in (errno.EACCES, errno.EPERM):
        advice = "Run the command as root, or use the page Doctor on the dashboard."
    else:
        advice = "Check the interface (`ip addr`) and the firewall (`nft list ruleset`)."
    return unknown(dhcp_checks.CHECK, sentence, advice=advice)


async def check_public_url(environment: Environment) -> Iterable[Check]:
    """Check that provd's health endpoint responds at `server.public_url`."""
    url = environment.config.server.public_url
    running = bool(environment.daemon)
    return await addresses.check_url(
        "server.public_url", url, environment.local, running=running, health=True
    )


async def check_image_url(environment: Environment) -> Iterable[Check]:
    """Check that a web server responds at `proxmox.installer_url` if set, else at `server.image_url`."""
    if environment.config.proxmox.installer_url:
        url = environment.config.proxmox.installer_url
        key = "proxmox.installer_url"
        return await addresses.check_url(key, url, environment.local, running=True, health=False)
    url = environment.config.server.image_url
    running = bool(environment.daemon)
    return await addresses.check_url(
        "server.image_url", url, environment.local, running=running, health=False
    )


async def check_cluster(config: Config) -> Iterable[Check]:
    """Check the certificate and the clock of the configured cluster node."""
    return await addresses.check_node(config.proxmox, clock.now())

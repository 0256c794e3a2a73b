"""The doctor's checks and what each of them needs. runner.py runs them concurrently."""

import errno
import os
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial
from ipaddress import IPv4Address
from pathlib import Path

from attrs import evolve, frozen

from provd.admin.doctor import addresses, storage
from provd.admin.doctor import dhcp as dhcp_checks
from provd.admin.doctor import ports as port_checks
from provd.admin.doctor.clock import check_clock
from provd.admin.doctor.inventory import check_inventory
from provd.admin.doctor.ports import Port, Transport
from provd.admin.doctor.runner import DoctorProbe, run
from provd.baremetal.pxe import interfaces
from provd.baremetal.pxe.boot_servers import find_address, read_loaders
from provd.baremetal.pxe.dhcp import probe
from provd.baremetal.pxe.dhcp.reservation import PortReservation
from provd.baremetal.pxe.ipxe.loaders import Loaders
from provd.config.first_start import unconfirmed_network
from provd.config.provisioning import Config, PxeSection
from provd.domain.checks import Check, Result, blocked, not_used, ok, unknown, warning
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

NAMES: Mapping[str, str] = {
    "Network": "interface",
    "iPXE": "loaders",
    "Image": "images",
    "Disk": "disk",
    "Clock": "clock",
    "Public URL": "server.public_url",
    "Cluster": "cluster",
    "Inventory": "inventory",
}
"""The doctor's name for each check that it shares with the readiness list."""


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


async def examine(
    config: Config,
    environ: Mapping[str, str],
    *,
    listening: float | None = LISTENING,
    daemon_probes: Sequence[DoctorProbe] | None = None,
) -> list[Check]:
    """Run the doctor's probes concurrently and return their results. Safe to cancel.

    `listening` is how many seconds to wait for replies to a DHCP test packet; with None, none is sent. The
    daemon passes `daemon_probes`, and takes the checks in `NAMES` from its readiness list.
    """
    in_daemon = daemon_probes is not None
    environment = await in_thread(read_environment, config, in_daemon)
    credentials_dir = environ.get("CREDENTIALS_DIRECTORY")
    brief = partial(DoctorProbe, seconds=BRIEF)
    remote = partial(DoctorProbe, seconds=REMOTE)
    offline_probes = [
        brief(name="interface", run=local(check_boot_setup, config)),
        brief(name="disk", run=local(check_own_machine, config)),
        remote(name="server.public_url", run=partial(check_public_url, environment)),
        remote(name="cluster", run=partial(addresses.check_node, config.proxmox, clock.now())),
    ]
    probes = [
        *(offline_probes if daemon_probes is None else daemon_probes),
        brief(name="interface", run=local(boot_warnings, config.pxe)),
        brief(name="disk", run=local(image_space_warning, config)),
        brief(name="ports", run=local(check_ports, environment)),
        brief(name="privileges", run=local(check_privileges, environment)),
        DoctorProbe(
            name=dhcp_checks.CHECK,
            seconds=BRIEF + (listening or 0),
            run=partial(check_dhcp_servers, environment, listening),
        ),
        remote(name="server.image_url", run=partial(check_image_url, environment)),
        remote(name="inventory", run=partial(check_inventory, config, environ)),
        brief(
            name="credentials",
            run=local(
                storage.check_credentials,
                config.credentials,
                Path(credentials_dir) if credentials_dir else None,
            ),
        ),
    ]
    return with_doctor_names(await run(probes))


def with_doctor_names(checks: Iterable[Check]) -> list[Check]:
    """Return the checks under the names that the doctor shows."""
    return [evolve(check, name=NAMES.get(check.name, check.name)) for check in checks]


def read_environment(config: Config, in_daemon: bool) -> Environment:
    """Gather what the checks share: provd's process IDs, found by its lock file, and its LAN address."""
    locked = port_checks.lock_holders(config.paths.state_dir / "provd.lock")
    daemon = {os.getpid()} if in_daemon else set(locked)
    return Environment(
        config=config,
        daemon=daemon,
        pid=min(daemon, default=os.getpid()),
        local=own_address(config),
    )


def own_address(config: Config) -> IPv4Address | None:
    """Return provd's address on the provisioning network, or None if it has none.

    `check_interface` reports that.
    """
    address = find_address(config.pxe)[0] if config.pxe.interface and config.pxe.subnet else None
    return address.ip if address is not None else None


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


def check_boot_setup(config: Config) -> Iterator[Check]:
    """Check the PXE interface and the boot loaders without the daemon, which alone knows the images."""
    pxe = config.pxe
    yield port_checks.check_interface(pxe) if config.network_confirmed else unconfirmed_network("Network")
    yield check_loaders(pxe, read_loaders(pxe))
    advice = "See the page Doctor on the dashboard."
    yield unknown("Image", "Only the running provd knows the installer images.", advice=advice)


def check_own_machine(config: Config) -> Iterable[Check]:
    """Check the disk and the clock of this machine without the daemon."""
    return [storage.check_disk(config.paths.state_dir, config.paths.archives), check_clock()]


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


def check_loaders(pxe: PxeSection, loaders: Loaders) -> Check:
    """Check the iPXE boot loaders: blocked if one is missing, a warning if other builds replace bad ones."""
    if not pxe.enabled:
        return not_used("iPXE", "pxe.enabled is false.")
    if missing := loaders.missing():
        sentence = f"{'. '.join([*loaders.complaints, *missing])}."
        return blocked("iPXE", sentence, advice="Correct this and restart provd.")
    if loaders.complaints:
        return warning("iPXE", f"{'. '.join(loaders.complaints)}.", advice="Other builds are used instead.")
    return ok("iPXE", f"Available for {', '.join(sorted(loaders.usual))}.")


def boot_warnings(pxe: PxeSection) -> Iterator[Check]:
    """Yield warnings about what often works, but can explain a failed PXE boot: netmask and old iPXE."""
    if not pxe.enabled:
        return
    name, subnet = pxe.lan
    address, _, _ = find_address(pxe)
    if address is not None and address.network != subnet:
        advice = f"If the network is {address.network}, set pxe.subnet to it."
        yield warning("Network", f"{name} has {address}, but pxe.subnet is {subnet}.", advice=advice)
    advice = "If a machine does not boot, put a build from ipxe.org into pxe.loader_dir, and restart provd."
    for problem in read_loaders(pxe).old_build_warnings():
        yield warning("iPXE", f"{problem}.", advice=advice)


def image_space_warning(config: Config) -> Iterable[Check]:
    """Return a warning if another installer image would not fit, and otherwise nothing."""
    check = storage.check_disk(config.paths.images_dir, config.paths.archives, storage.USUAL_IMAGE)
    return [] if check.result is Result.OK else [check]


# --- the network ----------------------------------------------------------------------------------


async def check_dhcp_servers(environment: Environment, seconds: float | None) -> Iterable[Check]:
    """Send a test DHCP DISCOVER on the PXE interface, and rate the replies that arrive within `seconds`.

    With None, the check is skipped.
    """
    pxe = environment.config.pxe
    if not pxe.enabled or pxe.interface is None or pxe.subnet is None:
        return [not_used(dhcp_checks.CHECK, "pxe.enabled is false.")]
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

"""The doctor's checks and what each of them needs. runner.py runs them concurrently."""

import errno
import os
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping, Sequence
from functools import partial
from ipaddress import IPv4Address
from pathlib import Path
from typing import TypeVar

from attrs import frozen

from provd.admin.doctor import addresses, storage
from provd.admin.doctor import dhcp as dhcp_checks
from provd.admin.doctor import ports as port_checks
from provd.admin.doctor.clock import check_clock
from provd.admin.doctor.ports import Port, Transport
from provd.admin.doctor.runner import Probe, run
from provd.baremetal.pxe import interfaces
from provd.baremetal.pxe.dhcp import probe
from provd.baremetal.pxe.ipxe.loaders import load_loaders
from provd.config.first_start import unconfirmed_network
from provd.config.provisioning import Config
from provd.domain.checks import Check, blocked, ok, unknown, warning
from provd.domain.errors import ConfigError
from provd.system import clock
from provd.system.threads import lane

T = TypeVar("T")

LISTENING = 4.5
"""Seconds: before its first offer, dnsmasq checks for three seconds whether the address is in use."""
BRIEF, REMOTE = 10.0, 20.0
"""Time limits in seconds for local checks, and for those that contact other machines."""

DHCP, BOOT_SERVER, TFTP = 67, 4011, 69

NOT_USED = "Not used: pxe.enabled is false."


@frozen(kw_only=True)
class Environment:
    """What several checks need."""

    config: Config
    daemon: Collection[int]
    """The visible processes of provd."""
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
    more: Sequence[Probe] = (),
) -> list[Check]:
    """Run all checks. Safe to cancel; takes `REMOTE` seconds at most.

    `images` lists the installer images, in this thread; without it they are not checked.
    `listening` is how many seconds to wait for answers to a test packet; None: send none.
    `in_daemon`: this process is provd itself. `more` needs its parts.
    """
    environment = await in_thread(read_environment, config, images, in_daemon)
    credentials_dir = environ.get("CREDENTIALS_DIRECTORY")
    here, wired = partial(Probe, seconds=BRIEF), BRIEF + (listening or 0)
    probes = [
        here(name="interface", run=local(check_interface, config)),
        here(name="ports", run=local(check_ports, environment)),
        here(name="privileges", run=local(check_privileges, environment)),
        Probe(name=dhcp_checks.CHECK, seconds=wired, run=partial(check_wire, environment, listening)),
        here(name="loaders", run=local(check_loaders, config)),
        here(name="images", run=partial(check_images, environment)),
        here(name="disk", run=partial(check_disk, environment)),
        Probe(name="server.public_url", seconds=REMOTE, run=partial(check_public_url, environment)),
        Probe(name="server.image_url", seconds=REMOTE, run=partial(check_image_url, environment)),
        Probe(name="cluster", seconds=REMOTE, run=partial(check_cluster, config)),
        here(name="clock", run=local(check_own_clock)),
        here(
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
    """provd's address on the provisioning network; None if there is none, which `check_interface` reports."""
    name, subnet = config.pxe.interface, config.pxe.subnet
    if name is None or subnet is None:
        return None
    try:
        return interfaces.address_in(interfaces.find(name), subnet).ip
    except ConfigError:
        return None


async def in_thread(look: Callable[..., T], *arguments: object) -> T:
    """A disk that hangs blocks the thread, not the doctor."""
    return await lane(look).run(partial(look, *arguments))


def local(look: Callable[..., Iterable[Check]], *arguments: object) -> Callable[[], Awaitable[list[Check]]]:
    """Run a synchronous check in a thread."""
    return partial(lane(look).run, lambda: list(look(*arguments)))


# --- this machine ---------------------------------------------------------------------------------


def check_own_clock() -> Iterable[Check]:
    return [check_clock()]


def check_interface(config: Config) -> Iterable[Check]:
    name, subnet = config.pxe.interface, config.pxe.subnet
    if not config.network_confirmed:
        return [unconfirmed_network("interface")]
    if not config.pxe.enabled or name is None or subnet is None:
        return [ok("interface", NOT_USED)]
    return port_checks.check_interface(name, subnet)


def check_ports(environment: Environment) -> Iterable[Check]:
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
    return [
        port_checks.check_dhcp_port(dhcp, environment.daemon, environment.pid),
        *(port_checks.check_port(port, environment.daemon) for port in others),
    ]


def listening(config: Config) -> Sequence[Port]:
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
    ports = {port.number for port in listening(environment.config)}
    if environment.config.pxe.enabled:
        ports |= {DHCP, TFTP, BOOT_SERVER}
    name = f"provd (pid {environment.pid})" if environment.daemon else f"this process (uid {os.geteuid()})"
    return [port_checks.check_privileges(environment.pid, name, ports)]


def check_loaders(config: Config) -> Iterable[Check]:
    check = "loaders"
    if not config.pxe.enabled:
        return [ok(check, NOT_USED)]
    advice = "Run `apt install ipxe`, or correct pxe.loader_dir and pxe.loaders."
    try:
        loaders = load_loaders(config.pxe.loader_dir, config.pxe.loaders)
    except ConfigError as exc:
        return [blocked(check, f"{exc}.", advice=advice)]
    if not loaders.usual:
        return [blocked(check, f"No iPXE build in {config.pxe.loader_dir}.", advice=advice)]
    names = ", ".join(f"{loader.name} for {kind}" for kind, loader in loaders.usual.items())
    return [
        ok(check, f"Available: {names}."),
        *(warning(check, f"{each}.", advice=advice) for each in loaders.problems()),
    ]


async def check_images(environment: Environment) -> Iterable[Check]:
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
    paths = environment.config.paths
    known = list(environment.images()) if environment.images else []
    return await local(storage.check_disk, [paths.state_dir, paths.images_dir], known)()


# --- the network ----------------------------------------------------------------------------------


async def check_wire(environment: Environment, seconds: float | None) -> Iterable[Check]:
    pxe = environment.config.pxe
    if not pxe.enabled or pxe.interface is None or pxe.subnet is None:
        return [ok(dhcp_checks.CHECK, NOT_USED)]
    if seconds is None:
        return [unknown(dhcp_checks.CHECK, "Skipped: no test packet was sent.")]
    everything = await in_thread(interfaces.interfaces)
    interface = next((each for each in everything if each.name == pxe.interface), None)
    if interface is None or not interface.up or environment.local is None:
        return [unknown(dhcp_checks.CHECK, f"{pxe.interface} cannot send a test packet.")]
    try:
        servers = await probe.ask(interface, seconds)
    except OSError as exc:
        return [probe_failed(exc)]
    own = {address.ip for each in everything for address in each.addresses}
    return dhcp_checks.judge(servers, own, pxe.subnet, interface.name)


def probe_failed(exc: OSError) -> Check:
    """Why no test packet could be sent."""
    sentence = f"The test packet could not be sent: {exc.strerror}."
    if exc.errno == errno.EADDRINUSE:
        port = Port(transport=Transport.UDP, address="0.0.0.0", number=probe.CLIENT, purpose="DHCP client")
        found = ", ".join(map(str, port_checks.holders(port))) or "a process that this user cannot see"
        return unknown(
            dhcp_checks.CHECK,
            f"The test packet could not be sent: {port} is used exclusively by {found}.",
            advice="Give the interface a static address and stop its DHCP client: provd's address must not "
            "change.",
        )
    if exc.errno in (errno.EACCES, errno.EPERM):
        advice = "Run the command as root, or use the page Doctor on the dashboard."
    else:
        advice = "Check the interface (`ip addr`) and the firewall (`nft list ruleset`)."
    return unknown(dhcp_checks.CHECK, sentence, advice=advice)


async def check_public_url(environment: Environment) -> Iterable[Check]:
    url = environment.config.server.public_url
    running = bool(environment.daemon)
    return await addresses.check_url(
        "server.public_url", url, environment.local, running=running, health=True
    )


async def check_image_url(environment: Environment) -> Iterable[Check]:
    if environment.config.proxmox.installer_url:
        url, key = environment.config.proxmox.installer_url, "proxmox.installer_url"
        return await addresses.check_url(key, url, environment.local, running=True, health=False)
    url, running = environment.config.server.image_url, bool(environment.daemon)
    return await addresses.check_url(
        "server.image_url", url, environment.local, running=running, health=False
    )


async def check_cluster(config: Config) -> Iterable[Check]:
    return await addresses.check_node(config.proxmox, clock.now())

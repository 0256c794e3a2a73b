"""Checks this machine: its network interface, its ports and which processes use them, and its privileges."""

import errno
import socket
from collections.abc import Collection, Iterator, Sequence
from enum import StrEnum
from pathlib import Path

import psutil
from attrs import evolve, frozen

from provd.baremetal.pxe.dhcp.reservation import ABSENT, ADVICE
from provd.baremetal.pxe.dhcp.sockets import bound_addresses
from provd.baremetal.pxe.interfaces import address_in, find
from provd.config.provisioning import PxeSection
from provd.domain.checks import Check, Result, blocked, not_used, ok, warning
from provd.domain.errors import ConfigError
from provd.system.installation import how_to_grant, in_docker

# The bit numbers of these capabilities, from capabilities(7).
CAP_NET_BIND_SERVICE = 10
CAP_NET_RAW = 13

PRIVILEGED_PORTS = 1024


class Transport(StrEnum):
    UDP = "udp"
    TCP = "tcp"


@frozen(kw_only=True)
class Port:
    """A port that provd listens on."""

    transport: Transport
    address: str
    number: int
    purpose: str

    def __str__(self) -> str:
        return f"{self.transport.upper()} port {self.number} ({self.purpose})"


@frozen(kw_only=True)
class PortOwner:
    """A process that has a socket on a port."""

    name: str
    pid: int | None
    """The process ID, or None if this user cannot see it."""

    def __str__(self) -> str:
        return f"{self.name} (pid {self.pid})" if self.pid else self.name


# --- interface ------------------------------------------------------------------------------------


def check_interface(pxe: PxeSection, trouble: str = "") -> Check:
    """Check that the PXE interface is up with an address in its subnet.

    `trouble` is why the running provd does not serve PXE boot.
    """
    if not pxe.enabled:
        return not_used("Network", "pxe.enabled is false.")
    name, subnet = pxe.lan
    try:
        interface = find(name)
        address = address_in(interface, subnet)
    except (ConfigError, OSError) as exc:
        advice = "Correct pxe.interface or pxe.subnet, or give the interface an address."
        return blocked("Network", f"{exc}.", advice=advice)
    if not interface.up:
        advice = f"Check its cable, or run `ip link set {name} up`."
        return blocked("Network", f"{name} is down or has no carrier.", advice=advice)
    if trouble:
        return blocked("Network", f"PXE boot is off: {trouble}.", advice="provd keeps trying.")
    return ok("Network", f"PXE boot in {subnet} uses {address.ip} on {name}.")


# --- ports ----------------------------------------------------------------------------------------


def check_port(port: Port, daemon: Collection[int]) -> Check:
    """Check that the port is free or used by provd, by trying to bind it.

    `daemon` are provd's process IDs.
    """
    outcome = bind(port)
    if outcome is None:
        return ok("ports", f"{port} is free.")
    if outcome == errno.EADDRNOTAVAIL:
        sentence = f"{port}: this machine has no address {port.address}."
        return blocked("ports", sentence, advice="Correct it in provisioning.yaml.")
    return check_holders(port, holders(port), daemon, certain=outcome == errno.EADDRINUSE)


def check_dhcp_port(port: Port, daemon: Collection[int], pid: int, *, is_reserved: bool) -> Check:
    """Check that provd can receive DHCP on the port: alone, shared with a DHCP server, or on a raw socket.

    `daemon` are provd's process IDs, and `pid` is the process whose capabilities count. A free port is not
    bound, because a DHCP server may be starting. See provd/baremetal/pxe/dhcp/sockets.py.
    """
    addresses = bound_addresses(port.number)
    if is_reserved and not addresses:
        if has_capability(pid, CAP_NET_RAW):
            return ok("ports", f"{port} is left to another DHCP server; provd listens on a raw socket.")
        return blocked("ports", f"{ABSENT}.", advice=ADVICE)
    if not addresses:
        return ok("ports", f"{port} is free.")
    check = check_port(port, daemon)
    if check.result is not Result.BLOCKED:
        return check
    others = ", ".join(map(str, holders(port)))
    if bind(evolve(port, address="255.255.255.255"), share=True) is None:
        return ok("ports", f"{port} is shared with {others}, which also receives relayed requests.")
    if has_capability(pid, CAP_NET_RAW):
        return ok("ports", f"{port} is used exclusively by {others}; provd listens on a raw socket.")
    advice = "Let it share the port (dnsmasq: bind-interfaces)"
    if not in_docker():  # The image's Python can only get the capability that its file names.
        advice += f", or give provd CAP_NET_RAW: {how_to_grant('CAP_NET_RAW')}"
    return blocked("ports", f"{port} is used exclusively by {others}.", advice=f"{advice}.")


def check_holders(port: Port, found: Sequence[PortOwner], daemon: Collection[int], *, certain: bool) -> Check:
    """Rate a port that failed to bind by the processes `found` on it: provd, another program, or unknown.

    `certain` says that the port is in use. Otherwise this user was not allowed to try it.
    """
    if any(holder.pid in daemon for holder in found):
        return ok("ports", f"provd listens on {port}.")
    advice = f"Run as root: ss -lnp --{port.transport} 'sport = :{port.number}'"
    if not found and certain:
        return warning("ports", f"{port} is in use by an unknown process.", advice=advice)
    if not found:
        return ok("ports", f"{port} is free, as far as this user can see.")
    others = ", ".join(map(str, found))
    if not certain or any(holder.pid is None for holder in found):
        return warning("ports", f"{port} is used by {others}, which may be provd itself.", advice=advice)
    advice = "Stop that program, or let it use another port: provd cannot share this one."
    return blocked("ports", f"{port} is used by {others}.", advice=advice)


def bind(port: Port, *, share: bool = False) -> int | None:
    """Bind the port as provd would, and close it again. Returns the errno, or None.

    Only the kernel knows whether two programs on one port collide: the other may be bound to another
    interface (libvirt's dnsmasq on virbr0).
    """
    kind = socket.SOCK_DGRAM if port.transport is Transport.UDP else socket.SOCK_STREAM
    with socket.socket(socket.AF_INET6 if ":" in port.address else socket.AF_INET, kind) as sock:
        try:
            # For TCP: ignore old connections in TIME_WAIT.
            if share or port.transport is Transport.TCP:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            if share:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
            sock.bind((port.address, port.number))
            if port.transport is Transport.TCP:
                sock.listen(1)
        except OSError as exc:
            return exc.errno
    return None


def holders(port: Port) -> Sequence[PortOwner]:
    """Return the processes with a socket on that port and address, on any interface."""
    addresses = {"0.0.0.0", "::", port.address}
    pids = [
        pid
        for address, number, pid in sockets(port.transport)
        if number == port.number and (address in addresses or port.address in ("0.0.0.0", "::"))
    ]
    return [PortOwner(name=name_of(pid), pid=pid) for pid in dict.fromkeys(pids)]


def sockets(transport: Transport) -> Iterator[tuple[str, int, int | None]]:
    """Yield the address, port and process ID of each listening socket."""
    for connection in psutil.net_connections(transport):
        if connection.laddr and connection.status in (psutil.CONN_LISTEN, psutil.CONN_NONE):
            yield connection.laddr.ip, connection.laddr.port, connection.pid


def name_of(pid: int | None) -> str:
    """Return the name of the process, or a description if it is invisible (None) or has ended."""
    if pid is None:
        return "a process that this user cannot see"
    try:
        return psutil.Process(pid).name()
    except psutil.Error:
        return "a process that has ended"


def lock_holders(lock: Path) -> Collection[int]:
    """Return the IDs of the processes with an flock(2) on the file. For the lock of the state directory, that
    is provd.

    The result is empty if the file or /proc/locks cannot be read.
    """
    try:
        inode = lock.stat().st_ino
        lines = Path("/proc/locks").read_text().splitlines()
    except OSError:
        return frozenset()
    # "1: FLOCK  ADVISORY  WRITE 4711 fe:00:1234 0 EOF". Btrfs has several numbers for one device, so
    # only the inode is compared.
    rows = [line.split() for line in lines]
    return frozenset(
        int(row[4])
        for row in rows
        if len(row) > 5 and row[1] == "FLOCK" and row[5].rpartition(":")[2] == str(inode)
    )


# --- privileges -----------------------------------------------------------------------------------


def check_privileges(pid: int, name: str, ports: Collection[int]) -> Check:
    """Check that the process `pid` may listen on the privileged ones of `ports`.

    The message calls it `name`.
    """
    low = sorted(port for port in ports if port < first_unprivileged_port())
    wanted = ", ".join(map(str, low))
    check = "privileges"
    if not low:
        return ok(check, f"{name} needs none for its ports.")
    if has_capability(pid, CAP_NET_BIND_SERVICE):
        return ok(check, f"{name} may listen on ports {wanted}.")
    return blocked(
        check,
        f"{name} may not listen on ports {wanted}: it lacks CAP_NET_BIND_SERVICE.",
        advice=f"As a service: {how_to_grant('CAP_NET_BIND_SERVICE')}. "
        f"Otherwise run it as root, or `sysctl net.ipv4.ip_unprivileged_port_start={low[0]}`.",
    )


def has_capability(pid: int, capability: int) -> bool:
    """Whether the process has the effective capability. Raises `OSError` if it has ended."""
    status = Path(f"/proc/{pid}/status").read_text().splitlines()
    effective = next((line.split()[1] for line in status if line.startswith("CapEff:")), "0")
    return bool(int(effective, 16) >> capability & 1)


def first_unprivileged_port() -> int:
    """Return the first port needing no capability (ip(7)), or 1024 if the kernel does not say."""
    try:
        return int(Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").read_text())
    except OSError:
        return PRIVILEGED_PORTS

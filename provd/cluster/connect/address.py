"""Resolves the node address that an operator has entered, and reads its certificate. No secret is sent."""

import socket
from ipaddress import ip_address
from urllib.parse import urlsplit

import trio

from provd.config.fields import machine_address
from provd.domain.errors import ClusterFailed, Invalid
from provd.domain.hosts import IPAddress
from provd.proxmox.api.client import CertificateChanged, check_certificate

SECONDS = 15.0
NO_CERTIFICATE = "00" * 32
"""A fingerprint that no certificate has, so that the mismatch reveals the real one."""


def parse_address(text: str, port: int) -> str:
    """Return the host name or IP address in `text`, which can be the URL of the web interface.

    Raises `Invalid` if it is malformed, or names a port other than `port`.
    """
    text = text.strip()
    try:
        return str(ip_address(text))
    except ValueError:
        pass
    try:
        url = urlsplit(text if "//" in text else f"//{text}")
        name = url.hostname or ""
        given = url.port
        is_valid = bool(name.encode("idna")) and name.isprintable() and " " not in name
        if name.replace(".", "").isdecimal():  # The resolver would take 192.168.1 for 192.168.0.1.
            ip_address(name)
    except ValueError:
        is_valid = False
    if not is_valid:
        raise Invalid("enter the IP address or the name of a cluster node, like 192.168.1.11", "address")
    if given not in (None, port):
        raise Invalid(f"provd reaches Proxmox VE on port {port} (proxmox.api_port), not {given}", "address")
    return name


async def resolve(text: str, port: int) -> IPAddress:
    """Resolve a host name, IP address or URL to an IP address, and prefer IPv4. Raises `Invalid`."""
    name = parse_address(text, port)
    try:
        with trio.fail_after(SECONDS):
            found = await trio.socket.getaddrinfo(name, port, type=socket.SOCK_STREAM)
        socket_address = min(found, key=lambda info: info[0] != socket.AF_INET)[4]
        return machine_address(str(socket_address[0]))
    except (OSError, UnicodeError, trio.TooSlowError) as exc:
        raise Invalid(f"provd cannot resolve the name {name[:80]}: enter its IP address", "address") from exc
    except Invalid as exc:
        raise Invalid(str(exc), "address") from exc


async def read_fingerprint(address: IPAddress, port: int) -> str:
    """Return the SHA-256 fingerprint of the TLS certificate at this address.

    Raises `Invalid` if none is served.
    """
    problem = f"{address} did not respond within {SECONDS:.0f} s"
    with trio.move_on_after(SECONDS):
        try:
            await check_certificate(str(address), port, NO_CERTIFICATE)
        except CertificateChanged as exc:
            return exc.actual
        except ClusterFailed as exc:
            problem = str(exc)
    raise Invalid(f"{problem}. Check the address, and that Proxmox VE runs there", "address")

"""Checks the URLs that machines use to reach provd, and the configured cluster node.

A test from this machine is a hint, not a proof: other machines may be behind another firewall.
"""

import json
from collections.abc import Iterator, Sequence
from datetime import datetime
from ipaddress import IPv4Address, ip_address
from urllib.parse import urlsplit

import trio
from attrs import evolve

from provd.cluster.monitor import check_fingerprint
from provd.config.provisioning import ProxmoxSection
from provd.domain.checks import Check, Result, blocked, not_used, ok, unknown, warning
from provd.domain.errors import ClusterFailed
from provd.domain.hosts import CLOCK_WRONG
from provd.domain.text.wording import duration
from provd.proxmox.api.client import read_clock
from provd.system.http.http_client import HTTPError, InvalidURL, describe_failure, open_client

HEALTH = "/healthz"

# Nodes refuse tickets from more than five minutes in the future (PVE::Ticket).
# The clock differences, in seconds, above which the check blocks and warns.
TOO_FAR_OFF = CLOCK_WRONG.total_seconds()
NOTICEABLY_OFF = 30.0


async def check_url(
    key: str, url: str, local: IPv4Address | None, *, running: bool, health: bool
) -> Sequence[Check]:
    """Check that machines can reach `url`, the value of the setting `key`: resolve it and request it.

    `local` is the address on their network to connect from. With `health`, provd must reply, not just any web
    server. `running` says that a server is known to listen; otherwise no response is an unknown result.
    The result comes last, after the warnings about the form of the URL.
    """
    parts = urlsplit(url)
    host = parts.hostname or ""
    port = parts.port or {"http": 80, "https": 443}[parts.scheme]
    if is_loopback_url(url):
        return [loopback_check(key, url, host)]
    try:
        resolved = await trio.socket.getaddrinfo(host, port, type=trio.socket.SOCK_STREAM)
    except OSError as exc:
        sentence = f"The name {host} in {key} cannot be resolved: {exc.strerror}."
        advice = f"Correct the name in the DNS server of the LAN, or use an IP address in {key}."
        return [blocked(key, sentence, advice=advice)]
    addresses = list(dict.fromkeys(str(entry[4][0]) for entry in resolved))
    if all(map(is_loopback, addresses)):
        return [loopback_check(key, url, f"{host} ({', '.join(addresses)})")]
    checks = list(url_warnings(key, url, host, addresses))
    try:
        stream = await trio.open_tcp_stream(host, port, local_address=str(local) if local else None)
        await stream.aclose()
        async with open_client() as client:
            answer = await client.get(url.rstrip("/") + HEALTH)
    except (OSError, HTTPError, InvalidURL) as exc:
        origin = f" from {local}" if local else ""
        if not running:
            sentence = f"{url} does not respond, and provd does not seem to be running."
            return [*checks, unknown(key, sentence, advice="Start provd, or run this check as root.")]
        return [
            *checks,
            blocked(
                key,
                f"{url} is unreachable{origin}: {describe_failure(exc)}.",
                advice=f"Compare {key} with the address that provd listens on, and check the firewall (`nft "
                f"list ruleset`): machines need access to TCP port {port}.",
            ),
        ]
    if health and not is_provd(answer.status_code, answer.content):
        sentence = f"{url} is served by another program than provd (status {answer.status_code})."
        return [*checks, blocked(key, sentence, advice=f"Correct {key}, or the proxy in front of provd.")]
    return [*checks, ok(key, f"{url} responds.")]


def url_warnings(key: str, url: str, host: str, addresses: Sequence[str]) -> Iterator[Check]:
    """Yield a warning if the URL uses a DNS name, and one if it uses https. Firmware can fail at both."""
    if not is_ip_address(host):
        yield warning(
            key,
            f"{key} uses the name {host} ({', '.join(addresses)}). Firmware can only resolve it if the DNS "
            "server from DHCP knows it.",
            advice=f"Use an IP address in {key} to avoid DNS.",
        )
    if url.startswith("https:"):
        yield warning(
            key,
            f"{key} uses https, but iPXE and most firmware trust few certificate authorities, and no private "
            "ones.",
            advice=f"Use http in {key} on the provisioning LAN, unless your iPXE build includes your CA.",
        )


def loopback_check(key: str, url: str, host: str) -> Check:
    """Return the blocked check for a URL setting that points to the local machine."""
    sentence = (
        f"{key} is {url}. Hosts cannot reach provd there, because {host} always means the local machine."
    )
    return blocked(key, sentence, advice=f"Set {key} to this machine's address on the LAN.")


def is_loopback_url(url: str) -> bool:
    """Whether the URL only works on provd's own machine."""
    host = urlsplit(url).hostname or ""
    return host == "localhost" or (is_ip_address(host) and is_loopback(host))


def is_ip_address(host: str) -> bool:
    try:
        ip_address(host)
    except ValueError:
        return False
    return True


def is_loopback(address: str) -> bool:
    """Whether the IP address is a loopback or unspecified address. An IPv6 zone is ignored."""
    parsed = ip_address(address.partition("%")[0])
    return parsed.is_loopback or parsed.is_unspecified


def is_provd(status: int, body: bytes) -> bool:
    """Whether an HTTP status and body look like the reply of provd's health endpoint."""
    try:
        return status in (200, 503) and json.loads(body[:1000])["status"] in set(Result)
    except ValueError, LookupError, TypeError:
        return False


# --- the cluster ----------------------------------------------------------------------------------


async def check_node(section: ProxmoxSection, now: datetime) -> Sequence[Check]:
    """Check that the configured node serves the expected certificate, and compare its clock with `now`."""
    if section.existing_node is None:
        return [not_used("cluster", "proxmox.existing_node is not set.")]
    node = str(section.existing_node)
    check = evolve(await check_fingerprint(section), name="cluster")
    if check.blocks:
        return [check]
    try:
        theirs = await read_clock(node, section.api_port, section.join_fingerprint)
    except ClusterFailed as exc:
        return [check, unknown("clock", f"provd could not read the clock of {node}: {exc}.")]
    return [check, check_clock_difference((now - theirs).total_seconds(), node)]


def check_clock_difference(ahead: float, node: str) -> Check:
    """Rate the clock difference to `node` as OK, warning or blocked.

    `ahead` is how many seconds this machine is ahead; it is negative if this machine is behind.
    """
    sentence = (
        f"The clock of this machine is {duration(abs(ahead))} {'ahead of' if ahead > 0 else 'behind'} {node}."
    )
    advice = (
        "Synchronize both: run `timedatectl set-ntp true` here and `systemctl restart chrony` on the node. "
        "A container has the clock of the machine that runs it."
    )
    if abs(ahead) > TOO_FAR_OFF:
        return blocked("clock", sentence, advice=advice)
    if abs(ahead) > NOTICEABLY_OFF:
        return warning("clock", sentence, advice=advice)
    return ok("clock", f"The clocks of this machine and {node} agree.")

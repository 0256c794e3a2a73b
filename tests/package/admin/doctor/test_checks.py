"""The checks of each doctor check, and their independence."""

import errno
import json
import os
import socket
import ssl
import subprocess
import sys
from collections.abc import AsyncIterator, Iterable, Iterator, Sequence
from contextlib import asynccontextmanager
from datetime import UTC, datetime, timedelta
from functools import partial
from ipaddress import IPv4Address, IPv4Network, ip_address
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import psutil
import pytest
import trio
from attrs import evolve
from trio.testing import MockClock

from deploy.lab.homelab import free_port
from package.baremetal.pxe.dhcp.probe_lab import (
    NIC,
    PROVD,
    ROGUE,
    ROUTER,
    Lan,
    inside,
    listens,
    needs_lan,
    open_lan,
)
from provd.admin.doctor import addresses, clock, dhcp, storage
from provd.admin.doctor import checks as doctor_checks
from provd.admin.doctor import ports as port_checks
from provd.admin.doctor.ports import Port, PortOwner, Transport
from provd.admin.doctor.runner import DoctorProbe, run
from provd.baremetal.pxe.dhcp.probe import DhcpOffer, DhcpServer
from provd.config.provisioning import CredentialsSection, ProxmoxSection, PxeSection
from provd.domain.baremetal.architectures import FIRMWARES
from provd.domain.checks import Check, Result, blocked, healthy, ok, warning
from provd.domain.text.secrets import Secret
from support.namespaces import Namespace

OURS = IPv4Address("192.168.1.10")
SUBNET = IPv4Network("192.168.1.0/24")


def results(checks: Iterable[Check]) -> list[Result]:
    return [finding.result for finding in checks]


def only(checks: Iterable[Check], result: Result) -> Check:
    """The only finding of that kind."""
    (found,) = [finding for finding in checks if finding.result is result]
    return found


# --- how checks are run ---------------------------------------------------------------------------


async def test_a_failing_check_does_not_affect_others(autojump_clock: MockClock) -> None:
    """Whether it raises or hangs. The results stay in order."""

    async def stumble() -> list[Check]:
        raise KeyError("boom")

    async def hang() -> list[Check]:
        await trio.sleep_forever()
        raise AssertionError

    async def fine() -> list[Check]:
        return [ok("fine", "all is well")]

    probes = [DoctorProbe(name=look.__name__, seconds=5, run=look) for look in (stumble, hang, fine)]
    found = await run(probes)
    assert [(check.name, check.result) for check in found] == [
        ("stumble", Result.UNKNOWN),
        ("hang", Result.UNKNOWN),
        ("fine", Result.OK),
    ]
    assert "boom" in found[0].message
    assert trio.current_time() == pytest.approx(5)


def test_only_a_blocked_check_is_unhealthy() -> None:
    """Warnings and unknown results do not count."""
    assert healthy([ok("a", "b"), warning("c", "d")])
    assert not healthy([ok("a", "b"), blocked("c", "d")])


# --- the wire -------------------------------------------------------------------------------------

PLAIN = DhcpOffer(
    asked=FIRMWARES[7],
    server=IPv4Address("192.168.1.1"),
    address=IPv4Address("192.168.1.77"),
    vendor_class="",
    vendor_options=b"",
    next_server=IPv4Address("192.168.1.1"),
    server_name="",
    boot_file="",
)
PROXY = evolve(PLAIN, address=None, vendor_class="PXEClient", next_server=None)


def judged(*servers: tuple[str, Sequence[DhcpOffer]]) -> list[Check]:
    seen = [
        DhcpServer(source=IPv4Address(source), mac="aa:bb:cc:dd:ee:ff", offers=offers)
        for source, offers in servers
    ]
    return list(dhcp.check_replies(seen, [OURS], SUBNET, "eth0"))


def test_a_plain_dhcp_server_is_ok() -> None:
    """It assigns addresses and has no boot options. `siaddr` alone does not matter."""
    assert results(judged(("192.168.1.1", [PLAIN]))) == [Result.OK]


def test_a_missing_dhcp_server_is_a_problem() -> None:
    """Without an address no machine can boot from the network."""
    assert only(judged(), Result.BLOCKED).name == "DHCP"


def test_warns_about_another_proxy() -> None:
    """With its address and MAC. A proxy on this machine is provd."""
    theirs = judged(("192.168.1.1", [PLAIN]), ("192.168.1.66", [evolve(PROXY, boot_file="fog.efi")]))
    found = only(theirs, Result.BLOCKED)
    for word in ("192.168.1.66", "aa:bb:cc:dd:ee:ff", "fog.efi"):
        assert word in found.message
    ours = judged(("192.168.1.1", [PLAIN]), (str(OURS), [PROXY]))
    assert results(ours) == [Result.OK, Result.OK]


def test_a_stray_option_60_is_a_problem_for_uefi() -> None:
    """UEFI takes the DHCP server for a boot server. With option 43 it is one."""
    stray = evolve(PLAIN, vendor_class="PXEClient")
    assert "option 60" in only(judged(("192.168.1.1", [stray])), Result.BLOCKED).message
    real = evolve(stray, vendor_options=b"\x06\x01\x08\xff")
    assert Result.BLOCKED not in results(judged(("192.168.1.1", [real])))


@pytest.mark.parametrize(
    ("stray", "words"),
    [
        ({"boot_file": "old.efi", "next_server": IPv4Address("192.168.1.5")}, "old.efi on 192.168.1.5"),
        ({"boot_file": "http://192.168.1.5/x.efi"}, "http://192.168.1.5/x.efi"),
        ({"boot_file": "http://[", "next_server": OURS}, "http://["),
        ({"boot_file": "x", "next_server": None, "server_name": "nas"}, "x on nas"),
        ({"server_name": "192.168.1.5"}, "option 66"),
    ],
)
def test_warns_about_another_boot_file(stray: dict[str, Any], words: str) -> None:
    """Some firmware prefers options 66 and 67 to a proxy."""
    assert words in only(judged(("192.168.1.1", [evolve(PLAIN, **stray)])), Result.WARNING).message


@pytest.mark.parametrize(
    "fallback",
    [
        {"boot_file": "snponly.efi", "next_server": OURS},
        {"boot_file": "snponly.efi", "next_server": None, "server_name": str(OURS)},
        {"boot_file": f"http://{OURS}:8080/x.efi"},
    ],
)
def test_accepts_a_router_that_refers_to_provd(fallback: dict[str, Any]) -> None:
    """As with the router settings on the Doctor page."""
    found = judged(("192.168.1.1", [evolve(PLAIN, **fallback)]))
    assert results(found) == [Result.OK, Result.OK]
    assert "snponly.efi" in found[1].evidence or "x.efi" in found[1].evidence


def test_warns_about_two_dhcp_servers_and_a_wrong_subnet() -> None:
    """With all addresses."""
    found = judged(
        ("192.168.1.1", [PLAIN]), ("192.168.1.2", [evolve(PLAIN, address=IPv4Address("10.0.0.9"))])
    )
    warnings = [check.message for check in found if check.result is Result.WARNING]
    assert any("10.0.0.9" in warning for warning in warnings)
    assert any("2 DHCP servers" in warning and "192.168.1.2" in warning for warning in warnings)


# --- this machine ---------------------------------------------------------------------------------


@pytest.mark.parametrize("transport", Transport)
def test_ports_in_use(transport: Transport) -> None:
    """Another program is reported with its pid. provd itself is fine."""
    port = Port(transport=transport, address="127.0.0.1", number=free_port(), purpose="a test")
    assert port_checks.check_port(port, ()).result is Result.OK
    kind = socket.SOCK_DGRAM if transport is Transport.UDP else socket.SOCK_STREAM
    with socket.socket(socket.AF_INET, kind) as sock:
        sock.bind(("127.0.0.1", port.number))
        if transport is Transport.TCP:
            sock.listen()
        taken = port_checks.check_port(port, ())
        assert taken.result is Result.BLOCKED
        assert f"{psutil.Process().name()} (pid {os.getpid()})" in taken.message
        own = port_checks.check_port(port, [os.getpid()])
        assert own.result is Result.OK
    assert port_checks.check_port(port, ()).result is Result.OK


def test_warns_about_an_address_of_another_machine() -> None:
    """provd cannot listen on it."""
    port = Port(transport=Transport.TCP, address="203.0.113.7", number=free_port(), purpose="a test")
    finding = port_checks.check_port(port, ())
    assert finding.result == Result.BLOCKED
    assert "203.0.113.7" in finding.message


def test_a_port_used_by_an_unknown_process() -> None:
    """Without root, provd's own process can be invisible, so this is not an error."""
    port = Port(transport=Transport.UDP, address="0.0.0.0", number=67, purpose="DHCP")
    hidden = [PortOwner(name="a process that this user may not see", pid=None)]
    assert port_checks.check_holders(port, hidden, (), certain=True).result is Result.WARNING
    assert (
        port_checks.check_holders(port, [PortOwner(name="dnsmasq", pid=7)], (), certain=False).result
        is Result.WARNING
    )
    assert port_checks.check_holders(port, [], (), certain=False).result is Result.OK


def test_finds_provd_by_its_lock(tmp_path: Path) -> None:
    """The process that locks the state directory, while it runs."""
    lock = tmp_path / "provd.lock"
    assert port_checks.lock_holders(lock) == frozenset()
    code = "import fcntl,sys;f=open(sys.argv[1],'w');fcntl.flock(f,fcntl.LOCK_EX);print(flush=True);input()"
    with subprocess.Popen(
        [sys.executable, "-c", code, str(lock)], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as holder:
        assert holder.stdout is not None
        holder.stdout.readline()
        assert port_checks.lock_holders(lock) == {holder.pid}
        holder.communicate(b"\n")
    assert port_checks.lock_holders(lock) == frozenset()


def test_checks_the_capabilities_of_the_process() -> None:
    """Low ports need CAP_NET_BIND_SERVICE. The advice has the two lines for the unit file."""
    assert port_checks.check_privileges(os.getpid(), "it", [4011, 8080]).result is Result.OK
    with subprocess.Popen(
        ["/bin/cat"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, **without_privileges()
    ) as process:
        finding = port_checks.check_privileges(process.pid, "it", [67, 69])
        process.communicate(b"\n")
    if port_checks.first_unprivileged_port() > 69:
        assert finding.result is Result.BLOCKED
        assert "67, 69" in finding.message
        assert "AmbientCapabilities=CAP_NET_BIND_SERVICE" in finding.advice


def without_privileges() -> dict[str, Any]:
    return {"user": 65534} if os.geteuid() == 0 else {}


def test_a_missing_interface_or_a_wrong_subnet_is_a_problem(tmp_path: Path) -> None:
    """With the available ones, and advice."""

    def pxe(name: str, subnet: str) -> PxeSection:
        return PxeSection(interface=name, subnet=IPv4Network(subnet), loader_dir=tmp_path)

    missing = only([port_checks.check_interface(pxe("nope0", str(SUBNET)))], Result.BLOCKED)
    assert "nope0" in missing.message
    assert "pxe.interface" in missing.advice
    elsewhere = only([port_checks.check_interface(pxe("lo", "203.0.113.0/24"))], Result.BLOCKED)
    assert "203.0.113.0/24" in elsewhere.message
    assert port_checks.check_interface(pxe("lo", "127.0.0.0/8")).result is Result.OK
    assert list(doctor_checks.boot_warnings(pxe("lo", "127.0.0.0/8"))) == []
    assert only(doctor_checks.boot_warnings(pxe("lo", "127.0.0.0/16")), Result.WARNING)


@pytest.mark.parametrize(
    ("status", "result"),
    [(0, Result.OK), (clock.STA_UNSYNC, Result.WARNING), (PermissionError(), Result.UNKNOWN)],
)
def test_time_synchronization(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, status: object, result: Result
) -> None:
    """The kernel knows it, unless a container forbids the question. systemd-timesyncd leaves a file."""
    monkeypatch.setattr(clock, "TIMESYNCD", tmp_path / "synchronized")
    monkeypatch.setattr(clock, "status", Mock(side_effect=[status]))
    assert clock.check_clock().result is result
    (tmp_path / "synchronized").touch()
    assert clock.check_clock().result is Result.OK


# --- files ----------------------------------------------------------------------------------------


def test_warns_about_low_disk_space(tmp_path: Path) -> None:
    """For a missing directory, the parent counts."""
    check = partial(storage.check_disk, tmp_path / "state" / "images", tmp_path / "archives.db")
    free = psutil.disk_usage(str(tmp_path)).free
    if free > storage.USUAL_IMAGE:
        assert check(storage.USUAL_IMAGE).result is Result.OK
    assert check(free * 2).result is Result.WARNING


def test_checks_the_disk_of_a_directory_that_it_cannot_see(tmp_path: Path) -> None:
    """As an ordinary user. Root can see all, so the test uses a name that is too long."""
    assert (
        f"under {tmp_path}." in storage.check_disk(tmp_path / ("x" * 300), tmp_path / "archives.db").message
    )


def test_a_readable_password_file_is_a_problem(tmp_path: Path) -> None:
    """The finding does not show the password."""
    file = tmp_path / "password"
    file.write_text("s3cret-of-ours\n")
    file.chmod(0o600)
    section = CredentialsSection(root_password_hash=Secret("x"), cluster_password_file=file)
    good = list(storage.check_credentials(section, None))
    assert results(good) == [Result.OK]
    file.chmod(0o644)
    bad = list(storage.check_credentials(section, None))
    assert str(file) in only(bad, Result.BLOCKED).message
    assert not any("s3cret" in check.message + check.advice for check in [*good, *bad])


# --- addresses and the cluster --------------------------------------------------------------------


@pytest.mark.parametrize(
    "url", ["http://127.0.0.1:8080", "http://localhost:1", "http://0.0.0.0:80", "http://[::1]:8080"]
)
async def test_a_loopback_public_url_is_a_problem(url: str) -> None:
    """Even though it works on this machine."""
    found = await addresses.check_url("server.public_url", url, None, running=True, health=True)
    assert results(found) == [Result.BLOCKED]


async def test_an_unresolvable_public_url_is_a_problem() -> None:
    """With the name (RFC 6761: `.invalid` never resolves)."""
    found = await addresses.check_url(
        "server.public_url", "http://x.invalid:80", None, running=True, health=True
    )
    assert "x.invalid" in only(found, Result.BLOCKED).message


def test_warns_about_names_and_https_in_the_public_url() -> None:
    """They work in browsers, but often not in firmware."""
    names = list(addresses.url_warnings("k", "https://provd.lan", "provd.lan", ["192.168.1.10"]))
    assert results(names) == [Result.WARNING, Result.WARNING]
    assert list(addresses.url_warnings("k", "http://192.168.1.10", "192.168.1.10", ["192.168.1.10"])) == []


@pytest.mark.parametrize(
    ("seconds", "result"),
    [(0, Result.OK), (-29, Result.OK), (31, Result.WARNING), (-299, Result.WARNING), (301, Result.BLOCKED)],
)
def test_warns_about_clock_differences(seconds: float, result: Result) -> None:
    """In both directions."""
    assert addresses.check_clock_difference(seconds, "10.0.0.5").result is result


async def test_compares_time_and_certificate_with_a_node(tmp_path: Path) -> None:
    """A valid fingerprint and a wrong clock; a wrong fingerprint; an unreachable node."""
    from deploy.lab.cluster.node import certificates, served_certificate

    certificates.create_authority(tmp_path)
    certificates.issue_foreign_leaf(tmp_path, "pve1", "127.0.0.1")
    node = tmp_path / "nodes" / "pve1"
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(node / "pveproxy-ssl.pem", node / "pveproxy-ssl.key")
    pin = served_certificate.fingerprint_of(ssl.PEM_cert_to_DER_cert((node / "pveproxy-ssl.pem").read_text()))
    now = datetime(2026, 3, 1, 12, 0, tzinfo=UTC)
    async with cluster_node(context, now) as port:
        section = ProxmoxSection(existing_node=ip_address("127.0.0.1"), join_fingerprint=pin, api_port=port)
        assert results(await addresses.check_node(section, now)) == [Result.OK, Result.OK]
        late = await addresses.check_node(section, now + timedelta(minutes=10))
        assert "10 min ahead" in only(late, Result.BLOCKED).message
        wrong = await addresses.check_node(evolve(section, join_fingerprint=":".join(["AA"] * 32)), now)
        assert "join_fingerprint" in only(wrong, Result.BLOCKED).advice
    nobody = await addresses.check_node(evolve(section, api_port=free_port()), now)
    assert only(nobody, Result.BLOCKED).name == "cluster"


@asynccontextmanager
async def cluster_node(context: ssl.SSLContext, now: datetime) -> AsyncIterator[int]:
    """A web server with that certificate and that time."""
    date = now.strftime("%a, %d %b %Y %H:%M:%S GMT").encode()

    async def answer(stream: trio.SSLStream[trio.SocketStream]) -> None:
        try:
            await stream.receive_some()
            await stream.send_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nDate: " + date + b"\r\n\r\n")
            await stream.receive_some()
        except trio.BrokenResourceError:
            pass

    async with trio.open_nursery() as nursery:
        serve = partial(trio.serve_ssl_over_tcp, answer, 0, context, host="127.0.0.1")
        (listener,) = await nursery.start(serve)
        yield listener.transport_listener.socket.getsockname()[1]
        nursery.cancel_scope.cancel()


def test_reports_why_the_dhcp_probe_failed() -> None:
    """A missing capability and a missing interface have different advice."""
    assert "root" in doctor_checks.probe_failed(OSError(errno.EACCES, "Permission denied")).advice
    assert "nft" in doctor_checks.probe_failed(OSError(errno.ENETDOWN, "Network is down")).advice


# --- all of it, in a LAN --------------------------------------------------------------------------

CONFIG = """
server: {{public_url: "http://{url}:8080", listen: "0.0.0.0:8080", image_listen: "0.0.0.0:8081"}}
pxe: {{interface: {nic}, subnet: 10.77.0.0/24, loader_dir: {folder}}}
proxmox: {{existing_node: 10.77.0.1, join_fingerprint: "{pin}"}}
credentials: {{root_password_hash: "$6$salt${hash}"}}
paths: {{state_dir: {folder}}}
"""

STAND_IN = """
import fcntl, http.server, sys
lock = open(sys.argv[1] + "/provd.lock", "w")
fcntl.flock(lock, fcntl.LOCK_EX)
class Answer(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"status":"ok"}')
http.server.HTTPServer(("0.0.0.0", 8080), Answer).serve_forever()
"""
"""What a check can see of a running provd: its lock, its port, its answer."""


@pytest.fixture
def lan(tmp_path: Path) -> Iterator[Lan]:
    with open_lan(tmp_path) as lan:
        yield lan


def doctor(
    lan: Lan, namespace: Namespace, *, url: str = PROVD, options: Sequence[str] = ()
) -> tuple[int, list[Check]]:
    """The exit code and checks of `provd doctor` in that namespace."""
    file = lan.folder / "provisioning.yaml"
    text = CONFIG.format(url=url, nic=NIC, folder=lan.folder, pin=":".join(["AA"] * 32), hash="x" * 86)
    file.write_text(text)
    provd = (sys.executable, "-m", "provd", "--config", str(file))
    command = (*provd, "doctor", "-o", "json", "--listen", "1", *options)
    answer = inside(namespace, *command)
    assert answer.stdout, answer.stderr
    return answer.returncode, [
        Check(check["name"], Result(check["result"]), check["message"], check["evidence"], check["advice"])
        for check in json.loads(answer.stdout)["checks"]
    ]


def of(checks: Iterable[Check], check: str) -> list[Check]:
    return [finding for finding in checks if finding.name == check]


@needs_lan
def test_finds_another_proxy_a_boot_option_and_a_port_in_use(lan: Lan) -> None:
    """In one run, with their addresses."""
    router = lan.add(ROUTER)
    rogue = lan.add(ROGUE)
    here = lan.add(PROVD)
    lan.dnsmasq(
        router,
        "dhcp-range=10.77.0.100,10.77.0.200,1h",
        "dhcp-option-force=60,PXEClient",
        "dhcp-boot=stray.efi,,10.77.0.9",
    )
    lan.dnsmasq(rogue, "dhcp-range=10.77.0.0,proxy", "pxe-service=X86-64_EFI,rogue,rogue.efi")
    lan.dnsmasq(here, "dhcp-range=10.77.0.210,10.77.0.220,1h", "enable-tftp", f"tftp-root={lan.folder}")
    code, checks = doctor(lan, here)
    assert code == 3
    told = {finding.message: finding.result for finding in of(checks, "DHCP")}
    assert any(ROGUE in what and "proxy" in what and of_ is Result.BLOCKED for what, of_ in told.items())
    assert any(ROUTER in what and "option 60" in what and of_ is Result.BLOCKED for what, of_ in told.items())
    assert any("stray.efi on 10.77.0.9" in what and of_ is Result.WARNING for what, of_ in told.items())
    assert any("2 DHCP servers" in what for what in told)
    ports = {finding.message: finding.result for finding in of(checks, "ports")}
    assert any("67" in what and "dnsmasq" in what for what in ports)
    assert any("69" in what and "dnsmasq" in what and of_ is Result.BLOCKED for what, of_ in ports.items())


@needs_lan
def test_without_a_dhcp_server_and_a_running_provd(lan: Lan) -> None:
    """Only the missing DHCP server is a problem."""
    code, checks = doctor(lan, lan.add(PROVD))
    assert code == 3
    assert only(of(checks, "DHCP"), Result.BLOCKED)
    assert results(of(checks, "server.public_url")) == [Result.UNKNOWN]
    assert results(of(checks, "interface")) == [Result.OK]


@needs_lan
def test_reaches_a_running_provd_from_the_lan_address(lan: Lan) -> None:
    """It uses its own ports. A public_url that leads elsewhere is a problem."""
    router = lan.add(ROUTER)
    here = lan.add(PROVD)
    lan.dnsmasq(router, "dhcp-range=10.77.0.100,10.77.0.200,1h")
    lan.start(
        here, sys.executable, "-c", STAND_IN, str(lan.folder), ready=lambda pid: listens(pid, "tcp", 8080)
    )
    _, checks = doctor(lan, here)
    assert results(of(checks, "server.public_url")) == [Result.OK]
    assert results(of(checks, "DHCP")) == [Result.OK]
    assert Result.OK in [check.result for check in of(checks, "ports") if "TCP port 8080" in check.message]
    assert only(of(checks, "server.image_url"), Result.BLOCKED)
    _, elsewhere = doctor(lan, here, url=ROUTER, options=["--no-probe"])
    assert only(of(elsewhere, "server.public_url"), Result.BLOCKED)
    assert results(of(elsewhere, "DHCP")) == [Result.UNKNOWN]


@needs_lan
def test_reports_a_dhcp_client_that_uses_port_68_exclusively(lan: Lan) -> None:
    """The probe cannot send packets then."""
    here = lan.add(PROVD)
    hold = "import signal, socket; s = socket.socket(2, 2); s.bind(('0.0.0.0', 68)); signal.pause()"
    lan.start(here, sys.executable, "-c", hold, ready=lambda pid: listens(pid, "udp", 68))
    _, checks = doctor(lan, here)
    finding = only(of(checks, "DHCP"), Result.UNKNOWN)
    assert "port 68" in finding.message
    assert "python" in finding.message

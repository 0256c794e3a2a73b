"""How contacts with the boot servers are reported, and which base URL machines get."""

import errno
import os
import socket
from collections.abc import Callable
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from pathlib import Path

import pytest
import trio
from attrs import evolve

from package.baremetal.pxe.policies import policy_of
from provd.baremetal.images.downloads import DownloadProgress
from provd.baremetal.pxe import boot_servers
from provd.baremetal.pxe.boot_servers import NetworkBoot, amount, url_at
from provd.baremetal.pxe.capture import PacketRecorder
from provd.baremetal.pxe.ipxe.boot_files import BootFiles
from provd.baremetal.pxe.ipxe.loaders import Loader, Loaders
from provd.baremetal.pxe.neighbours import Neighbours
from provd.baremetal.pxe.tftp.transfer import Read, TransferOutcome
from provd.config.provisioning import PxeSection, ServerSection
from provd.domain.baremetal.architectures import Architecture
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import HostId, HostOptions, Mac, OperationId
from provd.store import hosts
from provd.store.change_signal import ChangeSignal
from provd.store.database import now, open_store
from provd.store.host_changes import AppState
from support.example_config import example_config
from support.namespaces import bridge, namespaces, needs_namespaces, plug
from support.timeouts import TIMEOUT

MAC = Mac("02:00:00:00:00:01")
PEER = "192.0.2.77"
BASE = "http://192.0.2.2:8080"


@pytest.fixture
def boot(tmp_path: Path) -> NetworkBoot:
    path = tmp_path / "snponly.efi"
    path.write_bytes(b"x" * 2048)
    loader = Loader(
        name=path.name,
        path=path,
        architecture=Architecture.X64,
        version=None,
        signed=False,
    )
    loaders = Loaders(directory=Path(), by_name={loader.name: loader}, usual={Architecture.X64: loader})
    neighbours = Neighbours()
    neighbours.on_contact(IPv4Address(PEER), MAC)
    return NetworkBoot(
        address=IPv4Interface("192.0.2.2/24"),
        loaders=loaders,
        files=BootFiles(loaders),
        neighbours=neighbours,
        recorder=PacketRecorder(),
    )


def read(boot: NetworkBoot, **changes: object) -> list[BootContact]:
    """The contacts reported for a TFTP transfer."""
    whole = Read(
        peer=PEER,
        name="snponly.efi",
        sent=2048,
        size=2048,
        seconds=0.5,
        outcome=TransferOutcome.DONE,
        reason="",
        retransmissions=0,
    )
    told: list[BootContact] = []
    boot_servers.report_read(boot, told.append, BASE, evolve(whole, **changes))
    return told


def test_reports_a_finished_tftp_download(boot: NetworkBoot) -> None:
    """With MAC, size and duration. A download of autoexec.ipxe means that iPXE runs."""
    assert read(boot) == [
        BootContact(
            mac=MAC,
            hop=Hop.LOADER,
            loader="snponly.efi",
            message="downloaded snponly.efi by TFTP: 2 KiB in 0.5 s",
            address=PEER,
        )
    ]
    assert read(boot, name="autoexec.ipxe")[0].hop is Hop.IPXE


def test_does_not_report_size_probes_and_unknown_clients(boot: NetworkBoot) -> None:
    """OVMF asks for the size before it downloads. Unknown clients and unknown files are skipped."""
    assert read(boot, outcome=TransferOutcome.PROBE, sent=0) == []
    assert read(boot, peer="192.0.2.78") == []
    assert read(boot, name="no-such-file", outcome=TransferOutcome.ABORTED, sent=0) == []


def test_reports_a_failed_tftp_download(boot: NetworkBoot) -> None:
    """The machine stays at the DHCP step."""
    (told,) = read(boot, sent=1024, outcome=TransferOutcome.GAVE_UP, reason="it fell silent")
    assert told.hop is Hop.DISCOVER
    assert told.message == "failed to download snponly.efi by TFTP (1024 of 2048 bytes): it fell silent"


async def test_reports_downloads_of_installer_files(tmp_path: Path) -> None:
    """The kernel and the ISO are reported when complete; an interrupted download with its progress."""
    with open_store(tmp_path / "provd.db") as store:
        app_state = AppState(store, ChangeSignal())
        host = await app_state.change(
            lambda change: hosts.register(change.db, "nuc1", MAC, "nuc", HostOptions(), change.at)
        )
        told: list[BootContact] = []

        def tell(name: str, sent: int, host_id: HostId = host.id) -> BootContact | None:
            told.clear()
            progress = DownloadProgress(
                host_id=host_id,
                operation_id=OperationId(1),
                name=name,
                address=PEER,
                sent=sent,
                total=1000,
                rate=0,
                since=now(),
                complete=sent == 1000,
            )
            boot_servers.report_download(app_state, told.append, progress)
            return told[0] if told else None

        kernel = tell("vmlinuz", 1000)
        image = tell("installer.img", 1000)
        cut = tell("proxmox.iso", 430)
        assert kernel is not None
        assert kernel.mac == MAC
        assert kernel.hop == Hop.KERNEL
        assert image is not None
        assert image.hop is Hop.INITRD
        assert cut is not None
        assert cut.hop == Hop.KERNEL
        assert cut.message == "lost the connection at 43% of proxmox.iso"
        assert tell("initrd.img", 1000) is None
        assert tell("vmlinuz", 1000, HostId(99)) is None


@pytest.mark.parametrize(
    ("listen", "expected"),
    [
        ("0.0.0.0:8080", "http://192.0.2.2:8080"),
        ("[::]:80", "http://192.0.2.2:80"),
        ("192.0.2.2:8080", "http://192.0.2.2:8080"),
        ("127.0.0.1:8080", "https://provd.example"),
    ],
)
def test_base_url_for_machines(listen: str, expected: str) -> None:
    """The LAN address if the daemon listens there, else the public URL (reverse proxy)."""
    server = ServerSection(public_url="https://provd.example", listen=listen)
    assert url_at(server, IPv4Address("192.0.2.2")) == expected


@pytest.mark.parametrize(
    ("size", "seconds", "text"),
    [
        (900, None, "900 bytes"),
        (280_000, 0.14, "273 KiB in 0.14 s"),
        (1_048_576, None, "1 MiB"),
        (1_800_000_000, 18.0, "1.68 GiB in 18 s (95.4 MiB/s)"),
        (1_072_000_000, None, "1022 MiB"),
    ],
)
def test_formats_sizes_with_three_digits(size: int, seconds: float | None, text: str) -> None:
    """Digits before the decimal point are never dropped."""
    assert amount(size, seconds) == text


def is_served(address: str) -> bool:
    """Whether TFTP has its port on this address."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.bind((address, boot_servers.TFTP_PORT))
        except OSError as exc:
            return exc.errno == errno.EADDRINUSE
    return False


@needs_namespaces
async def test_follows_the_address(tmp_path: Path) -> None:
    """It may come late, change, and vanish: after a power failure, provd starts before the router."""
    config = example_config(tmp_path)
    pxe = PxeSection(interface="eth0", subnet=IPv4Network("192.0.2.0/24"), loader_dir=tmp_path)
    config = evolve(config, pxe=pxe)
    with namespaces("provd", "lan") as (here, lan), open_store(tmp_path / "provd.db") as store:
        policy = policy_of(store)
        with here.entered():
            boot = boot_servers.open_network_boot(config)

            async def until(condition: Callable[[], bool]) -> None:
                with trio.fail_after(TIMEOUT):
                    while not condition():
                        await trio.sleep(0.01)

            async with trio.open_nursery() as nursery:
                await nursery.start(boot_servers.serve, config, boot, policy)
                assert "network interface 'eth0' not found" in boot.trouble
                bridge(lan, "br0")
                plug(here, "eth0", lan, "br0")
                await until(lambda: "has no IPv4 address" in boot.trouble)
                here.ip("address", "add", "192.0.2.5/24", "dev", "eth0")
                await until(lambda: not boot.trouble)
                assert is_served("192.0.2.5")
                assert boot.base_url(config.server) == "http://192.0.2.5:8080"
                here.ip("address", "delete", "192.0.2.5/24", "dev", "eth0")
                await until(lambda: "has no IPv4 address" in boot.trouble)
                here.ip("address", "add", "192.0.2.6/24", "dev", "eth0")
                await until(lambda: is_served("192.0.2.6"))
                nursery.cancel_scope.cancel()


def test_an_unreadable_ipxe_build_is_a_warning(tmp_path: Path, caplog: pytest.LogCaptureFixture) -> None:
    """A hardened unit may hide the target of a link. The other builds are used."""
    (tmp_path / "ipxe.efi").symlink_to("ipxe.efi")  # Even root cannot follow this one.
    config = example_config(tmp_path)
    pxe = PxeSection(interface="lo", subnet=IPv4Network("127.0.0.0/8"), loader_dir=tmp_path)
    boot = boot_servers.open_network_boot(evolve(config, pxe=pxe))
    assert f"{tmp_path}/ipxe.efi cannot be read: {os.strerror(errno.ELOOP)}" in boot.loaders.complaints
    assert "ipxe.efi cannot be read" in caplog.text


def test_pxe_disabled_needs_no_interface_and_no_ipxe(tmp_path: Path) -> None:
    """provd starts on a machine without provisioning LAN and iPXE."""
    boot = boot_servers.open_network_boot(example_config(tmp_path))
    assert boot.address is None
    assert boot.lan is None
    assert boot.loaders.by_name == {}

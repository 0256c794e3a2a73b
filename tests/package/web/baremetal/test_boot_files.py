"""Boot files and menu requests over HTTP, and the reported contacts."""

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from ipaddress import IPv4Address
from pathlib import Path

import pytest
import trio
from attrs import define, field
from quart_trio import QuartTrio

from package.web.http.raw_requests import ask, head_and_body
from provd.baremetal.pxe.grub.scripts import start_script
from provd.baremetal.pxe.ipxe.boot_files import BootFiles
from provd.baremetal.pxe.ipxe.loaders import Loader, Loaders
from provd.baremetal.pxe.ipxe.scripts import autoexec_script
from provd.domain.baremetal.architectures import Architecture
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import MachineRefused
from provd.domain.hosts import Mac
from provd.web.baremetal import boot_files
from provd.web.http import errors
from provd.web.http.server import Address, listen, serve
from support.timeouts import TIMEOUT

BASE = "http://192.0.2.5:8080"
MAC = Mac.parse("52:54:00:12:34:56")
CONTENT = bytes(range(256)) * 4096 + b"the end"
"""More than the buffers between two sockets hold."""
LARGE = CONTENT * 16


BUILDS = {
    "snponly.efi": (Architecture.X64, CONTENT),
    "large.efi": (Architecture.X64, LARGE),
    "undionly.kpxe": (Architecture.BIOS, b"bios"),
    "grubx64.efi": (Architecture.X64, b"grub"),
}


@define
class World:
    """Replaces the parts of provd that answer menu requests, know addresses, and record contacts."""

    loaders: Loaders
    greeted: list[tuple[str, str, str]] = field(factory=list)
    contacts: list[BootContact] = field(factory=list)
    known: bool = True

    def hello(self, mac_text: str, address: str, about: str, _model: str) -> str:
        if mac_text == "nobody":
            raise MachineRefused("no menu")
        self.greeted.append((mac_text, address, about))
        return "#!ipxe\necho hello\n"

    def mac_of(self, ip: IPv4Address) -> Mac | None:
        return MAC if self.known and ip == IPv4Address("127.0.0.1") else None

    def app(self) -> QuartTrio:
        app = QuartTrio("test", static_folder=None)
        errors.install(app)
        app.register_blueprint(
            boot_files.blueprint(
                BootFiles(self.loaders),
                self,
                base_url=lambda: BASE,
                mac_of=self.mac_of,
                on_contact=self.contacts.append,
            )
        )
        return app


@pytest.fixture
def world(tmp_path: Path) -> World:
    builds = {}
    for name, (architecture, content) in BUILDS.items():
        path = tmp_path / name
        path.write_bytes(content)
        builds[name] = Loader(name=name, path=path, architecture=architecture, version=None, signed=False)
    usual = {Architecture.X64: builds["snponly.efi"]}
    return World(Loaders(directory=tmp_path, by_name=builds, usual=usual))


@asynccontextmanager
async def served(world: World) -> AsyncIterator[Address]:
    async with trio.open_nursery() as nursery:
        addresses: list[Address] = await nursery.start(serve, world.app(), [listen("127.0.0.1:0")])
        with trio.fail_after(TIMEOUT):
            yield addresses[0]
        nursery.cancel_scope.cancel()


async def fetch(address: Address, method: str, path: str) -> tuple[str, dict[str, str], bytes]:
    """Status, headers and body of one response."""
    request = f"{method} {path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
    status, headers, body = head_and_body(await ask(address, request.encode()))
    return status.removeprefix("HTTP/1.1 "), headers, body


async def until(condition: Callable[[], bool]) -> None:
    """The server notices a completed download a moment later."""
    while not condition():
        await trio.lowlevel.checkpoint()


async def test_reports_a_complete_download(world: World) -> None:
    """The response has the length and type of the build."""
    async with served(world) as address:
        status, headers, body = await fetch(address, "GET", "/boot/snponly.efi")
        assert status.startswith("200")
        assert headers["content-type"] == "application/efi"
        assert headers["content-length"] == str(len(CONTENT))
        assert "transfer-encoding" not in headers
        assert body == CONTENT
        await until(lambda: bool(world.contacts))
    assert world.contacts == [
        BootContact(
            mac=MAC,
            hop=Hop.LOADER,
            loader="snponly.efi",
            message="downloaded snponly.efi by HTTP",
            address="127.0.0.1",
        )
    ]


async def test_head_is_not_reported(world: World) -> None:
    """UEFI uses it to learn the length."""
    async with served(world) as address:
        status, headers, body = await fetch(address, "HEAD", "/boot/snponly.efi")
        assert status[:3] == "200"
        assert body == b""
        assert headers["content-length"] == str(len(CONTENT))
        assert headers["content-type"] == "application/efi"
        assert (await fetch(address, "GET", "/boot/undionly.kpxe"))[2] == b"bios"
        await until(lambda: bool(world.contacts))
    assert [contact.message for contact in world.contacts] == ["downloaded undionly.kpxe by HTTP"]


async def test_an_interrupted_download_is_not_complete(world: World) -> None:
    """The machine has no loader yet."""
    async with served(world) as address:
        async with await trio.open_tcp_stream(*address) as stream:
            await stream.send_all(b"GET /boot/large.efi HTTP/1.1\r\nHost: x\r\n\r\n")
            assert b"200" in await stream.receive_some(1000)
        assert (await fetch(address, "GET", "/boot/undionly.kpxe"))[2] == b"bios"
        await until(lambda: bool(world.contacts))
    assert [contact.message for contact in world.contacts] == ["downloaded undionly.kpxe by HTTP"]


async def test_autoexec_ipxe(world: World) -> None:
    """The script for the configured URL. Its download means that iPXE runs."""
    async with served(world) as address:
        _, headers, body = await fetch(address, "GET", "/boot/autoexec.ipxe")
        assert body.decode() == autoexec_script(BASE)
        assert headers["content-type"] == "text/plain; charset=utf-8"
        await until(lambda: bool(world.contacts))
    assert world.contacts[0].hop is Hop.IPXE


async def test_shim_loads_grub_by_http(world: World) -> None:
    """shim requests it with two slashes, and GRUB its configuration from the root."""
    async with served(world) as address:
        assert (await fetch(address, "GET", "/boot//grubx64.efi"))[2] == b"grub"
        config = (await fetch(address, "GET", "/grub/grub.cfg"))[2]
        assert config.decode() == start_script(BASE, "snponly.efi")
        await until(lambda: len(world.contacts) == 2)
    assert {contact.hop for contact in world.contacts} == {Hop.SHIM}


async def test_unknown_addresses_are_not_reported(world: World) -> None:
    """They are served like all others."""
    world.known = False
    async with served(world) as address:
        assert (await fetch(address, "GET", "/boot/undionly.kpxe"))[2] == b"bios"
    assert world.contacts == []


@pytest.mark.parametrize(
    "path",
    [
        "/boot/",
        "/boot/nothing.efi",
        "/boot/../boot_files.py",
        "/boot/%2e%2e/snponly.efi",
        "/boot/etc/passwd",
        "/boot/snponly.efi%00",
        "/ipxe/nobody/hello",
    ],
)
async def test_other_paths_get_the_error_for_machines(world: World, path: str) -> None:
    """It does not reveal which files exist."""
    async with served(world) as address:
        status, _, body = await fetch(address, "GET", path)
        assert status.startswith("404")
        assert b"snponly" not in body
    assert world.contacts == []


@pytest.mark.parametrize(
    ("query", "about"),
    [
        (
            "uuid=5e1f&serial=S%201&product=Box%20%231&manufacturer=A%20%26%20B",
            "A & B Box #1, serial S 1, UUID 5e1f",
        ),
        ("uuid=&serial=&product=NUC&manufacturer=", "NUC"),
        ("", "a machine"),
        ("product=%0d%0a%1b[31m%E2%80%AEx&other=1", "\\x1b[31m\\u202ex"),
        ("serial=" + "9" * 500, "a machine, serial " + "9" * 59 + "…"),
    ],
)
async def test_the_menu_request_is_sanitized(world: World, query: str, about: str) -> None:
    """The machine's description becomes one short line."""
    async with served(world) as address:
        status, headers, body = await fetch(address, "GET", f"/ipxe/52-54-00-12-34-56/hello?{query}")
        assert status[:3] == "200"
        assert body == b"#!ipxe\necho hello\n"
        assert headers["content-type"] == "text/plain; charset=utf-8"
    assert world.greeted == [("52-54-00-12-34-56", "127.0.0.1", about)]

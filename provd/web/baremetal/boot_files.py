"""Boot files over HTTP for firmware and iPXE, and requests from the menu of unregistered machines.

Unknown files get the same 404 as all rejected requests of machines.
"""

from collections.abc import AsyncIterator, Callable
from functools import partial
from ipaddress import IPv4Address, ip_address
from typing import Protocol

from quart import Blueprint, Response, request

from provd.baremetal.pxe.ipxe.boot_files import GRUB_CONFIG, BootFile, BootFiles, ContentType
from provd.domain.baremetal.identity import model_name
from provd.domain.baremetal.machine_contacts import BootContact
from provd.domain.errors import MachineRefused
from provd.domain.hosts import Mac
from provd.domain.text.untrusted_json import one_line

CHUNK = 64 * 1024
LONGEST_WORD = 60
"""Maximum characters of each value that a machine sends."""


class DiscoveryHandler(Protocol):
    """Handles the request with which an unregistered machine asks, in its iPXE menu, to be listed."""

    def hello(self, mac_text: str, address: str, about: str, model: str) -> str:
        """Return the iPXE script for a machine that has asked to be listed. Raises `MachineRefused`."""


def blueprint(
    files: BootFiles,
    greeter: DiscoveryHandler,
    *,
    base_url: Callable[[], str],
    mac_of: Callable[[IPv4Address], Mac | None],
    on_contact: Callable[[BootContact], None],
) -> Blueprint:
    """Return the routes that serve boot files over HTTP, and the one that lists an unregistered machine.

    `base_url` returns this server's URL for machines. `on_contact` is told about each complete download.
    `mac_of` and `on_contact` must not block.
    """
    machines = Blueprint("boot_files", __name__)

    # UEFI HTTP boot sends a HEAD request first to learn the length. shim adds a slash to its own directory.
    @machines.route("/boot/<path:name>", methods=["GET", "HEAD"])
    @machines.route("/boot//<path:name>", methods=["GET", "HEAD"], merge_slashes=False)
    async def boot_file(name: str) -> Response:
        file = files.find(name, base_url=base_url())
        if file is None:
            raise MachineRefused("there is no boot file with that name")
        report = partial(report_download, name, file, request.remote_addr)
        body = b"" if request.method == "HEAD" else in_chunks(file.content, report)
        response = Response(body, content_type=file.content_type)
        response.content_length = len(file.content)
        return response

    @machines.get(f"/{GRUB_CONFIG}")
    async def grub_config() -> Response:
        return await boot_file(GRUB_CONFIG)

    def report_download(name: str, file: BootFile, peer: str | None) -> None:
        """Record that the machine at `peer` has downloaded a boot file, if its MAC address is known."""
        try:
            address = ip_address(peer or "")
        except ValueError:
            return
        mac = mac_of(address) if isinstance(address, IPv4Address) else None
        if mac is not None:
            message = f"downloaded {one_line(name, LONGEST_WORD)} by HTTP"
            on_contact(
                BootContact(mac=mac, hop=file.hop, message=message, address=str(address), loader=file.loader)
            )

    @machines.get("/ipxe/<mac>/hello")
    async def hello(mac: str) -> Response:
        script = greeter.hello(mac, request.remote_addr or "", describe_machine(), reported_model())
        return Response(script, content_type=ContentType.SCRIPT)

    return machines


async def in_chunks(content: bytes, then: Callable[[], None]) -> AsyncIterator[bytes]:
    """Yield `content` in chunks, and call `then` after the last one, so not for an interrupted download."""
    for start in range(0, len(content), CHUNK):
        yield content[start : start + CHUNK]
    then()


def reported_model() -> str:
    """Return the manufacturer and model that iPXE has added to the URL. Empty if there are none."""
    return model_name(request.args.get("manufacturer", ""), request.args.get("product", ""))


def describe_machine() -> str:
    """Return the manufacturer, product, serial number and UUID in the request's query, on one line.

    The machine's iPXE menu sends them, so the text is untrusted.
    """
    sent = {
        key: one_line(" ".join(request.args.get(key, "").split()), LONGEST_WORD)
        for key in ("manufacturer", "product", "serial", "uuid")
    }
    name = " ".join(filter(None, (sent["manufacturer"], sent["product"])))
    marks = [f"{word} {sent[key]}" for word, key in (("serial", "serial"), ("UUID", "uuid")) if sent[key]]
    return ", ".join([name or "a machine", *marks])

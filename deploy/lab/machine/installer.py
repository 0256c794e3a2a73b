"""The requests of the Proxmox automated installer: answer file, first-boot script, and report.

One attempt each, as in reality: every error raises `InstallerRefused`, and the machine stops in a root shell.
"""

import json
import re
from collections.abc import Callable, Mapping
from typing import Any

from attrs import frozen

from deploy.lab.machine.answer_file.answer_keys import INSTALLERS
from deploy.lab.machine.answer_file.answer_rules import (
    FirstBootOrder,
    InstallOrder,
    WebhookOrder,
    check_answer,
    check_document,
)
from deploy.lab.machine.boot.ipxe import Boots
from deploy.lab.machine.errors import AnswerNotFetched, InstallerRefused
from deploy.lab.machine.hardware import Hardware
from deploy.lab.machine.reports import system_information
from deploy.lab.machine.requests import Reply, post_and_hang_up, request

ANSWER_AT_MOST = 10 << 20
FIRST_BOOT_AT_MOST = 1 << 20
_JSON = "application/json; charset=utf-8"
_DROPPED = re.compile(
    r"(BOOT_IMAGE|root|ramdisk_size|splash|vga|hdsize|swapsize|maxroot|minfree|maxvz)=.*"
    r"|ro|rw|quiet|ext4|xfs|prox(debug|tui|auto)|proxmox-.*"
)
# A file in a "newc" archive appended to the initrd: a header of 110 bytes, then the name.
_APPENDED_ISO = re.compile(rb"070701[0-9A-Fa-f]{104}(?:\./|/)?proxmox\.iso\0")


@frozen(kw_only=True)
class Installer:
    """One run of the installer on one machine. `say` prints to its console."""

    hardware: Hardware
    release: str
    source_ip: str
    say: Callable[[str], None]

    @property
    def strict(self) -> bool:
        """Since 9.2.0 only 200 and 201 are valid, and answer files can be JSON."""
        return INSTALLERS[self.release] >= (9, 2, 0)

    async def fetch_order(
        self,
        url: str,
        *,
        token: str | None = None,
        pin: str | None = None,
        lose_first_response: bool = False,
    ) -> InstallOrder:
        """Request the answer file and check it. Raises `InstallerRefused`.

        `token` and `pin`, the fingerprint of a certificate, are on the prepared ISO.
        """
        headers = {"content-type": _JSON}
        if token is not None:
            headers["authorization"] = f"Bearer {token}"
        if self.strict:
            headers["accept"] = "application/json, application/toml;q=0.5"
        document = system_information(self.hardware, self.release)
        if lose_first_response:
            await post_and_hang_up(url, body=_body(document), headers=headers)
            self.say("the answer file got lost; requesting it again")
        try:
            reply = await self._post(url, document, headers, pin)
            self._check_status(reply, "fetching the answer failed")
        except InstallerRefused as refusal:
            raise AnswerNotFetched(str(refusal)) from refusal
        if len(reply.body) >= ANSWER_AT_MOST:
            raise InstallerRefused("fetching the answer failed: the body is too large")
        if self.strict and reply.content_type.lower().startswith("application/json"):
            return check_document(_read_json(reply), self.release, self.hardware)
        try:
            answer = reply.body.decode()
        except UnicodeDecodeError as error:
            raise InstallerRefused("the answer is not UTF-8") from error
        return check_answer(answer, self.release, self.hardware)

    async def fetch_first_boot(self, order: FirstBootOrder) -> bytes:
        """Download the script before any disk is erased. It is silently truncated to 1 MiB."""
        if order.url is None:
            raise InstallerRefused("first-boot: this ISO carries no first-boot file")
        self.say(f"fetches the first-boot script from {order.url}")
        reply = await request(
            "GET",
            order.url,
            source_ip=self.source_ip,
            fingerprint=order.cert_fingerprint,
            at_most=FIRST_BOOT_AT_MOST,
        )
        if reply.status >= 400:
            raise InstallerRefused(f"fetching the first-boot script failed: status {reply.status}")
        return reply.body

    async def report(self, order: WebhookOrder, document: Mapping[str, Any]) -> None:
        """Send the webhook once. Raises `InstallerRefused` although the system is installed."""
        self.say(f"reports the installation to {order.url}")
        reply = await self._post(order.url, document, {"content-type": _JSON}, order.cert_fingerprint)
        self._check_status(reply, "the post-installation webhook failed")

    async def _post(
        self, url: str, document: Mapping[str, Any], headers: Mapping[str, str], pin: str | None = None
    ) -> Reply:
        return await request(
            "POST",
            url,
            source_ip=self.source_ip,
            body=_body(document),
            headers=headers,
            fingerprint=pin,
            at_most=ANSWER_AT_MOST,
        )

    def _check_status(self, reply: Reply, failure: str) -> None:
        """Since 9.2.0 the console shows status and body. Before, every successful status was valid."""
        if self.strict and reply.status not in (200, 201):
            raise InstallerRefused(f"{failure}: status {reply.status}: {reply.text}")
        if reply.status >= 400:
            raise InstallerRefused(f"{failure}: status {reply.status}")


def find_iso(boots: Boots) -> None:
    """Raises `InstallerRefused` if the initramfs has no `/proxmox.iso`, which the installer needs.

    iPXE creates a file there if the `initrd` line has a name. An archive appended to another initrd must
    start at a multiple of four bytes, otherwise the kernel skips it.
    """
    named = any(image.arguments.split()[:1] == ["proxmox.iso"] and image.content for image in boots.initrds)
    appended = any(
        found.start() % 4 == 0
        for image in boots.initrds
        if not image.arguments
        for found in _APPENDED_ISO.finditer(image.content)
    )
    if not named and not appended:
        raise InstallerRefused("no device with valid ISO found")


def has_file(boots: Boots, name: str) -> bool:
    """Whether an archive that was appended to the initrd has this file."""
    entry = re.compile(rb"070701[0-9A-Fa-f]{104}" + re.escape(name.encode()) + rb"\0")
    return any(entry.search(image.content) for image in boots.initrds if not image.arguments)


def find_token(boots: Boots) -> str | None:
    """The token for the answer file, if provd has prepared the ISO."""
    found = (re.search(rb'\ntoken = "([^"]+)"\n', image.content) for image in boots.initrds)
    return next((match[1].decode() for match in found if match), None)


def leaked_arguments(command_line: str) -> tuple[str, ...]:
    """The options of the installer's kernel that are kept in the installed system (PVE 8.2 to 9.2)."""
    return tuple(word for word in command_line.split() if _DROPPED.fullmatch(word) is None)


def _body(document: Mapping[str, Any]) -> bytes:
    return json.dumps(document, ensure_ascii=False, separators=(",", ":")).encode()


def _read_json(reply: Reply) -> object:
    """`null` is the same as an absent key."""

    def without_null(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: without_null(item) for key, item in value.items() if item is not None}
        return [without_null(item) for item in value] if isinstance(value, list) else value

    try:
        return without_null(json.loads(reply.body))
    except (ValueError, RecursionError) as error:
        raise InstallerRefused(f"failed parsing answer file: {error}") from error

"""Simulates the installer's files, and the relay that sends them (relay.sh of the live system)."""

import json
from collections.abc import Mapping
from contextlib import suppress

import trio
from attrs import field, frozen

from deploy.lab.machine.errors import AnswerNotFetched, InstallerRefused
from deploy.lab.machine.hardware import Hardware
from deploy.lab.machine.requests import request

ASK_SECONDS = 5
SILENCE_SECONDS = 300


def udev_file(hardware: Hardware) -> str:
    """/run/proxmox-installer/run-env-udev.json"""
    disks = {str(index): disk.udev for index, disk in enumerate(hardware.disks)}
    return json.dumps({"disks": disks, "nics": {nic.name: nic.udev for nic in hardware.nics}}) + "\n"


def fetch_log(error: AnswerNotFetched) -> str:
    """/tmp/fetch_answer.log of an installer that has given up."""
    return (
        "INFO: Fetching answer file in mode Http:\n"
        f"INFO: Fetching answer file via HTTP failed: {error}\n"
        "ERROR: Aborting: Could not find any answer file!\n"
    )


@frozen
class Relay:
    settings: Mapping[str, str] | None
    """None: the initrd has no relay, and nothing is sent."""
    source_ip: str
    tables: list[str] = field(init=False, factory=list)
    """The UUIDs of the partition tables that the installer has written."""
    _lines: list[str] = field(init=False, factory=lambda: ["INFO: Starting auto installer"])

    async def send_disks(self, hardware: Hardware, network_entries: list[int]) -> None:
        report = {"network_entries": network_entries, **json.loads(udev_file(hardware))}
        await self._send("installer-disks", json.dumps(report))

    async def log(self, *lines: str) -> None:
        self._lines.extend(lines)
        tables = (f"==> table {table} <==" for table in self.tables)
        await self._send(
            "installer-log", "\n".join([*tables, "==> auto_installer.log <==", *self._lines, ""])
        )

    async def log_failure(self, error: InstallerRefused) -> None:
        if isinstance(error, AnswerNotFetched):
            await self._send("installer-log", f"==> fetch_answer.log <==\n{fetch_log(error)}")
        else:
            await self.log(f"ERROR: Installation failed: {error}")

    async def wait_for_reboot(self, error: InstallerRefused) -> None:
        """Return when the relay reboots a machine whose installer has stopped with `error`."""
        if not (isinstance(error, AnswerNotFetched) and (self.settings or {}).get("comes_back")):
            await trio.sleep_forever()
        silent_since = trio.current_time()
        while trio.current_time() - silent_since < SILENCE_SECONDS:
            await trio.sleep(ASK_SECONDS)
            if (order := await self._send("no-answer", "-")) == "reboot":
                return
            if order == "wait":
                silent_since = trio.current_time()

    async def _send(self, kind: str, body: str) -> str:
        """Return provd's response, or an empty text."""
        if self.settings is None:
            return ""
        with suppress(InstallerRefused):
            reply = await request(
                "POST",
                f"{self.settings['url']}/{kind}",
                source_ip=self.source_ip,
                body=body.encode(),
                headers={"authorization": f"Bearer {self.settings['token']}"},
                at_most=4096,
            )
            return reply.text.strip()
        return ""

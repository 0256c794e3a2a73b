"""A client for QEMU's machine protocol, QMP."""

import itertools
import json
from collections.abc import Iterator
from typing import Any

import trio
from attrs import define, field

from deploy.lab.vm_lab.iso.errors import Failed

REPLY_SECONDS = 120.0
"""A snapshot first waits for the guest's writes."""


@define(eq=False)
class Monitor:
    stream: trio.abc.Stream
    _received: bytes = b""
    _numbers: Iterator[int] = field(factory=itertools.count)
    _lock: trio.Lock = field(factory=trio.Lock)

    async def execute(self, command: str, **arguments: object) -> Any:
        """Run a command, and return its result. Raises `Failed`."""
        number = next(self._numbers)
        request = json.dumps({"execute": command, "arguments": arguments, "id": number})
        try:
            with trio.fail_after(REPLY_SECONDS):
                async with self._lock:
                    await self.stream.send_all(request.encode() + b"\n")
                    reply = await self._reply_to(number)
        except (trio.BrokenResourceError, trio.ClosedResourceError, trio.TooSlowError) as error:
            raise Failed(f"QEMU has not answered the command {command}") from error
        if "error" in reply:
            raise Failed(f"QEMU has refused the command {command}: {reply['error']['desc']}")
        return reply["return"]

    async def _reply_to(self, number: int) -> dict[str, Any]:
        """Skips events, and the replies to cancelled commands."""
        while True:
            while b"\n" not in self._received:
                if not (more := await self.stream.receive_some()):
                    raise trio.BrokenResourceError
                self._received += more
            line, _, self._received = self._received.partition(b"\n")
            message: dict[str, Any] = json.loads(line)
            if message.get("id") == number:
                return message

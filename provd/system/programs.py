"""Runs a program on provd's machine, with a limit on its output."""

from collections.abc import Mapping, Sequence
from functools import partial
from subprocess import PIPE, CompletedProcess

import trio

LARGEST_OUTPUT = 1 << 20


class TooMuchOutput(Exception):
    """The program was killed, because it has printed more than `LARGEST_OUTPUT` bytes."""


async def run_limited(
    command: Sequence[str], stdin: bytes, env: Mapping[str, str]
) -> CompletedProcess[bytes]:
    """Return the output and exit status of a program. Raises `OSError` and `TooMuchOutput`."""
    stdout, stderr = bytearray(), bytearray()

    async def read(stream: trio.abc.ReceiveStream | None, output: bytearray) -> None:
        assert stream is not None
        async with stream:
            async for piece in stream:
                output += piece
                if len(stdout) + len(stderr) > LARGEST_OUTPUT:
                    nursery.cancel_scope.cancel(reason="too much output")

    run = partial(trio.run_process, command, stdin=stdin, stdout=PIPE, stderr=PIPE, env=env, check=False)
    failure = None
    async with trio.open_nursery() as nursery:
        try:
            process = await nursery.start(run)
        except OSError as exc:  # The nursery would put it into a group.
            failure = exc
        else:
            nursery.start_soon(read, process.stdout, stdout)
            nursery.start_soon(read, process.stderr, stderr)
    if failure is not None:
        raise failure
    if nursery.cancel_scope.cancel_called:
        raise TooMuchOutput(f"{command[0]} printed more than the limit of {LARGEST_OUTPUT >> 20} MiB")
    return CompletedProcess(command, process.returncode, bytes(stdout), bytes(stderr))

"""The SSH client with a real sshd on loopback: commands, host keys, errors and cancellation."""

import os
import signal
import threading
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import paramiko
import pytest
import trio
from hypothesis import given, settings
from hypothesis import strategies as st

from deploy.lab.homelab import free_port
from package.system.ssh.ssh_server import Sshd, eventually
from package.system.ssh.ssh_server import sshd as sshd
from provd.domain.errors import HostKeyMismatch, SshFailed
from provd.system.keys import KeyPair
from provd.system.ssh import paramiko_session, ssh_client
from provd.system.ssh.paramiko_session import ParamikoSession
from provd.system.ssh.ssh_client import AuthRefused, Completed, connect, learn_host_key
from support.timeouts import TIMEOUT

UNKNOWN_MACHINE = KeyPair.generate("somebody else").public_line


@pytest.fixture(autouse=True)
def no_thread_left() -> Iterator[None]:
    """Of those that the test starts, only Trio's idle threads remain."""
    before = threading.enumerate()
    yield
    for thread in threading.enumerate():
        if thread not in before and "Trio thread" not in thread.name:
            thread.join(TIMEOUT)  # it was told to end, and may be on its way out
            assert not thread.is_alive(), thread


@pytest.fixture
async def workers_released() -> AsyncIterator[None]:
    """Abandoned threads must also release the capacity limiter. pytest-trio only runs this as an argument."""
    yield
    with trio.fail_after(TIMEOUT):
        while paramiko_session.WORKERS.borrowed_tokens:
            await trio.sleep(0.01)


@asynccontextmanager
async def peer(*sends: bytes) -> AsyncIterator[tuple[int, trio.Event]]:
    """A server that sends some data and then nothing. Yields its port, and an event for "all data sent"."""
    sent = trio.Event()

    async def serve(stream: trio.SocketStream) -> None:
        for data in sends:
            await stream.send_all(data)
        sent.set()
        await trio.sleep_forever()

    async with trio.open_nursery() as nursery:
        listeners = await nursery.start(trio.serve_tcp, serve, 0)
        yield listeners[0].socket.getsockname()[1], sent
        nursery.cancel_scope.cancel()


# --- commands --------------------------------------------------------------------------------------


async def test_returns_stdout_stderr_and_status(sshd: Sshd) -> None:
    """Of one command, separately."""
    async with sshd.connect() as session:
        done = await session.run("printf out; printf err >&2; exit 7")
    assert done == Completed(7, "out", "err")


async def test_ignores_the_output_of_bashrc(sshd: Sshd) -> None:
    """Some people let it greet them. bash also reads it for the commands of SSH."""
    chatty = KeyPair.generate("chatty")
    greeting = 'echo Welcome; eval \\"$SSH_ORIGINAL_COMMAND\\"'
    with sshd.authorized_keys.open("a") as file:
        file.write(f'command="{greeting}" {chatty.public_line}\n')
    async with sshd.connect(chatty) as session:
        done = await session.run("printf out; exit 7")
    assert done == Completed(7, "out", "")


async def test_one_session_runs_many_commands(sshd: Sshd) -> None:
    """One after the other and in parallel, over one connection."""
    answers: list[str] = []
    async with sshd.connect() as session:

        async def ask(word: str) -> None:
            answers.append((await session.run(f"echo {word}")).stdout)

        await ask("one")
        async with trio.open_nursery() as nursery:
            for word in ("two", "three", "four"):
                nursery.start_soon(ask, word)
    assert sorted(answers) == ["four\n", "one\n", "three\n", "two\n"]


async def test_the_end_of_input_never_follows_the_close_of_its_channel(sshd, monkeypatch):
    """Its thread is held until sshd has forgotten the channel, or it is clear that this cannot happen."""
    send = paramiko.Transport._send_user_message
    is_closed = threading.Event()

    def send_late(transport, message):
        kind = message.asbytes()[0]
        is_eof = kind == paramiko.common.MSG_CHANNEL_EOF and threading.current_thread() is not transport
        if is_eof and is_closed.wait(1):
            transport.global_request("keepalive@openssh.com")
        send(transport, message)
        if kind == paramiko.common.MSG_CHANNEL_CLOSE:
            is_closed.set()

    monkeypatch.setattr(paramiko.Transport, "_send_user_message", send_late)
    async with sshd.connect() as session:
        assert [(await session.run(command)).exit_status for command in ("sleep 0.1", "true")] == [0, 0]


@pytest.mark.parametrize("size", [0, 1, 700_000])
async def test_sends_stdin_and_closes_it(sshd: Sshd, size: int) -> None:
    """A command that reads to the end of its input gets all data."""
    content = (b"0123456789abcde\n" * (size // 16 + 1))[:size]
    async with sshd.connect() as session:
        done = await session.run("cat", content)
    assert done == Completed(0, content.decode(), "")


async def test_stdin_can_be_larger_than_the_window(sshd: Sshd) -> None:
    """Data is sent as the command reads it."""
    async with sshd.connect() as session:
        done = await session.run("wc -c", bytes(5_000_000))
    assert done.stdout.strip() == "5000000"


async def test_a_command_need_not_read_its_stdin(sshd: Sshd) -> None:
    """A command that ends early is not an error."""
    async with sshd.connect() as session:
        assert await session.run("exit 3", bytes(5_000_000)) == Completed(3, "", "")
        assert (await session.run("echo still here")).stdout == "still here\n"


async def test_many_lines(sshd: Sshd) -> None:
    """200,000 lines each on stdout and stderr arrive complete and in order."""
    async with sshd.connect() as session:
        done = await session.run("yes a | head -n 200000; yes b | head -n 200000 >&2")
    assert done == Completed(0, "a\n" * 200_000, "b\n" * 200_000)


async def test_limits_the_output(sshd: Sshd) -> None:
    """The command fails with an error that does not show its arguments. The session can still be used."""
    async with sshd.connect() as session:
        for stream in ("1", "2"):
            with pytest.raises(SshFailed, match="yes printed more than 16 MiB") as caught:
                await session.run(f"yes secret >&{stream}")
            assert "secret" not in str(caught.value)
        assert (await session.run("echo still here")).stdout == "still here\n"


async def test_reading_never_sends(sshd: Sshd) -> None:
    """Window updates are sent only after the limit, so that the event loop never blocks on the peer."""
    async with sshd.connect() as session:
        channel = await session.in_thread(lambda: session.start("true", b""))
        assert channel.in_window_threshold > ssh_client.OUTPUT_LIMIT + paramiko_session.CHUNK
        await session.in_thread(channel.close)


async def test_replaces_invalid_utf_8(sshd: Sshd) -> None:
    """Output does not need to be text."""
    async with sshd.connect() as session:
        done = await session.run(r"printf 'a\377b'")
    assert done.stdout == "a\N{REPLACEMENT CHARACTER}b"


async def test_waits_for_the_exit_status(sshd: Sshd) -> None:
    """Also if stdout and stderr are closed earlier."""
    async with sshd.connect() as session:
        assert await session.run("exec >&- 2>&-; sleep 0.1; exit 5") == Completed(5, "", "")


async def test_a_command_killed_by_a_signal_has_no_status(sshd: Sshd) -> None:
    """This counts as a failure, not as a lost connection."""
    async with sshd.connect() as session:
        with pytest.raises(SshFailed, match="kill ended without an exit status"):
            await session.run("kill -9 $$")
        assert (await session.run("echo still here")).exit_status == 0


# --- who is there ----------------------------------------------------------------------------------


async def test_either_pinned_key_is_enough(sshd: Sshd) -> None:
    """A host with several keys is identified by any of them, including RSA."""
    for line in sshd.host_keys:
        async with sshd.connect(host_keys=("", line + "\n")) as session:
            assert (await session.run("true")).exit_status == 0
    async with sshd.connect(host_keys=(UNKNOWN_MACHINE, *sshd.host_keys)) as session:
        assert (await session.run("true")).exit_status == 0


async def test_sends_no_credentials_to_another_host(sshd: Sshd) -> None:
    """The error has both fingerprints."""
    offset = len(sshd.log.read_text())
    with pytest.raises(HostKeyMismatch) as caught:
        async with sshd.connect(host_keys=(UNKNOWN_MACHINE,)):
            raise AssertionError("not reached")
    for line in (UNKNOWN_MACHINE, sshd.host_keys[0]):
        shown = await trio.run_process(
            ["ssh-keygen", "-l", "-f", "-"], stdin=line.encode(), capture_stdout=True
        )
        assert shown.stdout.decode().split()[1] in str(caught.value)
    # Once a user was named, sshd writes "by authenticating user root 127.0.0.1".
    log = await sshd.logged(r"Connection (closed|reset) by .*127\.0\.0\.1 port \d+ \[preauth\]", offset)
    assert "authenticating user" not in log
    assert "publickey" not in log


async def test_a_host_without_a_pinned_type_is_another_host(sshd: Sshd, tmp_path: Path) -> None:
    """Only pinned key types are negotiated, so that a host cannot present an unknown key."""
    path = tmp_path / "ecdsa"
    await trio.run_process(["ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", str(path)])
    with pytest.raises(HostKeyMismatch, match="none of its pinned host keys"):
        async with sshd.connect(host_keys=(path.with_suffix(".pub").read_text(),)):
            raise AssertionError("not reached")


@pytest.mark.parametrize("lines", [("",), ("ssh-dss AAAA",), ("ssh-ed25519",), ("ssh-ed25519 ?",)])
async def test_does_not_connect_without_a_valid_host_key(sshd: Sshd, lines: tuple[str, ...]) -> None:
    """There would be nothing to compare with."""
    with pytest.raises(SshFailed):
        async with sshd.connect(host_keys=lines):
            raise AssertionError("not reached")


async def test_reports_a_rejected_key(sshd: Sshd) -> None:
    """`AuthRefused` proves that the key was removed from the host."""
    offset = len(sshd.log.read_text())
    with pytest.raises(AuthRefused, match="does not accept the key 'unknown'"):
        async with sshd.connect(key=KeyPair.generate("unknown")):
            raise AssertionError("not reached")
    # So does sshd, in the words whose absence proves something above.
    assert "authenticating user" in await sshd.logged(r"\[preauth\]", offset)


# --- losing it -------------------------------------------------------------------------------------


async def test_connection_refused() -> None:
    """With a short message."""
    with pytest.raises(SshFailed, match=r"^SSH to root@127\.0\.0\.1:\d+: Connection refused$"):
        async with connect("127.0.0.1", free_port(), "root", KeyPair.generate("x"), [UNKNOWN_MACHINE]):
            raise AssertionError("not reached")


async def test_cancelling_a_command_keeps_the_session(
    sshd: Sshd, monkeypatch: pytest.MonkeyPatch, workers_released
) -> None:
    """The next command uses the same connection, because the host has confirmed the start of this one."""
    read = ParamikoSession.read
    confirmed = trio.Event()

    async def observed(*arguments: Any) -> tuple[bytes, bytes]:
        confirmed.set()
        return await read(*arguments)

    monkeypatch.setattr(ParamikoSession, "read", observed)
    async with sshd.connect() as session:
        with trio.fail_after(TIMEOUT), trio.CancelScope() as scope:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(session.run, "exec sleep 3000")
                await confirmed.wait()
                scope.cancel()
        assert scope.cancelled_caught
        assert (await session.run("echo still here")).stdout == "still here\n"


async def test_cancelling_stdin_that_nobody_reads(sshd: Sshd, tmp_path: Path, workers_released) -> None:
    """This closes the connection. Later commands fail with an error."""
    async with sshd.connect() as session:
        marker = tmp_path / "started"
        with trio.fail_after(TIMEOUT), trio.CancelScope() as scope:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(session.run, f"touch {marker}; exec sleep 3000", bytes(5_000_000))
                await eventually(marker.exists)
                scope.cancel()
        with pytest.raises(SshFailed, match="connection lost while running echo"):
            await session.run("echo secret")


@pytest.mark.parametrize("sends", [(), (b"SSH-2.0-OpenSSH_9.2\r\n",)], ids=["no banner", "no key exchange"])
async def test_cancelling_a_silent_peer(sends: tuple[bytes, ...], workers_released) -> None:
    """The call returns at once and leaves no thread, before and after the login."""
    async with peer(*sends) as (port, sent):
        with trio.fail_after(TIMEOUT), trio.CancelScope() as scope:
            async with trio.open_nursery() as nursery:

                @nursery.start_soon
                async def wait() -> None:
                    async with connect("127.0.0.1", port, "root", KeyPair.generate("x"), [UNKNOWN_MACHINE]):
                        raise AssertionError("not reached")

                await sent.wait()
                scope.cancel()
        assert scope.cancelled_caught


async def test_a_lost_connection_fails_the_command(sshd: Sshd) -> None:
    """At once, like all later commands."""
    async with sshd.connect() as session:
        with (
            trio.fail_after(TIMEOUT),
            pytest.raises(SshFailed, match=r"connection lost while running kill$"),
        ):
            await session.run("kill -9 $PPID; sleep 3000")
        with pytest.raises(SshFailed, match="connection lost while running echo"):
            await session.run("echo secret")


async def test_a_frozen_host_times_out(sshd: Sshd, workers_released) -> None:
    """At the caller's deadline, without leaking a thread."""
    async with sshd.connect() as session:
        process = int((await session.run("echo $PPID")).stdout)
        os.kill(process, signal.SIGSTOP)
        try:
            with trio.move_on_after(0.3) as scope:
                await session.run("true")
            assert scope.cancelled_caught
        finally:
            os.kill(process, signal.SIGKILL)


async def test_errors_of_the_caller_are_not_wrapped(sshd: Sshd) -> None:
    """The connection is closed."""
    offset = len(sshd.log.read_text())
    with pytest.raises(ZeroDivisionError):
        async with sshd.connect():
            raise ZeroDivisionError
    await sshd.logged(r"Connection (closed|reset) by|Disconnected from", offset)


@settings(max_examples=30)
@given(st.binary(max_size=200), st.booleans())
async def test_invalid_data_raises_only_ssh_failed(data: bytes, after_banner: bool) -> None:
    """For any data that the peer sends."""

    async def serve(stream: trio.SocketStream) -> None:
        async with stream:
            await stream.send_all(b"SSH-2.0-x\r\n" * after_banner + data)

    async with trio.open_nursery() as nursery:
        listeners = await nursery.start(trio.serve_tcp, serve, 0)
        port = listeners[0].socket.getsockname()[1]
        with trio.fail_after(TIMEOUT), pytest.raises(SshFailed):
            async with connect("127.0.0.1", port, "root", KeyPair.generate("x"), [UNKNOWN_MACHINE]):
                raise AssertionError("not reached")
        nursery.cancel_scope.cancel()


# --- a first contact ------------------------------------------------------------------------------


async def test_reads_an_unknown_host_key(sshd: Sshd) -> None:
    """Without sending a user name or a key."""
    offset = len(sshd.log.read_text())
    key = await learn_host_key("127.0.0.1", sshd.port)
    log = await sshd.logged(r"Connection (closed|reset) by .*127\.0\.0\.1 port \d+ \[preauth\]", offset)
    assert "authenticating user" not in log
    assert key.line in {line.rsplit(" ", 2)[0] for line in sshd.host_keys}
    async with sshd.connect(host_keys=(key.line,)) as session:
        assert (await session.run("true")).exit_status == 0


async def test_shows_fingerprints_like_openssh(sshd: Sshd) -> None:
    """Operators can compare them with the output of `ssh-keygen -l`."""
    key = await learn_host_key("127.0.0.1", sshd.port)
    shown = await trio.run_process(
        ["ssh-keygen", "-l", "-f", "-"], stdin=key.line.encode(), capture_stdout=True
    )
    assert shown.stdout.decode().split()[1] == key.fingerprint


async def test_reading_a_host_key_fails_with_a_short_message() -> None:
    """If the port is closed, or not an SSH server."""
    with pytest.raises(SshFailed, match=r"^SSH to 127\.0\.0\.1:\d+: Connection refused$"):
        await learn_host_key("127.0.0.1", free_port())

    async def hang_up(stream: trio.SocketStream) -> None:
        await stream.aclose()

    async with trio.open_nursery() as nursery:
        listeners = await nursery.start(trio.serve_tcp, hang_up, 0)
        with trio.fail_after(TIMEOUT), pytest.raises(SshFailed, match=r"^SSH to 127\.0\.0\.1:\d+: "):
            await learn_host_key("127.0.0.1", listeners[0].socket.getsockname()[1])
        nursery.cancel_scope.cancel()


@pytest.mark.parametrize("sends", [(), (b"SSH-2.0-OpenSSH_9.2\r\n",)], ids=["no banner", "no key exchange"])
async def test_reading_a_host_key_can_be_cancelled(sends: tuple[bytes, ...], workers_released) -> None:
    """At once, without leaking a thread."""
    async with peer(*sends) as (port, sent):
        with trio.fail_after(TIMEOUT), trio.CancelScope() as scope:
            async with trio.open_nursery() as nursery:
                nursery.start_soon(learn_host_key, "127.0.0.1", port)
                await sent.wait()
                scope.cancel()
        assert scope.cancelled_caught


async def test_a_stream_carries_more_than_all_windows_in_both_directions(sshd: Sshd) -> None:
    sent = os.urandom(12 << 20)
    received = bytearray()
    async with sshd.connect() as session, session.open_stream("cat; echo why >&2; exit 3", sent) as stream:
        while piece := await stream.receive():
            received += piece
        assert await stream.result() == Completed(3, "", "why\n")
    assert received == sent


async def test_an_endless_stream_waits_for_its_reader_and_ends_with_its_block(
    sshd: Sshd, tmp_path: Path
) -> None:
    async with sshd.connect() as session:
        async with session.open_stream(f"yes; touch {tmp_path}/ended") as stream:
            assert (await stream.receive()).startswith(b"y\n")
            await session.run("head -c 50M /dev/zero | cksum")
            assert await stream.receive()  # It fails if the host has sent much more than the window.
        await eventually((tmp_path / "ended").exists)


async def test_a_stream_can_be_cancelled_and_fails_if_the_command_is_killed(
    sshd: Sshd, workers_released
) -> None:
    async with sshd.connect() as session:
        async with session.open_stream("kill -9 $$") as stream:
            assert await stream.receive() == b""
            with pytest.raises(SshFailed, match="killed"):
                await stream.result()
        async with session.open_stream("sleep 5") as stream, trio.open_nursery() as nursery:
            nursery.start_soon(stream.receive)
            await trio.testing.wait_all_tasks_blocked()
            nursery.cancel_scope.cancel()
        with pytest.raises(SshFailed):
            await session.run("true")

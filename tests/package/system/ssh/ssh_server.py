"""A real sshd on loopback."""

import getpass
import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractAsyncContextManager
from pathlib import Path

import pytest
import trio
from attrs import frozen

from deploy.lab.homelab import free_port
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import Session, connect
from support.timeouts import TIMEOUT

SSHD = shutil.which("sshd", path="/usr/sbin:/usr/local/sbin:" + os.environ.get("PATH", ""))


@frozen
class Sshd:
    """An OpenSSH server that accepts `key` for the user who runs the tests."""

    port: int
    key: KeyPair
    host_keys: tuple[str, ...]
    """One ed25519 and one RSA key."""
    log: Path
    authorized_keys: Path

    def connect(
        self, key: KeyPair | None = None, host_keys: tuple[str, ...] | None = None
    ) -> AbstractAsyncContextManager[Session]:
        return connect(
            "127.0.0.1", self.port, getpass.getuser(), key or self.key, host_keys or self.host_keys
        )

    async def logged(self, pattern: str, offset: int) -> str:
        """The log from `offset` on, when it matches."""
        await eventually(lambda: re.search(pattern, self.log.read_text()[offset:]))
        return self.log.read_text()[offset:]


async def eventually(condition: Callable[[], object]) -> None:
    """Wait for another process."""
    with trio.fail_after(TIMEOUT):
        while True:  # another process cannot set our events
            if condition():
                return
            await trio.sleep(0.01)


@pytest.fixture(scope="module")
def sshd(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Sshd]:
    if SSHD is None:
        pytest.skip("missing: sshd")
    if os.geteuid() == 0:
        Path("/run/sshd").mkdir(exist_ok=True)
    home = tmp_path_factory.mktemp("sshd")
    key = KeyPair.generate("provd operation 17")
    (home / "authorized_keys").write_text(key.public_line + "\n")
    host_keys = []
    for kind in ("ed25519", "rsa"):
        path = home / f"host_{kind}"
        subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-C", "a host", "-f", path], check=True)
        host_keys.append(path.with_suffix(".pub").read_text())
    port = free_port()
    (home / "config").write_text(
        f"ListenAddress 127.0.0.1:{port}\nHostKey {home}/host_ed25519\nHostKey {home}/host_rsa\n"
        f"AuthorizedKeysFile {home}/authorized_keys\nStrictModes no\nPermitRootLogin yes\nUsePAM no\n"
        f"PasswordAuthentication no\nPidFile none\nLogLevel VERBOSE\n"
        f"SetEnv HOME={home}\n"  # without the user's .bashrc
    )
    log = home / "log"
    daemon = subprocess.Popen([SSHD, "-D", "-E", log, "-f", home / "config"], stdin=subprocess.DEVNULL)
    try:
        deadline = time.monotonic() + TIMEOUT
        while not log.exists() or "Server listening" not in log.read_text():
            assert daemon.poll() is None
            assert time.monotonic() < deadline
            time.sleep(0.01)
        yield Sshd(port, key, tuple(host_keys), log, home / "authorized_keys")
    finally:
        daemon.kill()
        daemon.wait()

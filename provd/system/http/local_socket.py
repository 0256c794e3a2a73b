"""The Unix socket for the commands on provd's machine.

The owner of the daemon, its group and root can connect. The kernel tells provd which user did.
"""

import pwd
import socket
import struct
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from provd.domain.errors import ConfigError

NAME = "provd.sock"
SERVICE = Path("/run/provd") / NAME
"""The socket of the systemd service."""
BACKLOG = 128


def socket_path(state_dir: Path, environ: Mapping[str, str]) -> Path:
    """Return the path of the daemon's socket, in systemd's RuntimeDirectory=.

    Without one, it is in the state directory, which belongs to one daemon.
    """
    directory = environ.get("RUNTIME_DIRECTORY", "").partition(":")[0]
    return (Path(directory) if directory else state_dir) / NAME


@contextmanager
def listen(path: Path) -> Iterator[socket.socket]:
    """Yield a listening Unix socket at `path` for the owner and the group, and remove it afterwards.

    An existing file is replaced, so only one daemon may use the path at a time. Raises `ConfigError`.
    """
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as sock:
        try:
            path.parent.mkdir(mode=0o750, parents=True, exist_ok=True)
            path.unlink(missing_ok=True)
            sock.bind(str(path))
            path.chmod(0o660)
            sock.listen(BACKLOG)
        except OSError as exc:
            raise ConfigError(f"cannot listen on {path}: {exc.strerror or exc}") from exc
        try:
            yield sock
        finally:
            path.unlink(missing_ok=True)


def connected_user(sock: socket.socket) -> str:
    """Return the name of the user whose process has connected to a Unix socket."""
    _, uid, _ = struct.unpack("3i", sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return f"user {uid}"

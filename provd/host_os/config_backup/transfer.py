"""Copies files from a system and to it, over SSH."""

import io
import secrets
from base64 import b64decode
from collections.abc import Awaitable, Callable, Collection, Sequence
from importlib.resources import files as resources

import trio
from attrs import define

from provd.domain.errors import ProfileFailed
from provd.domain.text import wording
from provd.host_os.config_backup.storage import tar
from provd.host_os.config_backup.storage.tar import Entry, Files, encode, parents
from provd.host_os.scripts import Run, cause, run_script
from provd.proxmox.ssh.shell import shell

PIECE = 1 << 19
"""The most bytes of an archive that one command downloads."""
UPLOAD_PIECE = 4 << 20
"""The size in bytes at which an upload is split across commands."""

READERS = trio.CapacityLimiter(40)
"""The limiter for the threads that use `Incoming`. They wait for a host, whose login needs other threads."""

PACK = resources(__package__).joinpath("pack.sh").read_text()

# An interrupted transfer leaves its directory, which a later one removes.
_BEGIN = """\
r="${PROVD_ROOT:-}"
work="$r/run/provd-settings-$1" d="$r/run/provd-settings-$1/provd"
shift
umask 077
export LC_ALL=C
for earlier in "$r"/run/provd-settings-*; do
    [ ! -e "$earlier" ] || find "$earlier" -maxdepth 0 -mmin +30 -exec rm -rf {} + 2>/dev/null
done
mkdir -p "$d" && cd "$r/" || exit
"""

# Both leave $work/archive. DIRECTORY/. is a directory also if DIRECTORY is a link.
# A file that changes during each of three reads is a log, which is taken as it is.
_PACK_FACTS = 'tar -czf "$work/archive" -C "$work" provd || exit\n'
_PACK_FILES = f"""{PACK}\
cat >"$work/names"
names() {{ cat "$work/names"; }}
for _ in 1 2 3; do
    said="$(pack names --gzip --transform "s|/[.]$||S" 2>&1 3>"$work/archive")" \\
        || {{ echo "$said" >&2; rm -rf "$work"; exit 1; }}
    [ -n "$said" ] || break
done
"""

_SEND = f"""\
size="$(wc -c <"$work/archive")" || exit
echo "$size"
if [ "$sent" = 0 ] && [ "$size" -le {PIECE} ]; then
    base64 -w 0 "$work/archive"
else
    tail -c "+$((sent + 1))" "$work/archive" | head -c {PIECE} | base64 -w 0
fi
[ "$((sent + {PIECE}))" -lt "$size" ] || rm -rf "$work"
"""

_RECEIVE = 'cat >"$d/$1"\n'

# The archive is complete before a file is replaced. Its last piece is the input. The others stay, so that the
# command can be repeated. The arguments are links to files of packages, which the new release may not have.
_WRITE = """\
trap 'rm -f "$d/last"; rmdir "$d" "$work" 2>/dev/null' EXIT
cat >"$d/last" && cat "$d"/* | gzip -t || exit
umask 022
cat "$d"/* | tar -xzpmf - --acls --xattrs --xattrs-include=security.capability \\
    --no-overwrite-dir --keep-directory-symlink -C "$r/" || exit
for link; do [ -e "$r/$link" ] || rm -f "$r/$link"; done
"""
_REMOVE = 'rm -rf "$work"\n'


class Incoming(io.BufferedIOBase):
    """A download from a host as a blocking file, for a worker thread.

    `receive` returns no bytes at the end.
    """

    def __init__(self, receive: Callable[[], Awaitable[bytes]]) -> None:
        self._receive = receive
        self._pending = bytearray()

    def read(self, size: int | None = -1, /) -> bytes:
        """Block until `size` bytes have arrived, and return them. Returns fewer only at the end."""
        assert size is not None
        while len(self._pending) < size and (piece := trio.from_thread.run(self._receive)):
            self._pending += piece
        piece = bytes(self._pending[:size])
        del self._pending[:size]
        return piece


async def read_facts(run: Run, script: str, *values: str) -> dict[str, Entry]:
    """Run a script on the host, and download the files that it writes into the directory $d, as provd/NAME.

    It runs in the root directory, $r, with `values` as its arguments. Raises `ProfileFailed`.
    """
    return await _Download(run, script + _PACK_FACTS, values).unpack()


async def upload(run: Run, files: Files, links: Sequence[str] = ()) -> None:
    """Write files to the host with their owners and modes, by uploading and unpacking a tar.gz file.

    Those of `links` that lead nowhere are removed again. Raises `ProfileFailed`.
    """
    name = secrets.token_hex(8)
    sent = 0
    pieces = tar.buffered(tar.gzipped(tar.as_tar(tar.in_order(files))), UPLOAD_PIECE)
    piece = await trio.to_thread.run_sync(next, pieces, b"")
    while following := await trio.to_thread.run_sync(next, pieces, b""):
        await run_script(run, _BEGIN + _RECEIVE, name, f"{sent:06}", stdin=piece)
        piece = following
        sent = sent + 1
    await run_script(run, _BEGIN + _WRITE, name, *links, stdin=piece)
    if sent:
        await run_script(run, _BEGIN + _REMOVE, name)


async def fetch(run: Run, wanted: Collection[str]) -> tar.Files:
    """Download files and directories from the host, with their parent directories for owner and mode.

    Paths that do not exist are left out. Raises `ProfileFailed` if one cannot be read.
    """
    if not wanted:
        return {}
    directories = {parent for path in wanted for parent in parents(path)}
    names = [*sorted(wanted), *(f"{directory}/." for directory in sorted(directories))]
    found = await _Download(run, _PACK_FILES, (), encode("\0".join(names))).unpack()
    return {path: entry for path, entry in found.items() if path in wanted or entry.is_directory}


@define
class _Download:
    """The download of a tar.gz file over several commands: the first packs it, and each sends a piece."""

    run: Run
    script: str
    values: Sequence[str]
    stdin: bytes = b""
    _name: str = ""
    _received: int = 0
    _size: int = 1

    async def unpack(self) -> dict[str, Entry]:
        """Run the script on the host, download the archive that it packs, and return its entries by path."""
        self._name = secrets.token_hex(8)
        return await trio.to_thread.run_sync(tar.unpack, Incoming(self._receive), limiter=READERS)

    async def _receive(self) -> bytes:
        """Download the next piece of the archive, or return no bytes at the end. Raises `ProfileFailed`.

        The first call also runs the script that packs the archive.
        """
        if self._received >= self._size:
            return b""
        script = f"{_BEGIN}{self.script}sent={self._received}\n{_SEND}"
        done = await self.run(shell(script, self._name, *self.values), self.stdin)
        if done.exit_status != 0:
            raise ProfileFailed(cause(done))
        try:
            total, text = done.stdout.split()
            self._size = int(total)
            piece = b64decode(text, validate=True)
        except ValueError as exc:
            raise ProfileFailed("the host stopped sending its settings") from exc
        if self._size > tar.LARGEST_ARCHIVE:
            raise ProfileFailed(f"the settings are larger than {wording.size(tar.LARGEST_ARCHIVE)}")
        self._received = self._received + len(piece)
        self.script = ""
        self.stdin = b""
        return piece

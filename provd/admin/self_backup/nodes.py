"""The backups of provd on the nodes' own disks.

All functions raise `OutsideFailed`; the caller sets the deadline.
"""

import re
from base64 import b64decode
from collections.abc import Awaitable, Callable, Collection, Iterable, Mapping
from contextlib import AbstractAsyncContextManager
from hashlib import sha256
from importlib.resources import files
from pathlib import Path

import trio

from provd.admin.self_backup.file_format import HEAD, HEAD_BYTES, is_backup_name
from provd.domain.errors import ClusterFailed, OutsideFailed, SshFailed
from provd.domain.text.wording import size
from provd.host_os.config_backup.read.unpackaged_files import COPIES
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.root_shell import run_as_root
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Session

OpenNode = Callable[[str], AbstractAsyncContextManager[Session]]

DIRECTORY = f"/{COPIES}"
SPARE = 512 << 20
"""Bytes that stay free. A node with a full system disk cannot write to /etc/pve."""
PIECE = 4 << 20
LOGIN_SECONDS = 20.0
BRIEF_SECONDS = 60.0
TRANSFER_SECONDS = 900.0
AT_ONCE = 4

_SCRIPT = files(__package__).joinpath("nodes.sh").read_text()


async def on_each[T](
    open_node: OpenNode,
    names: Iterable[str],
    work: Callable[[Session], Awaitable[T]],
    seconds: float = BRIEF_SECONDS,
) -> tuple[dict[str, T], dict[str, str]]:
    """Run `work` in an SSH session on each node, and return the results and the errors by node.

    Each node has `seconds` after the login.
    """
    return await on_named(open_node, dict.fromkeys(names, work), seconds)


async def on_named[T](
    open_node: OpenNode, work: Mapping[str, Callable[[Session], Awaitable[T]]], seconds: float
) -> tuple[dict[str, T], dict[str, str]]:
    """Run each node's own `work` in an SSH session, a few at a time, and return results and errors by node.

    Each node has `seconds` after the login.
    """
    results: dict[str, T] = {}
    problems: dict[str, str] = {}
    limit = trio.CapacityLimiter(AT_ONCE)

    async def visit(name: str) -> None:
        """Log in to one node, run its work within the time limits, and record the result or the error."""
        try:
            async with limit:
                with trio.fail_after(LOGIN_SECONDS) as scope:
                    async with open_node(name) as session:
                        scope.relative_deadline = seconds
                        results[name] = await work[name](session)
        except (OutsideFailed, trio.TooSlowError) as exc:
            problems[name] = str(exc) or "it did not respond in time"

    async with trio.open_nursery() as nursery:
        for name in work:
            nursery.start_soon(visit, name)
    return dict(sorted(results.items())), dict(sorted(problems.items()))


async def list_copies(session: Session) -> dict[str, int]:
    """Return the size of each backup and header on the node, by file name."""
    rows = (line.partition(" ") for line in (await _run(session, "list")).splitlines())
    return {name: int(count) for name, _, count in rows if is_backup_name(name) and count.isdecimal()}


async def read_heads(root: ApiClient) -> list[bytes]:
    """Return the header of each backup on the node, newest first.

    It needs only root's password, and no quorum.
    """
    done = await run_as_root(root, _command("heads", str(HEAD_BYTES)))
    if done.exit_status != 0:
        raise ClusterFailed(f"{root.node_name} could not list {DIRECTORY}. Try another node, or a file")
    return [b64decode(f"{head}==") for head in re.findall(r"head:([A-Za-z0-9+/]*)", done.stdout)]


async def put_copy(session: Session, copy: Path) -> None:
    """Upload a backup to the node if it has enough free space.

    The file gets its name only after its checksum is verified.
    """
    blocks = re.fullmatch(r"([0-9]+) ([0-9]+)\n", await _run(session, "begin"))
    if blocks is None:
        raise SshFailed("it did not report its free space")
    free = int(blocks[1]) * int(blocks[2])
    needed = (await trio.Path(copy).stat()).st_size + SPARE
    if free < needed:
        raise SshFailed(f"its system disk has {size(free)} free, but needs {size(needed)}")
    digest = sha256()
    async with await trio.open_file(copy, "rb") as source:
        while piece := await source.read(PIECE):
            digest.update(piece)
            await _run(session, "append", copy.name, stdin=piece)
    await _run(session, "finish", copy.name, digest.hexdigest())


async def put_head(session: Session, copy: Path) -> None:
    """Upload only the header of a backup to the node."""
    async with await trio.open_file(copy, "rb") as source:
        await _run(session, "put", copy.name + HEAD, stdin=await source.read(HEAD_BYTES))


async def fetch_copy(session: Session, name: str, length: int, target: Path) -> None:
    """Download the backup `name` from the node to `target`, accepting `length` bytes at most.

    Also raises `OSError`.
    """
    async with (
        await trio.open_file(target, "wb") as file,
        session.open_stream(_command("read", name)) as out,
    ):
        while piece := await out.receive():
            if (length := length - len(piece)) < 0:
                raise SshFailed("it sent more than the size of the backup")
            await file.write(piece)
        if (done := await out.result()).exit_status != 0:
            raise SshFailed(done.last_lines or "it could not read the backup")


async def remove_copies(session: Session, names: Collection[str]) -> None:
    if names:
        await _run(session, "remove", *names)


def _command(*arguments: str) -> str:
    """Return the shell command that runs nodes.sh on the backup directory with these arguments."""
    return shell(_SCRIPT, DIRECTORY, *arguments)


async def _run(session: Session, *arguments: str, stdin: bytes = b"") -> str:
    """Run nodes.sh on the node with these arguments and return its output. Raises `SshFailed` if it fails."""
    done = await session.run(_command(*arguments), stdin)
    if done.exit_status != 0:
        raise SshFailed(done.last_lines or f"exit status {done.exit_status} in {DIRECTORY}")
    return done.stdout

"""Asks members what they offer to guests.

The API is not enough: it lists bridges that are only configured, and counts the cache of ZFS as used memory.
"""

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import AbstractAsyncContextManager
from functools import partial

import trio

from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.migration import Capacity, Processor
from provd.proxmox.read.cache import once_per_dry_run
from provd.proxmox.ssh.shell import shell
from provd.system.ssh import Session

OpenNode = Callable[[str], AbstractAsyncContextManager[Session]]
"""`ClusterAdmin.open_node`."""

ASK_SECONDS = 15.0

RESERVE = 512 << 20
"""Bytes of memory that stay free for the member itself."""

_ASK = """\
r="${PROVD_ROOT:-}"
LC_ALL=C free -b
sed -nE 's/^(size|c_min) +4 +/arc \\1: /p' "$r/proc/spl/kstat/zfs/arcstats"
sed '/^$/q' "$r/proc/cpuinfo"
echo
echo interfaces: $(ls "$r/sys/class/net/")
for file; do [ ! -e "$r$file" ] || printf 'file %s\\n' "$file"; done
"""


async def read_capacities(
    open_node: OpenNode, nodes: Iterable[str], snippets: Mapping[str, str], paths: Collection[str] = ()
) -> Mapping[str, Capacity | str]:
    """`snippets` has the path of each one to look for. A text says why a node did not answer."""
    found: dict[str, Capacity | str] = {}
    command = shell(_ASK, *sorted({*snippets.values(), *paths}))

    async def look(node: str) -> str:
        async with open_node(node) as session:
            done = await session.run(command)
        if done.exit_status != 0:
            raise ClusterFailed(done.last_lines or "its reply is incomplete")
        return done.stdout

    async def ask(node: str) -> None:
        found[node] = "no response"
        with trio.move_on_after(ASK_SECONDS):
            try:
                output = await once_per_dry_run(("capacity", node, command), partial(look, node))
                found[node] = parse_capacity(output, snippets, paths)
            except (ClusterFailed, SshFailed) as exc:
                found[node] = str(exc)

    async with trio.open_nursery() as nursery:
        for node in nodes:
            nursery.start_soon(ask, node)
    return found


def parse_capacity(output: str, snippets: Mapping[str, str], paths: Collection[str] = ()) -> Capacity | str:
    said = dict(re.findall(r"^([\w ]+?)[ \t]*: *(.*)$", output, re.MULTILINE))
    try:
        available = int(said.get("Mem", "").rpartition(" ")[2])
        cache = max(int(said.get("arc size", 0)) - int(said.get("arc c_min", 0)), 0)
    except ValueError:
        return "it did not report its memory"
    model = f"{said.get('cpu family')}/{said['model']}" if "model" in said else said.get("model name", "")
    flags = frozenset(said.get("flags", "").split())
    return Capacity(
        memory=max(available + cache - RESERVE, 0),
        processor=Processor(vendor=said.get("vendor_id", ""), model=model, flags=flags),
        interfaces=frozenset(said.get("interfaces", "").split()),
        snippets=frozenset(name for name, path in snippets.items() if f"\nfile {path}\n" in output),
        paths=frozenset(path for path in paths if f"\nfile {path}\n" in output),
    )

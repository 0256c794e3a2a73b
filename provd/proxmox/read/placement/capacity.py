"""Asks nodes what they offer to guests.

The API is not enough: it lists bridges that are only configured, and counts the cache of ZFS as used memory.
"""

import re
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import AbstractAsyncContextManager
from functools import partial

import trio

from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.failures import NoAnswer
from provd.domain.guests.migration import Capacity, CpuModel
from provd.proxmox.read.cache import once_per_dry_run
from provd.proxmox.read_limit import reading
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Session

OpenNode = Callable[[str], AbstractAsyncContextManager[Session]]
"""Opens an SSH session on the node with that name, like `ClusterAdmin.open_node`."""


RESERVE = 512 << 20
"""Bytes of memory that stay free for the node itself."""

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
) -> Mapping[str, Capacity | NoAnswer]:
    """Ask all nodes at once over SSH for their free memory, processor, interfaces and files.

    `snippets` has the path of each snippet to look for, and `paths` other files. A node that fails gets a
    text with the reason instead of a `Capacity`.
    """
    capacities: dict[str, Capacity | NoAnswer] = {}
    command = shell(_ASK, *sorted({*snippets.values(), *paths}))

    async def query(node: str) -> str:
        """Run the command on the node and return its output."""
        async with open_node(node) as session:
            done = await session.run(command)
        if done.exit_status != 0:
            raise ClusterFailed(done.last_lines or "its reply is incomplete")
        return done.stdout

    async def ask(node: str) -> None:
        """Record the node's capacity, or why it could not be read in time."""
        try:
            with reading(node, "its free memory and devices"):
                output = await once_per_dry_run(("capacity", node, command), partial(query, node))
                capacities[node] = parse_capacity(output, snippets, paths)
        except (ClusterFailed, SshFailed) as exc:
            capacities[node] = NoAnswer(str(exc))

    async with trio.open_nursery() as nursery:
        for node in nodes:
            nursery.start_soon(ask, node)
    return capacities


def parse_capacity(
    output: str, snippets: Mapping[str, str], paths: Collection[str] = ()
) -> Capacity | NoAnswer:
    """Parse what a node printed for `read_capacities`. Returns a reason instead if its memory is missing.

    The part of the ZFS cache that can shrink counts as free memory, and `RESERVE` does not.
    """
    values = dict(re.findall(r"^([\w ]+?)[ \t]*: *(.*)$", output, re.MULTILINE))
    try:
        available = int(values.get("Mem", "").rpartition(" ")[2])
        cache = max(int(values.get("arc size", 0)) - int(values.get("arc c_min", 0)), 0)
    except ValueError:
        return NoAnswer("it did not report its memory")
    model = (
        f"{values.get('cpu family')}/{values['model']}" if "model" in values else values.get("model name", "")
    )
    flags = frozenset(values.get("flags", "").split())
    return Capacity(
        memory=max(available + cache - RESERVE, 0),
        processor=CpuModel(vendor=values.get("vendor_id", ""), model=model, flags=flags),
        interfaces=frozenset(values.get("interfaces", "").split()),
        snippets=frozenset(name for name, path in snippets.items() if f"\nfile {path}\n" in output),
        paths=frozenset(path for path in paths if f"\nfile {path}\n" in output),
    )

"""Reads what the running nodes offer to the guests of a dead one: cores, mappings and free space."""

import re
from collections.abc import Collection, Mapping

from attrs import field, frozen

from provd.domain.errors import ClusterFailed
from provd.domain.guests.migration import NO_GUESTS, Migrations
from provd.proxmox.read.guests import MAY_USE, Run, output_of
from provd.proxmox.read.paths import MAPPINGS, RESOURCES, Answers, ApiReader, read_paths
from provd.proxmox.read.placement.migrations import (
    CLUSTER_PATHS,
    ResourceRow,
    parse_migrations,
    snippet_paths,
)
from provd.proxmox.ssh.shell import shell

# Unlike the path `status`, this one activates no other storage.
_ROOM = f"""{MAY_USE}\
may_use "$1" || {{ echo "storage []"; exit 0; }}
node="$(hostname | cut -d . -f 1)"
printf 'storage '
pvesh get "/nodes/$node/storage" --storage "$1" --output-format json
"""


@frozen(kw_only=True)
class Offers:
    """The storages, HA rules, cores, resource mappings and snippet paths of the cluster's nodes."""

    migrations: Migrations = NO_GUESTS
    """The free space of the storages and the HA rules. It lists no guests."""
    cores: Mapping[str, int] = field(factory=dict)
    """The number of CPU cores of each node that has reported it."""
    mappings: frozenset[tuple[str, str]] = frozenset()
    """Nodes, each with a resource mapping that it has, like `usb:zigbee`."""
    snippets: Mapping[str, str] = field(factory=dict)
    """The file path of each requested snippet."""
    unread: Mapping[str, str] = field(factory=dict)
    """What the node has failed to tell, with the reason."""


class Inactive(ClusterFailed):
    """The node has answered that it cannot use the storage."""


@frozen
class _MappingRow:
    id: str
    map: tuple[str, ...] = ()


@frozen
class Space:
    """A row of `/nodes/NODE/storage`, with sizes in bytes."""

    active: bool = False
    avail: int = 0
    total: int = 0


async def read_offers(run: Run, snippets: Collection[str], api: ApiReader | None = None) -> Offers:
    """Read what the nodes offer to guests. Any node can tell, also without quorum. Raises `ClusterFailed`."""
    answers = await read_paths(run, [*CLUSTER_PATHS, *MAPPINGS.values()], api)
    mappings = set[tuple[str, str]]()
    unread = {}
    for kind, path in MAPPINGS.items():
        try:
            for row in answers.table(_MappingRow, path):
                nodes = re.findall(r"(?:^|,)node=([^,]+)", ",".join(row.map))
                mappings |= {(node, f"{kind}:{row.id}") for node in nodes}
        except ClusterFailed as exc:
            if not answers.is_unsupported(path):  # Directories can only be mapped since Proxmox VE 8.4.
                unread[f"the {kind} mappings"] = str(exc)
    resources = answers.table(ResourceRow, RESOURCES)
    return Offers(
        migrations=parse_migrations(answers),
        cores={row.node: int(row.maxcpu) for row in resources if row.type == "node" and row.maxcpu},
        mappings=frozenset(mappings),
        snippets=snippet_paths(answers, snippets),
        unread=unread,
    )


async def read_free_space(run: Run, storage: str) -> int:
    """Return the free bytes of a storage. Raises what `read_space` does."""
    return (await read_space(run, storage)).avail


async def read_space(run: Run, storage: str) -> Space:
    """Return the space of a storage on the node behind `run`. Raises `Inactive` or another `ClusterFailed`.

    The cluster's own list lacks it while another storage keeps pvestatd waiting.
    """
    for row in Answers.parse(await output_of(run, shell(_ROOM, storage)), "the node").table(Space, "storage"):
        if row.active:
            return row
    raise Inactive(f"{storage} is not active")

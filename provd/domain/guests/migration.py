"""What guests need from a node, and what nodes offer. This is the input for placing guests."""

import re
from collections.abc import Iterator, Mapping, Sequence

from attrs import field, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.failures import NoAnswer

Room = Mapping[tuple[str, str], int]
"""Free bytes by node and storage."""

_FLAG_OF_TYPE = {"x86-64-v2": "sse4_2", "x86-64-v2-AES": "aes", "x86-64-v3": "avx2", "x86-64-v4": "avx512f"}
_PORTABLE_TYPE = re.compile(r"|(?:kvm|qemu)(?:32|64)|x86-64-.*")
_HOST_TYPE = re.compile(r"host|max|custom-.*")
"""These pass the node's processor on. A custom type can be based on `host`."""


@frozen(kw_only=True)
class CpuModel:
    vendor: str = ""
    model: str = ""
    """The same for all processors of one design. Empty: unknown."""
    flags: frozenset[str] = field(default=frozenset(), eq=False)
    """The CPU flags. They also depend on the kernel, which a rebuild changes."""


@frozen(kw_only=True)
class Capacity:
    """What a node offers to guests now."""

    memory: int = 0
    """Free bytes."""
    processor: CpuModel = CpuModel()
    interfaces: frozenset[str] = frozenset()
    """Its network interfaces, including bridges and VNets."""
    snippets: frozenset[str] = frozenset()
    """The snippets that it has, among those that the guests use."""
    paths: frozenset[str] = frozenset()
    """The paths that it has, among those that the guests use."""


@frozen(kw_only=True)
class Needs:
    """What a guest needs to run."""

    memory: int = 0
    """Bytes that it uses now."""
    cpu_type: str = ""
    bridges: frozenset[str] = frozenset()
    storages: frozenset[str] = frozenset()
    hook_script: str = ""
    snippets: frozenset[str] = frozenset()
    """The hook script and files for cloud-init. A live migration uses only the former."""
    paths: frozenset[str] = frozenset()
    """Devices, directories and files of the node."""
    optional_paths: frozenset[str] = frozenset()
    """Those of them without which it starts."""

    def missing(self, source: CpuModel, target: Capacity, *, live: bool) -> Iterator[str]:
        """Yield what the target node lacks for this guest: bridges, snippets, paths or a fitting CPU."""
        yield from (f"the bridge {name}" for name in sorted(self.bridges - target.interfaces))
        for name in sorted(self.snippets - target.snippets):
            if not live or name == self.hook_script:
                yield f"the snippet {name}"
        yield from sorted(self.paths - target.paths)
        if not self._runs_on(source, target.processor):
            yield f"a processor for the CPU type {self.cpu_type}"

    def _runs_on(self, source: CpuModel, target: CpuModel) -> bool:
        """Whether the guest's CPU type, which runs on `source`, also runs on the processor `target`."""
        if flag := _FLAG_OF_TYPE.get(self.cpu_type):
            return flag in target.flags or flag not in source.flags
        if _PORTABLE_TYPE.fullmatch(self.cpu_type) or _HOST_TYPE.fullmatch(self.cpu_type):
            return True
        return source.vendor == target.vendor

    def changes_processor(self, source: CpuModel, target: CpuModel) -> bool:
        """Whether the guest may see another processor, which can crash it while it runs."""
        return bool(_HOST_TYPE.fullmatch(self.cpu_type)) and (source != target or not source.model)


@frozen(kw_only=True)
class Affinity:
    """What the HA rules and groups say about one service."""

    node: str = ""
    """Where it is."""
    priorities: Mapping[str, int] = field(factory=dict)
    strict: bool = False
    """It may only run on nodes that its rule prefers."""
    avoided: frozenset[str] = frozenset()
    """The nodes of a negative rule, which prefers all others."""
    together: frozenset[int] = frozenset()
    apart: frozenset[int] = frozenset()
    failback: bool = True

    def priority(self, node: str) -> int:
        """Return the node's priority in the HA rule.

        It is negative for a node that the rule does not prefer.
        """
        if self.avoided:
            return -1 if node in self.avoided else 0
        return self.priorities.get(node, -1)

    def leaves(self, home: str, other: str) -> bool:
        """Whether HA can migrate the started service from `home` as soon as `other` is available."""
        must_leave = self.strict and self.priority(home) < 0
        return (self.failback or must_leave) and self.priority(other) > self.priority(home)


@frozen
class NewVolume:
    """A volume that a restore creates."""

    key: str
    sizes: Mapping[str, int]
    """Its bytes on each possible storage. The first one with enough space takes it."""
    thin: Sequence[str] = ()
    """Those of them on which it only takes the space that its data needs."""


@frozen(kw_only=True)
class Migration:
    """What its node says about one guest. Reasons are clauses like `it uses hostpci0`."""

    guest: Guest
    nodes: frozenset[str]
    """Those that have its storages and its mapped devices. They can be offline."""
    refused: Mapping[str, str] = field(factory=dict)
    """Why Proxmox VE would refuse a target, by node."""
    needs: Needs = Needs()
    copied: Mapping[str, int] = field(factory=dict)
    """Bytes on local storages that are not replicated, by storage."""
    mirrored: frozenset[str] = frozenset()
    """The ZFS datasets of which a live migration copies only the present data, without their snapshots."""
    has_foreign_snapshots: bool = False
    """Whether one of those has snapshots that Proxmox VE has not made."""
    replicas: frozenset[str] = frozenset()
    """The targets of its replication jobs. If it has any, it can only move to one of them."""
    shutdown: str = ""
    """Why it cannot move while it runs. Empty: it can, or it does not run."""
    obstacle: str = ""
    """Why it cannot move at all, and what to do."""
    lock: str = ""
    """Like `backup`."""
    only_mounts: frozenset[str] = frozenset()
    """The keys of a container's bind mounts and disks of the node, if they are its only obstacle."""
    under_way: bool = False
    """It is migrating, or has just left."""
    priority: tuple[int, ...] = ()
    """Its rank: guests with a lower one are placed first."""
    drawbacks: Mapping[str, tuple[float, ...]] = field(factory=dict)
    """The cost of each node. Among the nodes on which it fits, it takes one with the lowest."""
    restored: Mapping[str, Sequence[NewVolume]] = field(factory=dict)
    """The volumes that a restore would create, by node."""
    overcommits: bool = False
    """The owner has confirmed that it uses less memory and space than it has."""

    @property
    def runs(self) -> bool:
        """Whether the guest is not stopped. A paused guest counts as running."""
        return self.guest.status != "stopped"


@frozen(kw_only=True)
class Migrations:
    """The current migration data of some guests of one node."""

    each: Sequence[Migration]
    room: Room
    inactive: frozenset[tuple[str, str]] = frozenset()
    """Nodes, each with a storage that is configured there but does not work."""
    capacities: Mapping[str, Capacity | NoAnswer] = field(factory=dict)
    """What each node offers."""
    services: Mapping[int, Affinity] = field(factory=dict)
    """All guests of the cluster that HA manages."""
    last_choice: frozenset[str] = frozenset()
    """Nodes that only get the guests for which the others have no place."""
    shared: frozenset[str] = frozenset()
    """The storages whose space all nodes use together."""


NO_GUESTS = Migrations(each=(), room={})

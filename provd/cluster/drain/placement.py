"""Decides which node takes each guest of a node. The checks, the move and the return all use this plan."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.guests.migration import Affinity, Capacity, CpuModel, Migration, Migrations, NewVolume
from provd.domain.text import wording

Refusals = Mapping[tuple[int, str], str]
"""The errors of failed migrations, by guest and target."""

MEMORY_FACTORS = {"qemu": 2, "lxc": 4}
THIN_FACTOR = 10
"""Even with consent, the placed guests get at most so many times the free memory and thin space."""


class MigrationMode(StrEnum):
    """How a guest gets to another node: without a shutdown, with one, or not at all."""

    MOVES = "migrates"
    RESTARTS = "restarts to migrate"
    STAYS = "cannot migrate"


@frozen
class Placement:
    """The plan for one guest: its target node and how it moves there, or why it stays."""

    guest: Guest
    way: MigrationMode
    reason: str = ""
    """Why it restarts or stays."""
    target: str = ""
    missing: str = ""
    """What it would need to start on `target`, but does not need to move there."""
    storages: tuple[tuple[str, str], ...] = ()
    """The key and the storage of each volume that a restore creates on `target`."""
    shortages: tuple[str, ...] = ()
    """What it overcommits on `target`, as clauses."""
    needs_overcommit: bool = False
    """Whether it stays, but would have a target if it could overcommit."""


def plan(
    found: Migrations,
    nodes: Sequence[str],
    *,
    by_ha: Collection[int] = (),
    refusals: Refusals = frozendict(),
) -> Sequence[Placement]:
    """Choose a target among the nodes `nodes` for each guest, and return them in the order of their moves.

    HA moves the guests `by_ha` first. It restarts containers, and migrates virtual machines only live. The
    others are spread, or packed tightly if more of them fit that way.
    """
    plans = (_Planner(found, sorted(nodes), by_ha, refusals, tight).run() for tight in (False, True))
    ranks = {migration.guest.vmid: migration.priority for migration in found.each}

    def costs(placements: Sequence[Placement]) -> list[int]:
        """Return a sort key for a plan: per rank, how many guests stay, and then how many restart."""
        counts = Counter((move.way, ranks[move.guest.vmid]) for move in placements)
        return [
            counts[way, rank]
            for way in (MigrationMode.STAYS, MigrationMode.RESTARTS)
            for rank in sorted({*ranks.values()})
        ]

    return min(plans, key=costs)


def plan_return(found: Migrations, node: str, *, by_ha: Collection[int] = ()) -> Sequence[Placement]:
    """Plan the migration of the guests back to `node`. A guest that could not start there stays away."""
    return [
        Placement(move.guest, MigrationMode.STAYS, f"{node} lacks {move.missing}") if move.missing else move
        for move in plan(found, [node], by_ha=by_ha)
    ]


class _Planner:
    """Places guests one by one, and keeps track of the memory and space that is left on each node."""

    def __init__(
        self,
        found: Migrations,
        nodes: Sequence[str],
        by_ha: Collection[int],
        refusals: Refusals,
        tight: bool,
    ) -> None:
        self._found = found
        self._nodes = nodes
        self._by_ha = by_ha
        self._refusals = refusals
        self._tight = tight
        self._known = {
            name: capacity for name, capacity in found.capacities.items() if isinstance(capacity, Capacity)
        }
        self._memory = Counter({name: capacity.memory for name, capacity in self._known.items()})
        self._room = Counter(found.room)
        # These are left if the placed guests use as little as the factors allow.
        self._most_memory = self._memory.copy()
        self._most_room = self._room.copy()
        self._service_nodes = {vmid: service.node for vmid, service in found.services.items()}

    def run(self) -> list[Placement]:
        """Place all guests, and return their placements in the order of their moves."""
        return [self._place(migration) for migration in sorted(self._found.each, key=self._placement_order)]

    def _placement_order(self, migration: Migration) -> tuple[int, ...]:
        """Return the sort key for the order in which guests are placed.

        Those that HA moves come first. Then come, within each rank, the guests with the fewest possible
        targets, the largest first.
        """
        if migration.guest.vmid in self._by_ha:
            return 0, migration.guest.kind == "qemu", migration.guest.vmid
        ways = Counter(self._option(migration, name).way for name in _cheapest_nodes(migration, self._nodes))
        choice = ways[MigrationMode.MOVES] or ways[MigrationMode.RESTARTS]
        return (
            1,
            *migration.priority,
            choice,
            -migration.needs.memory,
            -sum(migration.copied.values()),
            migration.guest.vmid,
        )

    def _place(self, migration: Migration) -> Placement:
        """Choose the best target for one guest and reserve memory and space there, or say why it stays."""
        guest = migration.guest
        allowed = self._allowed(migration)
        if migration.obstacle or not self._nodes:
            return Placement(guest, MigrationMode.STAYS, migration.obstacle or "no other node is online")
        if not allowed:
            return Placement(guest, MigrationMode.STAYS, f"its HA rules exclude {', '.join(self._nodes)}")
        options = [self._option(migration, name) for name in allowed]
        if guest.vmid in self._by_ha:
            # HA considers only its rules, and by default the number of services on each node.
            unfit = [option for option in options if option.way is MigrationMode.STAYS]
            if unfit and unfit != options:
                advice = "exclude that node with an HA rule"
                return Placement(
                    guest, MigrationMode.STAYS, f"HA chooses its target, and {_reasons(unfit)}: {advice}"
                )
            load = Counter(self._service_nodes.values())
            options = unfit or [min(options, key=lambda option: load[option.target])]
        fitted = [
            self._if_it_fits(migration, option, overcommits=migration.overcommits) for option in options
        ]
        possible = [option for option in fitted if option.way is not MigrationMode.STAYS]
        if not possible:
            helps = any(self._if_it_fits(migration, option, overcommits=True).shortages for option in options)
            return Placement(guest, MigrationMode.STAYS, _reasons(fitted), needs_overcommit=helps)
        best = min(
            possible,
            key=lambda option: (migration.drawbacks.get(option.target, ()), self._rank(migration, option)),
        )
        for volume, (_, storage) in zip(migration.restored.get(best.target, ()), best.storages, strict=True):
            for name in self._nodes if storage in self._found.shared else [best.target]:
                self._room[name, storage] -= volume.sizes[storage]
                self._most_room[name, storage] -= _least_space(volume, storage)
        self._memory[best.target] -= migration.needs.memory
        self._most_memory[best.target] -= _least_memory(migration)
        self._room.subtract({(best.target, storage): size for storage, size in migration.copied.items()})
        if guest.vmid in self._service_nodes:
            self._service_nodes[guest.vmid] = best.target
        return best

    def _allowed(self, migration: Migration) -> Sequence[str]:
        """Return the nodes that the guest's HA rules for node and resource affinity allow.

        This follows pve-ha-manager 5.2, which does not bind a stopped service to its nodes.
        """
        vmid = migration.guest.vmid
        rules = self._found.services.get(vmid, Affinity())
        is_bound = rules.strict and (migration.runs or vmid in self._by_ha)
        names = [name for name in self._nodes if rules.priority(name) >= 0 or not is_bound]
        if vmid in self._by_ha:
            highest = max(map(rules.priority, names), default=-1)
            names = [name for name in names if rules.priority(name) == highest]
        taken = {self._service_nodes.get(other) for other in rules.apart}
        wanted = {self._service_nodes.get(other) for other in rules.together}.intersection(self._nodes)
        return [name for name in names if name not in taken and (name in wanted or not wanted)]

    def _option(self, migration: Migration, name: str) -> Placement:
        """Return how the guest would move to the node `name`, or why it cannot, ignoring memory and space."""
        guest = migration.guest
        needs = migration.needs
        if reason := self._why_unavailable(migration, name):
            return Placement(guest, MigrationMode.STAYS, reason)
        source = self._known[guest.node].processor if guest.node in self._known else CpuModel()
        target = self._known[name]
        shutdown = migration.shutdown
        if migration.runs and needs.changes_processor(source, target.processor):
            shutdown = shutdown or f"its CPU type is {needs.cpu_type} and {name} has another processor"
        if migration.runs and (missing := " and ".join(needs.missing(source, target, live=not shutdown))):
            return Placement(guest, MigrationMode.STAYS, f"{name} lacks {missing}")
        missing = "" if guest.template else " and ".join(needs.missing(source, target, live=False))
        if not shutdown:
            return Placement(guest, MigrationMode.MOVES, "", name, missing)
        if guest.vmid in self._by_ha and guest.kind == "qemu":
            reason = f"HA only migrates it live, but {shutdown}: stop its HA service first"
            return Placement(guest, MigrationMode.STAYS, reason)
        if guest.status in ("paused", "prelaunch", "suspended"):
            return Placement(
                guest, MigrationMode.STAYS, f"{shutdown}, and it cannot shut down while paused: resume it"
            )
        return Placement(guest, MigrationMode.RESTARTS, shutdown, name)

    def _why_unavailable(self, migration: Migration, name: str) -> str:
        """Return why the guest cannot move to the node `name` even while it is stopped, or "" if it can."""
        if error := self._refusals.get((migration.guest.vmid, name)):
            return f"{name}: {error}"
        if reason := migration.refused.get(name):
            return reason
        if name not in migration.nodes:
            return f"{name} lacks some of its storages and devices"
        if migration.replicas and name not in migration.replicas:
            return f"no job replicates it to {name}"
        if name not in self._known:
            return f"provd could not ask {name} ({self._found.capacities.get(name, 'it is offline')})"
        inactive = [key for key in sorted(migration.needs.storages) if (name, key) in self._found.inactive]
        return f"the storage {', '.join(inactive)} is not active on {name}" if inactive else ""

    def _if_it_fits(self, migration: Migration, option: Placement, *, overcommits: bool) -> Placement:
        """Return the option if its target has the memory and space, else say why the guest stays.

        With `overcommits`, a limited shortage is accepted, and listed in the result.
        """
        if option.way is MigrationMode.STAYS:
            return option
        name = option.target
        if migration.needs.memory > max(self._memory[name], 0):
            reason = _too_little(name, "memory", self._memory[name], migration.needs.memory)
            if not overcommits or _least_memory(migration) > self._most_memory[name]:
                return Placement(migration.guest, MigrationMode.STAYS, reason)
            option = evolve(option, shortages=(reason,))
        for key, size in migration.copied.items():
            if size > (free := self._room[name, key]):
                return Placement(
                    migration.guest, MigrationMode.STAYS, _too_little(name, f"space in {key}", free, size)
                )
        return self._with_storages(migration, option, overcommits=overcommits)

    def _with_storages(self, migration: Migration, option: Placement, *, overcommits: bool) -> Placement:
        """Add a storage for each volume that a restore creates to the option, or say that the guest stays.

        Thin storage would take more than it has, but a full pool harms all its guests. So that needs
        `overcommits`.
        """
        name = option.target
        taken = Counter[str]()
        least = Counter[str]()
        chosen = []
        for volume in migration.restored.get(name, ()):
            free = {key: self._room[name, key] - taken[key] for key in volume.sizes}
            if (storage := next((key for key in free if free[key] >= volume.sizes[key]), None)) is None:
                most = {key: self._most_room[name, key] - least[key] for key in volume.thin if overcommits}
                storage = max(most, key=most.__getitem__, default=None)
                if storage is None or most[storage] < _least_space(volume, storage):
                    largest = max(free, key=free.__getitem__)
                    reason = _too_little(
                        name, f"space for {volume.key}", free[largest], volume.sizes[largest]
                    )
                    return Placement(migration.guest, MigrationMode.STAYS, reason)
                reason = _too_little(
                    name, f"space in {storage} for {volume.key}", free[storage], volume.sizes[storage]
                )
                option = evolve(option, shortages=(*option.shortages, reason))
            taken[storage] += volume.sizes[storage]
            least[storage] += _least_space(volume, storage)
            chosen.append((volume.key, storage))
        return evolve(option, storages=tuple(chosen))

    def _rank(self, migration: Migration, option: Placement) -> tuple[float, ...]:
        """Return the sort key of a possible target. The lowest is the best.

        It avoids, in this order, a restart, missing devices, a last-choice node and overcommitment. Then it
        prefers the emptiest node, or the fullest when packing tightly.
        """
        shares = [migration.needs.memory / max(self._memory[option.target], 1)]
        shares += [size / max(self._room[option.target, key], 1) for key, size in migration.copied.items()]
        fit = -max(shares) if self._tight else max(shares)
        is_last = option.target in self._found.last_choice
        return (
            option.way is MigrationMode.RESTARTS,
            bool(option.missing),
            is_last,
            *self._excess(migration, option),
            fit,
        )

    def _excess(self, migration: Migration, option: Placement) -> tuple[int, int]:
        """Return the bytes of space and of memory that the guest would overcommit on the option's target."""
        name = option.target
        sizes = Counter[str]()
        for volume, (_, storage) in zip(migration.restored.get(name, ()), option.storages, strict=True):
            sizes[storage] += volume.sizes[storage]
        space = sum(max(size - self._room[name, key], 0) for key, size in sizes.items())
        return space, max(migration.needs.memory - self._memory[name], 0)


def _least_memory(migration: Migration) -> int:
    """Return the bytes of memory that a guest counts for when overcommitting: a fraction of what it has."""
    return migration.needs.memory // MEMORY_FACTORS.get(migration.guest.kind, 1)


def _least_space(volume: NewVolume, storage: str) -> int:
    """Return the bytes that a volume counts for when overcommitting: a fraction if thin, else all."""
    return volume.sizes[storage] // THIN_FACTOR if storage in volume.thin else volume.sizes[storage]


def _too_little(node: str, what: str, free: int, needed: int) -> str:
    """Return the clause that a node has too little free memory or space, with both sizes."""
    sizes = f"{wording.size(max(free, 0))} left, {wording.size(needed)} needed"
    return f"{node} has too little free {what} ({sizes})"


def _cheapest_nodes(migration: Migration, nodes: Sequence[str]) -> list[str]:
    """Return the nodes that have the lowest `drawbacks` for this guest."""
    least = min(migration.drawbacks.values(), default=())
    return [name for name in nodes if migration.drawbacks.get(name, ()) == least]


def _reasons(options: Sequence[Placement]) -> str:
    return ", ".join(dict.fromkeys(option.reason for option in options))

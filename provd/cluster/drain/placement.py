"""Decides which member takes each guest of a node. The checks, the move and the return all use this plan."""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from enum import StrEnum
from types import MappingProxyType

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.guests.migration import Affinity, Capacity, Migration, Migrations, NewVolume, Processor
from provd.domain.text import wording

Refusals = Mapping[tuple[int, str], str]
"""The errors of failed migrations, by guest and target."""

MEMORY_FACTORS = {"qemu": 2, "lxc": 4}
THIN_FACTOR = 10
"""Even with consent, the placed guests get at most so many times the free memory and thin space."""


class Way(StrEnum):
    MOVES = "migrates"
    RESTARTS = "restarts to migrate"
    STAYS = "cannot migrate"


@frozen
class Placement:
    """What happens to one guest."""

    guest: Guest
    way: Way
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
    """It stays, but would have a place if it could overcommit."""


def plan(
    found: Migrations,
    members: Sequence[str],
    *,
    by_ha: Collection[int] = (),
    refusals: Refusals = MappingProxyType({}),
) -> Sequence[Placement]:
    """Place all guests on `members`, in the order of their moves.

    HA moves the guests `by_ha` first. It restarts containers, and migrates virtual machines only live.
    The others are spread, or packed tightly if more of them fit that way.
    """
    plans = (_Planner(found, sorted(members), by_ha, refusals, tight).run() for tight in (False, True))
    turns = {one.guest.vmid: one.turn for one in found.each}

    def costs(placements: Sequence[Placement]) -> list[int]:
        counts = Counter((one.way, turns[one.guest.vmid]) for one in placements)
        return [counts[way, turn] for way in (Way.STAYS, Way.RESTARTS) for turn in sorted({*turns.values()})]

    return min(plans, key=costs)


def plan_return(found: Migrations, node: str, *, by_ha: Collection[int] = ()) -> Sequence[Placement]:
    """Guests return only if they can also start on `node`."""
    return [
        Placement(one.guest, Way.STAYS, f"{node} lacks {one.missing}") if one.missing else one
        for one in plan(found, [node], by_ha=by_ha)
    ]


class _Planner:
    def __init__(
        self,
        found: Migrations,
        members: Sequence[str],
        by_ha: Collection[int],
        refusals: Refusals,
        tight: bool,
    ) -> None:
        self._found = found
        self._members = members
        self._by_ha = by_ha
        self._refusals = refusals
        self._tight = tight
        self._known = {name: it for name, it in found.capacities.items() if isinstance(it, Capacity)}
        self._memory = Counter({name: it.memory for name, it in self._known.items()})
        self._room = Counter(found.room)
        # These are left if the placed guests use as little as the factors allow.
        self._most_memory, self._most_room = self._memory.copy(), self._room.copy()
        self._service_nodes = {vmid: service.node for vmid, service in found.services.items()}

    def run(self) -> list[Placement]:
        return [self._place(one) for one in sorted(self._found.each, key=self._turn)]

    def _turn(self, one: Migration) -> tuple[int, ...]:
        """After those of HA come the guests with the least choice, the largest first."""
        if one.guest.vmid in self._by_ha:
            return 0, one.guest.kind == "qemu", one.guest.vmid
        ways = Counter(self._option(one, name).way for name in _best(one, self._members))
        choice = ways[Way.MOVES] or ways[Way.RESTARTS]
        return 1, *one.turn, choice, -one.needs.memory, -sum(one.copied.values()), one.guest.vmid

    def _place(self, one: Migration) -> Placement:
        guest, allowed = one.guest, self._allowed(one)
        if one.obstacle or not self._members:
            return Placement(guest, Way.STAYS, one.obstacle or "no other node is online")
        if not allowed:
            return Placement(guest, Way.STAYS, f"its HA rules exclude {', '.join(self._members)}")
        options = [self._option(one, name) for name in allowed]
        if guest.vmid in self._by_ha:
            # HA looks only at its rules, and by default at the number of services on each node.
            unfit = [it for it in options if it.way is Way.STAYS]
            if unfit and unfit != options:
                advice = "exclude that node with an HA rule"
                return Placement(guest, Way.STAYS, f"HA chooses its target, and {_reasons(unfit)}: {advice}")
            load = Counter(self._service_nodes.values())
            options = unfit or [min(options, key=lambda it: load[it.target])]
        fitted = [self._if_it_fits(one, it, overcommits=one.overcommits) for it in options]
        possible = [it for it in fitted if it.way is not Way.STAYS]
        if not possible:
            helps = any(self._if_it_fits(one, it, overcommits=True).shortages for it in options)
            return Placement(guest, Way.STAYS, _reasons(fitted), needs_overcommit=helps)
        best = min(possible, key=lambda it: (one.drawbacks.get(it.target, ()), self._rank(one, it)))
        for volume, (_, storage) in zip(one.restored.get(best.target, ()), best.storages, strict=True):
            for name in self._members if storage in self._found.shared else [best.target]:
                self._room[name, storage] -= volume.sizes[storage]
                self._most_room[name, storage] -= _least_space(volume, storage)
        self._memory[best.target] -= one.needs.memory
        self._most_memory[best.target] -= _least_memory(one)
        self._room.subtract({(best.target, storage): size for storage, size in one.copied.items()})
        if guest.vmid in self._service_nodes:
            self._service_nodes[guest.vmid] = best.target
        return best

    def _allowed(self, one: Migration) -> Sequence[str]:
        """Follows pve-ha-manager 5.2, which does not bind a stopped service to its nodes."""
        vmid = one.guest.vmid
        rules = self._found.services.get(vmid, Affinity())
        is_bound = rules.strict and (one.runs or vmid in self._by_ha)
        names = [name for name in self._members if rules.priority(name) >= 0 or not is_bound]
        if vmid in self._by_ha:
            highest = max(map(rules.priority, names), default=-1)
            names = [name for name in names if rules.priority(name) == highest]
        taken = {self._service_nodes.get(other) for other in rules.apart}
        wanted = {self._service_nodes.get(other) for other in rules.together}.intersection(self._members)
        return [name for name in names if name not in taken and (name in wanted or not wanted)]

    def _option(self, one: Migration, name: str) -> Placement:
        """How it would move to `name` if that had enough memory and space."""
        guest, needs = one.guest, one.needs
        if reason := self._closed(one, name):
            return Placement(guest, Way.STAYS, reason)
        source = self._known[guest.node].processor if guest.node in self._known else Processor()
        target, shutdown = self._known[name], one.shutdown
        if one.runs and needs.changes_processor(source, target.processor):
            shutdown = shutdown or f"its CPU type is {needs.cpu_type} and {name} has another processor"
        if one.runs and (missing := " and ".join(needs.missing(source, target, live=not shutdown))):
            return Placement(guest, Way.STAYS, f"{name} lacks {missing}")
        missing = "" if guest.template else " and ".join(needs.missing(source, target, live=False))
        if not shutdown or (guest.vmid in self._by_ha and guest.kind == "lxc"):
            return Placement(guest, Way.MOVES, "", name, missing)
        if guest.vmid in self._by_ha:
            reason = f"HA only migrates it live, but {shutdown}: stop its HA service first"
            return Placement(guest, Way.STAYS, reason)
        if guest.status in ("paused", "prelaunch", "suspended"):
            return Placement(guest, Way.STAYS, f"{shutdown}, and it cannot shut down while paused: resume it")
        return Placement(guest, Way.RESTARTS, shutdown, name)

    def _closed(self, one: Migration, name: str) -> str:
        """Why it cannot move to `name` even while it is stopped."""
        if error := self._refusals.get((one.guest.vmid, name)):
            return f"{name}: {error}"
        if reason := one.refused.get(name):
            return reason
        if name not in one.nodes:
            return f"{name} lacks some of its storages and devices"
        if one.replicas and name not in one.replicas:
            return f"no job replicates it to {name}"
        if name not in self._known:
            return f"provd could not ask {name} ({self._found.capacities.get(name, 'it is offline')})"
        inactive = [key for key in sorted(one.needs.storages) if (name, key) in self._found.inactive]
        return f"the storage {', '.join(inactive)} is not active on {name}" if inactive else ""

    def _if_it_fits(self, one: Migration, option: Placement, *, overcommits: bool) -> Placement:
        if option.way is Way.STAYS:
            return option
        name = option.target
        if one.needs.memory > max(self._memory[name], 0):
            reason = _too_little(name, "memory", self._memory[name], one.needs.memory)
            if not overcommits or _least_memory(one) > self._most_memory[name]:
                return Placement(one.guest, Way.STAYS, reason)
            option = evolve(option, shortages=(reason,))
        for key, size in one.copied.items():
            if size > (free := self._room[name, key]):
                return Placement(one.guest, Way.STAYS, _too_little(name, f"space in {key}", free, size))
        return self._with_storages(one, option, overcommits=overcommits)

    def _with_storages(self, one: Migration, option: Placement, *, overcommits: bool) -> Placement:
        """Thin storage would take more than it has, but a full pool harms all its guests."""
        name, taken, least, chosen = option.target, Counter[str](), Counter[str](), []
        for volume in one.restored.get(name, ()):
            free = {key: self._room[name, key] - taken[key] for key in volume.sizes}
            if (storage := next((key for key in free if free[key] >= volume.sizes[key]), None)) is None:
                most = {key: self._most_room[name, key] - least[key] for key in volume.thin if overcommits}
                storage = max(most, key=most.__getitem__, default=None)
                if storage is None or most[storage] < _least_space(volume, storage):
                    largest = max(free, key=free.__getitem__)
                    reason = _too_little(
                        name, f"space for {volume.key}", free[largest], volume.sizes[largest]
                    )
                    return Placement(one.guest, Way.STAYS, reason)
                reason = _too_little(
                    name, f"space in {storage} for {volume.key}", free[storage], volume.sizes[storage]
                )
                option = evolve(option, shortages=(*option.shortages, reason))
            taken[storage] += volume.sizes[storage]
            least[storage] += _least_space(volume, storage)
            chosen.append((volume.key, storage))
        return evolve(option, storages=tuple(chosen))

    def _rank(self, one: Migration, option: Placement) -> tuple[float, ...]:
        shares = [one.needs.memory / max(self._memory[option.target], 1)]
        shares += [size / max(self._room[option.target, key], 1) for key, size in one.copied.items()]
        fit, is_last = -max(shares) if self._tight else max(shares), option.target in self._found.last_choice
        return option.way is Way.RESTARTS, bool(option.missing), is_last, *self._excess(one, option), fit

    def _excess(self, one: Migration, option: Placement) -> tuple[int, int]:
        """The bytes of space and of memory that it would overcommit."""
        name, sizes = option.target, Counter[str]()
        for volume, (_, storage) in zip(one.restored.get(name, ()), option.storages, strict=True):
            sizes[storage] += volume.sizes[storage]
        space = sum(max(size - self._room[name, key], 0) for key, size in sizes.items())
        return space, max(one.needs.memory - self._memory[name], 0)


def _least_memory(one: Migration) -> int:
    return one.needs.memory // MEMORY_FACTORS.get(one.guest.kind, 1)


def _least_space(volume: NewVolume, storage: str) -> int:
    return volume.sizes[storage] // THIN_FACTOR if storage in volume.thin else volume.sizes[storage]


def _too_little(node: str, what: str, free: int, needed: int) -> str:
    sizes = f"{wording.size(max(free, 0))} left, {wording.size(needed)} needed"
    return f"{node} has too little free {what} ({sizes})"


def _best(one: Migration, members: Sequence[str]) -> list[str]:
    least = min(one.drawbacks.values(), default=())
    return [name for name in members if one.drawbacks.get(name, ()) == least]


def _reasons(options: Sequence[Placement]) -> str:
    return ", ".join(dict.fromkeys(one.reason for one in options))

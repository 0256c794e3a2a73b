"""Derives the result of an update from looks at its node before and after. None means unread."""

from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum
from itertools import dropwhile, pairwise

from attrs import Factory, evolve, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.updates.packages import Package
from provd.domain.updates.results import GuestResult, Interruption, UpdateResult


@frozen(kw_only=True)
class GuestTask:
    """From the task log of Proxmox VE, which also has what HA did, and what happened while provd was off."""

    upid: str
    vmid: int
    verb: str
    """`start`, `shutdown`, `stop`, `reboot`, `reset` or `migrate`."""
    began: int
    ended: int | None
    """Both are Unix times of the node."""
    succeeded: bool


@frozen(kw_only=True)
class Observation:
    boot_id: str
    kernel: str
    versions: Mapping[str, str] | None = None
    unfinished: tuple[str, ...] = ()
    offered: Mapping[str, str] | None = None
    """Configuration files beside which a package has put its version, with the identity of that version."""
    tasks: tuple[GuestTask, ...] | None = None
    """The oldest first."""
    is_busy: bool = False
    """This operation's apt or dpkg still runs."""
    stops_guests: bool = False
    """A restart, also a cancelled one, still shuts guests down or starts them again."""
    processes: Mapping[str, str] = Factory(dict)
    """By the ID of a running guest: a value that changes each time it starts."""


class Awaited(StrEnum):
    """What went on when an operation ended."""

    APT = "apt"
    RESTART = "restart"


@frozen(kw_only=True)
class Observations:
    """What a result that is not final rests on. It is stored as JSON, so a new field needs a default."""

    node: str
    run_name: str
    first: Observation
    last: Observation | None = None
    guests: tuple[Guest, ...] | None = None
    """Those that ran anywhere in the cluster at first."""
    may_restart: tuple[int, ...] = ()
    """An earlier operation has moved these away, and they may be shut down for their return."""
    awaited: Awaited | None = None


def with_packages(result: UpdateResult, first: Observation, last: Observation) -> UpdateResult:
    """What one of the looks lacks stays as it is in `result`."""
    if (old := first.versions) is not None and (new := last.versions) is not None:
        names = sorted(name for name in {*old, *new} if old.get(name) != new.get(name))
        packages = tuple(Package(name, old.get(name, ""), new.get(name, "")) for name in names)
        result = evolve(result, packages=packages, unfinished=() if last.is_busy else last.unfinished)
    if first.offered is not None and last.offered is not None:
        kept = sorted(path for path, version in last.offered.items() if first.offered.get(path) != version)
        result = evolve(result, kept_files=tuple(kept))
    return result


def with_boot(result: UpdateResult, first: Observation, last: Observation) -> UpdateResult:
    restarted = first.boot_id != last.boot_id
    return evolve(result, old_kernel=first.kernel, new_kernel=last.kernel, restarted=restarted)


def with_guests(
    result: UpdateResult, looks: Observations, now: Sequence[Guest] | None, *, kept_running: bool
) -> UpdateResult:
    running = tuple(one.vmid for one in now or () if one.status == "running")
    return evolve(result, guests=interrupted(looks, now, kept_running=kept_running), running=running)


def interrupted(
    looks: Observations, now: Sequence[Guest] | None, *, kept_running: bool
) -> tuple[GuestResult, ...] | None:
    """`kept_running`: the last look is fresh, and shows that the node has not restarted."""
    if looks.guests is None or now is None:
        return None
    places, found = {one.vmid: one.node for one in looks.guests}, []
    is_calm = kept_running and not (looks.last and looks.last.stops_guests)
    for guest in now:
        tasks, ran_here = _new_tasks(looks, guest.vmid), places.get(guest.vmid) == looks.node
        if not ran_here:  # It counts from the task that has started it here.
            tasks = list(dropwhile(lambda one: not (one.verb == "start" and one.succeeded), tasks or ()))[1:]
        has_come = not ran_here and guest.vmid in places and guest.node == looks.node
        # A live migration that fails also starts and stops the guest on its target.
        was_here = any(guest.node == looks.node or one.verb == "migrate" for one in tasks or ())
        if not (ran_here or has_come or was_here):
            continue
        how = Interruption.NOT_BACK if guest.status in ("stopped", "unknown") else _by_tasks(guest, tasks)
        if how is None and has_come:  # The tasks of its return are in the log of another node.
            how = Interruption.UNKNOWN if guest.vmid in looks.may_restart else Interruption.MIGRATED
            how = Interruption.RESTARTED if guest.kind == "lxc" else how
        if how is None and is_calm and guest.node == looks.node:
            if not _has_new_process(looks, guest.vmid):
                continue
            how = Interruption.OFF
        found.append(
            GuestResult(
                vmid=guest.vmid,
                name=guest.name,
                interruption=how or Interruption.UNKNOWN,
                off_seconds=_off_seconds(tasks or ()) if how is Interruption.OFF else None,
                left_on=guest.node if guest.node != looks.node else "",
            )
        )
    return tuple(sorted(found, key=lambda one: (list(Interruption).index(one.interruption), one.vmid)))


def _has_new_process(looks: Observations, vmid: int) -> bool:
    old, new = (one.processes.get(str(vmid)) if one else None for one in (looks.first, looks.last))
    return None not in (old, new) and old != new


def _new_tasks(looks: Observations, vmid: int) -> list[GuestTask] | None:
    if looks.first.tasks is None or looks.last is None or looks.last.tasks is None:
        return None
    old = {one.upid for one in looks.first.tasks if one.ended is not None}
    return [one for one in looks.last.tasks if one.vmid == vmid and one.upid not in old]


def _by_tasks(guest: Guest, tasks: Sequence[GuestTask] | None) -> Interruption | None:
    """None: they show no interruption."""
    if tasks is None or any(one.ended is None for one in tasks):
        return Interruption.UNKNOWN
    done = [one.verb for one in tasks if one.succeeded]
    if "migrate" in done:
        if guest.kind == "lxc" or set(done) - {"migrate", "start"}:
            return Interruption.RESTARTED
        # A live migration also has a task that starts the guest on its target. No other start fits.
        is_live = all("migrate" in pair for pair in pairwise(["start", *done]))
        return Interruption.MIGRATED if is_live else Interruption.UNKNOWN
    if done:
        return Interruption.OFF
    # The migration of a container can fail after it has shut the container down.
    return Interruption.UNKNOWN if guest.kind == "lxc" and tasks else None


def _off_seconds(tasks: Sequence[GuestTask]) -> int | None:
    gaps = list(_gaps([one for one in tasks if one.succeeded]))
    return None if None in gaps or not gaps else sum(filter(None, gaps))


def _gaps(tasks: Sequence[GuestTask]) -> Iterator[int | None]:
    """None for one whose beginning or end has no task, as after a crash."""
    since = None
    for one in tasks:
        if one.verb == "start":
            yield None if since is None or one.ended is None or one.ended < since else one.ended - since
            since = None
        elif since is None:
            since = one.began
    if since is not None:
        yield None

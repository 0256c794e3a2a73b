"""Derives the result of an update from observations of its node before and after. None means unread."""

from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum
from itertools import dropwhile, pairwise

from attrs import Factory, evolve, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.updates.packages import Package
from provd.domain.updates.results import GuestResult, Interruption, UpdateResult


@frozen(kw_only=True)
class ObservedTask:
    """A task that started, stopped or migrated a guest.

    It is from the task log of Proxmox VE, which also has what HA did, and what happened while provd was off.
    """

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
    tasks: tuple[ObservedTask, ...] | None = None
    """The oldest first."""
    is_busy: bool = False
    """This operation's apt or dpkg still runs."""
    stops_guests: bool = False
    """A reboot, also a cancelled one, still shuts guests down or starts them again."""
    processes: Mapping[str, str] = Factory(dict)
    """By the ID of a running guest: a value that changes each time it starts."""


class Awaited(StrEnum):
    """What went on when an operation ended."""

    APT = "apt"
    RESTART = "restart"


@frozen(kw_only=True)
class Observations:
    """The observations behind a result that is not final.

    It is stored as JSON, so a new field needs a default.
    """

    node: str
    run_name: str
    first: Observation
    last: Observation | None = None
    guests: tuple[Guest, ...] | None = None
    """The guests that ran anywhere in the cluster at first."""
    may_restart: tuple[int, ...] = ()
    """provd has begun to return these with a restart."""
    awaited: Awaited | None = None


def with_packages(result: UpdateResult, first: Observation, last: Observation) -> UpdateResult:
    """Return the result with the packages and kept configuration files that differ between the observations.

    What one of them lacks stays as it is in `result`.
    """
    if (old := first.versions) is not None and (new := last.versions) is not None:
        names = sorted(name for name in {*old, *new} if old.get(name) != new.get(name))
        packages = tuple(Package(name, old.get(name, ""), new.get(name, "")) for name in names)
        result = evolve(result, packages=packages, unfinished=() if last.is_busy else last.unfinished)
    if first.offered is not None and last.offered is not None:
        kept = sorted(path for path, version in last.offered.items() if first.offered.get(path) != version)
        result = evolve(result, kept_files=tuple(kept))
    return result


def with_boot(result: UpdateResult, first: Observation, last: Observation) -> UpdateResult:
    """Return the result with the kernels of both observations, and whether the node rebooted between them."""
    restarted = first.boot_id != last.boot_id
    return evolve(result, old_kernel=first.kernel, new_kernel=last.kernel, restarted=restarted)


def with_guests(
    result: UpdateResult, observed: Observations, now: Sequence[Guest] | None, *, kept_running: bool
) -> UpdateResult:
    """Return the result with the guests that were interrupted, and those that run `now`."""
    running = tuple(guest.vmid for guest in now or () if guest.status == "running")
    return evolve(result, guests=interrupted(observed, now, kept_running=kept_running), running=running)


def interrupted(
    observed: Observations, now: Sequence[Guest] | None, *, kept_running: bool
) -> tuple[GuestResult, ...] | None:
    """Return how each guest of the node was interrupted or migrated, the worst first. None: unknown.

    `kept_running` means that the last observation is recent, and shows that the node has not rebooted.
    """
    if observed.guests is None or now is None:
        return None
    places = {guest.vmid: guest.node for guest in observed.guests}
    results = []
    is_calm = kept_running and not (observed.last and observed.last.stops_guests)
    for guest in now:
        tasks = _new_tasks(observed, guest.vmid)
        ran_here = places.get(guest.vmid) == observed.node
        if not ran_here:  # It counts from the task that has started it here.
            tasks = list(dropwhile(lambda task: not (task.verb == "start" and task.succeeded), tasks or ()))[
                1:
            ]
        has_come = not ran_here and guest.vmid in places and guest.node == observed.node
        # A live migration that fails also starts and stops the guest on its target.
        was_here = any(guest.node == observed.node or task.verb == "migrate" for task in tasks or ())
        if not (ran_here or has_come or was_here):
            continue
        how = Interruption.NOT_BACK if guest.status in ("stopped", "unknown") else _by_tasks(guest, tasks)
        if how is None and has_come:  # The tasks of its return are in the log of another node.
            how = Interruption.UNKNOWN if guest.vmid in observed.may_restart else Interruption.MIGRATED
            how = Interruption.RESTARTED if guest.kind == "lxc" else how
        if how is None and is_calm and guest.node == observed.node:
            if not _has_new_process(observed, guest.vmid):
                continue
            how = Interruption.OFF
        results.append(
            GuestResult(
                vmid=guest.vmid,
                kind=guest.kind,
                name=guest.name,
                interruption=how or Interruption.UNKNOWN,
                off_seconds=_off_seconds(tasks or ()) if how is Interruption.OFF else None,
                left_on=guest.node if guest.node != observed.node else "",
            )
        )
    return tuple(
        sorted(results, key=lambda result: (list(Interruption).index(result.interruption), result.vmid))
    )


def _has_new_process(observed: Observations, vmid: int) -> bool:
    """Whether the guest's process differs between the first and last observation, so it was restarted."""
    old, new = (
        state.processes.get(str(vmid)) if state else None for state in (observed.first, observed.last)
    )
    return None not in (old, new) and old != new


def _new_tasks(observed: Observations, vmid: int) -> list[ObservedTask] | None:
    """Return the guest's tasks that had not ended at the first observation. None: a task log is unread."""
    if observed.first.tasks is None or observed.last is None or observed.last.tasks is None:
        return None
    old = {task.upid for task in observed.first.tasks if task.ended is not None}
    return [task for task in observed.last.tasks if task.vmid == vmid and task.upid not in old]


def _by_tasks(guest: Guest, tasks: Sequence[ObservedTask] | None) -> Interruption | None:
    """Return how the guest was interrupted according to its tasks, or None if they show no interruption."""
    if tasks is None or any(task.ended is None for task in tasks):
        return Interruption.UNKNOWN
    done = [task.verb for task in tasks if task.succeeded]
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


def _off_seconds(tasks: Sequence[ObservedTask]) -> int | None:
    """Return the guest's total downtime according to its successful tasks, or None if it is unknown."""
    gaps = list(_downtimes([task for task in tasks if task.succeeded]))
    return None if None in gaps or not gaps else sum(filter(None, gaps))


def _downtimes(tasks: Sequence[ObservedTask]) -> Iterator[int | None]:
    """Yield the seconds from each shutdown of a guest until its next start has finished.

    Yields None for a downtime whose beginning or end has no task, as after a crash.
    """
    since = None
    for task in tasks:
        if task.verb == "start":
            if since is None or task.ended is None or task.ended < since:
                yield None
            else:
                yield task.ended - since
            since = None
        elif since is None:
            since = task.began
    if since is not None:
        yield None

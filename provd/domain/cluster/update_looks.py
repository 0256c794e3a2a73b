"""Derives the result of an update from looks at its node before and after. None means unread."""

from collections.abc import Iterator, Mapping, Sequence
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.update_results import GuestResult, Interruption, UpdateResult
from provd.domain.cluster.updates import Package


@frozen(kw_only=True)
class GuestTask:
    """From the task log of Proxmox VE, which also has what HA did, and what happened while provd was off."""

    upid: str
    vmid: int
    verb: str
    """`start`, `shutdown`, `stop`, `reboot` or `migrate`."""
    began: int
    ended: int | None
    """Both are Unix times of the node."""
    succeeded: bool


@frozen(kw_only=True)
class Look:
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


class Awaited(StrEnum):
    """What went on when an operation ended."""

    APT = "apt"
    RESTART = "restart"


@frozen(kw_only=True)
class Looks:
    """What a result that is not final rests on. It is stored as JSON, so a new field needs a default."""

    node: str
    run_name: str
    first: Look
    last: Look | None = None
    guests: tuple[Guest, ...] | None = None
    """Those that ran anywhere in the cluster at first."""
    may_restart: tuple[int, ...] = ()
    """An earlier operation has moved these away, and they may be shut down for their return."""
    awaited: Awaited | None = None


def with_packages(result: UpdateResult, first: Look, last: Look) -> UpdateResult:
    """What one of the looks lacks stays as it is in `result`."""
    if (old := first.versions) is not None and (new := last.versions) is not None:
        names = sorted(name for name in {*old, *new} if old.get(name) != new.get(name))
        packages = tuple(Package(name, old.get(name, ""), new.get(name, "")) for name in names)
        result = evolve(result, packages=packages, unfinished=() if last.is_busy else last.unfinished)
    if first.offered is not None and last.offered is not None:
        kept = sorted(path for path, version in last.offered.items() if first.offered.get(path) != version)
        result = evolve(result, kept_files=tuple(kept))
    return result


def with_boot(result: UpdateResult, first: Look, last: Look) -> UpdateResult:
    restarted = first.boot_id != last.boot_id
    return evolve(result, old_kernel=first.kernel, new_kernel=last.kernel, restarted=restarted)


def interrupted(
    looks: Looks, now: Sequence[Guest] | None, *, kept_running: bool
) -> tuple[GuestResult, ...] | None:
    """`kept_running`: the last look is fresh, and shows that the node has not restarted."""
    if looks.guests is None or now is None:
        return None
    after, found = {one.vmid: one for one in now}, []
    for guest in looks.guests:
        later = after.get(guest.vmid)
        if later is None or looks.node not in (guest.node, later.node):
            continue
        tasks = _new_tasks(looks, guest.vmid)
        if later.status in ("stopped", "unknown"):
            how: Interruption | None = Interruption.NOT_BACK
        elif guest.node != looks.node:  # The tasks of its return are in the log of another node.
            how = Interruption.UNKNOWN if guest.vmid in looks.may_restart else Interruption.MIGRATED
            how = Interruption.RESTARTED if guest.kind == "lxc" else how
        else:
            how = _by_tasks(guest, tasks)
        if how is None and kept_running and later.node == looks.node:
            continue
        found.append(
            GuestResult(
                vmid=guest.vmid,
                name=guest.name,
                interruption=how or Interruption.UNKNOWN,
                off_seconds=_off_seconds(tasks or ()) if how is Interruption.OFF else None,
                left_on=later.node if later.node != looks.node else "",
            )
        )
    return tuple(sorted(found, key=lambda one: (list(Interruption).index(one.interruption), one.vmid)))


def _new_tasks(looks: Looks, vmid: int) -> list[GuestTask] | None:
    if looks.first.tasks is None or looks.last is None or looks.last.tasks is None:
        return None
    old = {one.upid for one in looks.first.tasks if one.ended is not None}
    return [one for one in looks.last.tasks if one.vmid == vmid and one.upid not in old]


def _by_tasks(guest: Guest, tasks: Sequence[GuestTask] | None) -> Interruption | None:
    """None: they show no interruption."""
    if tasks is None or any(one.ended is None for one in tasks):
        return Interruption.UNKNOWN
    done = {one.verb for one in tasks if one.succeeded}
    if "migrate" in done:
        # A live migration also has a task that starts the guest on its target.
        is_live = guest.kind != "lxc" and done <= {"migrate", "start"}
        return Interruption.MIGRATED if is_live else Interruption.RESTARTED
    if done:
        return Interruption.OFF
    # The migration of a container can fail after it has shut the container down.
    return Interruption.UNKNOWN if guest.kind == "lxc" and tasks else None


def _off_seconds(tasks: Sequence[GuestTask]) -> int | None:
    gaps = list(_gaps([one for one in tasks if one.succeeded]))
    return None if None in gaps else sum(filter(None, gaps))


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

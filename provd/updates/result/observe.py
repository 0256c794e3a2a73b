"""Reads the packages, the kernel and the tasks of guests from a node."""

import re
from collections.abc import Mapping, Sequence
from importlib.resources import files

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.updates.observations import GuestTask, Observation
from provd.host_os.apt.commands import HEAD, LIST_INSTALLED, directory_of
from provd.host_os.apt.replies import named_facts
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell

_SCRIPT = HEAD + LIST_INSTALLED + files(__package__).joinpath("observe.sh").read_text()
_TASK = re.compile(
    r"(?P<upid>UPID:[^:]+:\w+:\w+:(?P<began>[0-9A-F]{8}):(?:qm?|vz)"
    r"(?P<verb>start|shutdown|stop|reboot|reset|migrate):(?P<vmid>[0-9]{1,9}):\S*)"
    r"(?: (?P<ended>[0-9A-F]{8}) (?P<succeeded>OK|WARNINGS)?)?"
)


async def look(run: Run, run_name: str, *, after_apt: bool = False) -> Observation:
    """`after_apt`: with the packages as that run has left them. Raises `ClusterFailed`."""
    found = named_facts(await run(shell(_SCRIPT, directory_of(run_name), "after" * after_apt), b""))
    if not (any(found["boot"]) and any(found["kernel"])):
        raise ClusterFailed("the node did not report its boot and its kernel")
    packages = _packages(found["package"]) if "packages" in found["read"] else {}
    return Observation(
        boot_id=found["boot"][0],
        kernel=one_line(found["kernel"][0]),
        # Without its database, dpkg lists nothing and succeeds.
        versions={name: version for name, (_, version) in packages.items()} or None,
        unfinished=tuple(name for name, (status, _) in packages.items() if status != "installed"),
        offered=_offered(found["offered"]) if "offered" in found["read"] else None,
        tasks=_tasks(found["task"]) if "tasks" in found["read"] else None,
        is_busy=bool(found["busy"]),
        stops_guests=bool(found["stopping"]),
        processes=dict(line.partition(" ")[::2] for line in found["process"]),
    )


def _packages(lines: Sequence[str]) -> Mapping[str, tuple[str, str]]:
    """The status and the version. As in apt, only the name of a foreign package has its architecture."""
    rows = [words for line in lines if len(words := one_line(line).split()) == 4]
    native = {"all", *(architecture for _, name, architecture, _ in rows if name == "dpkg")}
    return {
        name if architecture in native else f"{name}:{architecture}": (status, version)
        for status, name, architecture, version in rows
        if status not in ("not-installed", "config-files")
    }


def _offered(lines: Sequence[str]) -> Mapping[str, str]:
    found: dict[str, str] = {}
    for identity, _, path in sorted(one_line(line).partition(" ") for line in lines):
        own = path.rpartition(".")[0]
        found[own] = f"{found.get(own, '')} {identity}"  # Both dpkg and ucf can have left a version.
    return found


def _tasks(lines: Sequence[str]) -> tuple[GuestTask, ...]:
    found: dict[str, GuestTask] = {}
    for one in filter(None, map(_TASK.match, lines)):
        found.pop(one["upid"], None)  # Within a second, the order of the index counts.
        found[one["upid"]] = GuestTask(
            upid=one["upid"],
            vmid=int(one["vmid"]),
            verb=one["verb"],
            began=int(one["began"], 16),
            ended=int(one["ended"], 16) if one["ended"] else None,
            succeeded=bool(one["succeeded"]),
        )
    return tuple(sorted(found.values(), key=lambda one: one.began))

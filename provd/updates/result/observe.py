"""Reads the packages, the kernel and the tasks of guests from a node."""

import re
from collections.abc import Mapping, Sequence
from importlib.resources import files

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.updates.observations import Observation, ObservedTask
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


async def observe_node(run: Run, run_name: str, *, after_apt: bool = False) -> Observation:
    """Read the node's boot ID, kernel, packages and guest tasks. Raises `ClusterFailed`.

    `run_name` names the operation's run of apt. With `after_apt`, the packages are as that run has left them.
    """
    facts = named_facts(await run(shell(_SCRIPT, directory_of(run_name), "after" if after_apt else ""), b""))
    if not (any(facts["boot"]) and any(facts["kernel"])):
        raise ClusterFailed("the node did not report its boot and its kernel")
    packages = _packages(facts["package"]) if "packages" in facts["read"] else {}
    return Observation(
        boot_id=facts["boot"][0],
        kernel=one_line(facts["kernel"][0]),
        # Without its database, dpkg lists nothing and succeeds.
        versions={name: version for name, (_, version) in packages.items()} or None,
        unfinished=tuple(name for name, (status, _) in packages.items() if status != "installed"),
        offered=_offered(facts["offered"]) if "offered" in facts["read"] else None,
        tasks=_tasks(facts["task"]) if "tasks" in facts["read"] else None,
        is_busy=bool(facts["busy"]),
        stops_guests=bool(facts["stopping"]),
        processes=dict(line.partition(" ")[::2] for line in facts["process"]),
    )


def _packages(lines: Sequence[str]) -> Mapping[str, tuple[str, str]]:
    """Parse dpkg's list into the status and version of each installed or half-installed package, by name.

    As in apt, only the name of a foreign package has its architecture.
    """
    rows = [words for line in lines if len(words := one_line(line).split()) == 4]
    native = {"all", *(architecture for _, name, architecture, _ in rows if name == "dpkg")}
    return {
        name if architecture in native else f"{name}:{architecture}": (status, version)
        for status, name, architecture, version in rows
        if status not in ("not-installed", "config-files")
    }


def _offered(lines: Sequence[str]) -> Mapping[str, str]:
    """Map each configuration file to the identity of the new versions that packages have put beside it.

    Each line has an identity and the path of such a version, like `/etc/x.conf.dpkg-dist`.
    """
    offered: dict[str, str] = {}
    for identity, _, path in sorted(one_line(line).partition(" ") for line in lines):
        own = path.rpartition(".")[0]
        offered[own] = f"{offered.get(own, '')} {identity}"  # Both dpkg and ucf can have left a version.
    return offered


def _tasks(lines: Sequence[str]) -> tuple[ObservedTask, ...]:
    """Parse lines of the node's task log into the tasks that start, stop or migrate guests, oldest first.

    The last line about a task counts.
    """
    tasks: dict[str, ObservedTask] = {}
    for match in filter(None, map(_TASK.match, lines)):
        tasks.pop(match["upid"], None)  # Within a second, the order of the index counts.
        tasks[match["upid"]] = ObservedTask(
            upid=match["upid"],
            vmid=int(match["vmid"]),
            verb=match["verb"],
            began=int(match["began"], 16),
            ended=int(match["ended"], 16) if match["ended"] else None,
            succeeded=bool(match["succeeded"]),
        )
    return tuple(sorted(tasks.values(), key=lambda task: task.began))

"""Reads what works on a member, so that provd can tell what an update or a restart has broken."""

from importlib.resources import files

from provd.cluster.ssh.shell import shell
from provd.cluster.status.roles import FUNCTIONS
from provd.domain.cluster.updates import Running, StopTask
from provd.domain.text.untrusted_json import one_line
from provd.system.ssh import Completed
from provd.updates.commands import HEAD
from provd.updates.replies import named_facts

_SCRIPT = files(__package__).joinpath("running.sh").read_text()


def running_command() -> str:
    return shell(HEAD + FUNCTIONS + _SCRIPT)


def parse_running(done: Completed) -> Running:
    """Raises `ClusterFailed`."""
    found = named_facts(done)

    def texts(fact: str) -> tuple[str, ...]:
        return tuple(map(one_line, found[fact]))

    stops = (line.partition(" ") for line in texts("stop"))
    return Running(
        boot_id="".join(found["boot"]),
        stopped=texts("stopped"),
        working=texts("working"),
        services=texts("service"),
        down=texts("down"),
        stops=tuple(StopTask(int(guest) if guest.isdecimal() else None, upid) for guest, _, upid in stops),
        unread=texts("unread"),
    )

"""Reads what works on a node, so that provd can tell what an update or a reboot has broken."""

import re
from importlib.resources import files

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.updates.packages import Running, StopTask
from provd.host_os.apt.commands import HEAD
from provd.host_os.apt.replies import named_facts
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

_SCRIPT = files(__package__).joinpath("running_services.sh").read_text()

AUDIT_COMMAND = shell(HEAD + "dpkg --audit || [ $? = 1 ]")
JOBS_COMMAND = shell("systemctl list-jobs --no-legend")


def running_command() -> str:
    """Return the shell command that reports what runs on a node, for `parse_running`."""
    return shell(HEAD + FUNCTIONS + _SCRIPT)


def parse_running(done: Completed) -> Running:
    """Parse the output of `running_command`: the node's boot ID, and what runs or has stopped there.

    Raises `ClusterFailed` if the command failed or its output is incomplete.
    """
    facts = named_facts(done)

    def texts(fact: str) -> tuple[str, ...]:
        return tuple(map(one_line, facts[fact]))

    stops = (line.partition(" ") for line in texts("stop"))
    return Running(
        boot_id="".join(facts["boot"]),
        stopped=texts("stopped"),
        working=texts("working"),
        services=texts("service"),
        down=texts("down"),
        stops=tuple(StopTask(int(guest) if guest.isdecimal() else None, upid) for guest, _, upid in stops),
        unread=texts("unread"),
    )


def parse_starting(done: Completed) -> list[str]:
    """Return the cluster services that systemd is still starting, from the output of `JOBS_COMMAND`."""
    return re.findall(
        r"(?m)^ *\d+ +(pve-cluster|corosync|pvedaemon|pveproxy|pvestatd)\.service +start ", done.stdout
    )


def parse_unfinished(done: Completed) -> list[str]:
    """Return the packages that dpkg has not finished, from the output of `AUDIT_COMMAND`.

    Raises `ClusterFailed` if the command failed.
    """
    if done.exit_status != 0:
        raise ClusterFailed(f"dpkg --audit failed: {done.last_lines}")
    return [one_line(name) for name in re.findall(r"(?m)^ (\S+)", done.stdout)]

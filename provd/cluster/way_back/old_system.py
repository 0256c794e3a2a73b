"""Reads the old system of a node over SSH, and builds the commands that change it."""

from collections.abc import Iterator
from contextlib import suppress
from importlib.resources import files
from typing import Literal

from attrs import frozen

from provd.domain.cluster.old_system import Observation
from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import ClusterFailed, HostKeyMismatch
from provd.host_os.apt.replies import named_facts
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

PROBE_SECONDS = 8.0
"""A machine that is off does not answer, and a clean-up must have time left to report that."""

ENABLED_AGAIN = 9
"""The exit status with which `command` refuses to disable or reboot a system that is in use again."""
Verb = Literal["describe", "disable", "hold", "reboot", "release"]
_SCRIPT = files(__package__).joinpath("old_system.sh").read_text()


@frozen(kw_only=True)
class System:
    boot_id: str
    is_disabled: bool
    """Whether its corosync is off and has no key, or it starts no guest by itself."""
    needs_enabling: bool
    """Whether it is disabled, or only its corosync runs again, after an interrupted `meet_nodes.sh`."""
    enabled_after: str | None
    """The mark of the rebuild that has disabled it, if somebody has enabled it since."""
    config_version: str
    key_digest: str
    host_digest: str

    def is_same(self, record: WayBack) -> bool:
        """Whether it has the recorded SSH host keys. The owner can have made provd accept others."""
        return record.host_digest in ("", self.host_digest)

    def observations(self, record: WayBack) -> Iterator[Observation]:
        if self.enabled_after == record.mark:
            yield Observation.SEEN_ENABLED_AGAIN
        if self.is_disabled:
            yield Observation.SEEN_DISABLED
        else:
            yield Observation.SEEN_PARTLY_DISABLED if self.needs_enabling else Observation.SEEN_NORMAL

    @classmethod
    def parse(cls, done: Completed) -> System:
        """Read the output of `command`. Raises `ClusterFailed`."""
        facts = named_facts(done)
        return cls(
            boot_id="".join(facts["boot"]),
            is_disabled=bool(facts["disabled"]),
            needs_enabling=bool(facts["disabled"] or facts["unfinished"]),
            enabled_after=next(iter(facts["marked"]), None),
            config_version="".join(facts["version"]),
            key_digest="".join(facts["key"]),
            host_digest="".join(facts["host"]),
        )


def command(verb: Verb = "describe", *arguments: str) -> str:
    return shell(_SCRIPT, verb, *arguments)


async def probe(admin: ClusterAdmin, node: str) -> System | None:
    """Return the node's system, or None if it does not answer or shuts down. Raises `HostKeyMismatch`."""
    try:
        return System.parse(await admin.ask(node, command(), seconds=PROBE_SECONDS))
    except ClusterFailed:
        return None


async def answers(admin: ClusterAdmin, record: WayBack) -> bool:
    """Whether the system of this way back answers now."""
    with suppress(HostKeyMismatch):
        system = await probe(admin, record.node)
        return system is not None and system.is_same(record)
    return False

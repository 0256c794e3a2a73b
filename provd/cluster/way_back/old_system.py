"""Reads the old system of a node over SSH, and holds its guests back."""

from contextlib import suppress
from importlib.resources import files
from typing import Literal

from attrs import frozen

from provd.domain.cluster.way_back import WayBack
from provd.domain.errors import ClusterFailed, HostKeyMismatch
from provd.host_os.apt.replies import named_facts
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

PROBE_SECONDS = 8.0
"""A machine that is off does not answer, and a clean-up must have time left to report that."""

_SCRIPT = files(__package__).joinpath("old_system.sh").read_text()


@frozen(kw_only=True)
class System:
    boot_id: str
    is_disabled: bool
    """Whether its corosync is off and has no key, or it starts no guest by itself."""
    needs_enabling: bool
    """Whether it is disabled, or only its corosync runs again, after an interrupted `meet_nodes.sh`."""
    is_enabled_by_hand: bool
    """Whether a rebuild has disabled it, and somebody other than provd has enabled it since."""
    config_version: str
    key_digest: str
    host_digest: str

    def is_same(self, record: WayBack) -> bool:
        """Whether it has the recorded SSH host keys. The owner can have made provd accept others."""
        return record.host_digest in ("", self.host_digest)

    @classmethod
    def parse(cls, done: Completed) -> "System":
        """Read the output of `command`. Raises `ClusterFailed`."""
        facts = named_facts(done)
        needs_enabling = bool(facts["disabled"] or facts["unfinished"])
        return cls(
            boot_id="".join(facts["boot"]),
            is_disabled=bool(facts["disabled"]),
            needs_enabling=needs_enabling,
            is_enabled_by_hand=bool(facts["marked"]) and not needs_enabling,
            config_version="".join(facts["version"]),
            key_digest="".join(facts["key"]),
            host_digest="".join(facts["host"]),
        )


def command(verb: Literal["describe", "hold", "release"] = "describe") -> str:
    return shell(_SCRIPT, verb)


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

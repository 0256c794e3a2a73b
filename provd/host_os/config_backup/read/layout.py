"""Reads only that part of a node's settings which tells where its data is. It has no secret."""

from collections.abc import Awaitable, Callable
from importlib.resources import files

from provd.domain.errors import ProfileFailed
from provd.host_os.apt.replies import named_facts
from provd.host_os.config_backup.browse.diff_versions import with_machine
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.proxmox.read.node.machine import describe_command, parse_machine
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

_SCRIPT = files(__package__).joinpath("layout.sh").read_text()


async def read_layout(run: Callable[[str], Awaitable[Completed]]) -> SystemFiles:
    """Return a node's disks, mounts and addresses in the form of a configuration backup.

    Raises `OutsideFailed`.
    """
    machine = parse_machine(await run(describe_command()))
    if machine.unread:
        raise ProfileFailed(machine.unread)
    lines = named_facts(await run(shell(_SCRIPT)))
    entries = {
        path: Entry.of("".join(f"{line}\n" for line in lines[path])) for path in lines.keys() - {"end"}
    }
    return with_machine(SystemFiles(entries), machine)

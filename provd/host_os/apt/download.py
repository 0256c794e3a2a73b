"""Downloads the packages of an update in the background. Both functions raise `ClusterFailed`."""

from importlib.resources import files

from provd.domain.text.untrusted_json import one_line
from provd.host_os.apt.commands import HEAD
from provd.host_os.apt.replies import named_facts
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell

_SCRIPT = HEAD + files(__package__).joinpath("download.sh").read_text()


async def begin(run: Run) -> None:
    """No-op while one runs. apt skips what it has already."""
    named_facts(await run(shell(_SCRIPT, "begin")))


async def outcome(run: Run) -> str | None:
    """apt's errors. None: it still runs after some seconds."""
    found = named_facts(await run(shell(_SCRIPT, "state")))
    return None if found["busy"] else "; ".join(one_line(line, 300).rstrip(".") for line in found["error"])

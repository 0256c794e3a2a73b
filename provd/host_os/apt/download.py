"""Downloads the packages of an update in the background. Both functions raise `ClusterFailed`."""

from importlib.resources import files

from provd.domain.text.untrusted_json import one_line
from provd.host_os.apt.commands import HEAD
from provd.host_os.apt.replies import named_facts
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell

_SCRIPT = HEAD + files(__package__).joinpath("download.sh").read_text()


async def begin(run: Run) -> None:
    """Start to download a node's pending packages in the background, unless a download runs already.

    apt skips the packages that it has.
    """
    named_facts(await run(shell(_SCRIPT, "begin")))


async def outcome(run: Run) -> str | None:
    """Wait up to 5 seconds for the download to end. Returns apt's errors, or an empty text on success.

    Returns None if it still runs.
    """
    facts = named_facts(await run(shell(_SCRIPT, "state")))
    return None if facts["busy"] else "; ".join(one_line(line, 300).rstrip(".") for line in facts["error"])

"""Runs the operator's own script on a host."""

from pathlib import Path

import trio

from provd.domain.errors import ProfileFailed
from provd.domain.text import wording
from provd.host_os.scripts import Run, run_script

LARGEST_SCRIPT = 1 << 20

# /run allows no programs. The lock makes a second start, after a lost connection, wait for the first.
_RUN = """\
log="$r/var/log/provd-script.log"
file="$(mktemp "$r/root/.provd-script.XXXXXX")" || exit
trap 'rm -f "$file"' EXIT
cat >"$file" && [ "$(wc -c <"$file")" = "$1" ] && chmod 700 "$file" && (umask 077 && : >>"$log") || exit
flock --close "$log" "$file" >>"$log" 2>&1 </dev/null
"""


async def read(path: Path) -> bytes:
    """Read the operator's script from provd's disk.

    Raises `ProfileFailed` if it is unreadable or too large.
    """
    try:
        async with await trio.open_file(path, "rb") as file:
            content = await file.read(LARGEST_SCRIPT + 1)
    except OSError as exc:
        raise ProfileFailed(f"cannot read {path}: {exc.strerror}") from exc
    if len(content) > LARGEST_SCRIPT:
        raise ProfileFailed(f"{path} is larger than {wording.size(LARGEST_SCRIPT)}")
    return content


async def run_on_host(run: Run, path: Path) -> str:
    """Upload the operator's script at `path` to the host, run it there, and return `ran NAME`.

    Its output stays in a log on the host, because it may have secrets. Raises `ProfileFailed`.
    """
    content = await read(path)
    await run_script(run, _RUN, str(len(content)), stdin=content)
    return f"ran {path.name}"

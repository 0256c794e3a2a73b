"""Runs the operator's own script on a host."""

import hashlib
import shlex
from codecs import BOM_UTF8
from collections.abc import Mapping
from pathlib import Path

import trio

from provd.domain.errors import ProfileFailed, ScriptFailed
from provd.domain.hosts import Host
from provd.domain.provisioning.drift import Drift
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.host_os.scripts import HELPERS, Run, cause, run_script
from provd.proxmox.ssh.shell import shell

LARGEST_SCRIPT = 1 << 20
LAST_LINES = 20
LONGEST_LINE = 300
NO_REQUEST = "none"
"""The request of an operation that provd has started itself: it only runs a script that has never started."""

_VERSION = 'version="$r/var/lib/provd-script-version"\n'
_INTERRUPTED = (
    "it was interrupted, as by a reboot, and provd does not start it twice. The script must not reboot the "
    "node: use `provd host restart` afterwards"
)

# The input has $1 bytes: first $2 with the environment, which so stays out of process arguments, and then the
# script. /run allows no programs. provd repeats this command after a lost connection or its own restart. So
# the node records the request $4 before the script starts, and its status afterwards. The lock makes a
# repetition wait for that. A shutdown ends the script with SIGTERM.
_RUN = f"""\
{_VERSION}log="$r/var/log/provd-script.log" record="$r/var/lib/provd-script-run" work="$r/root/.provd-script"
note() {{
    echo "$*" >"$record.new" && sync "$record.new" && mv -f "$record.new" "$record" && sync "${{record%/*}}"
}}
(umask 077 && : >>"$log") && exec 9>>"$log" && flock 9 && rm -rf "$work" && mkdir -m 700 "$work" || exit
trap 'rm -rf "$work"' EXIT
cat >"$work/input" && [ "$(wc -c <"$work/input")" = "$1" ] || exit
request=
[ ! -e "$record" ] || read -r request before status <"$record"
if [ -z "$request" ] || {{ [ "$request" != "$4" ] && [ "$4" != {NO_REQUEST} ]; }}; then
    head -c "$2" "$work/input" >"$work/environment" || exit
    tail -c "+$(($2 + 1))" "$work/input" >"$work/script" && chmod 700 "$work/script" || exit
    before="$(wc -c <"$log")"
    mkdir -p "${{version%/*}}" && rm -f "$version" && note "$4" "$before" || exit
    (. "$work/environment" && exec "$work/script") >>"$log" 2>&1 </dev/null 9>&-
    status=$?
    [ "$status" != 0 ] || echo "$3" >"$version"
    note "$4" "$before" "$status"
fi
[ "$status" != 0 ] || exit 0
tail -c "+$((before + 1))" "$log" | tail -c 65536 | tail -n {LAST_LINES}
[ "${{status:=143}}" != 143 ] || echo '{_INTERRUPTED}' >&2
exit "$status"
"""


def environment_of(host: Host, variables: Mapping[str, str] | None) -> dict[str, str]:
    """Return the variables that the script gets on this host.

    The prefix keeps an owner's variable from replacing one that the shell itself interprets.
    """
    static = host.options.address
    return {
        "PROVD_HOSTNAME": host.hostname,
        "PROVD_ADDRESS": str(host.ip or (static.cidr.ip if static is not None else "")),
        "PROVD_SERVER_TYPE": host.server_type,
        **{f"PROVD_VAR_{name}": value for name, value in sorted((variables or {}).items())},
    }


async def read(path: Path) -> bytes:
    """Read the operator's script from provd's disk. One that was saved on Windows gets Linux's line ends.

    Raises `ProfileFailed` if it is unreadable or too large.
    """
    try:
        async with await trio.open_file(path, "rb") as file:
            content = await file.read(LARGEST_SCRIPT + 1)
    except OSError as exc:
        raise ProfileFailed(f"cannot read {path}: {exc.strerror}") from exc
    if len(content) > LARGEST_SCRIPT:
        raise ProfileFailed(f"{path} is larger than {wording.size(LARGEST_SCRIPT)}")
    content = content.removeprefix(BOM_UTF8)
    is_from_windows = b"\0" not in content and content.partition(b"\n")[0].endswith(b"\r")
    return content.replace(b"\r\n", b"\n") if is_from_windows else content


async def run_on_host(run: Run, path: Path, environment: Mapping[str, str], request: str) -> str:
    """Upload the operator's script at `path` to the host, run it there, and return `ran NAME`.

    Its output goes to a log on the host, because it may have secrets. Raises `ScriptFailed` with its last
    lines, and `ProfileFailed`. For the same `request`, a word, it only returns or raises the first result.
    """
    exports = _exports(environment)
    given = exports + await read(path)
    sizes = (str(len(given)), str(len(exports)))
    done = await run(shell(HELPERS + _RUN, *sizes, _version(given), request), given)
    if done.exit_status != 0:
        # A progress bar writes its line again after each carriage return.
        lines = (line.rstrip("\r").rpartition("\r")[2] for line in done.stdout.rstrip("\n").split("\n"))
        output = "\n".join(one_line(line.expandtabs(), LONGEST_LINE) for line in lines)
        raise ScriptFailed(cause(done), output)
    return f"ran {path.name}"


async def script_drift(run: Run, path: Path, environment: Mapping[str, str]) -> list[Drift]:
    """Return a difference unless the script has succeeded on the host in this version, with these variables.

    Raises `ProfileFailed`.
    """
    wanted = _version(_exports(environment) + await read(path))
    last = await run_script(run, _VERSION + '[ ! -e "$version" ] || cat "$version"')
    if last == wanted:
        return []
    old = "has run in another version, or with other variables" if last else "no successful run is recorded"
    return [Drift(f"script {path.name}", old, "runs this version")]


def _exports(environment: Mapping[str, str]) -> bytes:
    return "".join(f"export {name}={shlex.quote(value)}\n" for name, value in environment.items()).encode()


def _version(given: bytes) -> str:
    return hashlib.sha256(given).hexdigest()

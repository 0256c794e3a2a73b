"""Shell commands that update and reboot a node. All of them can be repeated.

PROVD_ROOT is a prefix for paths, so that tests can run them in a directory. On a real node it is empty.
"""

from importlib.resources import files

from provd.host_os.apt.version_cap import PINS
from provd.host_os.kernels.installed import LIST_KERNELS
from provd.host_os.restore.kernel.drivers import LOADER
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell

NOT_STARTED = 3
"""The exit status of `log_command` if the run has not begun."""
LINES_AT_ONCE = 200
LOCK_SECONDS = 600
"""How long apt waits for another apt."""

# With PROVD_ROOT, only programs in that directory may run: the others would change the computer of the test.
HEAD = """\
r="${PROVD_ROOT:-}"
export LC_ALL=C
umask 022
fail() { echo "$*" >&2; exit 1; }
for program in apt-get dpkg systemctl; do
    case "$(command -v "$program")" in "$r"/*) ;; *) fail "$program was not found in $r/";; esac
done
planned() { apt-get ${PROVD_PINS:+-o "Dir::Etc::PreferencesParts=$PROVD_PINS"} "$@"; }
digest() { grep -E '^(Inst|Remv) ' | cut -d ' ' -f 1-4 | sort | cksum | tr ' ' -; }
"""

LIST_INSTALLED = files(__package__).joinpath("installed.sh").read_text()

_READ = files(__package__).joinpath("pending.sh").read_text()

# The lock is held until the status is written. apt does not inherit it, because daemons would keep it.
_INSTALL = f"""\
{HEAD}{LIST_INSTALLED}d="$1"
export DEBIAN_FRONTEND=noninteractive UCF_FORCE_CONFFOLD=1 APT_LISTCHANGES_FRONTEND=none NEEDRESTART_MODE=l
install() {{
    apt-get -qq -o DPkg::Lock::Timeout={LOCK_SECONDS} check || return
    [ "$(planned -q -s dist-upgrade | digest)" = "$1" ] \\
        || {{ echo "E: the available updates have changed since provd checked them"; return 1; }}
    planned -q -y -o DPkg::Lock::Timeout={LOCK_SECONDS} -o Dpkg::Use-Pty=0 \\
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold dist-upgrade || return
    [ -z "$2" ] || : >"$r/run/provd-restart-wanted"
}}
install "$2" "$3" 9>&-
status=$?
list_installed >"$d/installed" 2>/dev/null
echo
echo "$status" >"$d/status"
"""

# It has its own session and writes to a file, so neither provd nor the connection can interrupt dpkg.
_START = """\
d="$r/run/$1" job="$2"
shift 2
mkdir -p "$d" && cd / && exec 9>"$d/lock" || exit
flock -n 9 && [ ! -e "$d/log" ] || exit 0
trap "" HUP
: >"$d/log"
setsid sh -c "$job" provd-update "$d" "$@" >>"$d/log" 2>&1 </dev/null &
echo $! >"$d/pid"
"""

# It waits a moment for new output. The first line is `running`, `lost`, or the exit status.
_LOG = f"""\
d="$r/run/$1" tries="$3"
[ -e "$d/log" ] || exit {NOT_STARTED}
while :; do
    state=running
    if [ -s "$d/status" ] || flock -n -s "$d/lock" true; then
        state="$(cat "$d/status" 2>/dev/null || echo lost)"
    fi
    lines="$(wc -l <"$d/log")" tries=$((tries - 1))
    [ "$state" = running ] && [ "$lines" -le "$2" ] && [ "$tries" -gt 0 ] || break
    sleep 0.2
done
echo "$state"
head -n "$lines" "$d/log" | tail -n "+$(($2 + 1))" | head -n {LINES_AT_ONCE} | cut -b -500
"""

_SUMMARY = """\
grep -aE "^(E: |Error: |dpkg: error|Configuration file ')" "$r/run/$1/log" | head -n 50 | cut -b -500
"""

# `apt-get check` takes the lock of dpkg, which flock(1) cannot see.
_IDLE = """\
for lock in "$r"/run/provd-update-*/lock; do
    [ ! -e "$lock" ] || flock -n -s "$lock" true || fail "an earlier update still runs"
done
said="$(apt-get -qq check 2>&1 | grep "Could not get lock")" && fail "${said#E: }"
:
"""

# The exit status must arrive before the network goes down.
_RESTART = f"""\
[ "$(cat "$r/proc/sys/kernel/random/boot_id")" = "$1" ] || exit 0
{_IDLE}nohup sh -c 'sleep 0.2; systemctl reboot' >/dev/null 2>&1 </dev/null &
"""


def read_command(*, refresh: bool, limited: bool = False) -> str:
    """Return the shell command that prints a node's pending updates and kernels, for `parse_updates`.

    With `refresh`, it downloads the package lists first. With `limited`, apt obeys the version cap.
    """
    return shell(_head(limited) + FUNCTIONS + LOADER + LIST_KERNELS + _READ, "refresh" if refresh else "")


def start_command(run: str, digest: str, *, needs_restart: bool, limited: bool = False) -> str:
    """Return the shell command that starts the upgrade in the background, unless `run` has begun already.

    The upgrade fails unless apt's plan still has this `digest`. With `needs_restart`, it marks the node for a
    reboot. With `limited`, apt obeys the version cap.
    """
    return detach_command(run, _INSTALL, digest, "restart" if needs_restart else "", limited=limited)


def detach_command(run: str, job: str, *words: str, limited: bool = False) -> str:
    """Return the shell command that starts the script `job` in the background, unless `run` has begun.

    The script's arguments are the directory for its file `status`, and then `words`.
    """
    return shell(_head(limited) + _START, directory_of(run), job, *words)


def log_command(run: str, after: int, *, wait: bool = True) -> str:
    """Return the shell command that prints the state of `run`, and its log lines after the first `after`.

    With `wait`, it waits up to 5 seconds for a new line.
    """
    return shell(HEAD + _LOG, directory_of(run), str(after), "25" if wait else "0")


def summary_command(run: str) -> str:
    """Return the shell command that prints the errors of `run` and the configuration files that dpkg kept."""
    return shell(HEAD + _SUMMARY, directory_of(run))


def idle_command() -> str:
    """Return the shell command that fails while provd or anyone else installs packages on the node."""
    return shell(HEAD + _IDLE)


def restart_command(boot_id: str) -> str:
    """Return the shell command that reboots the node, unless it has rebooted since the boot with this ID.

    It fails while packages are being installed, like `idle_command`.
    """
    return shell(HEAD + _RESTART, boot_id)


def _head(limited: bool) -> str:
    """Return the preamble of a script. With `limited`, it makes apt use the pins of the version cap."""
    return f'{HEAD}export PROVD_PINS="$r{PINS}"\n' if limited else HEAD


def directory_of(run: str) -> str:
    """Return the name of the directory in /run that has the log and status of a background run."""
    return f"provd-update-{run}"

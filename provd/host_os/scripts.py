"""Shell scripts for packages and system settings.

Each script can run again: it changes only what differs, and prints one line about what it changed. PROVD_ROOT
is a prefix for the paths, for tests; on a real host it is empty.
"""

from collections.abc import Awaitable
from importlib.resources import files
from typing import Protocol

from provd.domain.errors import ProfileFailed
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed


class Run(Protocol):
    """Runs a command on the host as root, and again if the connection is lost."""

    def __call__(self, command: str, stdin: bytes = b"", /) -> Awaitable[Completed]: ...


# `put FILE` uses FILE.provd-new if it differs. `restart_wanted CAUSE`: provd reboots a host before it joins.
# After `until_done NAME`, a change counts as new until the script has succeeded once.
HELPERS = """\
r="${PROVD_ROOT:-}"
umask 022
changed= pending=
until_done() {
    pending="$r/var/lib/provd-pending-$1"
    mkdir -p "${pending%/*}"
    [ ! -e "$pending" ] || changed=yes
    trap '[ $? != 0 ] || rm -f -- "$pending"' EXIT
}
note_change() { changed=yes; [ -z "$pending" ] || : >"$pending"; }
put() {
    if cmp -s -- "$1.provd-new" "$1"; then
        rm -f -- "$1.provd-new"
    else
        note_change && mv -f -- "$1.provd-new" "$1" || exit
    fi
}
apt() {
    DEBIAN_FRONTEND=noninteractive apt-get -q -y -o APT::Update::Error-Mode=any -o DPkg::Lock::Timeout=600 \\
        -o Dpkg::Options::=--force-confold "$@" >&2
}
restart_wanted() {
    for cause; do
        grep -qsxF -- "$cause" "$r/run/provd-restart-wanted" ||
            printf '%s\\n' "$cause" >>"$r/run/provd-restart-wanted"
    done
}
"""

SOURCES = files(__package__).joinpath("sources.sh").read_text()

_SUBSCRIBE = """\
if [ -n "$2" ] && ! pvesubscription get | grep -qF "$2"; then
    note_change
    pvesubscription set "$2" >&2 || exit
fi
[ -z "$changed" ] || { apt update && echo "$1"; }
"""

REPOSITORIES = "until_done repositories\n" + SOURCES + _SUBSCRIBE

MISSING_PACKAGES = """\
processor=
if [ "$1" = microcode ]; then
    case "$(grep -m 1 vendor_id "$r/proc/cpuinfo")" in
        *GenuineIntel) processor=intel-microcode ;;
        *AuthenticAMD) processor=amd64-microcode ;;
    esac
fi
shift
is_provided() {
    dpkg-query -W -f '${db:Status-Status}, ${Provides}\\n' | sed -n 's/ ([^)]*)//g; s/^installed, //p' |
        tr -s ', ' '\\n\\n' | grep -qxF -- "$1"
}
missing=
for package in $processor "$@"; do
    case "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" in
        installed) ;;
        *) is_provided "$package" || missing="$missing $package" ;;
    esac
done
"""

INSTALL_MISSING = """\
[ -n "$missing" ] || exit 0
apt update && apt install $missing || exit
case "$missing" in *-microcode*) restart_wanted 'the microcode' ;; esac
echo "installed$missing"
"""

# pvenode ends with 0 even if there is no certificate.
ACME = """\
file="$r/etc/pve/local/pveproxy-ssl.pem" domain="$(hostname --fqdn)"
[ ! -e "$file" ] || exit 0
pvenode config set --acme "account=$1" --acmedomain0 "domain=$domain,plugin=$2" >&2 || exit
pvenode acme cert order >&2
[ -e "$file" ] && echo "$domain"
"""

NTP = """\
until_done ntp
conf="$r/etc/chrony/chrony.conf"
sources="$r/etc/chrony/sources.d/provd.sources"
[ -f "$conf" ] || { echo "chrony is not installed" >&2; exit 1; }
sed 's/^pool /# &/' "$conf" >"$conf.provd-new" && put "$conf"
mkdir -p "${sources%/*}"
printf 'server %s iburst\\n' "$@" >"$sources.provd-new" && put "$sources"
[ -z "$changed" ] || { systemctl restart chrony && echo "$*"; }
"""

DNS_SERVERS = """awk '$1 == "nameserver" { print $2 }' "$r/etc/resolv.conf\""""

DNS = f"""\
conf="$r/etc/resolv.conf"
[ "$({DNS_SERVERS} | xargs)" != "$*" ] || exit 0
{{
    grep -v '^nameserver' "$conf"
    printf 'nameserver %s\\n' "$@"
}} >"$conf.provd-new"
put "$conf"
[ -z "$changed" ] || echo "$*"
"""

# authorized_keys is the same file on all nodes of a cluster. authorized_keys2 belongs to this host.
KEYS_BEGIN = "# Profile in provd"
KEYS_END = "# End of the profile"
_OUR_KEYS = f"/^{KEYS_BEGIN}$/,/^{KEYS_END}$/"
PRINT_OUR_KEYS = f"'{_OUR_KEYS}{{/^#/!p;}}'"
SSH_KEYS = f"""\
keys="$r/root/.ssh/authorized_keys2"
umask 077
ours="$(sed -n {PRINT_OUR_KEYS} "$keys" 2>/dev/null | sort -u)"
[ "$ours" != "$(printf '%s\\n' "$@" | sort -u)" ] || exit 0
mkdir -p "${{keys%/*}}"
{{
    [ ! -f "$keys" ] || sed '{_OUR_KEYS}d' "$keys" | awk 1
    [ $# = 0 ] || printf '%s\\n' '{KEYS_BEGIN}' "$@" '{KEYS_END}'
}} >"$keys.provd-new"
put "$keys"
[ -z "$changed" ] || echo "$# in /root/.ssh/authorized_keys2"
"""


async def run_script(run: Run, script: str, *values: str, stdin: bytes = b"", limit: int = 200) -> str:
    """Run a shell script on the host, with `HELPERS` defined and `values` as its arguments.

    Returns its output as one line, cut to `limit` characters. Raises `ProfileFailed` if it fails.
    """
    return one_line((await read_script(run, script, *values, stdin=stdin)).strip(), limit)


async def read_script(run: Run, script: str, *values: str, stdin: bytes = b"") -> str:
    """Run a shell script like `run_script`, and return its whole output, which is untrusted text."""
    done = await run(shell(HELPERS + script, *values), stdin)
    if done.exit_status != 0:
        raise ProfileFailed(cause(done))
    return done.stdout


def cause(done: Completed) -> str:
    """Return why a command failed, as one line: apt's errors, the last line of stderr, or the exit status."""
    lines = [line.strip() for line in done.stderr.splitlines() if line.strip()]
    lines = [line for line in lines if not line.startswith("dmesg(1) ")]  # mount adds this hint to its error.
    errors = [line.removeprefix("E: ") for line in lines if line.startswith("E: ")]
    return one_line("; ".join(errors or lines[-1:]) or f"exit status {done.exit_status}", 500).rstrip(".")

"""The programs of a machine that notice when a guest is off.

See `cluster/guests/infrastructure_guests.py`.
"""

from deploy.lab.cluster.guests.infrastructure_guests import SILENT
from deploy.lab.cluster.versions import REPOSITORY
from deploy.lab.machine.packages import OFFER

FAILED_FETCHES = "var/log/failed-fetches"
"""It has a line for each call of apt that would have run into its timeouts."""

_FUNCTIONS = f"""\
r="$PROVD_ROOT"
has_servers() {{
    silent="$(readlink "$r/{REPOSITORY}")" && silent="${{silent%/*}}/{SILENT}" && [ -e "$silent" ]
}}
has_mounts() {{ has_servers || {{ set -- "$r"/../disks/*/files && [ -e "$1" ]; }}; }}
is_silent() {{ has_servers && grep -qxF -e "$1" "$silent"; }}
resolves() {{
    set -- $(sed -n 's/^nameserver //p' "$r/etc/resolv.conf")
    for address; do is_silent "$address" || return 0; done
    [ $# -eq 0 ]
}}
is_cut_off() {{
    has_servers || return
    is_silent "$(awk '$1 == "gateway" {{ print $2 }}' "$r/etc/network/interfaces")" || ! resolves
}}
shares() {{ awk '$1 !~ /^#/ && $3 ~ /^(nfs|cifs)/ {{ print $2, $1, $3, "rw" }}' "$r/etc/fstab" 2>/dev/null; }}
root_mount() {{ echo / /dev/mapper/pve-root ext4 rw; }}
mounts() {{
    root_mount
    for pool in $("$r/usr/local/bin/zpool" list -H -o name); do echo "/$pool $pool zfs rw"; done
    [ ! -e "$r/etc/fstab" ] || while read -r source target rest; do
        case "$source" in UUID=*) grep -qsxF "${{source#*=}}" "$r"/../disks/*/name;; *) false;; esac &&
            echo "$target /dev/disk/by-uuid/${{source#*=}} ext4 rw"
    done <"$r/etc/fstab"
    {{
        shares
        awk '/^[a-z]+:/ {{ type = $1; id = $2 }}
            type == "nfs:" && $1 == "server" {{ print "/mnt/pve/" id, $2 ":/" id, "nfs rw" }}
        ' "$r/etc/pve/storage.cfg"
    }} 2>/dev/null | while read -r target source rest; do
        is_silent "$(host_of "$source")" || echo "$target $source $rest"
    done
}}
host_of() {{ set -- "${{1#//}}"; echo "${{1%%[:/]*}}"; }}
for last; do :; done
"""

_GUARDS = {
    "apt-get": f"""\
[ "$*" != "update --print-uris" ] || exec echo "'http://mirror.example/InRelease' InRelease 0"
case " $* " in *" -s "* | *" --print-uris "*) ;; *" update "* | *" install "*)
    if is_cut_off; then
        echo "$*" >>"$r/{FAILED_FETCHES}"
        echo "E: Failed to fetch http://mirror.example/InRelease " \\
            "Temporary failure resolving 'mirror.example'" >&2
        exit 100
    fi;;
esac
""",
    "apt-helper": f'! is_cut_off && [ ! -e "$r/{OFFER}/failure" ] || exit 100\n',
    "ping": '! is_silent "$last" || exit 1\n',
    "dig": """\
for word; do
    case "$word" in @*) ! is_silent "${word#@}" || { echo ";; no servers could be reached"; exit 9; };; esac
done
echo ";; ->>HEADER<<- opcode: QUERY, status: NOERROR, id: 1"
""",
    "mount": """\
if has_servers && is_silent "$(host_of "$(shares | awk -v at="${last#"$r"}" '$1 == at { print $2 }')")"; then
    echo "mount.nfs: No route to host" >&2
    exit 32
fi
""",
    "mountpoint": """\
has_mounts || PATH=/usr/bin:/bin exec mountpoint "$@"
mounts | cut -d ' ' -f 1 | grep -qxF -e "${last#"$r"}"
""",
    "findmnt": """\
case "$*" in
    *" TARGET,SOURCE") if has_mounts; then mounts; else root_mount; fi | cut -d ' ' -f 1,2;;
    *" TARGET,SOURCE,FSTYPE") ! has_mounts || mounts | cut -d ' ' -f 1-3;;
    *" TARGET,SOURCE,FSTYPE,OPTIONS") ! has_mounts || mounts;;
    *" FSTYPE -T "*)
        ! has_mounts || mounts | awk -v at="${last#"$r"}/" '$1 == "/" || index(at, $1 "/") == 1 { type = $3 }
            END { print type }';;
esac
""",
    # No directory is hidden below a simulated mount.
    "unshare": 'has_mounts || PATH=/usr/bin:/bin exec unshare "$@"\n',
}


def with_guards(bodies: dict[str, str]) -> dict[str, str]:
    return bodies | {name: _FUNCTIONS + guard + bodies.get(name, "") for name, guard in _GUARDS.items()}

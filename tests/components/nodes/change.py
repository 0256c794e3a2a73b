"""One thing that an owner does to a node, as a shell script."""

from attrs import frozen

# `pick` prints one of its arguments. $n decides which.
HELPERS = """\
pick() { shift $((n % $#)); echo "$1"; }
put() { mkdir -p "$(dirname "$1")"; printf '%b\\n' "$2" >"$1"; chmod "${3:-644}" "$1"; }
program() { put "$1" "#!/bin/sh\\necho $n" 755; }
data() { mkdir -p "$(dirname "$1")"; head -c "$2" /dev/urandom >"$1"; }
service() {
    put "$1" "[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=$2"
    printf '[Install]\\nWantedBy=multi-user.target\\n' >>"$1"
}
download() { /usr/lib/apt/apt-helper download-file "http://$1" "$2"; }
get() { apt-get -qy -o Dpkg::Options::=--force-confold install "$@"; }
get_file() { download "downloads.example/$1_all.deb" /tmp/file.deb; dpkg -i /tmp/file.deb; rm /tmp/file.deb; }
add_source() { # NAME SUITE COMPONENT KEY
    download "$1.example/debian/key.gpg" "$4"
    case "$4" in /etc/apt/trusted.gpg.d/*) key= ;; *) key="[signed-by=$4] " ;; esac
    put "/etc/apt/sources.list.d/$1.list" "deb ${key}http://$1.example/debian $2 $3"
    apt-get -q update
}
pin() { put "/etc/apt/preferences.d/$1" "Package: $2\\nPin: $3\\nPin-Priority: $4"; }
has() { grep -rqs "$@"; }
installed() { [ "$(dpkg-query -W -f '${db:Status-Status}' "$1")" = installed ]; }
has_driver() { ls "/usr/lib/modules/$(uname -r)"/updates/dkms/"$1".ko*; }
"""


@frozen
class Change:
    name: str
    script: str
    pair: str = ""
    """A condition that fails on a system that has only a part of what belongs together."""
    later: str = ""
    """What the new system does by itself after the restore, such as a cron job."""

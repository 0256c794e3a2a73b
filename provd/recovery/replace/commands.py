"""Shell commands that remove what a dead node has left in its cluster.

This module only builds the commands. All of them can be repeated.
"""

from collections.abc import Iterable

from provd.proxmox.ssh.shell import shell

# Runs on a surviving node. A key is found by its content too, because its comment can be anything. Proxmox VE
# reuses the TLS key in the directory of a node, and needs a certificate for each node that it lists.
_REVOKE = """\
pve="${PROVD_ROOT:-}/etc/pve" name="$1"
keys="$pve/priv/authorized_keys"
shift
umask 077
awk -v own="root@$name" -v bodies="$*" '
    BEGIN { split(bodies, list, " "); for (i in list) old[list[i]] }
    { for (i = 1; i <= NF; i++) if ($i in old) next }
    $NF != own' "$keys" >"$keys.provd-new" || exit
mv -f "$keys.provd-new" "$keys" || exit
[ -n "$name" ] || exit 0
grep -qi " name: $name\\$" "$pve/corosync.conf" || rm -f "$pve/nodes/$name"/pve-ssl.*
"""

_ROOT_KEY = 'file="${PROVD_ROOT:-}/root/.ssh/id_rsa.pub"; [ ! -e "$file" ] || cut -d " " -f 2 "$file"'

# Runs on a surviving node. `pveceph mon destroy` works only on the monitor's own node, and `create` refuses a
# name or an address that ceph.conf still has (pve-manager 9.2, API2/Ceph/MON.pm and MDS.pm). Only the monitor
# map has all addresses of a monitor, so that changes last.
_FORGET_CEPH = r"""
conf="${PROVD_ROOT:-}/etc/pve/ceph.conf"
[ -e "$conf" ] || exit 0
export CEPH_CONF="$conf"
map="$(timeout 60 ceph mon dump)" || exit
addresses="$(printf '%s\n' "$map" | awk -v daemons=" $* " 'index(daemons, " " $NF " ") { print $2 }' |
    tr , '\n' | sed -E 's/^\[?(v[12]:)?\[?//; s/\]?:[0-9]+\/[0-9]+\]?$//' | tr '\n' ' ')"
awk -v daemons=" $* " -v addresses="$addresses" '
    BEGIN { split(addresses, list, " "); for (i in list) gone[list[i]] }
    /^[ \t]*\[.*\][ \t]*$/ { name = $0; gsub(/[][ \t]/, "", name); old = index(daemons, " " name " ") }
    NR == FNR { if (old && /^[ \t]*(public|mon)[_ ]addr/) { sub(/.*= */, ""); gone[$1] }; next }
    old { next }
    /^[ \t]*mon[_ ]host[ \t]*=/ {
        rest = $0; sub(/^[^=]*=/, "", rest); sub(/=.*/, "=")
        while (match(rest, /\[v[12]:[^ ;]*\/[0-9]+\]|[^ \t,;]+/)) {
            word = substr(rest, RSTART, RLENGTH); rest = substr(rest, RSTART + RLENGTH); keep = 1
            plain = word; gsub(/[][]/, "", plain)
            for (ip in gone)
                if (plain == ip || index(plain, ":" ip ":") || index(word, ip ":") == 1 && ip !~ /:/ ||
                    index(word, "[" ip "]")) keep = 0
            if (keep) $0 = $0 " " word
        }
    }
    { print }' "$conf" "$conf" >"$conf.provd-new" && cat "$conf.provd-new" >"$conf" || exit
rm "$conf.provd-new"
for daemon; do
    case "$daemon" in
        mon.*) timeout 60 ceph mon remove "${daemon#*.}" >&2 || exit;;
        *) timeout 60 ceph auth rm "$daemon" >&2 || exit;;
    esac
done
"""


def revoke_command(node: str, root_keys: Iterable[str]) -> str:
    """Build the command that revokes the root SSH keys and the TLS key of a dead node.

    With an empty `node`, it only revokes `root_keys`.
    """
    return shell(_REVOKE, node, *root_keys)


def root_key_command() -> str:
    """Build the command that prints root's public SSH key, without type and comment."""
    return shell(_ROOT_KEY)


def forget_ceph_command(daemons: Iterable[str]) -> str:
    """Build the command that removes daemons like `mon.pve3` from Ceph and ceph.conf. OSDs stay."""
    return shell(_FORGET_CEPH, *daemons)

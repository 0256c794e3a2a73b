# shellcheck shell=sh disable=SC2154
# Gives a system without a cluster its name. It follows the helpers of scripts.py, and can run again at any point.
# Arguments: the name, the domain, the address, the time zone, and the name server. The last can be empty.
name="$1" domain="$2" address="$3" zone="$4" server="$5" pve="$r/etc/pve"
fail() { echo "$1" >&2; exit 1; }
# edit FILE COMMAND... filters a file, if that exists.
edit() {
    file="$1"
    shift
    [ -f "$file" ] || return 0
    "$@" "$file" >"$file.provd-new" || exit
    put "$file"
}
exec 9>"$r/var/lock/provd-name"
flock 9
until_done name
former="$(cut -d . -f 1 "$r/etc/hostname")"

# The directories of other names are deleted below. pmxcfs can have stopped in an earlier run.
[ -d "$pve/nodes" ] || systemctl start pve-cluster 9>&- || exit
is_fresh=yes
for file in "$pve/corosync.conf" "$pve"/nodes/*/qemu-server/*.conf "$pve"/nodes/*/lxc/*.conf; do
    [ ! -e "$file" ] || is_fresh=
done
if [ -z "$is_fresh" ]; then
    [ "$former" = "$name" ] || fail "$former has guests or is in a cluster, so it cannot get another name"
    exit 0
fi

if [ "$(readlink "$r/etc/localtime")" != "/usr/share/zoneinfo/$zone" ]; then
    ln -sfn "/usr/share/zoneinfo/$zone" "$r/etc/localtime" || exit
    [ ! -e "$r/etc/timezone" ] || echo "$zone" >"$r/etc/timezone"
fi
if [ -n "$server" ]; then
    printf 'search %s\nnameserver %s\n' "$domain" "$server" >"$r/etc/resolv.conf" || exit
else
    sed -i "s/^search .*/search $domain/" "$r/etc/resolv.conf" || exit
fi

# pmxcfs starts only if the name resolves, so /etc/hosts has both names while /etc/hostname changes.
set_hosts() {
    # shellcheck disable=SC2016
    edit "$r/etc/hosts" awk -v line="$address $name.$domain $name$1" -v name="$name" -v former="$former" '
        { ours = 0; if (!/^#|^127\.0\.0\.1[ \t]/) for (i = 2; i <= NF; i++) if ($i == name || $i == former) ours = 1 }
        !ours { print }
        ours && !seen++ { print line }
        END { if (!seen) print line }'
}
[ "$former" = "$name" ] || set_hosts " $former"
echo "$name" >"$r/etc/hostname.provd-new" || exit
put "$r/etc/hostname"
set_hosts ""
edit "$r/etc/postfix/main.cf" sed "s/^myhostname *=.*/myhostname=$name.$domain/"
edit "$r/etc/mailname" sed "s/.*/$name.$domain/"
# When this node is replaced, provd finds its key in the cluster by that comment.
edit "$r/root/.ssh/id_rsa.pub" sed "s/ root@[^ ]*\$/ root@$name/"
# A clock that was years behind has left an authority that signs nothing. Proxmox VE makes a new one.
if openssl x509 -checkend 2592000 -in "$pve/pve-root-ca.pem" 2>&1 | grep -q 'will expire'; then
    note_change && rm "$pve/pve-root-ca.pem" || exit
fi
[ -n "$changed" ] || exit 0

# The other services keep the former name until the restart that precedes the join.
restart_wanted 'the new name'
hostname "$name" && systemctl restart pve-cluster 9>&- || exit
if own="$(cut -d ' ' -f 2 "$r/root/.ssh/id_rsa.pub" 2>/dev/null)"; then
    # shellcheck disable=SC2016
    edit "$pve/priv/authorized_keys" awk -v own="$own" -v name="$name" '$2 == own { $3 = "root@" name } { print }'
fi
pvecm updatecerts --force >&2 9>&- || exit
if [ "$(readlink "$pve/local")" != "nodes/$name" ] || [ ! -s "$pve/local/pve-ssl.pem" ]; then
    fail "Proxmox VE has not taken the name $name"
fi
for directory in "$pve"/nodes/*; do
    [ "${directory##*/}" = "$name" ] || rm -r "$directory" || exit
done
# If the operation ends before the restart, the next attempt logs in through the API.
systemctl --no-block reload-or-restart pvedaemon pveproxy 9>&- || exit
echo "it is $name.$domain now"

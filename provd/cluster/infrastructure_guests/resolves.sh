# shellcheck shell=sh
# Succeeds if a name server of this node knows a name on the internet. A router answers before its uplink works.

name=deb.debian.org
command -v dig >/dev/null || exec timeout 10 getent ahosts "$name"
awk '$1 == "nameserver" { print $2 }' "${PROVD_ROOT:-}/etc/resolv.conf" | {
    while read -r address; do
        dig +time=2 +tries=2 "@$address" "$name" | grep -q 'status: NOERROR' && exit
    done
    exit 1
}

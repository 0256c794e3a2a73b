# shellcheck shell=sh disable=SC2154,SC2016
# Lists the packages, and the versions of configuration files that dpkg or ucf have put beside the owner's.
# A line that begins with `read` proves that a list is complete.

list_installed() {
    dpkg-query --admindir="$r/var/lib/dpkg" -W \
        -f 'package ${db:Status-Status} ${Package} ${Architecture} ${Version}\n' && echo read packages
    conffiles="$(dpkg-query --admindir="$r/var/lib/dpkg" -W -f '${Conffiles}\n')" || return 0
    printf '%s\n' "$conffiles" | awk '$1 ~ /^\// && $1 !~ /^\/etc\// { print $1 ".dpkg-dist" }' |
        while read -r file; do
            [ ! -e "$r$file" ] || echo "offered $(stat -c %i-%Y "$r$file") $file"
        done
    find "$r/etc" -ignore_readdir_race -xdev -path "$r/etc/pve" -prune -o \
        \( -name '*.dpkg-dist' -o -name '*.ucf-dist' \) -printf 'offered %i-%T@ /etc/%P\n' && echo read offered
}

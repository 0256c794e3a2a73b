# shellcheck shell=sh disable=SC2154,SC2086
# Removes kernels. $1 is the directory of the run, and $2 the kernel that ran when provd chose them. Each other
# argument has the packages of one kernel.
#
# Unlike apt, dpkg neither removes nor installs another package to satisfy a dependency.

d="$1"
export DEBIAN_FRONTEND=noninteractive

remove() {
    [ "$(cat "$r/proc/sys/kernel/osrelease")" = "$1" ] || { echo "E: it runs another kernel by now" && return 1; }
    shift
    for packages; do
        dpkg --no-act --purge $packages >/dev/null && dpkg --purge $packages || return
    done
}

shift
remove "$@" 9>&-
status=$?
echo
echo "$status" >"$d/status"

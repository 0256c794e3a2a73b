# shellcheck shell=sh
# Writes the files that its input names as a tar archive. It follows pack.sh. A name that ends with a slash is a tree.
# $1 has a line with a pattern for each mount point or file that no tree includes.
# `find -xdev` would skip btrfs subvolumes too.

export left_out="$1"
# shellcheck disable=SC2016
list='
set -f
IFS="
"
tree() {
    top="./${1%/}"
    set --
    for pattern in $left_out; do set -- "$@" -o -path "./$pattern"; done
    find "$top" -maxdepth 0 -print0 && find "$top" -mindepth 1 \( -false "$@" \) -prune -o ! -type s -print0
}
for name; do case "$name" in */) tree "$name" ;; *) printf "./%s\0" "$name" ;; esac; done
exit 0'
names() { xargs -0r sh -c "$list" provd || echo "the files cannot be listed" >&2; }
cd "${PROVD_ROOT:-}/" && pack names --transform "s|^[.]/||S" 3>&1

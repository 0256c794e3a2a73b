# shellcheck shell=sh
# Prints the configurations that guests had before they left the given node for a restore, one in each line.

cd "${PROVD_ROOT:-}/etc/pve/nodes" || exit
for saved in */*/*.conf.rescued-from-"$1"; do
    [ -e "$saved" ] || continue
    file="${saved%.rescued-from-*}" state=open
    for now in */"${file#*/}"; do
        is_placeholder "$now" || state=ended
    done
    ! (is_deleted . "${file#*/}") || state=ended
    printf '%s %s ' "$file" "$state"
    awk '!/^#/ { printf "%s\t", $0 } END { print "" }' "$saved" || exit
done

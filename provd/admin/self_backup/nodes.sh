# shellcheck shell=sh
# The copies on a node. $1: the directory. $2: what to do. PROVD_ROOT is a prefix for paths, for tests.
set -e
umask 077
directory="${PROVD_ROOT:-}$1" action="$2"
shift 2

case "$action" in
    list) # The name and size of each.
        [ ! -e "$directory" ] || find "$directory" -maxdepth 1 -type f -name 'provd-*.copy*' -printf '%f %s\n'
        ;;
    heads) # The first $1 bytes of the newest ones, in one line.
        names="$([ ! -e "$directory" ] || find "$directory" -name 'provd-*.copy*' ! -name '*.partial' -printf '%f\n')"
        for file in $(echo "$names" | sort -r | head -n 12); do
            printf ' head:%s' "$(head -c "$1" "$directory/$file" | base64 -w 0)"
        done
        echo
        ;;
    begin) # Prints the number of free blocks, and their size.
        mkdir -p "$directory"
        rm -f "$directory"/*.partial
        stat -f -c '%a %S' "$directory"
        ;;
    append) cat >>"$directory/$1.partial" || { rm -f "$directory/$1.partial"; exit 1; } ;;
    finish) # $2: its SHA-256. It is read from the disk, not from the cache.
        sync "$directory/$1.partial"
        dd if="$directory/$1.partial" iflag=nocache count=0 status=none || true
        if [ "$(sha256sum <"$directory/$1.partial")" != "$2  -" ]; then
            rm -f "$directory/$1.partial"
            echo "the backup differs when it is read back" >&2
            exit 1
        fi
        mv "$directory/$1.partial" "$directory/$1"
        sync "$directory"
        ;;
    put) # A small file.
        mkdir -p "$directory"
        rm -f "$directory"/*.partial
        cat >"$directory/$1.partial"
        sync "$directory/$1.partial"
        mv "$directory/$1.partial" "$directory/$1"
        ;;
    read) cat "$directory/$1" ;;
    remove)
        for name; do rm -f "$directory/$name"; done
        rmdir "$directory" 2>/dev/null || true
        ;;
esac

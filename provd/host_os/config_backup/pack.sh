# shellcheck shell=sh
# `pack LISTER [OPTION]...` writes a tar archive to descriptor 3. LISTER prints the names, each with a null byte.
# It fails if a file cannot be read. A file may have gone since it was listed. Its error output names those that have
# changed while they were read.
export LC_ALL=C
pack() {
    lister="$1"
    shift
    {
        "$lister" | tar --create --file - --format=posix --pax-option=delete=atime,delete=ctime \
            --acls --xattrs --xattrs-include=security.capability --hard-dereference --ignore-failed-read \
            --warning=no-file-removed --warning=no-file-ignored \
            --no-recursion --no-unquote "$@" --null --files-from - >&3
        [ $? -lt 2 ] || echo "tar has failed"
    } 2>&1 | awk '
        /: (No such file or directory|Not a directory)$/ { next }
        /(xattr|acl)[a-z_]*: (Operation not supported|Function not implemented)$/ { next }
        sub(/: (file changed as we read it|File shrank by .*)$/, "") {
            sub(/^[^ ]*tar: (\.\/)?/, "")
            if ($0 !~ /^var\/log\// && ++count <= 100) changed = changed "changed " $0 "\n"
            next
        }
        problem == "" { problem = $0 }
        END { printf "%s", problem == "" ? changed : problem "\n"; exit problem != "" }' >&2
}

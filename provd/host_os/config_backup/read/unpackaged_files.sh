# shellcheck shell=sh disable=SC2154
# Lists the files that no package brings back. It runs in the root directory, and writes into $d.
# $1: the seconds for the data outside the system's directories; 0 leaves it out. $2: the packages that no source
# offers. $3: lines with a depth and a directory, in which no sum is made above that depth, nor around it.
# The others are patterns of directories that are not entered.
# unpackaged_files.py describes the records, and sets $large.

seconds="$1" orphans="$2"
export apart="$3"
shift 3
for skipped; do
    set -- "$@" -o -path "./$skipped"
    shift
done

# On btrfs and in directories, the volume of a container is a directory. It is named, but not entered.
walk() {
    limit="$1" starts="$2"
    shift 2
    # shellcheck disable=SC2086
    timeout "$limit" find $starts -ignore_readdir_race \( -false "$@" \) -prune \
        -o -type d \( -path '*/images/[0-9]*/subvol-[0-9]*-*' -o -path '*/images/[0-9]*/*-[0-9]*-*.subvol' \) -prune \
        -printf 'V 0 1 0 - %p/\0\0' \
        -o \( ! -type d -o -empty \) -printf '%y %s %n %C@ %m:%U:%G %p\0%l\0' \
        -o ! \( -perm 755 -uid 0 -gid 0 \) -printf 'D 0 1 0 %m:%U:%G %p\0\0' 2>>"$d/errors"
    case $? in 0 | 1) ;; 124) echo sizes >"$d/unmeasured" ;; *) echo "find was interrupted" >>"$d/errors" ;; esac
}

walk_all() {
    first=
    for start in etc usr root home var/spool/cron var/lib/vz/snippets var/lib/dkms; do
        [ ! -d "$start" ] || first="$first ./$start"
    done
    walk 0 "$first" "$@"
    for start in $first; do set -- "$@" -o -path "$start"; done
    [ "$seconds" = 0 ] || walk "$seconds" . "$@"
}

find var/lib/dpkg/info \( -name '*.list' -o -name '*.md5sums' \) -printf '%C@ %p\n' >"$d/../infos" || exit
: >"$d/../suspects"
walk_all "$@" | awk -v work="$d/.." -v orphans="$orphans" -v whole="$seconds" -v large="$large" '
    function plain(path) {
        sub(/^\.?\//, "", path)
        return path ~ /^(s?bin|lib(32|64|x32)?)\// ? "usr/" path : path
    }
    function parent(path) { sub(/[^\/]*\/?$/, "", path); return path }
    function target(path, link) {
        if (link !~ /^\//) for (link = parent(path) link; sub(/[^\/]+\/\.\.\//, "", link);) continue
        return plain(link)
    }
    function may_sum(directory,    i, part) {
        for (i in least) if (index(i, directory) == 1 && (i != directory || least[i] >= split(i, part, "/"))) return 0
        return directory != "" && directory != "etc/"
    }
    # The directory that stands for the files in this one, if there are too many. Empty: none does.
    function tree(directory,    depth, count, part, found, i) {
        depth = directory ~ /^(home|usr|var)\// ? 3 : 2
        for (i in least) if (index(directory, i) == 1 && least[i] > depth) depth = least[i]
        count = split(directory, part, "/")
        for (i = 1; i < count; i++) {
            found = found part[i] "/"
            if (i >= depth && may_sum(found)) return found
        }
        return ""
    }
    function say(kind, size, links, package, path) { printf "%s %.0f %d %s %s%c", kind, size, links, package, path, 0 }
    function note(kind, size, links, package, path,    key) {
        if (parent(path) != last) last_tree = tree(last = parent(path))
        key = last_tree == "" || size + 0 >= large + 0 ? path : last_tree
        if (!(key in count)) top[key] = parent(key)
        bytes[key] += size
        if (++count[key] > (key ~ /^(etc|root|home|usr)\// ? 5000 : 200)) full[key]
        else kept[key, count[key]] = sprintf("%s %.0f %d %s %s", kind, size, links, package, path)
    }
    function lines(file) {
        status = (getline line <file)
        if (status < 0) { print file " cannot be read" >"/dev/stderr"; failed = 1; exit 1 }
        if (status == 0) close(file)
        return status
    }
    BEGIN {
        least["usr/local/lib/"] = least["usr/local/share/"] = least["usr/local/src/"] = 4
        least["usr/lib/modules/"] = 5
        for (i = split(ENVIRON["apart"], word, "\n"); i; i--) least[substr(word[i], index(word[i], " ") + 1)] = word[i] + 0
        for (i = split(orphans, word, " "); i; i--) orphan[word[i]]
        while (lines(work "/infos")) {
            split(line, word, " ")
            package = word[2]
            sub(/.*\//, "", package); sub(/(:[^.]*)?\.[a-z5]+$/, "", package)
            if (word[2] ~ /list$/) while (lines(word[2])) owner[plain(line)] = package
            else for (unpacked[package] = word[1]; lines(word[2]);) sum[plain(substr(line, 35))] = substr(line, 1, 32)
        }
        file = "var/lib/dpkg/diversions"
        while ((getline from <file) > 0 && (getline to <file) > 0 && (getline by <file) > 0) {
            if (plain(from) in owner) owner[plain(to)] = owner[plain(from)]
            if (by != ":") delete sum[plain(from)]
        }
        RS = "\0"
    }
    {
        getline link
        split($0, word, " ")
        kind = word[1] ~ /[fld]/ ? word[1] : "s"
        path = $0
        sub(/^[^\/]*\//, "", path)
        if (word[1] == "V") { say("t", 0, 1, "-", path); next }
        is_plain = word[5] ~ /^(644|755):0:0$/
        if (word[1] ~ /[dD]/ && path in owner) {
            if (whole && !is_plain && path ~ /^(etc|usr)\// && ++touched[0] <= 2000) print path >(work "/provd/touched")
            next
        }
        if (word[1] == "D") next
        if (!(path in owner)) {
            to = kind == "l" ? target(path, link) : ""
            package = to ~ /^etc\/alternatives\// ? "*" : to in owner ? owner[to] : "-"
            note(kind, kind == "d" ? 0 : word[2], kind == "f" ? word[3] : 1, package, path)
            next
        }
        package = owner[path]
        seen[path]
        if (package in orphan) note("o", word[2], 1, package, path)
        else if (path ~ /^(etc|usr\/share\/keyrings)\//) say("p", word[2], 1, package, path)
        # dpkg writes the checksums after the files, so an older file is as it was unpacked.
        if (whole && package in unpacked && word[4] + 0 > unpacked[package] + 0 && !(package in orphan)) {
            if (path in sum) print sum[path] "  " path >(work "/suspects")
            # A configuration file is always newer, because it is put in place later.
            is_touched = path in sum || !is_plain || word[4] > unpacked[package] + 3600
            if (kind == "f" && is_touched && ++touched[is_plain] <= 2000) print path >(work "/provd/touched")
        }
    }
    END {
        if (failed) exit 1
        for (key in count) records[top[key]] += key in full ? 1 : count[key]
        for (key in count) {
            if (records[top[key]] > 20000 && may_sum(top[key])) crowded[top[key]] += bytes[key]
            else if (key in full) say("t", bytes[key], 1, "-", key)
            else for (i = 1; i <= count[key]; i++) printf "%s%c", kept[key, i], 0
        }
        for (key in crowded) say("t", crowded[key], 1, "-", key)
        if (whole) for (path in sum)
            if (!(path in seen) && path ~ /^usr\// && path !~ /^usr\/share\/(doc|man|locale|info)\// && ++gone <= 2000)
                say("x", 0, 1, path in owner ? owner[path] : "-", path)
    }' >"$d/stock" || exit

if [ -s "$d/../suspects" ]; then
    timeout "$seconds" md5sum --check --quiet "$d/../suspects" >"$d/../checked" 2>"$d/../complaints"
    case $? in 0 | 1) ;; 124) echo checksums >>"$d/unmeasured" ;; *) echo "md5sum was interrupted" >>"$d/errors" ;; esac
    grep -v -e ': WARNING: ' -e ': Is a directory$' "$d/../complaints" >>"$d/errors"
    sed -n 's/: FAILED\( open or read\)\?$//p' "$d/../checked" |
        xargs -r -d '\n' stat --printf 'm %s 1 - %n\0' -- >>"$d/stock" 2>>"$d/errors"
fi
true

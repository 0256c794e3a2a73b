# shellcheck shell=sh
# Prints a line for each backup on the storage $1 of the guests with the other IDs: time, size, result of its
# verification, volume ID. A backup server can have thousands of entries. The keys of each one are sorted.
# `final` precedes the line of a backup that provd has made before an installation.
# `content_of` is in content.sh.

storage="$1"
shift
listed="$(content_of "$storage" backup)" || exit
printf '%s\n' "$listed" | grep -oE '"(ctime|size|state|volid)":("[^"]*|[0-9]+)|"notes":"provd final backup' | awk -v ids="$*" '
    BEGIN { gsub(/ /, "|", ids) }
    { key = $0; sub(/^"/, "", key); sub(/".*/, "", key); sub(/^"[a-z]+":"?/, ""); row[key] = $0 }
    key == "volid" {
        if ($0 ~ "[-/](" ids ")[-/]") printf "%s%s\t%s\t%s\t%s\n", (row["notes"] ? "final " : ""), row["ctime"], row["size"], row["state"], $0
        split("", row)
    }'

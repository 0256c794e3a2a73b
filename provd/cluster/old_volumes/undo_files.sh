# shellcheck shell=sh
# Keeps a file for each paused replication job in /etc/pve.
#   list            prints each file as one line
#   save [JOB...]   removes the files of these jobs, and writes one for each line "JOB RECORD" of the input

private="${PROVD_ROOT:-}/etc/pve/priv"
directory="$private/provd-paused-replication"
[ -d "$private" ] || { echo "/etc/pve is not mounted" >&2; exit 1; }

if [ "$1" = list ]; then
    for file in "$directory"/*.json; do
        [ ! -e "$file" ] || cat "$file" || exit
    done
    exit 0
fi

shift
for job; do
    rm -f "$directory/$job.json" || exit
done
while read -r job record; do
    mkdir -p "$directory" || exit
    printf '%s\n' "$record" >"$directory/$job.new" && mv -f "$directory/$job.new" "$directory/$job.json" || exit
done

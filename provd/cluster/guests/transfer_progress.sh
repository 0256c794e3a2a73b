# shellcheck shell=sh
# Measures the work of the script that has the lock $1 open, or of the program that it names in $2/pid.
# Prints the bytes that this and its descendants have read and written, and the size of the logs in $2.
# Prints nothing if no such script runs. The restore of a container logs no progress, hence the bytes.

lock="$(readlink -m "${PROVD_ROOT:-}$1")" || exit
# Following a link could hang on a dead share, so this only compares its text.
holders="$(find /proc/[0-9]*/fd -maxdepth 1 -lname "$lock" 2>/dev/null | cut -d / -f 3 | xargs)"
[ -n "$holders" ] || exit 0
# The script itself keeps asking the storages, and Linux adds the bytes of each ended child to its parent.
worker="$(cat "${PROVD_ROOT:-}$2/pid" 2>/dev/null)"
[ -z "$worker" ] || holders="$worker"

bytes="$(grep -s '^PPid:' /proc/[0-9]*/status | awk -F '[/ \t]+' -v holders=" $holders " '
    { parent[$3] = $NF }
    END {
        for (pid in parent) {
            ancestor = pid
            while ((ancestor in parent) && !index(holders, " " ancestor " ")) ancestor = parent[ancestor]
            if (ancestor in parent) print "/proc/" pid "/io"
        }
    }' | xargs -r cat 2>/dev/null | awk '/^[rw]char:/ { sum += $2 } END { printf "%.0f", sum }')"
echo "progress $bytes $(cat "${PROVD_ROOT:-}$2"/*log 2>/dev/null | wc -c)"

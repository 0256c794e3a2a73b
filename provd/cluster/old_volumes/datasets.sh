# shellcheck shell=sh
# Lists datasets with their snapshots, the oldest first. The arguments are a pattern for guest IDs, and a pool.

listed="$(zfs list -Hp -t filesystem,volume,snapshot -s createtxg -o name,guid,written,used -d 2 "$2")" || exit
printf '%s\n' "$listed" | grep -E -e "-$1-" || [ $? -eq 1 ]

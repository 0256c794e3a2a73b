# shellcheck shell=sh
# Lists the datasets of a guest with their snapshots, the oldest first. The arguments are its ID and a pool.

listed="$(timeout 60 zfs list -Hp -t filesystem,volume,snapshot -s createtxg -o name,guid,written,used -d 2 "$2")" || exit
printf '%s\n' "$listed" | grep -F -e "-$1-" || [ $? -eq 1 ]

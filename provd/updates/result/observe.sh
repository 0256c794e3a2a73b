# shellcheck shell=sh disable=SC2154
# Prints what an update can change on a node. It changes nothing, and follows installed.sh.
# $1 is the directory of the update. With $2, the packages are those that its apt has left, not the present ones.

boot="$(cat "$r/proc/sys/kernel/random/boot_id")" && kernel="$(cat "$r/proc/sys/kernel/osrelease")" || exit
echo "boot $boot"
echo "kernel $kernel"

for d in "$r/run/$1" "$r/run/$1-kernels"; do
    [ ! -e "$d/lock" ] || [ -s "$d/status" ] || flock -n -s "$d/lock" true || echo busy
done
if [ -n "$2" ]; then cat "$r/run/$1/installed"; else list_installed; fi 2>/dev/null
echo

for lock in "$r"/run/provd-restart-*/lock; do
    [ ! -e "$lock" ] || flock -n -s "$lock" true || echo stopping
done

# A guest can start again without a task, as after a backup in stop mode. It then has another process or socket.
for file in "$r"/run/qemu-server/*.pid; do
    read -r pid <"$file" && name="${file##*/}" && echo "process ${name%.pid} $pid"
done 2>/dev/null
awk '$4 == "00010000" && $8 ~ "^@/var/lib/lxc/[0-9]+/command$" { split($8, path, "/"); print "process", path[5], $7 }' \
    "$r/proc/net/unix" 2>/dev/null

# The index has the UPID, the end and the status of each task that has ended (PVE::RESTEnvironment).
# A task moves from `active` to the index, so `active` is read first.
list_tasks() {
    cd "$r/var/log/pve/tasks" || return
    for file in active index.1 index; do
        [ ! -e "$file" ] || awk '$1 ~ /:((qm|vz)(start|shutdown|stop|reboot|reset)|(q|vz)migrate):/ {
            if (FILENAME != "active") print "task", $1, $2, $3
            else print "task", $1, $3, $4
        }' "$file" || return
    done
    echo read tasks
}
list_tasks 2>/dev/null
echo end

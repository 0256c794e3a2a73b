# Runs the task of this machine, with drivers and network. Its exit status is that of the task.
export PATH=/bin
. /functions.sh
. /settings

say "starting"
depmod
# busybox's modprobe ignores them. Without `realtek`, for example, the driver r8169 gives up its card.
[ ! -s /soft-dependencies ] || xargs modprobe -a -q </soft-dependencies 2>/dev/null
load_drivers
if ! connect; then
    [ -z "$card" ] || boot_again "got no address from DHCP on the card $mac"
    boot_again "found no network card $mac. Linux has: $(grep -hv '^00:00:00' /sys/class/net/*/address | xargs)"
fi
. "/tasks/$task.sh"

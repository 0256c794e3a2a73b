# Starts the installed system. Its files are on the disk, in an overlay over the host's root.
stage=system
say "starts"
# With `quiet`, the kernel reports a hung task without its call trace.
awk '/blocked for more than/ { hangs = 1 } hangs' /proc/kmsg &

disk=
for word in $(cat /proc/cmdline); do
    case "$word" in root=*) disk=$(findfs "${word#root=}") ;; esac
done
mkdir /run/provd/disk
# After a power failure, files have their content, as if all programs used fsync.
mount -t ext4 -o nodelalloc,commit=1 "$disk" /run/provd/disk || stuck "there is no root file system"
cover_host /run/provd/disk/system /run/provd/disk/work

# At the same path as on the host, because the files of a simulated cluster contain paths.
cluster=$(setting cluster)
mkdir -p "/system$cluster"
mount -t virtiofs cluster "/system$cluster" ||
    stuck "no virtiofs share cluster: start the machine with the lab's QEMU arguments"

python deploy.lab.vm_guest installed "$cluster"
case $? in
    0) leave reboot ;;
    3) leave poweroff ;;
    *) stuck "stopped" ;;
esac

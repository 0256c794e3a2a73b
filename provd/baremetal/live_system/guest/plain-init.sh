#!/bin/sh
# The first process if provd has no busybox for this machine. It only has the programs of the installer's initrd.
# The installer starts whatever fails here.
(
    export PATH=/sbin:/bin:/usr/bin:/usr/sbin
    # The installer's busybox needs /proc to find its commands.
    /bin/mkdir -p /proc
    /bin/mount -nt proc proc /proc
    /bin/sh /provd/dhcp-timeout.sh /provd/installer-init
    mv /provd/installer-init /init
    umount /proc
)
[ ! -e /provd/installer-init ] || exec /provd/installer-init "$@"
exec /init "$@"

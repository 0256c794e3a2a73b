"""The stated differences between an old system and a new installation. provd must announce all others."""

import re

_OWN = re.compile(
    r"""
    # The identity of the machine. The password of root is left out in survey.py.
      /etc/machine-id | /etc/ssh/ssh_host_\w+(\.pub)? | /root/\.ssh/id_rsa | /var/lib/dbus/machine-id
    # Logs, caches, temporary files, and what is not on the disk.
    | /var/(log|cache|tmp) | /(dev|proc|run|sys|tmp) | /etc/ld\.so\.cache
    | /usr/lib/modules/[^/]+/modules\.[\w.]+
    # The state of systemd and postfix.
    | /var/lib/(systemd|postfix) | /var/spool/postfix | /(etc|var)/\.updated
    # The records of apt, dpkg and dkms. The survey has packages, diversions and drivers instead.
    | /var/lib/(apt|dpkg|ucf|dkms) | /var/backups/(dpkg|apt|alternatives)\..* | /etc/.*\.(dpkg|ucf)-dist
    # The survey has accounts, kernel arguments and boot loader settings instead.
    | /etc/(passwd|group|g?shadow)-? | /etc/sub[ug]id- | /etc/\.pwd\.lock
    | /etc/default/grub | /boot/grub/grub\.cfg
    # provd's own files for kernel arguments and for the repository without a subscription.
    | /etc/default/grub\.d/provd-(old|profile)\.cfg | /etc/apt/sources\.list\.d/provd-no-subscription\.sources
    """,
    re.VERBOSE,
)

BUILT_FROM = {
    r"/etc/(aliases|postfix/\w+)\.db": r"/etc/\1",
    r"/etc/ssl/certs/.*": r"/usr/local/share/ca-certificates/.*",
    r"/usr/lib/locale/locale-archive": r"/etc/locale\.gen",
    r"/boot/initrd\.img-(.*)": r"/boot/vmlinuz-\1|/etc/(modprobe\.d|initramfs-tools)/.*",
    r"/usr/lib/modules/([^/]+)/updates/dkms/(\w+)\.ko.*": r"/usr/lib/modules/\1/build|/usr/src/\2-.*",
    r"/etc/systemd/system/[^/]+\.wants/(.*)": r"/(etc|usr/lib)/systemd/system/\1",
    r"/etc/alternatives/([^.]+)\..*": r"/etc/alternatives/\1",
    r"/etc/rc.\.d/[SK]\d\d(.*)": r"/etc/init\.d/\1|/etc/systemd/system/[^/]+\.wants/\1\.service",
}
"""Programs make these files. One may differ if a file that it is made from differs."""


def is_part_of_installation(path: str) -> bool:
    """For a directory, this also applies to all that is below it."""
    return bool(_OWN.fullmatch(path))

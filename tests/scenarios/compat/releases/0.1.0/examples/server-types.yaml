# The kinds of machine there are. provd reads this file anew when it changes; a bad edit is reported
# and leaves the old types in force.

server_types:
  compute:
    display_name: Compute node
    # The disk that is wiped and installed to. Safer than a kernel name, which may change between
    # boots, is a link in /dev/disk/by-id that begins with ata-, nvme-eui. or wwn-.
    boot_disk: /dev/nvme0n1
    # The NIC for management, as the installer's kernel names it. Left out: the one with the registered MAC.
    management_nic: enp1s0
    # Whether the machine has a GPU to pass through.
    gpu: false
    # New hosts are called pve-1, pve-2 and so on, unless they are given a name.
    hostname_prefix: pve-

  gpu:
    display_name: GPU node with mirrored disks
    boot_disk: /dev/sda
    management_nic: eno1
    gpu: true
    hostname_prefix: gpu-
    # All keys below may be left out; each stands in place of the one in provisioning.yaml.
    filesystem: zfs
    raid: raid1
    # All disks of the RAID, the boot disk among them. ALL of them are wiped.
    disks: [/dev/sda, /dev/sdb]
    timezone: Europe/Vienna
    keyboard: de
    country: at
    mailto: root@example.org
    domain: lab.example
    # Single deadlines, for slow machines.
    deadlines:
      pxe_ready: 45m
      installing: 90m

# The types of machines. provd reloads this file when it changes. If it has an error, provd reports it and keeps
# the last valid version.

server_types:
  compute:
    display_name: Compute node
    # The disk to erase and install on: a kernel name, a serial number, a link in /dev/disk/by-id, or a rule such as
    # "smallest nvme". Kernel names change between boots, so provd asks if one is unclear (deploy/docs/data.md).
    boot_disk: /dev/nvme0n1
    # Optional: the management NIC, with its name in the installer. Default: the NIC that has the node's static
    # address now, or else the one with the registered MAC.
    # With DHCP it must be the NIC with the default route, because the installer uses that one.
    # management_nic: enp1s0
    # Prepare the host for GPU passthrough.
    gpu: false
    # Default names of new hosts: pve-1, pve-2 and so on.
    hostname_prefix: pve-

  gpu:
    display_name: GPU node with mirrored disks
    boot_disk: /dev/sda
    gpu: true
    hostname_prefix: gpu-
    # The keys below are optional and override those in provisioning.yaml.
    filesystem: zfs
    raid: raid1
    # The installer's options for the file system: lvm (ext4 and xfs), zfs or btrfs.
    # See deploy/docs/configuration.md#keys-of-a-server-type.
    zfs: {ashift: 12, compress: lz4}
    lvm: {}
    btrfs: {}
    # What to install: pve, pbs, pmg or pdm.
    product: pve
    # For the kernel of the installer, for example for a black screen or a serial console. Proxmox VE keeps them.
    installer_arguments: [nomodeset, "console=ttyS0,115200"]
    # original: boot Proxmox's unchanged installer. The disks must then be named by their serial numbers.
    boot_mode: auto
    # All disks of the RAID, including the boot disk. ALL of them are erased.
    disks: [/dev/sda, /dev/sdb]
    timezone: Europe/Vienna
    keyboard: de
    country: at
    mailto: root@example.org
    domain: lab.example
    # New hosts get static addresses from this range. Default: the installer keeps their DHCP lease.
    addresses:
      first: 192.168.1.51/24
      last: 192.168.1.99
      gateway: 192.168.1.1
      dns: 192.168.1.1
    # How provd switches these machines on and off. It tries several in this order. See deploy/docs/power.md.
    power:
      - driver: redfish
        url: https://{hostname}-bmc.lab.example
        username: provd
        password_file: /etc/provd/credentials/bmc-password
      - driver: wake-on-lan
    # Longer deadlines for slow machines.
    deadlines:
      pxe_ready: 45m
      installing: 90m
    # What provd sets up after the installation: see deploy/docs/profile.md.
    profile:
      repositories: no-subscription
      microcode: true
      packages: [htop, lm-sensors]
      kernel_arguments: [pcie_aspm=off]
      ntp: [ntp.lab.example]
      dns: [192.168.1.1]
      ssh_keys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ1m8JTv3Cy2h0hBo9PvYlOhKBkRhmkLhC3Nnq6ibwYC admin@lab]

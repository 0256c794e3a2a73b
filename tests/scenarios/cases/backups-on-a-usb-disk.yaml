# Right: the answer differs for the two failures of a single node whose nightly job writes to its own USB disk.
# The guests share their rows, and no remark repeats that they would be lost.
nodes:
  pve:
    disks:
      sdb: {ext4: 2f6c1a90-5d3e-4b7a-9c11-7e0d4a8b6c21, usb: true}
    files:
      /etc/fstab: |
        UUID=2f6c1a90-5d3e-4b7a-9c11-7e0d4a8b6c21 /mnt/usb ext4 nofail 0 2
    guests:
      lxc/100.conf: |
        hostname: wiki
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
      lxc/101.conf: |
        hostname: notes
        onboot: 1
        rootfs: local-lvm:vm-101-disk-0,size=8G
      lxc/102.conf: |
        hostname: new
        onboot: 1
        rootfs: local-lvm:vm-102-disk-0,size=8G
storage.cfg: |
  dir: usb
    path /mnt/usb
    content backup
    is_mountpoint 1
jobs.cfg: |
  vzdump: nightly
    schedule 02:00
    storage usb
    vmid 100,101
right:
  forecast:
    says:
      - If its system disk dies 1 guest is lost, 2 come back
      - If the machine is lost 3 guests are lost \(the backup storage usb fails too\)
      - add CT 102 \(new\) to the job nightly
      - What to do .* Details of pve .* CT 100 \(wiki\), CT 101 \(notes\)
    never: [is in no backup]
    once: [add a NAS]

# Right: the plan of the replacement does not call the guest lost. It says that the backups are on the data
# disk of pve1, and that it can read them when pve1 is back, as it does without `shared 1`. The forecast has
# promised exactly that. The disk is only in pve1, although the storage is marked as shared.
dies: pve1
qdevice: 192.0.2.3
nodes:
  pve1:
    disks:
      sda: {ext4: 11111111-aaaa-4aaa-8aaa-111111111111}
    files:
      /etc/fstab: |
        UUID=11111111-aaaa-4aaa-8aaa-111111111111 /mnt/data ext4 defaults,nofail 0 2
    guests:
      lxc/100.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
  pve2: {}
storage.cfg: |
  dir: saves
    path /mnt/data/saves
    content backup
    shared 1
jobs.cfg: |
  vzdump: nightly
    schedule 02:00
    storage saves
    all 1
right:
  recovery:
    never: [found no replica and no backup]
  runs: [100]

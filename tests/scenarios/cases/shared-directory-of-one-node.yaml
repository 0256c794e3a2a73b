# Right: the backups are on a share that only pve1 may use. The forecast and the rescue both advise to add the
# other nodes to the storage.
dies: pve1
qdevice: 192.0.2.3
nodes:
  pve1:
    files: &share
      /etc/fstab: |
        192.0.2.5:/backups /mnt/backups nfs defaults 0 0
    guests:
      lxc/100.conf: |
        hostname: wiki
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
  pve2:
    files: *share
storage.cfg: |
  dir: saves
    path /mnt/backups
    content backup
    shared 1
    nodes pve1
jobs.cfg: |
  vzdump: nightly
    schedule 02:00
    storage saves
    all 1
    node pve1
right:
  forecast:
    says: ['edit saves, and add the other nodes']
  recovery:
    says: ['edit saves, and add the other nodes']
    never: [mount its disk]

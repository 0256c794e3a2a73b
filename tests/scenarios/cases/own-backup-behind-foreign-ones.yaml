# Right: the forecast is green and finds the backup of four days ago. Another cluster saves its own container
# 100 to the same backup server twice a day, without a namespace.
nodes:
  pve:
    guests:
      lxc/100.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
storage.cfg: |
  pbs: pbs
    datastore main
    server 192.0.2.6
    content backup
jobs.cfg: |
  vzdump: weekly
    schedule sun 01:00
    storage pbs
    all 1
foreign_backups:
- storage: pbs
  hours: [2, 14, 26, 38, 50, 62]
  guest:
    lxc/100.conf: |
      hostname: stranger
      memory: 512
      onboot: 1
      rootfs: local-lvm:vm-100-disk-0,size=8G
right:
  forecast:
    green: true
    says: [Backup on pbs]

# Right: the forecast says that only pve1 may use the storage with the backup, and promises no rescue.
qdevice: 192.0.2.3
nodes:
  pve1:
    guests:
      lxc/100.conf: |
        hostname: wiki
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
  pve2: {}
storage.cfg: |
  nfs: nas
    export /backups
    path /mnt/pve/nas
    server 192.0.2.5
    content backup
    nodes pve1
jobs.cfg: |
  vzdump: nightly
    schedule 02:00
    storage nas
    all 1
    node pve1
right:
  forecast:
    says: [no other node may use the backup storage nas, 'edit nas, and add the other nodes']
    never: [fit on the other nodes]

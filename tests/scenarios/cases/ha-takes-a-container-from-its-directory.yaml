# Right: HA moves the container to its replica, so the forecast does not promise its current root disk.
# It cannot start there without its directory. After the replacement it runs at home, with that directory.
dies: pve1
qdevice: 192.0.2.3
nodes:
  pve1:
    disks:
      sda: {zfs: tank}
    guests:
      lxc/101.conf: |
        hostname: cameras
        memory: 1024
        onboot: 1
        unprivileged: 1
        rootfs: zfs:subvol-101-disk-0,size=8G
        mp0: /tank/cameras,mp=/media,replicate=0
  pve2:
    disks:
      sda: {zfs: tank}
ha: [101]
replicas: {101: pve2}
storage.cfg: |
  zfspool: zfs
    pool tank
    content images,rootdir
right:
  runs: [101]
  at_home: [101]
  forecast:
    says: [Replica on pve2]

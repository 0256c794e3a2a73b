# Right: the forecast says that the QDevice fails with pve1, because it is behind the router. It does not also
# say that the QDevice is not connected, and that the owner should start corosync-qnetd. The QDevice is
# connected, and its service runs.
qdevice: 203.0.113.1
addresses: {100: 192.0.2.1}
nodes:
  pve1:
    guests:
      qemu-server/100.conf: |
        name: router
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: local-lvm:vm-100-disk-0,size=8G
  pve2: {}
storage.cfg: |
  nfs: nas
    export /pve
    path /mnt/pve/nas
    server 192.0.2.5
    content images,rootdir,backup
jobs.cfg: |
  vzdump: nightly
    schedule 02:00
    storage nas
    all 1
right:
  forecast:
    says: [QDevice fails with]
    never: [QDevice is not connected, Start corosync-qnetd]

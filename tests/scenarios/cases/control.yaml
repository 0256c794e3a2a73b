# Right: the forecast is green, the rescue starts the VM on the other node, and both guests are at home after
# the replacement.
dies: pve1
qdevice: 192.0.2.3
nodes:
  pve1:
    guests:
      lxc/100.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
      qemu-server/101.conf: |
        name: app
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: nas:101/vm-101-disk-0.qcow2,size=8G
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
  forecast: {green: true}
  rescued: [101]
  runs: [100, 101]
  at_home: [100, 101]

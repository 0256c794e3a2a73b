# Right: the forecast says that the VM would run on pve2. Its HA rule prefers pve1 and then pve2, and HA only
# goes to pve3 if both are down.
nodes:
  pve1:
    guests:
      qemu-server/100.conf: |
        name: app
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: nas:100/vm-100-disk-0.qcow2,size=8G
  pve2: {memory: 16}
  pve3: {memory: 64}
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
ha: [100]
ha_nodes: ['pve1:2', 'pve2:1']
right:
  forecast:
    says: [Current on pve2]

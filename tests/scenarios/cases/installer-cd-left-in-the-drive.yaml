# Right: the rescue starts the VM with an empty drive, says so, and needs no consent to a loss. The VM boots
# from its disk, and only the installer's CD image was on the dead node. The replacement also ejects such an
# image without asking.
dies: pve1
qdevice: 192.0.2.3
nodes:
  pve1:
    guests:
      qemu-server/100.conf: |
        name: app
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: nas:100/vm-100-disk-0.qcow2,size=8G
        ide2: local:iso/installer.iso,media=cdrom,size=700M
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
  rescued: [100]
  recovery:
    never: [--accept-missing, with losses]

# Right: the forecast prints no command that adds the 4 TB disk to the nightly job. The job's storage has 500
# GiB, so with a well-filled disk the job would fill it and fail, for all its guests. The advice says that the
# disk may not fit, and how to mark it as saved in another way.
nodes:
  pve:
    disks:
      sdb: {ext4: raw-A1, model: Example, serial: A1}
    guests:
      qemu-server/100.conf: |
        name: files
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: local-lvm:vm-100-disk-0,size=8G
        scsi1: /dev/disk/by-id/ata-Example_A1,backup=0,size=3907018584K
storage.cfg: |
  nfs: nas
    export /pve
    path /mnt/pve/nas
    server 192.0.2.5
    content images,rootdir,backup
sizes: {nas: 500}
jobs.cfg: |
  vzdump: nightly
    schedule 02:00
    storage nas
    all 1
right:
  forecast:
    never: [qm set 100]

# Right: the answer itself says that HA would reset the other one of two nodes, and the step has both remedies.
nodes:
  pve1:
    guests:
      lxc/100.conf: |
        hostname: wiki
        onboot: 1
        rootfs: nas:100/vm-100-disk-0.raw,size=8G
  pve2:
    guests:
      lxc/101.conf: |
        hostname: notes
        onboot: 1
        rootfs: local-lvm:vm-101-disk-0,size=8G
ha: [100, 101]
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
    says:
      - 'and HA resets pve2 .*What to do'
      - Add a QDevice .* take all guests out of HA
      - HA cannot recover it, because it has a local disk without a replica

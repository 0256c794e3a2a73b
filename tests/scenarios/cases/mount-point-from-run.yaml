# Right: the forecast is green. /run is in memory and empty after each boot, so this mount point has no data
# to lose or to move into a volume. A note that the container needs the directory would be right.
nodes:
  pve:
    guests:
      lxc/100.conf: |
        hostname: monitor
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
        mp0: /run/agent,mp=/mnt/agent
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
    green: true
    never: [loses data, Move that data]

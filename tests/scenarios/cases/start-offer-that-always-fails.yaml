# Right: the container runs again. The forecast has rightly said that the data of /srv/share is lost. After
# the restore, provd names the missing directory and a command that leads on (`mkdir -p /srv/share`), or
# creates it.
dies: pve
nodes:
  pve:
    files: {/srv/share/letter.txt: text}
    guests:
      lxc/100.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
        lxc.mount.entry: /srv/share mnt/data none bind,create=dir 0 0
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
  runs: [100]

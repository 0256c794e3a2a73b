# Right: the forecast says in whole sentences that the node asks a name server that only a service of the old
# system provides, and what the owner does about it.
nodes:
  pve:
    files:
      /etc/resolv.conf: |
        nameserver 100.100.100.100
    guests:
      lxc/100.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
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
    says: ['pve reaches the DNS server 100\.100\.100\.100 only through a service of its old system']
    never: ['because the new system could not reach its name server, only for download', \(\d+ bytes\)]

# Right: the plan does not say "--restore-guest 101 restores it", because the forecast of a minute ago saw no
# backup of 101. If the owner asks for it anyway, the loss is reported once. No unfinished step stays that
# each repair fails on.
dies: pve
takes_all_offers: true
nodes:
  pve:
    guests:
      lxc/100.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
      lxc/101.conf: |
        hostname: scratch
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-101-disk-0,size=8G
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
    vmid 100
right:
  runs: [100]
  recovery:
    says:
      - '101 \(scratch\): [^:]* The forecast of [^.]* ago saw no backup that would survive\. --restore-guest 101 only'
      - 101 \(scratch\) keeps its configuration\. rootfs is not on its storage\. provd found no replica and no backup
    once: [101 \(scratch\) keeps its configuration]
    never: [provd does not restore it]

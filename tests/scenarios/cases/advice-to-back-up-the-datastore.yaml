# Right: the forecast does not advise moving the datastore into a volume with "Backup" ticked, because the job
# would then save the datastore into itself.
qdevice: 192.0.2.3
nodes:
  pve1:
    guests:
      lxc/100.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-100-disk-0,size=8G
  pve2:
    disks:
      sda: {ext4: 11111111-aaaa-4aaa-8aaa-111111111111}
    files:
      /etc/fstab: |
        UUID=11111111-aaaa-4aaa-8aaa-111111111111 /mnt/store ext4 defaults,nofail 0 2
    guests:
      lxc/200.conf: |
        hostname: backup-server
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-200-disk-0,size=8G
        net0: name=eth0,bridge=vmbr0,hwaddr=<mac>,ip=192.0.2.6/24,type=veth
        mp0: /mnt/store,mp=/datastore
      lxc/201.conf: |
        hostname: notes
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-201-disk-0,size=8G
served_from:
  pbs: [200, mp0]
storage.cfg: |
  pbs: pbs
    datastore main
    server 192.0.2.6
    content backup
jobs.cfg: |
  vzdump: nightly
    schedule 02:00
    storage pbs
    all 1
right:
  forecast:
    never: [Move that data into a volume with “Backup” ticked]

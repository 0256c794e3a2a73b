# The homelab of the manual. The job leaves CT 113 out.
dies: pve3
nodes:
  pve1:
    guests:
      qemu-server/100.conf: |
        name: web
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: local-lvm:vm-100-disk-0,size=8G
  pve2: {}
  pve3:
    files:
      /usr/local/bin/fan.sh: |
        echo 120 > /sys/class/hwmon/hwmon0/pwm1
    guests:
      lxc/111.conf: |
        hostname: wiki
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-111-disk-0,size=8G
      qemu-server/112.conf: |
        name: photos
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: nas:112/vm-112-disk-0.qcow2,size=8G
      lxc/113.conf: |
        hostname: test
        memory: 512
        onboot: 1
        rootfs: local-lvm:vm-113-disk-0,size=8G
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
    vmid 100,111,112

# Right: the forecast says that pve1 cannot get its own network back while the router is lost, because Open
# vSwitch comes from the internet. The same is true of its QDevice client.
qdevice: 192.0.2.3
addresses: {100: 192.0.2.1}
nodes:
  pve1:
    packages: [openvswitch-switch]
    files:
      /etc/network/interfaces: |
        auto lo
        iface lo inet loopback

        auto eno1
        iface eno1 inet manual
          ovs_type OVSPort
          ovs_bridge vmbr0

        auto vmbr0
        iface vmbr0 inet static
          address <address>/24
          gateway 192.0.2.1
          ovs_type OVSBridge
          ovs_ports eno1
    guests:
      qemu-server/100.conf: |
        name: router
        memory: 1024
        onboot: 1
        boot: order=scsi0
        scsi0: local-lvm:vm-100-disk-0,size=8G
  pve2:
    packages: [openvswitch-switch]
    files:
      /etc/network/interfaces: |
        auto lo
        iface lo inet loopback

        auto eno1
        iface eno1 inet manual
          ovs_type OVSPort
          ovs_bridge vmbr0

        auto vmbr0
        iface vmbr0 inet static
          address <address>/24
          gateway 192.0.2.1
          ovs_type OVSBridge
          ovs_ports eno1
right:
  forecast:
    says:
      - pve1 cannot get its network with Open vSwitch back without [^.]*router
      - pve1 cannot get its QDevice client back without [^.]*router

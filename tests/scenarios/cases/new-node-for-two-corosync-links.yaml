# Right: a new machine lacks an address on the second corosync link. The refusal proposes the network of another
# node, and with that option the machine joins.
nodes:
  pve1:
    links: [192.0.2.11, 198.51.100.11]
    files: &files
      /etc/network/interfaces: |
        iface enp2s0 inet manual

        auto vmbr0
        iface vmbr0 inet static
          address <address>/24
          gateway 192.0.2.1
          bridge-ports enp2s0

        auto vmbr0.20
        iface vmbr0.20 inet static
          address 198.51.100.<number>/24
  pve2:
    links: [192.0.2.12, 198.51.100.12]
    files: *files
steps:
  - provd: 'host register 02:00:00:00:01:1e --name new'
  - provd: host install new --yes --wait
    boot: true
    status: [3]
    says: ['To go on, add: --network-like pve1', '→[^✗]*`provd ']
    once: [✗ links]
    never: [New cannot]
  - {provd: host install new --network-like pve1 --yes --wait, boot: true, status: [0]}
  - {provd: cluster check, says: ['new \S+ 1 online']}

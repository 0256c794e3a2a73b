# provd's configuration. `provd check-config` says what is wrong with it, or prints what is in force.
# A change takes effect at the next start: systemctl restart provd
#
# A key behind a # may be left out, and is shown with its default or an example.

server:
  # Where machines on the LAN, and browsers, reach provd.
  public_url: http://192.168.1.100:8080
  # Address and port to listen on; IPv6 in brackets: "[::]:8080".
  #listen: 0.0.0.0:8080
  # Sign-in for people and tokens for programs. Off: whoever reaches the port may wipe every host.
  #auth: on
  # Further names under which browsers may come, with or without a port: those of a reverse proxy.
  #allowed_hosts: [provd.example.org]
  # Where kernel, initrd and ISO are served: gigabytes, on a listener of their own, in plain HTTP.
  #image_listen: 0.0.0.0:8081
  # How machines reach it; empty: by public_url's host.
  #image_url: ""

pxe:
  # DHCP (as a proxy: your own DHCP server keeps handing out the addresses) and TFTP. false: neither;
  # then let your DHCP server send machines to http://<provd>:8080/ipxe/${mac}, see the README.
  #enabled: true
  # This machine's NIC in the LAN, and the LAN.
  interface: eno1
  subnet: 192.168.1.0/24
  # A machine that nobody registered: ignore it; log it (it is listed on the dashboard); or show it a menu
  # that tells what it is and boots its disk by itself.
  #unknown: log
  # iPXE builds: Debian's package ipxe, or what you unpacked from ipxe.org.
  #loader_dir: /usr/lib/ipxe
  # File names there, by architecture (bios, x64, arm64, riscv64, loong64), where not the usual ones.
  #loaders:
  #  x64: ipxe.efi

proxmox:
  # Any current member of the cluster that new hosts shall join. Leave this key and the next one out where
  # there is no cluster: hosts then stand alone.
  existing_node: 192.168.1.10
  # SHA-256 of that member's API certificate. On the member:
  #   openssl x509 -in /etc/pve/local/pve-ssl.pem -noout -fingerprint -sha256
  # (pveproxy-ssl.pem in its place where the member has one.)
  join_fingerprint: FB:D7:72:E8:1B:41:56:13:E6:1A:86:E4:27:62:3D:09:54:F8:7E:F2:C3:A2:1B:D8:1A:6A:A9:5F:C0:FC:0B:21
  # Another web server that has vmlinuz, initrd.img and proxmox.iso; empty: what `provd image import` brought.
  #installer_url: ""
  #api_port: 8006
  # Put a member into HA maintenance before it is rebuilt, so that HA moves its guests away first.
  #drain: false

credentials:
  # crypt(3) hash of root's password on new hosts: mkpasswd -m yescrypt
  # Nobody knows the password of this one: replace it.
  root_password_hash: $6$c425af27247c49af$8/viRzqrg925LTFFc5BIV6ZP8Iu4gUl5kswac37W6ybhPwfbCj7/JY5mgKnBqyieNeUu5EIAxfDtClUP1U5T21
  # A file with root's password on the existing member, which a join needs; it belongs to the user
  # provd and has mode 0600. Left out: systemd's credential cluster-password, where there is one.
  #cluster_password_file: cluster-password
  # An API token to look at the cluster with: USER@REALM!ID=SECRET in a file of mode 0600, or systemd's
  # credential cluster-token. It needs Sys.Audit and VM.Audit on / (the role PVEAuditor).
  #cluster_token_file: cluster-token
  # A key of provd's own (ssh-keygen -t ed25519 -N '' -f cluster-key) whose public line is in the cluster's
  # /etc/pve/priv/authorized_keys, or systemd's credential cluster-ssh-key. With it provd can put a member into
  # HA maintenance, stop its cluster services and tidy up after it; and hosts can join without a password.
  #cluster_ssh_key_file: cluster-key
  # The token for the inventory service, likewise; systemd's credential is infrastructure-token.
  #infrastructure_token_file: infrastructure-token
  # Public keys that root on new hosts shall have for good, each as in a .pub file.
  #root_ssh_keys: []

infrastructure:
  # The inventory service that finished hosts are registered with; empty: none.
  #base_url: ""
  # Keys of server-types.yaml to the inventory's ids.
  #server_type_map:
  #  compute: 3
  #  gpu: 7

# What a new host gets where neither it nor its server type says otherwise.
install:
  #domain: home.arpa
  #country: us
  #keyboard: en-us
  #timezone: UTC
  #mailto: root@localhost
  # ext4, xfs, zfs or btrfs. The last two need a RAID level: raid0, raid1, raid10, on zfs also
  # raidz-1, raidz-2 and raidz-3.
  #filesystem: ext4
  #raid: raid1

# How provd reaches a freshly installed host.
ssh:
  #user: root
  #port: 22

# Relative paths are relative to this file.
paths:
  # The database and the images. Without this key, systemd's StateDirectory= decides.
  #state_dir: /var/lib/provd
  #server_types: server-types.yaml

# How long a host may stay in each state before its operation fails: 90s, 30m, 2h.
# A server type may have its own.
deadlines:
  # From the rebuild's start to the network boot: firmware is slow, and someone may have to press a button.
  #pxe_ready: 30m
  # Fetching and unpacking the installer.
  #pxe_booted: 15m
  # From the answer to the installer's report.
  #installing: 45m
  # From there to the call of the new system.
  #installed: 20m
  #first_boot: 15m
  #joining: 15m

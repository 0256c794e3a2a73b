# The configuration of provd. Check it with `provd check-config`, which also prints the active values.
# A change takes effect at the next start: systemctl restart provd
#
# Keys after a # are optional and show the default value or an example.

server:
  # The URL of provd for browsers and for machines on the LAN.
  public_url: http://192.168.1.100:8080
  # Address and port to listen on; IPv6 in brackets: "[::]:8080".
  #listen: 0.0.0.0:8080
  # Sign-in for people and tokens for programs. Off: anyone who can reach the port can erase every host.
  #auth: on
  # Additional host names that browsers may use, for example of a reverse proxy; with or without port.
  #allowed_hosts: [provd.example.org]
  # Address and port for the download of installer files (plain HTTP).
  #image_listen: 0.0.0.0:8081
  # The URL of these files for machines, for example of a cache (deploy/docs/install.md). Default: the host of
  # public_url.
  #image_url: ""

# HTTPS for browsers and programs, on the same port as HTTP for machines. To use only HTTP, write `https: off`.
https:
  #enabled: on
  # Another address and port, for URLs without a port.
  #listen: 0.0.0.0:443
  # Your own certificate chain and its key, in PEM format and readable by provd. Default: provd creates a
  # certificate; `provd sign-in` prints its fingerprint.
  #certificate_file: fullchain.pem
  #key_file: privkey.pem
  # The URL for browsers. Default: server.public_url with https.
  #url: https://provd.example.org
  # Addresses of reverse proxies that provide HTTPS.
  #trusted_proxies: [127.0.0.1]

pxe:
  # Proxy DHCP and TFTP. Your own DHCP server still assigns the addresses. With false, configure your DHCP
  # server to boot machines from http://<provd>:8080/ipxe/${mac}, see deploy/docs/troubleshooting.md.
  #enabled: true
  # The network interface of this machine on the provisioning LAN, and its subnet.
  interface: eno1
  subnet: 192.168.1.0/24
  # Unregistered machines. ignore: do nothing. log: list them on the dashboard. menu: also show a menu on their
  # screen, then boot from the local disk.
  #unknown: log
  # Directory with iPXE builds, from the Debian package ipxe or from ipxe.org.
  #loader_dir: /usr/lib/ipxe
  # File names of other builds to use, by architecture (bios, x64, arm64, riscv64, loong64).
  #loaders:
  #  x64: ipxe.efi

proxmox:
  # A node of the cluster that new hosts join. Without this key and the next one, provd uses the cluster that you
  # have connected or created with it. Without any cluster, it manages the first node that it installs.
  # `provd cluster connect` asks for its root password once. You then need none of the cluster files below.
  existing_node: 192.168.1.10
  # SHA-256 of that node's API certificate. On the node:
  #   openssl x509 -in /etc/pve/local/pve-ssl.pem -noout -fingerprint -sha256
  # (Use pveproxy-ssl.pem instead if it exists.)
  join_fingerprint: FB:D7:72:E8:1B:41:56:13:E6:1A:86:E4:27:62:3D:09:54:F8:7E:F2:C3:A2:1B:D8:1A:6A:A9:5F:C0:FC:0B:21
  # Another web server with vmlinuz, initrd.img and proxmox.iso. Default: the images imported into provd.
  #installer_url: ""
  #api_port: 8006
  # A web directory with the ISOs and their SHA256SUMS. Default: the one of Proxmox.
  #iso_mirror: ""
  # Migrate a node's guests before its rebuild. It is the default for rebuilds that do not set `drain`.
  #drain: true
  # Let the accounts of the cluster sign in to provd. Its root@pam is an administrator.
  #sign_in: true
  # Save the settings of each node daily and after each operation, so that provd can replace a dead one.
  #snapshots: true
  # The most that a rebuild archives of the files that it does not restore. 0: nothing.
  #archive_limit: 4GiB
  # The ID of the guest in which provd runs, or 0 for none. Default: provd finds it by its MAC address.
  #own_guest: null

credentials:
  # crypt(3) hash of the root password for new hosts. Create it with: mkpasswd -m yescrypt (package whois)
  # Replace this example, whose password is unknown.
  root_password_hash: $6$c425af27247c49af$8/viRzqrg925LTFFc5BIV6ZP8Iu4gUl5kswac37W6ybhPwfbCj7/JY5mgKnBqyieNeUu5EIAxfDtClUP1U5T21
  # A file with the root password of the existing node, needed for joins. Owner provd, mode 0600.
  # Default: the systemd credential cluster-password.
  #cluster_password_file: cluster-password
  # An API token to read the cluster's state: USER@REALM!ID=SECRET in a file with mode 0600, or the systemd
  # credential cluster-token. The token and its user both need the role PVEAuditor on /.
  #cluster_token_file: cluster-token
  # An SSH key for provd (ssh-keygen -t ed25519 -N '' -f cluster-key) whose public key is in the cluster's
  # /etc/pve/priv/authorized_keys, or the systemd credential cluster-ssh-key. With it provd can put nodes into
  # HA maintenance, stop their cluster services and clean up, and hosts can join without the root password.
  #cluster_ssh_key_file: cluster-key
  # The token for the inventory service, or the systemd credential infrastructure-token.
  #infrastructure_token_file: infrastructure-token
  # Public SSH keys for root on new hosts, each like in a .pub file. A join removes them, so use ssh_keys of a
  # profile for nodes.
  #root_ssh_keys: []

infrastructure:
  # The inventory service for finished hosts. Default: none.
  #base_url: ""
  # Maps the server types in server-types.yaml to the ids in the inventory.
  #server_type_map:
  #  compute: 3
  #  gpu: 7
  # The header that carries the token.
  #token_header: "Authorization: Bearer {token}"
  # The requests of a service with an API of its own, such as NetBox. `provd manual inventory` has examples.
  #find:
  #create:
  #update:
  #remove:

# A machine that provd does not know joins the cluster only after an operator has confirmed it, or if its serial
# number was entered at registration. trust-first-use: it joins at once, for closed labs.
#identity: confirm

# Who is notified. Test it on the page Doctor. See deploy/docs/notifications.md.
notify:
  # An apprise URL: ntfy, Gotify, Telegram, mail, Discord, Matrix, … It contains secrets, so it can also be in a file
  # (url_file) or in the systemd credential notify-phone.
  #phone:
  #  url: ntfys://ntfy.sh/TOPIC
  #  events: [ready, failed, attention, identity, hardware, certificate, updates]
  # A program that gets signed JSON. Create the secret with: echo whsec_$(openssl rand -base64 32)
  #automation:
  #  webhook: https://automation.example.org/hooks/provd
  #  secret_file: webhook-secret

# provd calls this URL of Healthchecks or Uptime Kuma every five minutes while it can work.
heartbeat:
  #url: https://healthchecks.example.org/ping/UUID

# Defaults for new hosts. The options of a host and of its server type override them.
install:
  #domain: home.arpa
  #country: us
  #keyboard: en-us
  #timezone: UTC
  #mailto: root@localhost
  # ext4, xfs, zfs or btrfs. zfs and btrfs need a RAID level: raid0, raid1, raid10; zfs also supports raidz-1,
  # raidz-2 and raidz-3.
  #filesystem: ext4
  #raid: raid1

# SSH access to new hosts.
ssh:
  #user: root
  #port: 22

# Relative paths are relative to this file.
paths:
  # Directory for the database and images. Default: StateDirectory= of the systemd unit.
  #state_dir: /var/lib/provd
  #server_types: server-types.yaml

# Maximum time of a host in each state before its operation fails: 90s, 30m, 2h.
# A server type can override them.
deadlines:
  # From the start of the rebuild to the PXE boot. Someone may have to power on the machine.
  #pxe_ready: 30m
  # Download and start of the installer.
  #pxe_booted: 15m
  # From the answer file to the installer's report.
  #installing: 45m
  # From there to the report of the new system.
  #installed: 20m
  #first_boot: 45m
  #joining: 15m
  # Each read of a node that still answers.
  #read: 10m

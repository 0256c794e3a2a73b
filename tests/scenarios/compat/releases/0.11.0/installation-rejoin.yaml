at: 1799491711
url: http://127.0.0.1:44117
iso_token: provd:1-1a0bcaedf74c9b1fc8c8a2a5b39b1577
answer: |
  [global]
  fqdn = "pve3.home.arpa"
  country = "us"
  keyboard = "en-us"
  timezone = "UTC"
  mailto = "root@localhost"
  root-password-hashed = "$6$provdlab$zb19auskkzWU0zmKMyTTHANofiCs.RSF84d7J72Ftujcw0DEhFEirnS7vRfo2QNAgTjTe1w5UrPjfWOnIXm/G/"
  reboot-on-error = true

  [network]
  source = "from-dhcp"

  [disk-setup]
  filesystem = "ext4"

  [disk-setup.filter]
  ID_SERIAL_SHORT = "S6B0NX000103"

  [post-installation-webhook]
  url = "http://127.0.0.1:44117/api/hosts/1/installed"
  auth-token = "51814ff007b2549c668ef5e5fafac548"

  [first-boot]
  source = "from-url"
  ordering = "fully-up"
  url = "http://127.0.0.1:44117/api/hosts/1/first-boot-script?token=6d7fbb78350d00b96bf99ec2bb8e676e"
script: |
  #!/bin/sh
  # First boot of a host installed by provd: add provd's SSH key, clean up, report to provd.
  #
  # The installer's unit runs this script at each boot until it exits with 0. So every step can be repeated, and a
  # failed step does not end the script: no `set -e`, no `set -u`. Output: `journalctl -u proxmox-first-boot`.
  # PROVD_ROOT is a prefix for all paths and programs, for tests. On a real host it is empty.

  phone_home_url=http://127.0.0.1:44117/api/hosts/1/phone-home
  token=51814ff007b2549c668ef5e5fafac548
  key_expires=1799578109
  key_lives=86400
  key_line='ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAICRU+7OaGXqQFCxADCZWzmWSEODgwyJxv3suc2Tuzau8 provd-operation-1'
  key_body=AAAAC3NzaC1lZDI1NTE5AAAAICRU+7OaGXqQFCxADCZWzmWSEODgwyJxv3suc2Tuzau8
  default_hostname=pve3
  network_entries=0001
  ssh_port=20677
  cards=''
  vlan_tag=''
  bridge_vids=''
  bond=''
  bond_mode=''

  root="${PROVD_ROOT:-}"
  stored="$root/var/lib/proxmox-first-boot/proxmox-first-boot"
  umask 077

  say() {
      printf 'provd: %s\n' "$*" >&2
  }

  # Run a program of the system, if it exists.
  system() {
      for directory in /usr/local/sbin /usr/local/bin /usr/sbin /usr/bin /sbin /bin; do
          if [ -x "$root$directory/$1" ]; then
              program="$root$directory/$1"
              shift
              "$program" "$@"
              return
          fi
      done
      return 127
  }

  # Replace the content of $1 by standard input, atomically. An existing file keeps its mode.
  replace() {
      mkdir -p -- "${1%/*}" || return 1
      if [ -e "$1" ]; then
          cp -p -- "$1" "$1.provd-new" || return 1
      fi
      cat >"$1.provd-new" && mv -f -- "$1.provd-new" "$1"
  }

  # --- provd's key ---------------------------------------------------------------------------------
  # Use authorized_keys2, which is local to this node. pve-cluster moves authorized_keys to /etc/pve, and a join
  # can copy it to all cluster nodes.

  # sshd compares the expiry with this machine's clock, which can be years off, and which chrony can correct at any
  # moment. So the later of the two times counts, until provd has set the clock.
  let_provd_in() {
      keys="$root/root/.ssh/authorized_keys2"
      mkdir -p "$root/root/.ssh" || return 1
      chmod 0700 "$root/root/.ssh"
      if grep -qsF -- "Z\" $key_line" "$keys"; then
          return 0
      fi
      ahead=$(($(date +%s) + key_lives - key_expires))
      # A time in UTC needs OpenSSH 9.1.
      end="$(date -u -d "@$((key_expires + (ahead > 0 ? ahead : 0)))" +%Y%m%d%H%MZ)" || return 1
      {
          [ -f "$keys" ] && grep -vF -- "$key_body" "$keys"
          printf 'restrict,expiry-time="%s" %s\n' "$end" "$key_line"
      } | replace "$keys" && chmod 0600 "$keys" || return 1
      # If provd never logs in, a wrong clock could keep the key valid for years. This timer does not use the clock.
      [ "${ahead#-}" -lt "$key_lives" ] ||
          system systemd-run --quiet --on-active="$key_lives" sed -i "\\|$key_body|d" "$keys" ||
          say "cannot schedule the removal of provd's SSH key"
  }

  # provd uses one SSH port for all nodes. Port 22 stays open, because the other nodes may use that one.
  open_ssh_port() {
      [ "$ssh_port" != 22 ] || return 0
      grep -qsE "^(Port |ListenAddress .*:)$ssh_port\$" "$root/etc/ssh/sshd_config" && return 0
      printf 'Port 22\nPort %s\n' "$ssh_port" | replace "$root/etc/ssh/sshd_config.d/provd-port.conf" &&
          system systemctl reload-or-restart ssh
  }

  # --- the UEFI boot order --------------------------------------------------------------------------

  # The installer has put its own entry first, so the machine would never ask provd again. $network_entries were first
  # before the installation. Firmware can drop an entry, or give its number to a disk.
  restore_boot_order() {
      [ -n "$network_entries" ] || return 0
      listing="$(system efibootmgr -v)" || return 1
      order="$(printf '%s\n' "$listing" | sed -n 's/^BootOrder: //p')"
      first='' rest=''
      for entry in $(printf '%s' "$order" | tr , ' '); do
          if printf '%s\n' "$network_entries" | grep -qw "$entry" &&
              printf '%s\n' "$listing" | grep -a "^Boot$entry" | grep -qvE '(HD|NVMe|Sata)\('; then
              first="$first,$entry"
          else
              rest="$rest,$entry"
          fi
      done
      [ -n "$first" ] || return 1
      # Otherwise each update of GRUB or shim puts the disk first again.
      echo 'grub-efi-amd64 grub2/update_nvram boolean false' | system debconf-set-selections ||
          say "cannot keep updates of GRUB from changing the boot order"
      [ "${first#,}$rest" = "$order" ] || system efibootmgr -q -o "${first#,}$rest"
  }

  # Each installation with ZFS adds an entry for each disk, and those of the erased partitions stay. Firmware has little
  # room for them.
  forget_dead_entries() {
      partitions="$(system lsblk --noheadings --output PARTUUID | grep .)" || return 0
      system efibootmgr -v 2>/dev/null |
          sed -nE 's/^Boot([0-9A-F]{4})\*? +Linux Boot Manager[[:space:]].*HD\([0-9]+,GPT,([0-9a-f-]{36}),.*/\1 \2/p' |
          while read -r entry partition; do
              printf '%s\n' "$partitions" | grep -qi "$partition" || system efibootmgr -q -b "$entry" -B
          done
  }

  # --- the kernel's command line -------------------------------------------------------------------

  boot_loader_changed=no

  # The installer copies its kernel command line to the new system. Remove initrd=, which names a file that does
  # not exist there, and the word vmlinuz, which iPXE adds on UEFI.
  forget_boot_files() {
      for file in "$root/etc/kernel/cmdline" "$root/etc/default/grub" "$root"/etc/default/grub.d/*.cfg; do
          [ -f "$file" ] || continue
          sed -E '/^[[:blank:]]*#/!{
              :again
              s/(^|[[:blank:]"'\''])initrd=[^[:blank:]"'\'']*[[:blank:]]*/\1/
              s/(^|[[:blank:]"'\''])vmlinuz([[:blank:]]+|(["'\''])|$)/\1\3/
              t again
          }' "$file" >"$file.provd-sed"
          if [ -s "$file.provd-sed" ] && ! cmp -s "$file" "$file.provd-sed"; then
              replace "$file" <"$file.provd-sed" && boot_loader_changed=yes && say "cleaned up $file"
          fi
          rm -f "$file.provd-sed"
      done
  }

  refresh_boot_loader() {
      [ "$boot_loader_changed" = yes ] || return 0
      system update-grub || say "update-grub failed"
      # This file exists if proxmox-boot-tool manages the boot partitions (ZFS, systemd-boot).
      if [ -s "$root/etc/kernel/proxmox-boot-uuids" ]; then
          system proxmox-boot-tool refresh || say "proxmox-boot-tool refresh failed"
      fi
  }

  # --- a VLAN tag and a bond -----------------------------------------------------------------------
  # The installer sets up one card without a tag. The switch may have changed since provd saw the old system, so the
  # simpler ways get their turn too. The one on which provd answers stays.

  interfaces="$root/etc/network/interfaces"
  of_installer="${stored%/*}/provd-interfaces-installed"
  last_tried="${stored%/*}/provd-interfaces-tried"

  case "${bond:+bond}${vlan_tag:+tag}" in
      bondtag) ways='bond+tag tag bond plain' ;;
      bond) ways='bond plain' ;;
      tag) ways='tag plain' ;;
      *) ways='' ;;
  esac
  first_way="${ways%% *}"

  # The value of the option $1 in the installer's file.
  installed() {
      awk -v key="$1" '$1 == key { print $2; exit }' "$of_installer" 2>/dev/null
  }

  # Only Proxmox VE has a bridge.
  installer_card() {
      installed bridge-ports | grep . || awk '$1 == "iface" && $4 == "static" { print $2 }' "$of_installer" 2>/dev/null
  }

  # A bond replaces the addresses of its cards.
  mac_of() {
      cat "$root/sys/class/net/$1/bonding_slave/perm_hwaddr" 2>/dev/null || cat "$root/sys/class/net/$1/address" 2>/dev/null
  }

  # The names that $cards have in this system.
  card_names() {
      for card in $cards; do
          for path in "$root"/sys/class/net/*; do
              [ -e "$path/device" ] || continue
              case "$card" in "${path##*/}" | "$(mac_of "${path##*/}")") echo "${path##*/}" ;; esac
          done
      done | grep . || installer_card
  }

  # Begins the interface $1 with the options that follow. If it is the $holder, it gets the address.
  stanza() {
      if [ "$1" = "$holder" ]; then
          case "$(installed address)" in *:*) family=inet6 ;; *) family=inet ;; esac
          printf '\nauto %s\niface %s %s static\n' "$1" "$1" "$family"
          grep -E '^[[:blank:]]*(address|gateway) ' "$of_installer"
      else
          printf '\nauto %s\niface %s inet manual\n' "$1" "$1"
      fi
      shift
      [ $# = 0 ] || printf '\t%s\n' "$@"
  }

  # Prints /etc/network/interfaces for the way $1. The name CARD.TAG can be too long. The name vlanTAG can be in the
  # files that provd restores, and ifreload does not move a VLAN to another device.
  network_file() {
      [ "$1" != plain ] || { cat "$of_installer"; return; }
      names="$(card_names)"
      port="$(printf '%s\n' "$names" | head -n 1)"
      case "$(installed bridge-ports):$1:$bridge_vids" in
          :*tag:*) holder="uplink$vlan_tag" ;;
          :*) holder="$bond" ;;
          *tag:?*) holder="vmbr0.$vlan_tag" ;;
          *) holder=vmbr0 ;;
      esac
      printf 'auto lo\niface lo inet loopback\n'
      for name in $names; do
          printf '\niface %s inet manual\n' "$name"
      done
      if [ "$1" != tag ]; then
          stanza "$bond" "bond-slaves $(printf '%s' "$names" | tr '\n' ' ')" 'bond-miimon 100' "bond-mode $bond_mode"
          port="$bond"
      fi
      if [ "$1" != bond ] && [ "$holder" != "vmbr0.$vlan_tag" ]; then
          stanza "uplink$vlan_tag" "vlan-id $vlan_tag" "vlan-raw-device $port"
          port="uplink$vlan_tag"
      fi
      set -- vmbr0 "bridge-ports $port" 'bridge-stp off' 'bridge-fd 0'
      case "$holder" in
          vmbr0) stanza "$@" ;;
          vmbr0.*) stanza "$@" 'bridge-vlan-aware yes' "bridge-vids $bridge_vids" && stanza "$holder" ;;
      esac
      printf '\nsource /etc/network/interfaces.d/*\n'
  }

  # On a busy host, ifreload can use the index of a device that it has just removed.
  reload_network() {
      system ifreload -a || system ifreload -a
  }

  # Sets up the way $1, unless provd or the owner has changed the network meanwhile.
  use_way() {
      [ -e "$of_installer" ] || replace "$of_installer" <"$interfaces" || return 1
      if ! cmp -s "$interfaces" "$of_installer"; then
          cmp -s "$interfaces" "$last_tried" || return 0
          # This removes the VLAN of the last way, which ifreload would leave on its device.
          replace "$interfaces" <"$of_installer" && reload_network
      fi
      say "trying the network: $1"
      network_file "$1" >"$last_tried" && replace "$interfaces" <"$last_tried" && reload_network
  }

  next_way() {
      [ -n "$ways" ] || return 0
      use_way "${ways%% *}" || say "cannot set up that network"
      ways="${ways#* } ${ways%% *}"
  }

  # --- the report to provd -------------------------------------------------------------------------

  # The value of the option $1 of vmbr0 in /etc/network/interfaces.
  bridge() {
      awk -v key="$1" '
          $1 == "iface" { inside = ($2 == "vmbr0") }
          inside && $1 == key { print $2; exit }
      ' "$interfaces" 2>/dev/null
  }

  # The installer also writes addresses from DHCP to /etc/network/interfaces.
  own_address() {
      address="$(bridge address)"
      ! cmp -s "$interfaces" "$last_tried" || address="$(installed address)"
      if [ -z "$address" ]; then # only reads the routing table, sends no packet
          address="$(ip -4 -o route get 192.0.2.1 2>/dev/null | sed -n 's/.* src \([0-9.]*\).*/\1/p')"
      fi
      printf '%s' "${address%%/*}"
  }

  # The MAC of the bridge's NIC, or without a bridge of the NIC with the default route. Identifies machines without
  # a UUID.
  own_mac() {
      mac_of "$(installer_card || bridge bridge-ports)" ||
          cat "$root/sys/class/net/vmbr0/address" 2>/dev/null ||
          cat "$root/sys/class/net/$(ip -4 -o route get 192.0.2.1 2>/dev/null |
              sed -n 's/.* dev \([^ ]*\).*/\1/p')/address" 2>/dev/null
  }

  # A JSON string. Drops all characters that would need escaping; valid values do not contain them.
  json_string() {
      printf '"%s"' "$(printf '%s' "$1" | LC_ALL=C tr -cd 'A-Za-z0-9 ._:/@+=-')"
  }

  host_keys() {
      separator=''
      for file in "$root"/etc/ssh/ssh_host_*_key.pub; do
          [ -r "$file" ] || continue
          algorithm='' body=''
          read -r algorithm body _ <"$file" || [ -n "$body" ] || continue
          printf '%s' "$separator"
          json_string "$algorithm $body"
          separator=','
      done
  }

  # In MiB, as reported by the kernel: slightly less than installed.
  own_memory() {
      awk '$1 == "MemTotal:" { printf "%d", $2 / 1024 }' "$root/proc/meminfo" 2>/dev/null
  }

  # Version and date of BIOS or UEFI.
  own_firmware() {
      for part in version date; do
          cat "$root/sys/class/dmi/id/bios_$part" 2>/dev/null
      done | tr '\n' ' '
  }

  # shellcheck shell=sh
  # Lists the GPUs from sysfs. The live system, the first boot and running nodes use it.

  # Prints one line for `parse_gpus` in provd/domain/baremetal/gpus.py: a word for each PCI function of each
  # display controller's slot, and then `end`. Without that, the GPUs are unknown. Virtual functions are left out.
  describe_gpus() (
      cd "${PROVD_ROOT:-}/sys/bus/pci/devices" || exit 0
      for device in *; do
          read -r class <"$device/class" || exit 0
          case $class in 0x03*) [ ! -e "$device/physfn" ] || continue ;; *) continue ;; esac
          for part in "${device%.*}".*; do
              [ ! -e "$part/physfn" ] || continue
              { read -r class <"$part/class" && read -r vendor <"$part/vendor" && read -r id <"$part/device"; } || exit 0
              printf '%s ' "$part/$class/$vendor/$id/$(sed -n 's/^DRIVER=//p' "$part/uevent")" | tr -cd 'A-Za-z0-9 ./:_-'
          done
      done
      echo end
  ) 2>/dev/null

  call() {
      hostname="$(head -n 1 "$root/etc/hostname" 2>/dev/null)"
      memory="$(own_memory)"
      printf '{"ip":%s,"uuid":%s,"mac":%s,"hostname":%s,"host_keys":[%s],"memory_mib":%s,"firmware":%s,"gpus":%s}' \
          "$(json_string "$1")" \
          "$(json_string "$(cat "$root/sys/class/dmi/id/product_uuid" 2>/dev/null)")" \
          "$(json_string "$(own_mac)")" \
          "$(json_string "${hostname:-$default_hostname}")" \
          "$(host_keys)" \
          "${memory:-null}" \
          "$(json_string "$(own_firmware)")" \
          "$(json_string "$(describe_gpus)")"
  }

  # Prints the HTTP status, or 000. The token is not passed as an argument, because `ps` would show it.
  post() {
      if ! command -v curl >/dev/null; then
          post_by_wget "$1"
          return
      fi
      printf 'header = "Authorization: Bearer %s"\n' "$token" |
          curl --disable --config - --silent --show-error --noproxy '*' --proto '=http,https' \
              --connect-timeout 10 --max-time 30 --output /dev/null --write-out '%{http_code}' \
              --header 'Content-Type: application/json' --data-binary "$1" "$phone_home_url"
  }

  # Proxmox VE depends on wget, not on curl. wget does not read its configuration from a pipe.
  post_by_wget() {
      config="$root/run/provd-wgetrc"
      mkdir -p "$root/run" && printf 'header = Authorization: Bearer %s\n' "$token" >"$config"
      wget --config="$config" --no-proxy --no-hsts --tries=1 --timeout=30 --max-redirect=0 --server-response \
          --output-document=/dev/null --header='Content-Type: application/json' --post-data="$1" \
          "$phone_home_url" 2>&1 |
          awk '$1 ~ /^HTTP\// { status = $2 } END { print status ? status : "000" }'
      rm -f "$config"
  }

  forget_token() {
      [ -f "$stored" ] || return 0
      sed "s|^token=.*|token=''|" "$stored" | replace "$stored"
  }

  phone_home() {
      [ -n "$token" ] || return 0
      delay=1
      waited=0
      way_since=0
      next_way
      while :; do
          address="$(own_address)"
          status=000
          [ -n "$address" ] && status="$(post "$(call "$address")")"
          case "$status" in
              2??)
                  say "reported to provd with the address $address"
                  forget_token
                  return 0
                  ;;
              408 | 425 | 429) ;;
              4??)
                  say "provd rejected the report with HTTP $status, not trying again"
                  forget_token
                  return 0
                  ;;
          esac
          [ "$status" = 000 ] || ways=''
          if [ "$waited" -ge 900 ]; then
              [ -z "$ways" ] || use_way "$first_way"
              say "cannot reach $phone_home_url. When it is reachable, run $stored"
              return 0
          fi
          # A port with spanning tree forwards nothing for up to 50 seconds.
          if [ -n "$ways" ] && [ $((waited - way_since)) -ge 60 ]; then
              next_way
              way_since="$waited" delay=1
          fi
          say "report failed (${address:-no address}, HTTP $status), retrying in $delay s"
          sleep "$delay"
          waited=$((waited + delay))
          delay=$((delay * 2))
          [ "$delay" -le 30 ] || delay=30
      done
  }

  # provd runs this over SSH on a system that the owner has installed. Its UEFI entries stay: one can be for the old
  # disk, which the owner may put back.
  if [ "$1" = by-hand ]; then
      open_ssh_port
      exit
  fi

  let_provd_in || say "cannot add provd's SSH key"
  open_ssh_port || say "cannot make sshd listen on port $ssh_port"
  restore_boot_order || say "cannot make network boot first in the UEFI boot order again"
  forget_dead_entries
  forget_boot_files
  refresh_boot_loader
  phone_home
  exit 0

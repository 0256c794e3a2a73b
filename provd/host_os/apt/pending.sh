# shellcheck shell=sh disable=SC2154,SC2016
# Prints what apt plans. It follows the functions that commands.py names. With $1, it downloads the package lists first.
# Each line begins with the name of a fact. The last one proves that nothing is missing.

# say FACT PATTERN: prints the lines of $said that match.
say() { printf '%s\n' "$said" | sed -En "/$2/ s/^/$1 /p"; }
errors() { say "$1" '^(E|Error): '; echo "$1 apt-get failed"; }
# has_line PACKAGE FILE PATTERN: whether the package's paragraph in a file of apt or dpkg has such a line.
has_line() { sed -n "/^Package: $1\$/,/^\$/p" "$r/var/lib/$2" 2>/dev/null | grep -q "$3"; }

if [ -n "$1" ]; then
    tries=30
    until said="$(apt-get -q -o APT::Update::Error-Mode=any update 2>&1)"; do
        case "$said" in *"Could not get lock"*) tries=$((tries - 1)) ;; *) tries=0 ;; esac
        [ "$tries" -gt 0 ] || { errors repository_error; break; }
        sleep 2
    done
fi
if said="$(planned -q -s dist-upgrade 2>&1)"; then
    say plan '^(Inst|Remv) | not upgraded\.$'
    printf '%s\n' "$said" | sed -n 's/^Remv \([^ :]*\).*/\1/p' | while read -r name; do
        ! has_line "$name" apt/extended_states '^Auto-Installed: 1' || continue
        case "$name" in
            proxmox-backup-server | proxmox-datacenter-manager | proxmox-mailgateway* | corosync-q* | ceph) ;;
            *) ! has_line "$name" dpkg/status '^Maintainer: .*@proxmox\.com' || continue ;;
        esac
        echo "removed_manual $name"
    done
    echo "digest $(printf '%s\n' "$said" | digest)"
    # An empty plan has no sizes.
    case "$said" in *"Inst "* | *"Remv "* | *"Purg "* | *"Conf "*)
        said="$(planned -q -y --print-uris dist-upgrade 2>&1)" || errors apt_error
        say size '^(Need to get|After this operation)'
        ;;
    esac
else
    errors apt_error
fi
said="$(dpkg --audit 2>&1)" || [ $? = 1 ] || echo "apt_error dpkg --audit failed"
[ -z "$said" ] || printf '%s\n' "$said" | sed -n 's/^ \([^ ][^ ]*\).*/unfinished \1/p'
apt-get indextargets --no-release-info --format 'component $(COMPONENT)
suite $(RELEASE) $(SITE)' | sort -u
sed -n 's/"//g; s/^VERSION_CODENAME=/codename /p' "$r/etc/os-release" 2>/dev/null
(cd "$r/" && stat -f -c 'space /%n %i %a %S' usr var/cache/apt/archives boot 2>/dev/null)
kernel="$(running_kernel)" || exit
echo "kernel $kernel"
boot_choice | while read -r release why _; do echo "choice $release $why"; done
for uuid in $(boot_partitions); do on_partition "$uuid" stat -f -c "partition $uuid %i %a %S" .; done
stat -L -c 'kernel_file %s' "$r/boot/vmlinuz-$kernel" "$r/boot/initrd.img-$kernel" 2>/dev/null
[ ! -e "$r/run/reboot-required" ] && [ ! -e "$r/run/provd-restart-wanted" ] || echo restart
! runs_ceph || echo ceph
echo end

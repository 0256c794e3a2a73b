# shellcheck shell=sh disable=SC2154
# Tries a new kernel once. provd runs `arm`, `report` and `end`, the restart runs `look_again`, and a unit runs
# `watch`. It needs loader.sh.
#
# The old kernel is pinned during the whole trial, so each boot but one starts it. The state is on the disk before
# the change that it announces, so the next boot can complete what a power cut has interrupted:
#
#   preparing -> armed -> trying -> passing -> passed
#                     \---------\-> fell_back

export LC_ALL=C LVM_SUPPRESS_FD_WARNINGS=1
umask 022
d="$r/var/lib/provd-boot-trial"
units="$r/etc/systemd/system" unit=provd-boot-trial.service
patience="${PROVD_TRIAL_SECONDS:-300}"
# The odd value tells it from an argument of the owner.
panic=panic=31

fail() { echo "$*" >&2; exit 1; }
get() { cat "$d/$1" 2>/dev/null; }
put() {
    { printf '%s\n' "$2" >"$d/$1.new" && sync "$d/$1.new" && mv -f "$d/$1.new" "$d/$1" && sync "$d"; } ||
        fail "could not write $d/$1"
}
this_boot() { cat "$r/proc/sys/kernel/random/boot_id"; }
now() { cut -d . -f 1 "${PROVD_UPTIME:-/proc/uptime}"; }
job_of() { systemctl list-jobs --no-legend "$1" 2>/dev/null | grep -F "$1"; }
lock() { exec 9>"$r/run/provd-boot-trial.lock"; flock -w 600 9 || fail "the trial of the kernel is busy"; }
unlock() { exec 9>&-; }

# With PROVD_ROOT, only programs in that directory may run: the others would change the computer of the test.
has() { case "$(command -v "$1")" in "$r"/*) ;; *) return 1 ;; esac; }

# --- pins ---

# Two runs of update-grub spoil each other's file. Call it after next-boot-pin is removed: proxmox-boot-cleanup.service
# then no longer starts, but it may be running.
wait_for_cleanup() { while job_of proxmox-boot-cleanup.service | grep -qw running; do sleep 1; done; }

save_menus() { sync "$r"/etc/kernel/* "$r/etc/kernel" "$r/etc/default/grub.d" "$r/boot/grub/grub.cfg" "$r/boot/grub" 2>/dev/null || :; }

unpin() { proxmox-boot-tool kernel unpin >&2 </dev/null && refresh_partitions; }

# Each boot starts the old kernel from now on.
choose_old() {
    rm -f "$r/etc/kernel/next-boot-pin"
    wait_for_cleanup
    clear_one_shot && pin_kernel "$(get old)" && save_menus
}

# A panic restarts the node, and so does an initrd that finds no root. The next refresh writes the entry without the
# argument, unless it has to copy the running command line.
add_panic() { [ ! -f "$r/etc/kernel/cmdline" ] || sed -i "/^options/ { /[[:space:]]panic=/! s/\$/ $panic/ }" "loader/entries/$1"; }

# Both loaders forget this entry before the kernel starts. GRUB can write to a boot partition, but not to LVM.
set_one_shot() {
    if started_by_systemd_boot; then
        entry="proxmox-$(get new).conf"
        has bootctl && put one-shot systemd-boot && bootctl set-oneshot "$entry" >&2 || return
        [ "$(next_kernel)" = "$(get new)" ] || return
        for uuid in $(boot_partitions); do on_partition "$uuid" add_panic "$entry" || :; done
    else
        entry="$(sed -n 's/^GRUB_DEFAULT="\(.*\)"$/\1/p' "$r/etc/default/grub.d/proxmox-kernel-pin.cfg" 2>/dev/null)"
        boot_partitions >/dev/null && [ -n "$entry" ] && put one-shot grub || return
        edit_grubenv set "next_entry=${entry%%"$(get old)"*}$(get new)${entry#*"$(get old)"}"
        [ "$(next_kernel)" = "$(get new)" ]
    fi
}

edit_grubenv() { for uuid in $(boot_partitions); do on_partition "$uuid" grub-editenv grub/grubenv "$@" >&2 || :; done; }

# GRUB has cleared only the partition from which it was started.
clear_one_shot() {
    case "$(get one-shot)" in
        systemd-boot) [ -z "$(efi_variable LoaderEntryOneShot)" ] || bootctl set-oneshot '' >&2 ;;
        grub) edit_grubenv unset next_entry ;;
    esac
}

# `--next-boot` lasts until the new system removes it, so a reset of a hanging kernel starts that again.
choose_new_once() {
    set_one_shot && return
    clear_one_shot && rm -f "$d/one-shot" && pin_kernel "$(get new)" --next-boot && save_menus
}

# Brings back the owner's pin, or none. A pin that somebody has changed meanwhile stays.
release() {
    [ "$(first_line "$r/etc/kernel/next-boot-pin")" != "$(get new)" ] || rm -f "$r/etc/kernel/next-boot-pin"
    wait_for_cleanup
    clear_one_shot || return
    pin="$(first_line "$r/etc/kernel/proxmox-boot-pin")"
    [ "$pin" != "$(get old)" ] || pin="$(get owner-pin)"
    if [ -n "$pin" ] && [ -e "$r/boot/vmlinuz-$pin" ]; then
        pin_kernel "$pin" || return
    else
        rm -f "$r/etc/kernel/proxmox-boot-pin"
        once="$(first_line "$r/etc/kernel/next-boot-pin")"
        if [ -n "$once" ]; then
            pin_kernel "$once" --next-boot
        else
            unpin
        fi || return
    fi
    save_menus
}

# Leaves the boot loader as `arm` has found it.
disarm() {
    put state preparing
    release || return
    [ -z "$(get owner-entry)" ] || bootctl set-oneshot "$(get owner-entry)" >&2 || return
    [ -z "$(get owner-once)" ] || pin_kernel "$(get owner-once)" --next-boot
}

pass() {
    put state passing
    [ -z "$(get unpin-for)" ] || put owner-pin ''
    release || fail "could not remove the pin of the kernel $(get old)"
    ! grep -qsw "$panic" "$r/proc/cmdline" || ! grep -qsx "${panic#*=}" "$r/proc/sys/kernel/panic" ||
        echo 0 >"$r/proc/sys/kernel/panic"
    put state passed
}

# --- the network ---

gateways() { for family in -4 -6; do ip "$family" route show default; done 2>/dev/null | awk '$2 == "via" { print $3 ($3 ~ /^fe80/ ? "%" $5 : "") }'; }

# A host that drops the ping still answers ARP or neighbor discovery. The kernel confirms a stale entry only after
# a delay, so it can take several calls.
answers() {
    if has ping; then
        ! ping -n -q -c 1 -W 1 "$1" >/dev/null 2>&1 || return 0
    elif has bash; then
        bash -c 'echo >"/dev/udp/$1/9"' bash "$1" 2>/dev/null && sleep 1
    fi
    ip neighbour show "${1%\%*}" 2>/dev/null | grep -qw REACHABLE
}

# A router that is a guest of this node starts only after the trial.
is_own_guest() {
    mac="$(ip neighbour show "${1%\%*}" 2>/dev/null | awk '$4 == "lladdr" { print $5; exit }')"
    [ -n "$mac" ] && grep -qsiF "$mac" "$r"/etc/pve/local/qemu-server/*.conf "$r"/etc/pve/local/lxc/*.conf
}

# Those of these addresses that answer now. Only their silence says something about the new kernel.
witnesses() {
    for address; do
        for _ in 1 2 3 4 5 6 7 8; do
            answers "$address" || continue
            is_own_guest "$address" || echo "$address"
            break
        done &
    done
    wait
}

linked_cards() {
    for card in "$r"/sys/class/net/*/device; do
        ! grep -qsx 1 "${card%/device}/carrier" || basename "${card%/device}"
    done
}

has_rejoined() { timeout 10 corosync-quorumtool -s 2>/dev/null | awk '$1 == "Nodes:" && $2 > 1 { found = 1 } END { exit !found }'; }

runs_guests() {
    for file in "$r"/run/qemu-server/*.pid; do
        pid="$(first_line "$file")"
        [ -z "$pid" ] || [ ! -d "$r/proc/$pid" ] || return 0
    done
    grep -qsx 'populated 1' "$r"/sys/fs/cgroup/lxc/*/cgroup.events
}

# If nobody answered before the restart either, a card with a link must do.
has_network() {
    for address in $(get witnesses); do ! answers "$address" || return 0; done
    has_rejoined && return
    [ -z "$(get witnesses)" ] || return 1
    [ -z "$(get cards)" ] || linked_cards | grep -qxF "$(get cards)"
}

# --- the states ---

errors_of() { journalctl -q --no-pager -o cat -p err -b "$(echo "$1" | tr -d -)" 2>/dev/null | awk 'NF && !seen[$0]++' | tail -n 6; }

# Brings the state up to date with this boot. It holds the lock.
notice_boot() {
    state="$(get state)"
    [ "$state" != passing ] || pass
    case "$state" in preparing | armed | trying) [ "$(get boot)" != "$(this_boot)" ] || return 0 ;; *) return 0 ;; esac
    if [ "$(running_kernel)" = "$(get new)" ]; then
        put state trying
        put boot "$(this_boot)"
    elif [ "$state" = preparing ]; then
        disarm && remove
    else
        if [ "$state" = armed ]; then
            put journal "The kernel $(get new) did not start, or stopped before it could write a journal."
        elif [ ! -e "$d/journal" ]; then
            put journal "$(echo "The node was restarted or lost power before it had a network." && errors_of "$(get boot)")"
        fi
        clear_one_shot
        # Somebody may have chosen the old kernel at the console.
        [ "$(next_kernel)" != "$(get new)" ] || choose_old || fail "could not pin the kernel $(get old)"
        put state fell_back
    fi
}

remove() {
    rm -f "$d/state" "$units/sysinit.target.wants/$unit" "$units/$unit"
    rm -rf "$d"
}

finish() {
    case "$(get state)" in
        preparing | armed) disarm || fail "could not remove the pin of the kernel $(get old)" ;;
        trying) pass ;;
    esac
    remove
}

# The unit starts before everything that a bad kernel can hold up, and also runs in the emergency mode. Guests wait
# for it, because a node that runs them is never restarted.
install_unit() {
    mkdir -p "$units/sysinit.target.wants" && cat >"$units/$unit" <<END &&
[Unit]
Description=Return to the last kernel if the new one has no network (provd)
DefaultDependencies=no
IgnoreOnIsolate=yes
RequiresMountsFor=/var/lib
After=systemd-remount-fs.service
Before=pve-guests.service pve-ha-lrm.service shutdown.target
Conflicts=shutdown.target
ConditionPathExists=${d#"$r"}/state

[Service]
Type=oneshot
ExecStart=/bin/sh ${d#"$r"}/script watch
END
        ln -sfn "../$unit" "$units/sysinit.target.wants/$unit" && sync "$units/$unit" "$units" "$units/sysinit.target.wants"
}

# Its input is this script. $1 is empty, or the kernel that ends the pin if it passes. The others are addresses.
arm() {
    script="$(cat)" unpin_for="$1"
    shift
    finish
    old="$(running_kernel)" new="${unpin_for:-$(next_kernel)}"
    [ "${unpin_for:-none}" != "$old" ] || { unpin && save_menus; } || fail "could not remove the pin"
    [ -n "$new" ] && [ "$new" != "$old" ] && [ -e "$r/boot/vmlinuz-$old" ] && has proxmox-boot-tool || return 0
    mkdir -p "$d" || exit
    put script "$script"
    put old "$old"
    put new "$new"
    put unpin-for "$unpin_for"
    put owner-entry "$(has bootctl && efi_variable LoaderEntryOneShot)"
    put owner-pin "$(first_line "$r/etc/kernel/proxmox-boot-pin")"
    put owner-once "$(first_line "$r/etc/kernel/next-boot-pin")"
    put boot "$(this_boot)"
    put cards "$(linked_cards)"
    # shellcheck disable=SC2046 # Each word is an address.
    put witnesses "$(witnesses "$@" $(gateways))"
    install_unit || fail "could not install $unit"
    put state preparing
    [ -z "$(get owner-entry)" ] || bootctl set-oneshot '' >&2
    choose_old || { (finish); fail "could not pin the kernel $old"; }
    if [ "$(next_kernel)" = "$old" ]; then
        choose_new_once || { (finish); fail "could not choose the kernel $new for the next boot"; }
        [ "$(next_kernel)" != "$new" ] || { put state armed && return; }
    fi
    finish
}

# After the guests have shut down. A router with its own cards is among them, and no configuration tells that.
look_again() {
    [ "$(get state)" = armed ] || return 0
    for address in $(get witnesses); do ! has ip || ip neighbour flush to "${address%\%*}"; done
    # shellcheck disable=SC2046 # Each word is an address.
    put witnesses "$(witnesses $(get witnesses))"
    put cards "$(linked_cards)"
}

# It restarts the node at most once: `journal` is on the disk before.
fall_back() {
    [ ! -e "$d/journal" ] || fail "The boot loader has started $(get new) again. The node is not restarted twice."
    choose_old
    [ "$(next_kernel)" = "$(get old)" ] || fail "The boot loader does not choose $(get old)."
    ! has_network || { pass && return; }
    ! runs_guests || fail "The node has no network, but it runs guests. Its next boot starts $(get old)."
    put journal "$(
        echo "No answer from $(get witnesses | grep . | paste -s -d ' ' - | grep . || echo the network) within $patience s."
        for card in $(get cards); do
            [ -e "$r/sys/class/net/$card" ] || echo "The network card $card did not appear."
        done
        errors_of "$(this_boot)"
    )"
    echo "The kernel $(get new) has no network. Restarting into $(get old)."
    has systemctl && systemctl --no-block reboot
}

# The time begins when the network has been started, but a start that hangs ends too.
watch() {
    unlock
    began="$(now)"
    deadline=$((began + patience))
    while [ "$(get state)" = trying ] && ! has_network && [ "$(now)" -lt "$deadline" ]; do
        [ -z "$(job_of networking.service)" ] || [ "$(now)" -gt $((began + 2 * patience)) ] || deadline=$(($(now) + patience))
        sleep 1
    done
    lock
    [ "$(get state)" = trying ] || return 0
    if has_network; then pass; else fall_back; fi
}

report() {
    state="$(get state)"
    case "$state" in '' | preparing) state=none ;; *) old="$(get old)" new="$(get new)" ;; esac
    printf 'state %s\nold %s\nnew %s\n' "$state" "$old" "$new"
    [ "$state" = none ] || [ ! -e "$d/one-shot" ] || echo reset_helps
    [ "$state" != fell_back ] || get journal | sed 's/^/journal /'
    echo end
}

main() {
    old='' new=''
    trap '' HUP
    lock
    notice_boot
    case "$1" in
        arm) shift && arm "$@" && report ;;
        report) report ;;
        end) finish && report ;;
        look_again) look_again ;;
        watch) watch ;;
    esac
}

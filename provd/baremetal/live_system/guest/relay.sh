# Runs beside the Proxmox installer, and sends its disk list and its log to provd. It writes to no disk.
# Each report has the whole log, shortened, so a lost or repeated report does no harm.
. /settings
. /boot-order.sh
. /installer-log.sh

installer=/proc/1/root
efivars=$installer$efivars
disk_list=$installer/run/proxmox-installer/run-env-udev.json

# After an error, the installer sends SIGTERM to all processes at once, and SIGKILL two seconds later.
trap '' HUP INT TERM

# Unlike sleep, this starts no process. Ten of them in a second would slow down the installer on a weak machine.
mkfifo /tmp/silence
pause() {
    read -r -t 0.2 _ <>/tmp/silence
}

# send KIND FILE. Fails if another attempt can help.
send() {
    timeout -s KILL 10 wget -q -O /dev/null --header "Authorization: Bearer $token" --post-file "$2" "$url/$1" \
        2>"/tmp/$1.errors" || grep -Eq 'HTTP/[0-9.]* (400|404|413) ' "/tmp/$1.errors"
}

# The list is one line, so it is complete when it has a line end. The boot order is added to it.
send_disks() {
    until [ -s $disk_list ] && [ "$(tail -c 1 $disk_list | wc -l)" = 1 ]; do pause; done
    sed "1s/^{/{\"network_entries\": [$(leading_network_entries)], /" $disk_list >/tmp/disks
    until send installer-disks /tmp/disks; do sleep 2; done
}

has_exited() {
    [ -n "$pid" ] && [ ! -e "/proc/$pid" ]
}

# Wait about five seconds, or until the installer has started or ended.
wait_for_news() {
    for _ in $(seq 25); do
        pause
        if [ $stage = waiting ] && [ -s $installer/tmp/auto_installer.log ]; then
            # A child that it has just started has the same name.
            stage=running pid=$(pidof proxmox-auto-installer | tr ' ' '\n' | sort -n | head -n 1)
            return
        elif [ $stage = running ] && has_exited; then
            stage=ended
            return
        fi
    done
}

# An installer without an answer file has touched no disk. After an error, it waits in a shell for ever.
lacks_answer() {
    [ ! -e $installer/tmp/auto_installer.log ]
}

# Reboot when provd has withdrawn the installer, or has not responded for long.
reboot_if_withdrawn() {
    now=$(cut -d . -f 1 /proc/uptime) longest=900
    ! grep -qs Aborting $installer/tmp/fetch_answer.log || longest=300
    order=$(timeout -s KILL 10 wget -q -O - --header "Authorization: Bearer $token" --post-data - "$url/no-answer")
    [ "$order" != wait ] && [ -n "$silent_since" ] || silent_since=$now
    if [ "$order" = reboot ] || [ $((now - silent_since)) -ge $longest ]; then
        ! lacks_answer || reboot -f
    fi
}

send_disks &
silent_since=
while [ -n "$comes_back" ] && sleep 10 && lacks_answer; do reboot_if_withdrawn; done &
stage=waiting pid=
while :; do
    wait_for_news
    {
        # This comes first, so that the log below is final if the line is there.
        ! has_exited || echo '==> exited <=='
        [ $stage = waiting ] || partition_tables $installer/run/udev/data /tmp/tables
        installer_log $installer/tmp
    } >/tmp/log
    [ ! -s /tmp/log ] || cmp -s /tmp/log /tmp/sent || { send installer-log /tmp/log && mv /tmp/log /tmp/sent; }
done

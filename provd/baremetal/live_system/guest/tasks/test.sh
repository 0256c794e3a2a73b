# Test memory and disks, then install. Nothing is written to a disk before all tests have passed.
# Variables: `seconds` for the memory, and those of install.sh.

. /inspect.sh

SAMPLES=32 # on each disk, from the first to the last MiB

progress() {
    say "$1"
    ask progress "$1" >/dev/null
    [ $? != 2 ] || restart "the rebuild was cancelled"
}

fail() {
    report failed "$1"
    restart "$1"
}

test_disk() {
    problem=$(health_problem "$1") || unknown="$unknown $1"
    [ -z "$problem" ] || fail "$1 is failing: $problem"
    mib=$(($(cat "/sys/block/${1##*/}/size") / 2048))
    sample=0
    while [ $sample -lt $SAMPLES ]; do
        at=$(((mib - 1) * sample / (SAMPLES - 1)))
        dd if="$1" of=/dev/null bs=1M count=16 skip=$at 2>/dev/null || fail "$1 has read errors near $at MiB"
        sample=$((sample + 1))
    done
}

# One process for each core, each with its own part of the free memory. They run until they are stopped.
test_memory() {
    cores=$(nproc)
    free=$(awk '/^MemAvailable/ { print int($2 / 1024 * 0.85) }' /proc/meminfo)
    for core in $(seq "$cores"); do
        memtester "$((free / cores))M" >/dev/null 2>"/tmp/memory-$core" &
    done
    passed=0
    while [ $passed -lt "$seconds" ]; do
        [ $((passed % 60)) != 0 ] || progress "testing $free MiB of memory: $((passed / 60)) of $((seconds / 60)) min"
        sleep 5
        passed=$((passed + 5))
        error=$(cat /tmp/memory-* | grep -m 1 FAILURE)
        [ -z "$error" ] || fail "the memory is defective: $error"
        [ "$(pidof memtester | wc -w)" = "$cores" ] || fail "the memory test crashed: $(cat /tmp/memory-* | tail -n 1)"
    done
    killall memtester
}

inspect read-only
[ -n "$disks" ] || disks=$(list_disks | sed 's|^|/dev/|')
[ -n "$disks" ] || fail "found no disk to test. If the installer finds one, rebuild without the hardware test"
unknown=
for disk in $disks; do
    progress "testing the disk $disk"
    test_disk "$disk"
done
test_memory
progress "memory and disks passed their tests${unknown:+, but the SMART health is unknown for$unknown}"
. /tasks/install.sh

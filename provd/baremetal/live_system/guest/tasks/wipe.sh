# Erase disks, and report how. provd first compares the machine and its disks with those that an operator
# confirmed, and names the disks to erase. Until then, nothing is written.

. /inspect.sh

wait_for_disks
say "waiting for the disks to erase"
while :; do
    machine=$(describe_machine)
    orders=$(ask disks "$machine")
    [ $? != 2 ] || restart "provd refused this machine: see the log of the operation"
    case $orders in erase*) break ;; esac
    sleep 5
done

for name in ${orders#erase}; do
    set_state "$name" waiting 0
    erase_disk "$name" &
done

# provd may be away for a while. Only its refusal ends the task: the operation was cancelled.
states=
while :; do
    before=$states states=$(cat /tmp/states/*)
    [ "$states" = "$before" ] || say "$states"
    ask erasing "$states" >/dev/null
    case $? in
        0) echo "$states" | grep -qv -e ' erased ' -e ' failed ' || break ;;
        2) say "cancelled; the disks may be partly erased"; break ;;
    esac
    sleep 5
done
exit 3

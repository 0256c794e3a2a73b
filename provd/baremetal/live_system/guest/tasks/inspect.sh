# Report the machine and what is on its disks, then wait until provd has something else for it. Nothing is written.

. /inspect.sh

say "inspecting the machine"
set_other_cards up
wait_for_disks
machine=$(describe_machine)
orders=
while :; do
    last=$orders orders=$(ask hardware "${machine%?}, $(describe_lease)}")
    [ $? != 2 ] || restart "provd has nothing more for this machine"
    case $orders in
        boot*) break ;;
        wait*) [ "$last" = "$orders" ] || say "inspected. Continue in provd, and leave this machine on" ;;
    esac
    sleep 5
done
say "restarting from the network"
boot_from_network_next
exit 1

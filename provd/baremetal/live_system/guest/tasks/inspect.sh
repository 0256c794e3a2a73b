# Report the machine and what is on its disks, then wait until provd has something else for it. Nothing is written.

. /inspect.sh

# Without a DNS server in the lease, the gateway is the best proposal.
describe_lease() {
    gateway=$(ip route | awk '$1 == "default" { print $3; exit }')
    server=$(awk '{ print $2; exit }' /etc/resolv.conf)
    printf '"lease": {"cidr": "%s", ' "$(ip -4 -o address show dev "$card" | awk '{ print $4; exit }')"
    printf '"gateway": "%s", "dns": "%s"}' "$gateway" "${server:-$gateway}"
}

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

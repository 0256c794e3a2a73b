# shellcheck shell=sh disable=SC2154
# Prints what a node has for a virtual machine, beside memory. It changes nothing.

echo "processor $(uname -m)"
[ ! -e "$r/dev/kvm" ] || echo kvm

for link in "$r"/sys/class/net/*/bridge; do
    [ -d "$link" ] || continue
    name="${link%/bridge}"
    if grep -qsx 1 "$link/vlan_filtering"; then echo "bridge ${name##*/} vlans"; else echo "bridge ${name##*/}"; fi
done
timeout 5 ovs-vsctl list-br 2>/dev/null | sed 's/.*/bridge & vlans/'
sed -nE 's/^([^ |]+) *\| *([0-9]+) *\| *([^ ]+)$/vlan \1 \2 \3/p' "$r/proc/net/vlan/config" 2>/dev/null
ip -o -4 address | awk '{ print "address", $2, $4 }'

storages="$(pvesh get /cluster/resources --type storage --output-format json)" || exit
printf 'storages %s\n' "$storages"
echo end

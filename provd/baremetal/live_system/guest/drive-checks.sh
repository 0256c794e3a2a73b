# What a drive says about itself. Each function takes a device, only reads, and prints nothing if it finds nothing.
# It fails if the drive does not tell, like many virtual disks and USB bridges.

# Bits 3, 4 and 7 of the exit status are about the present (smartctl(8)). The others are set for old errors, or if
# the drive has no such information.
health_problem() {
    smart=$(smartctl -H -A -l selftest "$1")
    bits=$?
    if [ $((bits & 8)) != 0 ]; then
        echo "$smart" | grep -i -m 1 -e result -e 'health status' || echo "it expects to fail soon"
    elif [ $((bits & 16)) != 0 ]; then
        echo "a SMART attribute has reached its failure threshold"
    elif [ $((bits & 128)) != 0 ]; then
        echo "a self-test has failed"
    else
        echo "$smart" | awk '$2 == "Current_Pending_Sector" && $10 + 0 > 0 { print "it cannot read " $10 " of its sectors" }'
        echo "$smart" | grep -qE '(test result|Health Status): (PASSED|OK)'
    fi
}

# An ATA drive can hide sectors at its end in two ways (hdparm(8)). Writing to the disk does not reach them.
hidden_area() {
    limits=$(hdparm -N "$1" 2>/dev/null | sed -En 's|^ max sectors *= ([0-9]+/[0-9]+),.*abled$|\1|p')
    [ -n "$limits" ] || return 1
    visible=${limits%/*} native=${limits#*/}
    if [ "$native" -gt "$visible" ]; then
        echo "a host protected area of $((native - visible)) sectors"
        return
    fi
    real=$(hdparm --dco-identify "$1" 2>/dev/null | awk '/Real max sectors: [0-9]+$/ { print $NF }')
    # Newer drives have no overlays, and do not know this command.
    # If bit 31 of this number is set, hdparm sets all higher bits too. Only the lower 32 can be compared then.
    [ ${#real} -lt 20 ] || real=$(echo "$real % 2^32" | bc) native=$((native & 0xffffffff))
    [ "${real:-0}" -le $((native + 1)) ] || echo "a device configuration overlay of $((real - native)) sectors"
}

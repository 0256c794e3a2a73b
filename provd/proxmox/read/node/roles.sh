# shellcheck shell=sh
# Functions that tell what a member runs. Checks, updates and snapshots all use these.

# Whether /etc/pve is mounted, and has no cluster configuration.
is_standalone() { [ -r "${PROVD_ROOT:-}/etc/pve/pve-root-ca.pem" ] && [ ! -e "${PROVD_ROOT:-}/etc/pve/corosync.conf" ]; }

# has_qdevice [FILE]: whether the configuration of corosync has a QDevice.
has_qdevice() { grep -qs '^[[:space:]]*device[[:space:]]*{' "${PROVD_ROOT:-}${1:-/etc/pve/corosync.conf}"; }

# qdevice_option NAME [FILE]: prints `host` or `port` of its server.
qdevice_option() {
    awk -v key="$1:" '/^[ \t]*net[ \t]*[{]/ { net = 1 } /[}]/ { net = 0 } net && $1 == key { print $2; exit }' \
        "${PROVD_ROOT:-}${2:-/etc/pve/corosync.conf}"
}

# corosync-quorumtool marks a member with A,V if its corosync-qdevice is alive and casts the vote.
voters() { LC_ALL=C corosync-quorumtool -s | awk '$3 ~ /^A,V,/'; }
voter_ids() { voters | awk '{ print $1 }'; }

# Prints the kinds of Ceph services of this node. Their directories can outlive the cluster's Ceph.
ceph_services() {
    [ -e "${PROVD_ROOT:-}/etc/pve/ceph.conf" ] || return 0
    for kind in osd mon mgr mds; do
        for service in "${PROVD_ROOT:-}/var/lib/ceph/$kind"/ceph-*; do
            [ ! -d "$service" ] || { echo "$kind"; break; }
        done
    done
}
runs_ceph() { [ -n "$(ceph_services)" ]; }

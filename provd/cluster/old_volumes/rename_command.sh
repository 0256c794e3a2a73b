# shellcheck shell=sh
# Renames a volume that no guest uses. The arguments are the ID of its guest, the volume, its new file name,
# and its old and new name without an extension.
# No command of Proxmox VE does that, so it calls the function behind "Reassign Owner", which overwrites nothing.
# That leaves the snapshots of LVM-thin and Btrfs behind, where the next volume with the old name would own them.
# They go first, so that another attempt finds what is left.

# HA can have brought the guest here since provd has looked.
for conf in "${PROVD_ROOT:-}/etc/pve/nodes/$(hostname | cut -d . -f 1)"/*/"$1.conf"; do
    if [ -e "$conf" ] && grep -v '^#' "$conf" | tr ' ,=' '\n' | grep -qxF -- "$2"; then
        echo "guest $1 uses $2" >&2
        exit 1
    fi
done

# shellcheck disable=SC2016
flock -o "${PROVD_ROOT:-}/var/lock/provd-guest-$1" perl -MPVE::Storage -e '
    use strict;
    my ($vmid, $volume, $file, $old, $new) = @ARGV;
    # Outside a task, the plugin gives `zfs rename` 5 s. A busy pool needs longer, and renames all the same.
    *PVE::RPCEnvironment::is_worker = sub { 1 };
    PVE::Cluster::cfs_update();
    my $config = PVE::Storage::config();
    my ($id) = PVE::Storage::parse_volume_id($volume);
    my $storage = PVE::Storage::storage_config($config, $id);
    my $owner = (PVE::Storage::parse_volname($config, $volume))[2];
    if ($storage->{type} eq "lvmthin") {
        my $group = $storage->{vgname};
        for my $name (keys %{ PVE::Storage::LVMPlugin::lvm_list_volumes($group)->{$group} }) {
            my ($snapshot) = $name =~ /^snap_\Q$old\E_(.+)/ or next;
            system("lvrename", $group, $name, "snap_${new}_$snapshot") == 0 or die "cannot rename $name\n";
        }
    } elsif ($storage->{type} eq "btrfs") {
        chdir PVE::Storage::get_image_dir($config, $id, $owner) or die "cannot open $id: $!\n";
        for my $name (grep { /^\Q$old\E(\.subvol)?\@/ } glob "*") {
            rename $name, $new . substr($name, length $old) or die "cannot rename $name: $!\n";
        }
        if ($file =~ /\.subvol$/) {  # The plugin cannot rename these.
            !-e $file and rename "$old.subvol", $file or die "cannot rename $old.subvol to $file\n";
            exit;
        }
    }
    PVE::Storage::rename_volume($config, $volume, $owner, $file);
' -- "$@"

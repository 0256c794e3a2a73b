# shellcheck shell=sh
# Changes the votes of a node, and prints those that it has afterwards. The arguments are its name, and its old
# and new votes. Any other number than the old one is the owner's, and stays.
# `pvecm` cannot change votes, so this edits corosync.conf with the lock and the functions of `pvecm addnode`.

# shellcheck disable=SC2016
exec perl -MPVE::Corosync -e '
    use strict;
    my ($name, $old, $new) = @ARGV;
    my $entry_in = sub {
        my $nodes = $_[0]{main}{nodelist}{node};
        my ($key) = grep { lc eq lc $name } keys %$nodes or die "corosync.conf does not list $name\n";
        return $nodes->{$key};
    };
    PVE::Cluster::cfs_update();
    PVE::Cluster::cfs_lock_file("corosync.conf", 10, sub {
        my $conf = PVE::Cluster::cfs_read_file("corosync.conf");
        return if ($entry_in->($conf)->{quorum_votes} // 1) != $old;
        $entry_in->($conf)->{quorum_votes} = $new;
        PVE::Corosync::atomic_write_conf($conf);
    });
    die $@ if $@;
    PVE::Cluster::cfs_update();
    print $entry_in->(PVE::Cluster::cfs_read_file("corosync.conf"))->{quorum_votes}, "\n";
' -- "$@"

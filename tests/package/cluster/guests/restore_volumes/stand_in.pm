# Stands in for the Perl modules of Proxmox VE. Each volume is a file in volumes/ that begins with its size.
use strict;

package PVE::Tools;
sub file_get_contents { open my $file, "<", $_[0] or die "$_[0]: $!\n"; local $/; return scalar <$file> }
sub file_set_contents { open my $file, ">", $_[0] or die "$_[0]: $!\n"; print $file $_[1] }

package PVE::QemuConfig;
sub config_file { "etc/pve/nodes/pve3/qemu-server/$_[1].conf" }
sub lock_config { $_[2]->() }
sub create_and_lock_config {
    die "VM $_[1] already exists\n" if -e config_file(@_);
    PVE::Tools::file_set_contents(config_file(@_), "lock: create\n");
}

package PVE::Storage;
sub config { +{ pbs => { type => "pbs", namespace => "home", fingerprint => "aa:bb" } } }
sub storage_config { $_[0]{ $_[1] } // { type => "lvm" } }
sub parse_volume_id { split /:/, $_[0], 2 }
sub parse_volname { ("backup", $_[1] =~ m{:backup/(.*)}) }
sub extract_vzdump_config { PVE::Tools::file_get_contents("run/saved") }
sub abs_filesystem_path { "run/an archive" }
sub archive_info { +{ decompressor => ["unpack"] } }
sub storage_default_format { ("raw", ["raw"]) }
sub path { wantarray ? ("volumes/$_[1]", 101, "images") : "volumes/$_[1]" }
sub volume_has_feature { return 1 if $_[2] =~ /^ssd:/; return }
sub activate_volumes { }
sub deactivate_volumes { }
sub vdisk_create_base { my $base = $_[1] =~ s/:vm-/:base-/r; rename "volumes/$_[1]", "volumes/$base"; $base }
sub vdisk_alloc {
    my (undef, $storage, $vmid, $format, $name, $kib) = @_;
    $name //= (grep { !-e "volumes/$storage:$_" } map { "vm-$vmid-disk-$_" } 0 .. 9)[0];
    PVE::Tools::file_set_contents("volumes/$storage:$name", "$kib KiB $format");
    return "$storage:$name";
}

package PVE::Storage::PBSPlugin;
sub pbs_get_password { "secret" }
sub pbs_encryption_key_file_name { "run/key" }
sub run_raw_client_cmd { system "cp", "run/$_[3][1]", $_[3][2] }

sub PVE::PBSClient::get_repository { "server:store" }
sub PVE::QemuServer::generate_uuid { "new" }
sub PVE::ReplicationState::delete_guest_states { }
sub PVE::RPCEnvironment::setup_default_cli_env { }

require JSON::PP;
*main::decode_json = \&JSON::PP::decode_json;
$INC{$_} = __FILE__ for "JSON.pm", "PVE/ReplicationState.pm";
1;

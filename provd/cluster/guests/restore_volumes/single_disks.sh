# shellcheck shell=sh
# Creates a locked virtual machine with only some disks of a backup, which `qm` cannot do.
# The arguments are the ID, the backup, and KEY=STORAGE for each drive. restore.sh cleans up after a failure.
#
# It never learns the name of an existing volume, and writes only to those that it has just allocated.
# The Perl modules are no stable interface, so it prints a line when they have done their part.

# shellcheck disable=SC2016
exec perl -MPVE::QemuServer -e '
    use strict;
    use File::Temp;
    use JSON;
    use PVE::ReplicationState;

    $| = 1;
    my ($vmid, $backup, @pairs) = @ARGV;
    PVE::RPCEnvironment->setup_default_cli_env();
    # Outside a task, the plugins give ZFS and Ceph only 5 to 10 s, which is too little for a busy pool.
    *PVE::RPCEnvironment::is_worker = sub { 1 };
    my $storages = PVE::Storage::config();
    my ($source_id) = PVE::Storage::parse_volume_id($backup);
    my $source = PVE::Storage::storage_config($storages, $source_id);
    my $snapshot = (PVE::Storage::parse_volname($storages, $backup))[1];
    my $scratch = File::Temp->newdir();

    # The volumes are freed after this script has ended, so the program that writes them must end first.
    my $writer;
    $SIG{TERM} = sub {
        if ($writer) { kill "KILL", $writer; waitpid $writer, 0; }
        die "interrupted by signal\n";
    };

    sub run_writer {
        my ($input, @command) = @_;
        print "provd writes the disks\n";
        $writer = fork() // die "cannot start $command[0]: $!\n";
        if (!$writer) {
            !$input or open STDIN, "<&", $input or die "cannot read $backup: $!\n";
            exec @command or die "cannot start $command[0]: $!\n";
        }
        waitpid $writer, 0;
        undef $writer;
        die "$command[0] failed\n" if $?;
    }

    sub unpack_command {
        my $file = PVE::Storage::abs_filesystem_path($storages, $backup);
        return @{ PVE::Storage::archive_info($file)->{decompressor} // ["cat"] }, $file;
    }

    # The exact bytes of each device in the backup. The sizes in its configuration can be outdated.
    sub read_sizes {
        if ($source->{type} eq "pbs") {
            PVE::Storage::PBSPlugin::run_raw_client_cmd(
                $source, $source_id, "restore", [$snapshot, "index.json", "$scratch/index"]);
            my $files = decode_json(PVE::Tools::file_get_contents("$scratch/index"))->{files};
            return map { $_->{filename} =~ /^(.+)\.img\.fidx$/ ? ($1, $_->{size}) : () } @$files;
        }
        open my $header, "-|", "sh", "-c", q{"$@" 2>/dev/null | vma list -}, "sh", unpack_command()
            or die "cannot read $backup: $!\n";
        return map { /^DEV:.* size: (\d+) devname: (\S+)/ ? ($2, $1) : () } <$header>;
    }

    sub supported_format {
        my ($storage, $wanted) = @_;
        return PVE::Storage::resolve_format_hint($storages, $storage, $wanted)
            if PVE::Storage->can("resolve_format_hint");
        my ($default, $formats) = PVE::Storage::storage_default_format($storages, $storage);
        return (grep { $_ eq $wanted } @$formats) ? $wanted : $default;
    }

    # A cloud-init drive has no device in the backup, because each start writes it.
    sub allocate {
        my ($saved, $sizes, $key, $storage) = @_;
        my ($line) = $saved =~ /^\Q$key\E: *(\S.*)/m or die "$backup has no $key\n";
        my ($device, $format) = $saved =~ /^#qmdump#map:\Q$key\E:([^:\s]+):[^:\s]*:(\w*):/m;
        $format = supported_format($storage, $format || "raw");
        my ($name, $bytes) = (undef, $device && $sizes->{$device});
        if (!$device && $line =~ /vm-\d+-cloudinit/) {
            my $has_files = PVE::Storage::storage_config($storages, $storage)->{path};
            ($name, $bytes) = ("vm-$vmid-cloudinit" . ($has_files ? ".$format" : ""), 4 << 20);
        }
        die "$backup has no data of $key\n" if !$bytes;
        my $volume = PVE::Storage::vdisk_alloc($storages, $storage, $vmid, $format, $name, ($bytes + 1023) >> 10);
        PVE::Storage::activate_volumes($storages, [$volume]);
        return {
            key => $key, device => $device, format => $format, volume => $volume,
            path => scalar(PVE::Storage::path($storages, $volume)),
            is_zeroed => scalar(PVE::Storage::volume_has_feature($storages, "sparseinit", $volume)),
            options => [grep { /=/ && !/^(file|volume|format)=/ } split /,/, $line],
        };
    }

    sub write_from_server {
        my @access = ("--repository", PVE::PBSClient::get_repository($source));
        my $key_file = PVE::Storage::PBSPlugin::pbs_encryption_key_file_name($source, $source_id);
        push @access, "--keyfile", $key_file if -e $key_file;
        push @access, "--ns", $source->{namespace} if defined $source->{namespace};
        $ENV{PBS_PASSWORD} = PVE::Storage::PBSPlugin::pbs_get_password($source, $source_id);
        $ENV{PBS_FINGERPRINT} = $source->{fingerprint} if defined $source->{fingerprint};
        for my $disk (@_) {
            run_writer(undef, "pbs-restore", @access, $snapshot, "$disk->{device}.img.fidx", $disk->{path},
                "--verbose", "--format", $disk->{format}, $disk->{is_zeroed} ? "--skip-zero" : ());
        }
    }

    sub write_from_file {
        my ($sizes, @disks) = @_;
        my %lines = map { ($_, "skip=$_") } keys %$sizes;
        for my $disk (@disks) {
            my $writes_zeros = $disk->{is_zeroed} ? 0 : 1;
            $lines{ $disk->{device} } = "format=$disk->{format}:$writes_zeros:$disk->{device}=$disk->{path}";
        }
        PVE::Tools::file_set_contents("$scratch/map", join "\n", sort(values %lines), "done\n");
        open my $archive, "-|", unpack_command() or die "cannot read $backup: $!\n";
        run_writer($archive, "vma", "extract", "-v", "-r", "$scratch/map", "-", "$scratch/files");
        close $archive or die "$backup cannot be read to its end\n";
    }

    sub restore {
        my ($saved, %sizes) = (scalar(PVE::Storage::extract_vzdump_config($storages, $backup)), read_sizes());
        my @lines = ("#provd-restore", "lock: create");
        if (my ($generation) = $saved =~ /^vmgenid: *(\S+)/m) {
            push @lines, "vmgenid: " . ($generation && PVE::QemuServer::generate_uuid());
        }
        PVE::ReplicationState::delete_guest_states($vmid);
        my @drives = map { allocate($saved, \%sizes, split /=/) } @pairs;
        my @disks = grep { $_->{device} } @drives;
        $source->{type} eq "pbs" ? write_from_server(@disks) : write_from_file(\%sizes, @disks);
        eval { PVE::Storage::deactivate_volumes($storages, [map { $_->{volume} } @drives]); 1 } or warn $@;
        if ($saved =~ /^template: *1/m) {
            push @lines, "template: 1";
            $_->{volume} = PVE::Storage::vdisk_create_base($storages, $_->{volume})
                for grep { PVE::Storage::volume_has_feature($storages, "template", $_->{volume}) } @disks;
        }
        push @lines, map { join ",", "$_->{key}: $_->{volume}", @{ $_->{options} } } @drives;
        PVE::Tools::file_set_contents(PVE::QemuConfig->config_file($vmid), join "\n", @lines, "");
    }

    PVE::QemuConfig->create_and_lock_config($vmid, 0);
    PVE::QemuConfig->lock_config($vmid, \&restore);
' -- "$@"

# Prints a line for each backup file whose volume ID is an argument: the time in its header or 0, its
# modification time, and the volume ID. Times are seconds since 1970.
use strict;
use warnings;

my %DECOMPRESSORS = (zst => 'zstd', gz => 'gzip', tgz => 'gzip', lzo => 'lzop', bz2 => 'bzip2');
my $ROOT = $ENV{PROVD_ROOT} // '';
my $definitions = do { local (@ARGV, $/) = "$ROOT/etc/pve/storage.cfg"; <> } // '';

sub first_block {
    my ($path) = @_;
    my $program = $DECOMPRESSORS{ $path =~ s/.*\.//sr };
    my $file;
    ($program ? open($file, '-|', $program, '-dcf', '--', $path) : open($file, '<', $path)) or return '';
    binmode $file;
    read($file, my $block, 512);
    close $file;
    return $block // '';
}

sub time_in {
    my ($block) = @_;
    return 0 if length $block < 512;
    # A VM's archive: pve-qemu, struct VmaHeader.
    return unpack('x24 Q>', $block) if $block =~ /\AVMA\0/;
    # A container's archive begins with its configuration, which vzdump writes just before it.
    my ($name, $octal) = unpack('Z100 x36 A12', $block);
    return $name =~ m{etc/vzdump/.*pct\.conf\z} && $octal =~ /\A[0-7]+\z/ ? oct $octal : 0;
}

# Loading the storage library takes a second, so it is only asked if the file is not in the usual place.
sub path_of {
    my ($volume) = @_;
    my ($storage, $name) = $volume =~ m{\A([^:]+):backup/(.*)}s;
    my ($options) = $definitions =~ /^\w+:[ \t]*\Q$storage\E[ \t]*\n((?:[ \t#].*\n?)*)/m;
    if (my ($path) = ($options // '') =~ /^[ \t]+path[ \t]+(.*\S)/m) {
        my ($directory) = $options =~ /^[ \t]+content-dirs[ \t].*?\bbackup=([^,\s]+)/m;
        my $file = join '/', $ROOT . $path, $directory // 'dump', $name;
        return $file if -e $file;
    }
    require PVE::Storage;
    return scalar PVE::Storage::path(scalar PVE::Storage::config(), $volume);
}

$| = 1;
for my $volume (@ARGV) {
    my $path = path_of($volume);
    my $modified = (stat $path)[9] // next;
    print time_in(first_block($path)), "\t$modified\t$volume\n";
}

# Runs a program of a simulated machine on the program server, or in a new Python if that has ended.
# Perl without modules starts five times as fast as Python.
# Arguments: Python, the address of the server, the machine's root directory, the program and its arguments.

my ($python, $address, @call) = @ARGV;
my ($AF_UNIX, $SOCK_SEQPACKET) = (1, 5);

socket(my $server, $AF_UNIX, $SOCK_SEQPACKET, 0) or die "socket: $!\n";
if (!connect($server, pack('S', $AF_UNIX) . "\0$address")) {
    my $project = $0 =~ s{/deploy/lab/cluster/[^/]*$}{}r;
    exec($python, '-I', '-c', <<'PYTHON', $project, @call) or die "$python: $!\n";
import pathlib, sys
sys.path.insert(0, sys.argv[1])
from deploy.lab.cluster.programs import main
sys.exit(main(pathlib.Path(sys.argv[2]), *sys.argv[3:]))
PYTHON
}

$| = 1;
syswrite($server, join("\0", @call));
# The first byte of a packet says what follows: 0 is the exit status, 1 is stdout, and 2 is stderr.
while (sysread($server, my $packet, 1 << 16)) {
    my ($kind, $content) = unpack('Ca*', $packet);
    exit ord $content if $kind == 0;
    print { $kind == 1 ? STDOUT : STDERR } $content;
}
exit 1;

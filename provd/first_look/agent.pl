# Runs commands and reads the API on this node for a first look, until its input ends. It writes no file.
#
# A request is a line "PEER ID VERB TEXT", and a reply is a line "@provd ID STATUS OUTPUT ERRORS". Texts are
# hexadecimal. The argument is the ID under which this program reports that it is ready.
#   run    runs a shell command
#   get    reads an API path of this node
#   peer   runs a command that starts this program on another node
#   stop   ends the command with this ID
# A PEER other than - is the ID of a `peer` request, and the line is passed on to that node.
use strict;
use warnings;
use POSIX ();

my $MOST_BYTES = 16 << 20;
my $node = (POSIX::uname())[1] =~ s/\..*//r;
if (open(my $file, '<', ($ENV{PROVD_ROOT} // '') . '/etc/hostname')) { ($node) = <$file> =~ /^([^.\s]+)/ }
my (%jobs, %sessions);

# Loading the API takes seconds, so it is done once. Its modules are no stable interface: pvesh can take over.
my $has_api = eval { require JSON; require PVE::API2; require PVE::RPCEnvironment; 1 };

$SIG{$_} = sub { exit 1 } for qw(HUP INT TERM PIPE);
my $owner = $$;
END { local $?; stop(keys %sessions) if $$ == $owner }

# Kills all processes of these sessions. `timeout` leaves the process group, but not the session.
sub stop {
    my %wanted = map { $_ => 1 } @_;
    kill 'KILL', grep { $sessions{$_} } @_;
    for my $stat (glob '/proc/[0-9]*/stat') {
        open(my $file, '<', $stat) or next;
        my ($pid, $session) = (<$file> // '') =~ /^(\d+) .*\) \S+ \d+ \d+ (\d+)/ or next;
        kill 'KILL', $pid if $wanted{$session};
    }
}

sub write_all {
    my ($handle, $text) = @_;
    while (length $text) { substr($text, 0, syswrite($handle, $text) // return) = '' }
}

sub reply {
    my ($id, $status, @texts) = @_;
    write_all(\*STDOUT, join(' ', '@provd', $id, $status, map { unpack 'H*', $_ } @texts) . "\n");
}

# A line of a guest's configuration can have passwords: for cloud-init, in its environment, command and notes,
# and in options for QEMU and LXC. Of those options, the forecast only needs the paths and `create`.
sub without_secrets {
    my ($line) = @_;
    return '#' if $line =~ /^#(?!qmdump#)/;
    my ($key, $value) = $line =~ /^([\w.-]+ *[:=])(.*)/s or return $line;
    return "$key hidden" if $key =~ /^(cipassword|description|env|entrypoint|lxc\.(environment[\w.]*|init\.cmd))\W/;
    $value =~ s/^(\s*\S+)\s.*/$1/ if $key =~ /^lxc\.hook/;
    my $needed = qr{\b(?:create=|(?:file|filename|evdev|path)=/)[^,\s]*};
    $value =~ s{($needed)|=(?:'[^']*'|\\?"[^"]*"|[^,\s])*}{$1 // '=hidden'}ge if $key =~ /^(args\W|lxc\.)/;
    $value =~ s{://[^/\s]*\@}{://hidden\@}g;
    return "$key$value";
}

# A line of output has a configuration as a JSON string if it is from a backup, and else with tabs.
sub hide_secrets {
    my ($line) = @_;
    if (my ($head, $lines) = $line =~ /^((?:\S+extractconfig\S* )?")(.*)"$/) {
        return $head . join('\n', map { without_secrets($_) } split /(?<!\\)(?:\\\\)*\K\\n/, $lines, -1) . '"';
    }
    my ($head, $lines) = $line =~ /^(\S+\.conf\S* \d+ \d+ )(.*)/ or return $line;
    return $head . join("\t", map { without_secrets($_) } split /\t(?=[\w.-]+ *[:=]|\[|\t|$)/, $lines, -1);
}

sub get {
    my ($path) = @_;
    my ($route, $query) = split /\?/, $path, 2;
    my %parameters = map { split /=/, $_, 2 } split /&/, $query // '';
    # A handler does not forward a request. It would answer with the data of this node.
    die "$route is not a path of $node\n" if $route =~ m{^/nodes/([^/]+)} && lc $1 ne lc $node;
    if (!$has_api) {
        exec 'pvesh', 'get', $route, (map { ("--$_", $parameters{$_}) } keys %parameters), '--output-format', 'json';
        die "cannot run pvesh: $!\n";
    }
    PVE::RPCEnvironment->setup_default_cli_env();
    my ($class, $method) = PVE::API2->find_handler('GET', $route, \%parameters);
    die "No 'get' handler defined for '$route'\n" if !$class || !$method;
    my %options = map { $_ => 1 } qw(ascii allow_nonref allow_blessed convert_blessed);
    write_all(\*STDOUT, JSON::to_json(scalar $class->handle($method, \%parameters), \%options));
}

sub start {
    my ($id, $verb, $text) = @_;
    pipe(my $input, my $to_input) && pipe(my $from_output, my $output) && pipe(my $from_errors, my $errors)
        or return reply($id, 255, '', "cannot start a process: $!");
    my $pid = fork // return reply($id, 255, '', "cannot start a process: $!");
    if (!$pid) {
        $SIG{$_} = 'DEFAULT' for qw(HUP INT TERM PIPE);
        POSIX::setsid();
        open(STDIN, '<&', $input) && open(STDOUT, '>&', $output) && open(STDERR, '>&', $errors) or POSIX::_exit(255);
        close $_ for $to_input, grep { defined } map { $_->{input} } values %jobs;
        $verb eq 'get' ? eval { get($text); POSIX::_exit(0) } : exec 'sh', '-c', $text;
        write_all(\*STDERR, "$@");
        POSIX::_exit(255);
    }
    $sessions{$pid} = 1;
    $jobs{$id} = { pid => $pid, pipes => [$from_output, $from_errors], texts => ['', ''] };
    $jobs{$id}{input} = $to_input if $verb eq 'peer';
}

sub handle {
    my ($peer, $id, $verb, $text) = split ' ', $_[0];
    if ($peer ne '-') {
        local $SIG{PIPE} = 'IGNORE';
        write_all($jobs{$peer}{input}, "- $id $verb " . ($text // '') . "\n") if $jobs{$peer};
    } elsif ($verb eq 'stop') {
        stop($jobs{$id}{pid}) if $jobs{$id};
    } else {
        start($id, $verb, pack 'H*', $text);
    }
}

# Reads from the output (0) or the error output (1) of a job, and replies when both have ended.
sub collect {
    my ($id, $which) = @_;
    my ($job, $text) = ($jobs{$id}, \$jobs{$id}{texts}[$which]);
    $job->{pipes}[$which] = undef if !sysread($job->{pipes}[$which], $$text, 1 << 16, length $$text);
    if ($job->{input} && !$which) {
        write_all(\*STDOUT, substr($$text, 0, rindex($$text, "\n") + 1, ''));
    } elsif (length $$text > $MOST_BYTES) {
        stop($job->{pid});
    }
    return if grep { defined } @{ $job->{pipes} };
    stop($job->{pid}) if $job->{input};
    waitpid $job->{pid}, 0;
    my $status = $? & 127 ? 128 + ($? & 127) : $? >> 8;
    delete $sessions{ $job->{pid} };
    delete $jobs{$id};
    reply($id, $status, map { s/(.+)/hide_secrets("$1")/ger } @{ $job->{texts} });
}

reply($ARGV[0], 0, $node, '');
my $requests = '';
while (1) {
    my @pipes = map { my $id = $_; map { [$id, $_] } grep { $jobs{$id}{pipes}[$_] } 0, 1 } keys %jobs;
    my @numbers = map { fileno $jobs{ $_->[0] }{pipes}[ $_->[1] ] } @pipes;
    my $ready = '';
    vec($ready, $_, 1) = 1 for 0, @numbers;
    next if select($ready, undef, undef, undef) < 1;
    collect(@{ $pipes[$_] }) for grep { vec $ready, $numbers[$_], 1 } 0 .. $#pipes;
    next if !vec $ready, 0, 1;
    sysread(STDIN, $requests, 1 << 16, length $requests) or last;
    handle($1) while $requests =~ s/^(.*)\n//;
}

# The other nodes end their own commands when their input ends.
my @peers = grep { $_->{input} } values %jobs;
close $_->{input} for @peers;
alarm 3;
$SIG{ALRM} = sub { exit 0 };
stop(map { $_->{pid} } grep { !$_->{input} } values %jobs);
waitpid $_->{pid}, 0 for @peers;

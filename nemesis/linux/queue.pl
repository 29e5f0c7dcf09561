# Opens an NFQUEUE, which Node cannot do, and becomes the program that gives the verdicts.
# perl queue.pl QUEUE COMMAND...
# The command gets two descriptors as its last arguments: the netlink socket, to write verdicts to, and a stream of the
# messages that arrive on that socket. A child process feeds the stream, because Node cannot poll a netlink socket.
# Uses no module, not even strict, so that it runs with perl-base alone.
my ($queue, @command) = @ARGV;
my ($kernel, $stream, $program);
$^F = 1 << 20; # Descriptors up to this number survive exec.
socket($kernel, 16, 3, 12) && bind($kernel, pack 'SSLL', 16, 0, 0, 0) or die "no netlink socket: $!\n";
setsockopt($kernel, 1, $_, 32 << 20) for 8, 33; # SO_RCVBUF, SO_RCVBUFFORCE
setsockopt($kernel, 1, 29, 1);                  # SO_TIMESTAMP, so that the kernel notes when each packet arrives
setsockopt($kernel, 270, 5, 1);                 # NETLINK_NO_ENOBUFS

sub attribute {
  my ($type, $data) = @_;
  return pack('SSa*', 4 + length $data, $type, $data) . "\0" x (-length($data) & 3);
}

# One message binds the queue for IPv4, copies 28 bytes of each packet, and sets the queue's length.
my $config = attribute(1, pack 'CCn', 1, 0, 2) . attribute(2, pack 'NC', 28, 2) . attribute(3, pack 'N', 65536);
syswrite $kernel, pack('LSSLLCCn', 20 + length $config, 3 << 8 | 2, 5, 0, 0, 0, 0, $queue) . $config or die "netlink: $!\n";
my ($messages, $reply) = ('', '');
do {
  $messages .= $reply . "\0" x (-length($reply) & 3); # A packet may precede the acknowledgement.
  sysread $kernel, $reply, 4096 or die "netlink: $!\n";
} until unpack('x4 S', $reply) == 2;
$! = -unpack 'x16 l', $reply;
die "the kernel gives no queue: $!\n" if $! != 0;

# A network does not wait for the members' CPU. Without the privilege, the priority stays as it is.
setpriority 0, 0, -10;
# Most kernels first divide the CPU among sessions, so a session of this process's own needs the priority too.
if (open my $stat, '<', '/proc/self/stat') {
  my ($pid, $session) = (split ' ', <$stat>)[0, 5];
  if ($pid == $session && open my $group, '>', '/proc/self/autogroup') { syswrite $group, -10 }
}

socketpair $stream, $program, 1, 1, 0 or die "no socket pair: $!\n";
if (fork // die "cannot fork: $!\n") {
  close $program;
  exec { $command[0] } @command, fileno $kernel, fileno $stream;
  die "cannot start $command[0]: $!\n";
}
close $_ for $stream, STDIN, STDOUT;

# Messages wait here while the program is busy, since the socket's buffer is small without root.
fcntl $_, 4, 2048 for $kernel, $program; # F_SETFL, O_NONBLOCK
my ($TIMEOUT_S, $GATHER_S) = (60, 0.0003);
my ($both, $output) = ('', '');
vec($both, fileno $_, 1) = 1 for $kernel, $program;
vec($output, fileno $program, 1) = 1;
while (1) {
  my ($ready, $left) = select my $readable = $both, my $writable = length $messages ? $output : '', undef, $TIMEOUT_S;
  next if $ready < 1;
  exit if vec $readable, fileno $program, 1;
  my $count = 0;
  while ($count < 512 && sysread $kernel, $messages, 512, my $start = length $messages) {
    # The kernel does not pad a message that ends with a short packet, such as a last fragment of one byte.
    $messages .= "\0" x (($start - length $messages) & 3);
    $count++;
  }
  substr $messages, 0, syswrite($program, $messages), '';
  # Waking up costs more than a packet does, so the next packets of a burst are left to gather.
  select undef, undef, undef, $GATHER_S if $TIMEOUT_S - $left < $GATHER_S && $count < 512;
}

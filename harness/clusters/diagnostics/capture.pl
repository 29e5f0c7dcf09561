# Prints "ready", then each packet of this network namespace as a pcap record in hexadecimal, until stdin closes.
# The last line counts the packets that the kernel dropped. hearsay's image has no Perl modules, so constants are numbers.
my ($AF_PACKET, $SOCK_RAW, $ETH_P_ALL, $ARPHRD_LOOPBACK, $MSG_DONTWAIT) = (17, 3, 3, 772, 0x40);
my ($SOL_SOCKET, $SO_RCVBUF, $SO_RCVBUFFORCE, $SOL_PACKET, $PACKET_STATISTICS, $SIOCGSTAMP) = (1, 8, 33, 263, 6, 0x8906);
socket(my $tap, $AF_PACKET, $SOCK_RAW, unpack('S', pack('n', $ETH_P_ALL))) or die "cannot open a packet socket: $!\n";
setsockopt($tap, $SOL_SOCKET, $SO_RCVBUFFORCE, 1 << 23) or setsockopt($tap, $SOL_SOCKET, $SO_RCVBUF, 1 << 23);
my $time = "\0" x 16;
# The first request turns the timestamps on.
ioctl($tap, $SIOCGSTAMP, $time);
$| = 1;
print "ready\n";
my $watched = '';
vec($watched, $_, 1) = 1 for fileno(STDIN), fileno($tap);
my $is_last;
until ($is_last) {
  select(my $readable = $watched, undef, undef, undef);
  $is_last = vec($readable, fileno(STDIN), 1);
  my $records = '';
  for (1 .. ($is_last ? 10_000 : 100)) {
    my $from = recv($tap, my $packet, 1 << 18, $MSG_DONTWAIT) or last;
    next if unpack('x8 S', $from) == $ARPHRD_LOOPBACK;
    ioctl($tap, $SIOCGSTAMP, $time);
    $records .= pack('V4', unpack('l!2', $time), (length $packet) x 2) . $packet;
  }
  print unpack('H*', $records), "\n" if length $records;
}
print 'dropped ', (unpack('I2', getsockopt($tap, $SOL_PACKET, $PACKET_STATISTICS)))[1], "\n";

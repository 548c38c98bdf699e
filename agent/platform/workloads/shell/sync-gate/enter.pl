# `ARCHITECTURE SERVICE COMMAND...`: runs the command of a service without containers under the filter. Its standard
# output is a connection to the listener.
my ($service, @command) = @ARGV;
my ($EBUSY, $EINVAL) = (16, 22);

delete $ENV{PERL_BADLANG};
my $filter = install_filter();
if ($filter >= 0) {
  send_descriptor(\*STDOUT, qq({"metadata":"$service "}), $filter) or die "the sync gate: $!\n";
} elsif ($! != $EBUSY && $! != $EINVAL) {
  # start.pl has met these two as well, and has reported a gap.
  die "the sync gate: $!\n";
}
open(STDOUT, '>&', \*STDERR) or die "standard output: $!\n";
exec { $command[0] } @command or die "$command[0]: $!\n";

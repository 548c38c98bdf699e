# `LIVE VOLUME...` withdraws the registrations in volumes that are about to be restored in place. Their containers have
# stopped, so a registration remains only if its container has not stored its journals, as after a power cut. Those
# journals would damage the restored file.
use Fcntl qw(LOCK_EX);

my ($live, @volumes) = @ARGV;

for my $registration (registrations_in($live)) {
  next unless grep { $registration->{volume} eq "$live/$_" } @volumes;
  my $registry = $registration->{path} =~ s{/[^/]*$}{}r;
  open(my $lock, '<', $registry) or next;
  flock($lock, LOCK_EX) or die "flock: $!\n";
  # `has_same_mounts` of stored-files.sh then fails, as it does for the volumes of another epoch.
  my $note = $registration->{layer} =~ s{/[^/]*$}{/robonet.mounts}r;
  open(my $file, '>', $note) or die "cannot write $note: $!\n";
  print($file "restored\n") && close($file) && system('sync', $note) == 0 or die "cannot write $note: $!\n";
  unlink($registration->{path}) && system('sync', $registry) == 0 or die "cannot withdraw a registration: $!\n";
}

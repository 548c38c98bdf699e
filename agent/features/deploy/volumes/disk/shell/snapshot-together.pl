# Takes read-only snapshots at the same moment, so that they share a btrfs commit. It uses only perl-base.
# Each snapshot waits for a commit, and one that starts a few milliseconds late causes a commit of its own.
#
# The arguments are `COPY LIVE ID` for each snapshot. It prints each copy that has got its snapshot, and reports the
# others on descriptor 3, as snapshot.sh does.

# From linux/btrfs.h.
my ($BTRFS_IOC_SNAP_CREATE_V2, $BTRFS_SUBVOL_RDONLY) = (0x50009417, 0x2);
my $BTRFS_IOCTL_VOL_ARGS_V2 = 'q x8 Q x32 Z4040';

open(my $reports, '>&=', 3) or die "$!\n";
# A read of this pipe ends when every process has closed its writing end.
pipe(my $all_ready, my $preparing) or die "$!\n";

sub take {
  my ($copy, $live, $id) = @_;
  open(my $source, '<', "$copy/$live") or return;
  open(my $snapshots, '<', "$copy/snapshots") or return;
  my $request = pack($BTRFS_IOCTL_VOL_ARGS_V2, fileno $source, $BTRFS_SUBVOL_RDONLY, $id);
  close $preparing;
  sysread($all_ready, my $nothing, 1);
  return ioctl($snapshots, $BTRFS_IOC_SNAP_CREATE_V2, $request);
}

while (my ($copy, $live, $id) = splice(@ARGV, 0, 3)) {
  my $child = fork;
  next if $child;
  if (defined $child && take($copy, $live, $id)) {
    syswrite(STDOUT, "$copy\n");
  } else {
    syswrite($reports, "$copy no snapshot was taken: $!\0");
  }
  exit if defined $child;
}
close $preparing;
1 while wait > 0;

# Tells whether subvolumes have changed, without the sync that btrfs-progs need for that. It uses only perl-base.
# btrfs notes the transaction of each change to an inode, except for buffered writes, which fanotify reports.
#
# A request is a line of paths. The response has `TRANSACTION:WRITES:JOURNALS` for each, or `?`. JOURNALS counts the
# mounted files whose journals have changed since they were copied into the subvolume.

my ($pool, $folder, $fanotify_init) = @ARGV;
my $fanotify_mark = $fanotify_init + 1;

# From linux/fanotify.h and linux/btrfs.h.
my ($FAN_NONBLOCK, $FAN_REPORT_FID, $FAN_MARK_ADD, $FAN_MARK_FILESYSTEM) = (0x2, 0x200, 0x1, 0x100);
my ($FAN_MODIFY, $AT_FDCWD) = (0x2, -100);
my ($BTRFS_IOC_SYNC, $BTRFS_IOC_GET_SUBVOL_INFO) = (0x9408, 0x81f8943c);
# Of the subvolume's ID in an event's file handle, and of `ctransid` in btrfs_ioctl_get_subvol_info_args.
my ($SUBVOLUME_OFFSET, $TRANSACTION_OFFSET) = (52, 344);

my %writes;

sub identify { return join(':', (stat $_[0])[0, 1]); }

# fanotify watches a whole file system only through its top subvolume. On a btrfs disk, the pool's folder is in that.
# Fails before Linux 5.1, and if the owner has mounted another subvolume as the disk.
sub watch_pool {
  my $top = identify("$folder/pool") eq identify($pool) ? $folder : $pool;
  my $descriptor = syscall($fanotify_init + 0, $FAN_NONBLOCK | $FAN_REPORT_FID, 0);
  return if $descriptor < 0;
  return if syscall($fanotify_mark, $descriptor, $FAN_MARK_ADD | $FAN_MARK_FILESYSTEM, $FAN_MODIFY, $AT_FDCWD, $top) < 0;
  open(my $events, '<&=', $descriptor) or return;
  return $events;
}

# Returns false if the queue has overflowed.
sub count_writes {
  my ($events) = @_;
  my $is_complete = 1;
  while (sysread($events, my $buffer, 65536)) {
    while (length $buffer) {
      my $event = substr($buffer, 0, unpack('L', $buffer), '');
      if (length $event >= $SUBVOLUME_OFFSET + 8) {
        $writes{ unpack("x$SUBVOLUME_OFFSET Q", $event) } += 1;
      } else {
        $is_complete = 0;
      }
    }
  }
  return $is_complete;
}

sub sync_pool {
  open(my $handle, '<', $pool) or die "$pool: $!\n";
  ioctl($handle, $BTRFS_IOC_SYNC, 0) or die "$pool: $!\n";
}

sub describe {
  my ($path) = @_;
  my $info = "\0" x 504;
  open(my $handle, '<', $path) or return '?';
  ioctl($handle, $BTRFS_IOC_GET_SUBVOL_INFO, $info) or return '?';
  my ($subvolume, $transaction) = unpack("Q \@$TRANSACTION_OFFSET Q", $info);
  my $journals = grep { has_outdated_copies($_) } registrations_in($path);
  return join(':', $transaction, $writes{$subvolume} // 0, $journals);
}

$| = 1;
my $events = watch_pool();
sync_pool();
while (my $request = <STDIN>) {
  # Changes nothing, but waits like a write while the file system is frozen.
  rmdir("$pool/.absent");
  sync_pool() unless $events && count_writes($events);
  print join(' ', map { describe($_) } split(' ', $request)), "\n";
}

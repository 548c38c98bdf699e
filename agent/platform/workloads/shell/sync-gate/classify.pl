# Tells what a reported call means for the volumes. Whatever cannot be read counts as concerning them.

sub read_memory {
  my ($pid, $address, $length) = @_;
  my $UNTAGGED = (1 << 56) - 1;
  open(my $memory, '<:unix', "/proc/$pid/mem") or return '';
  sysseek($memory, $address & $UNTAGGED, 0) or return '';
  sysread($memory, my $bytes, $length) or return '';
  return $bytes;
}

# Reads only /proc, because `stat` would hang with a network file system. `mounts` caches the result by mount ID.
sub may_be_in_volume {
  my ($pid, $descriptor, $mounts) = @_;
  $descriptor &= 0xffffffff;
  my ($id) = read_file("/proc/$pid/fdinfo/$descriptor") =~ /^mnt_id:\s*(\d+)/m or return 1;
  return $mounts->{$id} if exists $mounts->{$id};
  my $is_pipe_or_socket = (readlink("/proc/$pid/fd/$descriptor") // '/') !~ m{^/};
  return $mounts->{$id} = 0 if $is_pipe_or_socket;
  my ($type, $options) = read_file("/proc/$pid/mountinfo") =~ /^$id .*? - (\S+) (.*)/m or return 1;
  my $is_own_overlay = $type eq 'overlay' && $options !~ m{upperdir=/var/lib/containers/};
  return $mounts->{$id} = $type eq 'btrfs' || $is_own_overlay;
}

# A path may lead into a volume through any link. Serial ports and GPIO, which are often opened so, never do.
sub classify_open {
  my ($pid, $path_address, $flags) = @_;
  return 'other' unless $flags & $O_DSYNC && $flags & $O_ACCMODE;
  my $path = read_memory($pid, $path_address, 256) =~ s/\0.*//sr;
  my $is_device = $path =~ m{^/(?:dev|sys)/} && $path !~ m{^/dev/fd/|\.\.};
  return $is_device ? 'other' : 'synchronous-writes';
}

sub classify_submission {
  my ($pid, $architecture, $count, $list_address, $mounts) = @_;
  my ($IOCB_CMD_FSYNC, $IOCB_CMD_FDSYNC, $COUNT_MAX) = (2, 3, 65536);
  my ($size, $format) = $architecture == $X86 || $architecture == $ARM ? (4, 'L*') : (8, 'Q*');
  return 'other' if $count == 0;
  my $list = $count > $COUNT_MAX ? '' : read_memory($pid, $list_address, $count * $size);
  return 'synchronous-writes' if length $list < $count * $size;
  my $kind = 'other';
  for my $address (unpack($format, $list)) {
    my $request = read_memory($pid, $address, 24);
    return 'synchronous-writes' if length $request < 24;
    my ($flags, $operation, $descriptor) = unpack('x12 L S x2 L', $request);
    my $is_sync = $operation == $IOCB_CMD_FSYNC || $operation == $IOCB_CMD_FDSYNC;
    next unless ($is_sync || $flags & $RWF_ANY_SYNC) && may_be_in_volume($pid, $descriptor, $mounts);
    return 'synchronous-writes' unless $is_sync;
    $kind = 'sync';
  }
  return $kind;
}

# Returns `attribute` for a file that gets `chattr +S` or `+D`. A loop device syncs its file inside the kernel.
sub classify_request {
  my ($pid, $descriptor, $request, $argument, $mounts) = @_;
  my ($FS_SYNC_FL, $FS_DIRSYNC_FL, $FS_XFLAG_SYNC) = (0x8, 0x10000, 0x20);
  $request &= $REQUEST_MASK;
  my $word = $request == $LOOP_SET_FD ? $argument : unpack('L', read_memory($pid, $argument, 4)) // 0xffffffff;
  my $is_loop = $request == $LOOP_SET_FD || $request == $LOOP_CONFIGURE;
  return 'other' unless may_be_in_volume($pid, $is_loop ? $word : $descriptor, $mounts);
  return 'synchronous-writes' if $is_loop;
  return 'sync' if $request == $BTRFS_IOC_SYNC;
  return $word & ($request == $FS_IOC_SETFLAGS ? $FS_SYNC_FL | $FS_DIRSYNC_FL : $FS_XFLAG_SYNC) ? 'attribute' : 'other';
}

my %NAMES;
for my $name (keys %CALLS) {
  for my $index (0 .. $#ARCHITECTURES) {
    my $number = $CALLS{$name}{numbers}[$index] // next;
    $NAMES{"$ARCHITECTURES[$index] $number"} = $name;
  }
}

sub name_of {
  my ($number, $architecture) = unpack('x16 L L', $_[0]);
  return $NAMES{"$architecture $number"} // '';
}

# Whether the call can be nothing but a sync, unlike `io_submit`, which can also make a gap.
sub is_sync_call { return name_of($_[0]) =~ /sync/ }

sub is_file_sync { return name_of($_[0]) =~ /^f(?:data)?sync$/ }

# Takes a struct seccomp_notif. Returns `sync`, `other`, `attribute`, or the cause of a gap (calls.ts).
sub classify {
  my ($notification, $mounts) = @_;
  my ($pid, $number, $architecture, @words) = unpack('x8 L x4 L L x8 Q6', $notification);
  my $name = $NAMES{"$architecture $number"} // return 'unsupported';
  if ($name eq 'fsync' || $name eq 'fdatasync' || $name eq 'syncfs') {
    return may_be_in_volume($pid, $words[0], $mounts) ? 'sync' : 'other';
  }
  return 'sync' if $name eq 'sync' || $name eq 'msync';
  return classify_open($pid, $words[0], $words[1]) if $name eq 'open';
  return classify_open($pid, $words[1], $words[2]) if $name eq 'openat';
  return classify_open($pid, 0, $words[2]) if $name eq 'open_by_handle_at';
  return classify_open($pid, $words[1], unpack('Q', read_memory($pid, $words[2], 8)) // ~0) if $name eq 'openat2';
  return classify_submission($pid, $architecture, $words[1], $words[2], $mounts) if $name eq 'io_submit';
  return classify_request($pid, @words[0 .. 2], $mounts) if $name eq 'ioctl';
  return 'io-uring' if $name eq 'io_uring_setup';
  return may_be_in_volume($pid, $words[0], $mounts) ? 'synchronous-writes' : 'other';
}

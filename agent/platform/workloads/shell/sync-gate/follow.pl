# SQLite syncs four times for a commit with a rollback journal. A copy from any of those syncs would have the journal, and
# roll the commit back, so they need not wait. By default the commit ends when the journal is deleted, which SQLite does
# not sync, and a filter can hold a call only before it takes effect. So the listener traces the thread from its sync of
# the database, and stops it after the deletion.
my ($PTRACE_DETACH, $PTRACE_SYSCALL, $PTRACE_SEIZE, $PTRACE_INTERRUPT, $PTRACE_LISTEN) = (17, 24, 0x4206, 0x4207, 0x4208);
my ($PTRACE_GET_SYSCALL_INFO, $PTRACE_O_TRACESYSGOOD, $PTRACE_EVENT_STOP) = (0x420e, 0x1, 128);
my ($SIGTRAP, $SIGCHLD) = (5, 17);
# SQLite only closes the journal first. The rest is room for a signal's handler.
my $STEPS_MAX = 8;

# `unlink` and `unlinkat`.
my %DELETES = map { $_ => 1 }
  ("$X86_64 87", "$X86_64 263", "$X86 10", "$X86 301", "$ARM64 35", "$ARM 10", "$ARM 328");

# The traced threads, by ID.
my %followed;

sub trace { return syscall($SYS{ptrace}, $_[0], $_[1] + 0, 0, $_[2] // 0) == 0 }

# Returns a file that becomes readable when a traced thread stops or ends.
sub watch_threads {
  my ($SIG_BLOCK, $SFD_NONBLOCK, $mask) = (0, 0x800, pack('Q', 1 << ($SIGCHLD - 1)));
  syscall($SYS{rt_sigprocmask}, $SIG_BLOCK, $mask, 0, length $mask);
  open(my $events, '<&=', syscall($SYS{signalfd4}, -1, $mask, length $mask, $SFD_NONBLOCK)) or die "signalfd: $!\n";
  return $events;
}

# Opens only a regular file, because opening a device or a pipe has effects of its own.
sub read_start {
  my ($path, $length) = @_;
  my ($O_PATH, $O_NONBLOCK, $O_RDONLY) = (0x200000, 0x800, 0);
  sysopen(my $reference, $path, $O_PATH) or return '';
  -f $reference or return '';
  sysopen(my $file, '/proc/self/fd/' . fileno($reference), $O_RDONLY | $O_NONBLOCK) or return '';
  sysread($file, my $bytes, $length) or return '';
  return $bytes;
}

# SQLite writes the magic number only after its first sync. A commit that keeps the file empties it, or zeroes the header.
sub is_open_journal {
  my $header = read_start($_[0], 28);
  return 0 if length $header < 28;
  my ($magic, @sizes) = unpack('H16 x12 N N', $header);
  my $has_sector_and_page_size = 2 == grep { $_ >= 512 && $_ <= 65536 && !($_ & ($_ - 1)) } @sizes;
  return $has_sector_and_page_size && $magic =~ /^(?:0+|d9d505f920a163d7)$/;
}

# Returns what a sync is within a commit of SQLite: `preparing` for the journal and its folder, `database`, or nothing.
sub commit_step {
  my ($filter, $notification) = @_;
  my ($thread, $descriptor) = unpack('x8 L x20 L', $notification);
  my $link = "/proc/$thread/fd/$descriptor";
  my $database = delete $filter->{committing}{$thread};
  my $path = is_file_sync($notification) && readlink($link) or return '';
  if ($path =~ /-journal$/ && is_open_journal($link)) {
    $filter->{committing}{$thread} = $path =~ s/-journal$//r;
    return 'preparing';
  }
  return '' unless defined $database;
  return 'database' if $path eq $database;
  return '' unless $path eq ($database =~ s{/[^/]*$}{}r);
  # With `synchronous=normal`, SQLite does not sync the journal again.
  $filter->{committing}{$thread} = $database;
  return is_open_journal("/proc/$thread/root$database-journal") ? 'preparing' : '';
}

# Returns false where tracing is forbidden, or a debugger is attached.
sub follow {
  my ($service, $notification) = @_;
  my $thread = unpack('x8 L', $notification);
  unless ($followed{$thread}) {
    return 0 unless trace($PTRACE_SEIZE, $thread, $PTRACE_O_TRACESYSGOOD) && trace($PTRACE_INTERRUPT, $thread);
    $followed{$thread} = { thread => $thread, service => $service };
  }
  $followed{$thread}{steps} = 0;
  return 1;
}

sub stop_following {
  my ($commit) = @_;
  trace($PTRACE_DETACH, $commit->{thread}) if !$commit->{has_ended} && delete $followed{ $commit->{thread} };
}

# Returns true, and leaves the thread stopped, if it has just deleted a file.
sub step {
  my ($commit, $signal, $event) = @_;
  my ($thread, $ENTRY, $info) = ($commit->{thread}, 1, "\0" x 88);
  if ($event == $PTRACE_EVENT_STOP) {
    # A process that a signal has stopped must stay so.
    trace($signal == $SIGTRAP ? $PTRACE_SYSCALL : $PTRACE_LISTEN, $thread);
  } elsif ($signal != ($SIGTRAP | 0x80)) {
    trace($PTRACE_SYSCALL, $thread, $signal);
  } elsif ($commit->{is_deleting}) {
    return 1;
  } else {
    syscall($SYS{ptrace}, $PTRACE_GET_SYSCALL_INFO, $thread + 0, length $info, $info);
    my ($stage, $architecture, $number) = unpack('C x3 L x16 Q', $info);
    $commit->{is_deleting} = $stage == $ENTRY && $DELETES{"$architecture $number"};
    my $is_other_work = $stage == $ENTRY && ++$commit->{steps} > $STEPS_MAX;
    if ($is_other_work) { stop_following($commit) } else { trace($PTRACE_SYSCALL, $thread) }
  }
  return 0;
}

# Returns the commits that have just ended. Each thread stays stopped until `stop_following`.
sub advance_threads {
  my ($events) = @_;
  my ($WNOHANG, $WALL, @ended) = (0x1, 0x40000000);
  sysread($events, my $ignored, 4096);
  while ((my $thread = waitpid(-1, $WNOHANG | $WALL)) > 0) {
    my $status = ${^CHILD_ERROR_NATIVE};
    my $commit = $followed{$thread} or next;
    my $is_stopped = ($status & 0xff) == 0x7f;
    if (!$is_stopped) {
      delete($followed{$thread})->{has_ended} = 1;
    } elsif (step($commit, ($status >> 8) & 0xff, $status >> 16)) {
      push @ended, $commit;
    }
  }
  return @ended;
}

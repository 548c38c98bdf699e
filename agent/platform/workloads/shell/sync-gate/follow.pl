# By default SQLite ends a commit by deleting its journal, and does not sync that. A filter can hold a call only before it
# takes effect. So the listener traces a thread that syncs a database after its journal, and stops it after the deletion.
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

# Takes a sync that waits. Where tracing is forbidden, or a debugger is attached, the thread is left alone.
sub follow_if_committing {
  my ($filter, $notification) = @_;
  my ($thread, $descriptor) = unpack('x8 L x20 L', $notification);
  my $path = readlink("/proc/$thread/fd/$descriptor") // return;
  return $filter->{journals}{$1} = 1 if $path =~ /^(.*)-journal$/s;
  return unless delete $filter->{journals}{$path};
  return $followed{$thread}{steps} = 0 if $followed{$thread};
  return unless trace($PTRACE_SEIZE, $thread, $PTRACE_O_TRACESYSGOOD) && trace($PTRACE_INTERRUPT, $thread);
  $followed{$thread} = { thread => $thread, service => $filter->{service}, steps => 0 };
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

# The listener of a node: `listener.pl ARCHITECTURE FOLDER`. It may be killed at any point, and loses no call then.
#
#   filters.sock   takes a filter's descriptor, with the OCI state whose `metadata` is `SERVICE CONTAINER`
#   agent.sock     takes `SERVICE TICKET`, which releases, and sends `SERVICE NEW_SYNCS NEWEST_WAITING_TICKET`
#   calls          the calls that were received and not answered, one in each slot
#   SERVICE/held   exists while the service's syncs must wait
#   SERVICE/exempt exists while the service's next starts get no filter
#   SERVICE/gap CAUSE CONTAINER CONNECTION   exists while a process under that filter may bypass the gate
my ($folder) = @ARGV;

my ($NOTIF_RECV, $NOTIF_SEND, $NOTIF_ID_VALID, $NOTIF_SET_FLAGS) = (0xc0502100, 0xc0182101, 0x40082102, 0x40082104);
my ($POLLIN, $MSG_PEEK, $MSG_DONTWAIT) = (0x1, 0x2, 0x40);
my ($SLOT_BYTES, $SLOTS) = (80, 4096);
my ($IDLE_SECONDS, $EXIT_UNUSED) = (60, 3);
my $UNTIL_OPEN = 9**9**9;
# More syncs than this between two reports exceed every budget, so an open gate counts the rest without examining them.
my $EXAMINED_SYNCS_MAX = 20;
my $COMPANION_SECONDS = 5;

sub uptime { return (split(' ', read_file('/proc/uptime')))[0] }

# By descriptor. A filter stays queued in its connection, and systemd keeps that. Without a copy, its calls would fail.
my (%connections, %filters);
# By service: the calls that wait, and the syncs that the agent has not been told of.
my (%waiting, %new_syncs);
my ($filter_server, $agent_server, $agent, $agent_input);
# What `serve` polls. The list is undefined after a change.
my (@descriptors, $poll_list);
# The kernel takes only a slot that is zeroed, as the free ones are and the used ones are not.
my ($slot_file, $slot_memory, @free_slots, @used_slots);
# It starts at the microseconds since boot, so it exceeds every ticket and connection name of an earlier listener.
my $serial = int(uptime() * 1e6);
my ($used_at, $known_leases, $renewed_alone_since) = (uptime(), read_file("$folder/../fence/leases"));
my $companions_sought_at = 0;
my $script_inode = (stat $0)[1];

socket(my $systemd, $AF_UNIX, $SOCK_DGRAM, 0) or die "socket: $!\n";

# It connects each time, because systemd may have been executed anew.
sub tell_systemd {
  my ($text, $descriptor) = @_;
  connect($systemd, unix_address($ENV{NOTIFY_SOCKET})) or return;
  return defined $descriptor ? send_descriptor($systemd, $text, $descriptor) : send($systemd, $text, $MSG_NOSIGNAL);
}

sub listen_at {
  my ($path) = @_;
  unlink($path);
  socket(my $server, $AF_UNIX, $SOCK_STREAM, 0) or die "socket: $!\n";
  bind($server, unix_address($path)) && listen($server, 1024) or die "$path: $!\n";
  return $server;
}

sub is_held { return -e "$folder/$_[0]/held" }

sub is_pending {
  my ($filter, $id) = @_;
  return ioctl($filter->{handle}, $NOTIF_ID_VALID, $id);
}

# Lets the kernel carry the call out. That fails, harmlessly, if its process has been killed.
sub answer {
  my ($call) = @_;
  my $CONTINUE = 1;
  my $response = pack('a8 x12 L', $call->{id}, $CONTINUE);
  ioctl($call->{filter}{handle}, $NOTIF_SEND, $response);
  push @used_slots, $call->{slot};
}

sub drop_agent {
  undef $agent;
  undef $poll_list;
  undef $renewed_alone_since;
}

# An agent that does not read is dropped, and connects again.
sub report {
  my ($service) = @_;
  return unless $agent;
  my ($newest) = grep { $_ < $UNTIL_OPEN } map { $_->{ticket} } reverse @{ $waiting{$service} // [] };
  my $line = join(' ', $service, delete $new_syncs{$service} // 0, $newest // 0) . "\n";
  drop_agent() if (send($agent, $line, $MSG_DONTWAIT | $MSG_NOSIGNAL) // 0) < length $line;
}

sub release {
  my ($service, $ticket) = @_;
  my $calls = delete $waiting{$service} or return;
  $ticket = $UNTIL_OPEN unless is_held($service);
  for my $call (@$calls) {
    if ($call->{ticket} <= $ticket) { answer($call) } else { push @{ $waiting{$service} }, $call }
  }
}

sub wait_if_held {
  my ($service, $call) = @_;
  return answer($call) unless is_held($service);
  push @{ $waiting{$service} }, $call;
  report($service);
}

# The agent holds first and then looks for gaps, so one of the two sees the other's file.
sub record_gap {
  my ($filter, $cause) = @_;
  return if $filter->{gaps}{$cause}++;
  create_file("$folder/$filter->{service}", "gap $cause $filter->{container} $filter->{name}");
}

sub record_beside {
  my ($filter, @folders) = @_;
  my $layer = @folders && $filter->{layout}{layer} or return;
  record($filter, 'beside', "$layer$_", ++$serial) for @folders;
}

sub may_skip_examination {
  my ($filter, $notification) = @_;
  my $service = $filter->{service};
  return 0 unless ($new_syncs{$service} // 0) > $EXAMINED_SYNCS_MAX && is_sync_call($notification) && !is_held($service);
  return $filter->{layout} && !@{ $filter->{layout}{files} };
}

sub handle_call {
  my ($filter, $slot, $notification) = @_;
  my $service = $filter->{service};
  my $call = { filter => $filter, slot => $slot, id => substr($notification, 0, 8), ticket => $UNTIL_OPEN };
  if (may_skip_examination($filter, $notification)) {
    $new_syncs{$service} += 1;
    return answer($call);
  }
  my $kind = classify($notification, $filter->{mounts});
  my @beside = folders_synced_beside($filter, $notification, $kind);
  return answer($call) if $kind eq 'other' && !@beside;
  if ($kind eq 'sync' && !@beside) {
    return answer($call) if prepares_journal($filter, $notification);
    $new_syncs{$service} += 1;
    $call->{ticket} = ++$serial;
  } elsif (is_pending($filter, $call->{id})) {
    my $volume = $kind eq 'attribute' && volume_of(unpack('x8 L x20 L', $notification));
    record($filter, 'attribute', $volume, ++$serial) if $volume;
    record_beside($filter, @beside);
    record_gap($filter, $kind eq 'io-uring' || $kind eq 'unsupported' ? $kind : 'synchronous-writes');
  } else {
    return answer($call);
  }
  wait_if_held($service, $call);
}

sub read_slot { return unpack("P$SLOT_BYTES", pack('Q', $slot_memory + $_[0] * $SLOT_BYTES)) }

sub clear_used_slots {
  for my $slot (splice(@used_slots)) {
    sysseek($slot_file, $slot * $SLOT_BYTES, 0);
    syswrite($slot_file, "\0" x $SLOT_BYTES);
    push @free_slots, $slot;
  }
}

# The kernel gives out each call once. It writes it straight into the mapped file, where the next listener finds it.
# Returns the filter and the slot, or nothing.
sub receive_call {
  my ($descriptor) = @_;
  my $slot = pop @free_slots // return;
  return [$filters{$descriptor}, $slot] if syscall($SYS{ioctl}, $descriptor + 0, $NOTIF_RECV, $slot_memory + $slot * $SLOT_BYTES) >= 0;
  push @used_slots, $slot;
  return;
}

sub map_slots {
  my ($READ_WRITE, $MAP_SHARED, $path) = (0x3, 0x1, "$folder/calls");
  create_file($folder, 'calls') unless -e $path;
  open($slot_file, '+<:unix', $path) or die "$path: $!\n";
  my $bytes = $SLOTS * $SLOT_BYTES;
  -s $slot_file == $bytes or (syswrite($slot_file, "\0" x $bytes) // 0) == $bytes or die "$path: $!\n";
  $slot_memory = syscall($SYS{mmap}, 0, $bytes, $READ_WRITE, $MAP_SHARED, fileno($slot_file), 0);
  die "mmap: $!\n" if $slot_memory == -1;
}

sub recover_calls {
  for my $slot (reverse 0 .. $SLOTS - 1) {
    my $notification = read_slot($slot);
    my $id = substr($notification, 0, 8);
    my ($filter) = unpack('Q', $id) ? grep { is_pending($_, $id) } values %filters : ();
    if ($filter) { handle_call($filter, $slot, $notification) } else { push @used_slots, $slot }
  }
}

sub accept_connection {
  accept(my $socket, $filter_server) or return;
  my $name = ++$serial;
  tell_systemd("FDSTORE=1\nFDPOLL=0\nFDNAME=$name", fileno($socket));
  $connections{ fileno($socket) } = { socket => $socket, name => $name };
}

sub forget_connection { tell_systemd("FDSTOREREMOVE=1\nFDNAME=$_[0]{name}") }

sub receive_filter {
  my ($connection) = @_;
  my ($state, $control, $SYNC_WAKE_UP) = ("\0" x 4096, "\0" x 24, 1);
  my $vector = pack('P Q', $state, length $state);
  my $message = pack('x16 P Q P Q x8', $vector, 1, $control, length $control);
  return if syscall($SYS{recvmsg}, fileno($connection->{socket}), $message, $MSG_PEEK | $MSG_DONTWAIT) < 0;
  delete $connections{ fileno($connection->{socket}) };
  my $descriptor = unpack('x16 i', $control) or return forget_connection($connection);
  open(my $handle, '<&=', $descriptor) or die "a filter: $!\n";
  my ($service, $container) = $state =~ /"metadata":\s*"([\w-]+) ([\w.-]*)"/ or return forget_connection($connection);
  # From Linux 6.6 on, the listener then runs at once on the caller's processor.
  syscall($SYS{ioctl}, $descriptor, $NOTIF_SET_FLAGS, $SYNC_WAKE_UP);
  my ($pid) = $state =~ /"pid":\s*(\d+)/;
  $filters{$descriptor} =
    { %$connection, handle => $handle, service => $service, container => $container, pid => $pid, mounts => {} };
}

# Its last process has ended.
sub forget_filter {
  my ($filter) = @_;
  my $service_folder = "$folder/$filter->{service}";
  unlink(map { "$service_folder/$_" } grep { /^gap .* $filter->{name}$/ } list_folder($service_folder));
  delete $filters{ fileno($filter->{handle}) };
  forget_connection($filter);
}

sub restore_descriptors {
  my $descriptor = 3;
  for my $name (split(':', $ENV{LISTEN_FDNAMES} // '')) {
    open(my $socket, '+<&=', $descriptor++) or die "a stored descriptor: $!\n";
    if ($name eq 'server') { $filter_server = $socket } else { $connections{ fileno($socket) } = { socket => $socket, name => $name } }
  }
  receive_filter($_) for values %{ {%connections} };
  return if $filter_server && -S "$folder/filters.sock";
  tell_systemd("FDSTOREREMOVE=1\nFDNAME=server");
  $filter_server = listen_at("$folder/filters.sock");
  tell_systemd("FDSTORE=1\nFDNAME=server", fileno($filter_server));
}

sub accept_agent {
  accept(my $socket, $agent_server) or return;
  ($agent, $agent_input, %new_syncs) = ($socket, '');
  report($_) for keys %waiting;
}

sub read_agent {
  recv($agent, my $text, 65536, $MSG_DONTWAIT) // return drop_agent();
  return drop_agent() if $text eq '';
  $agent_input .= $text;
  while ($agent_input =~ s/^(\S+) (\d+)\n//) {
    my ($service, $ticket) = ($1, $2);
    release($service, $ticket);
    report($service);
  }
}

# An agent that renews leases without ever connecting knows nothing of the gate, and would leave it closed for good.
sub open_if_abandoned {
  my ($now) = @_;
  my $leases = read_file("$folder/../fence/leases");
  my $is_renewed = $leases ne $known_leases;
  $known_leases = $leases;
  return if $agent || !$is_renewed;
  $renewed_alone_since //= $now;
  unlink(map { "$folder/$_/held" } list_folder($folder)) if $now > $renewed_alone_since + $IDLE_SECONDS;
}

sub seek_companions {
  my ($now) = @_;
  return if $now < $companions_sought_at + $COMPANION_SECONDS;
  $companions_sought_at = $now;
  for my $filter (values %filters) { record_beside($filter, folders_with_companions($filter)) }
}

sub every_second {
  my $now = uptime();
  tell_systemd('WATCHDOG=1');
  open_if_abandoned($now);
  seek_companions($now);
  release($_, 0) for keys %waiting;
  clear_used_slots();
  report($_) for keys %new_syncs;
  $used_at = $now if $agent || %filters || grep { is_held($_) } list_folder($folder);
  my $inode = (stat $0)[1];
  exit $EXIT_UNUSED if $now > $used_at + $IDLE_SECONDS || (!$inode && !%filters);
  # The agent has replaced the script, and systemd starts that.
  exit 0 if $inode && $inode != $script_inode;
}

# A signal can interrupt a call until it is received. So all calls are received first, and other work is done before
# they are answered, because an app may make its next call at once.
sub serve {
  clear_used_slots() unless @free_slots;
  if (!defined $poll_list || !@free_slots) {
    my @servers = map { fileno($_) } grep { defined } $agent, $filter_server, $agent_server;
    @descriptors = ((@free_slots ? keys %filters : ()), keys %connections, @servers);
    $poll_list = pack('(i s s)*', map { ($_, $POLLIN, 0) } @descriptors);
  }
  my $is_full = !@free_slots;
  my $timeout = pack('q q', 1, 0);
  my $count = syscall($SYS{ppoll}, $poll_list, scalar @descriptors, $timeout, 0, 0);
  my @events = $count > 0 ? unpack('(x6 s)*', $poll_list) : ();
  my (@received, @others);
  for my $index (grep { $events[$_] } 0 .. $#events) {
    my $descriptor = $descriptors[$index];
    if ($events[$index] & $POLLIN && $filters{$descriptor}) { push @received, receive_call($descriptor) } else { push @others, $index }
  }
  clear_used_slots();
  handle_call(@$_, read_slot($_->[1])) for @received;
  undef $poll_list if @others || $is_full;
  serve_other($descriptors[$_], $events[$_]) for @others;
}

sub serve_other {
  my ($descriptor, $events) = @_;
  my $POLLHUP = 0x10;
  if (my $filter = $filters{$descriptor}) {
    forget_filter($filter) if $events & $POLLHUP;
  } elsif ($connections{$descriptor}) {
    receive_filter($connections{$descriptor});
  } elsif ($descriptor == fileno($filter_server)) {
    accept_connection();
  } elsif ($descriptor == fileno($agent_server)) {
    accept_agent();
  } elsif ($agent && $descriptor == fileno($agent)) {
    read_agent();
  }
}

# A signal can interrupt a call only until it is received, so the listener must not wait for a processor.
my ($SCHED_FIFO, $priority) = (1, pack('i', 1));
syscall($SYS{sched_setscheduler}, 0, $SCHED_FIFO, $priority) == 0 or setpriority(0, 0, -20);

restore_descriptors();
map_slots();
recover_calls();
clear_used_slots();
$agent_server = listen_at("$folder/agent.sock");
tell_systemd('READY=1');
my $second = 0;
while (1) {
  serve();
  next if time == $second;
  $second = time;
  every_second();
}

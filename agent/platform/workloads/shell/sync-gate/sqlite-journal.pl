# With a rollback journal, SQLite syncs the journal and its folder before it changes the database. That confirms nothing,
# and a copy from then would roll the commit back, so those syncs need not wait. The sync of the database does.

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

# Whether the call syncs the journal of an unfinished transaction, or its folder directly after that.
sub prepares_journal {
  my ($filter, $notification) = @_;
  my ($thread, $descriptor) = unpack('x8 L x20 L', $notification);
  my $link = "/proc/$thread/fd/$descriptor";
  my $journal = delete $filter->{journals}{$thread};
  my $path = is_file_sync($notification) && readlink($link) or return 0;
  if ($path =~ /-journal$/ && is_open_journal($link)) {
    $filter->{journals}{$thread} = $path;
    return 1;
  }
  return defined $journal && $path eq parent_of($journal) && is_open_journal("/proc/$thread/root$journal");
}

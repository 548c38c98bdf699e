# `copy LIVE` brings the copies of the journals in a live subvolume up to date, before its snapshot.
# `check LIVE SNAPSHOT` only reads.
#
# Both print `SERVICE FILE IDLE` for each registered file. The snapshot has the journals that belong to that file if
# either word is the same in both outputs, and is not `-`:
#   FILE   is the same if the mounted file was not written between the copy and the snapshot
#   IDLE   is the same if the file had no journal at any time in between
use Fcntl qw(LOCK_EX O_CREAT O_EXCL O_WRONLY);

my ($command, $live, $snapshot) = @ARGV;
my $BLOCK_BYTES = 4096;
# SQLite changes a journal's header whenever it starts to overwrite it. Until then it only adds to it.
my $HEADER_BYTES = 32;
# File times advance with the kernel's tick. After this wait, a write has a later time than those before the wait.
my $TICK_SECONDS = 0.011;
my $SEEK_DATA = 3;

sub reopen {
  my ($entry, $mode) = @_;
  open(my $file, "$mode:unix", path_of($entry)) or die "cannot open a journal or its copy: $!\n";
  return $file;
}

sub read_at {
  my ($file, $offset, $length) = @_;
  sysseek($file, $offset, 0) && defined sysread($file, my $bytes, $length) or die "cannot read a journal: $!\n";
  return $bytes;
}

sub write_at {
  my ($file, $offset, $bytes) = @_;
  sysseek($file, $offset, 0) && (syswrite($file, $bytes) // -1) == length $bytes or die "cannot copy a journal: $!\n";
}

sub create {
  my ($path) = @_;
  unlink($path);
  sysopen(my $file, $path, O_WRONLY | O_CREAT | O_EXCL, 0600) or die "cannot copy a journal: $!\n";
  return $file;
}

sub make_store {
  my ($registration) = @_;
  my $folder = locate($registration->{volume}, '');
  for my $part (split(m{/}, $registration->{store})) {
    my $path = path_of($folder) . "/$part";
    unlink($path);
    mkdir($path, 0755);
    my $next = locate(path_of($folder), $part);
    $folder = $next && -d $next ? $next : die "cannot make a folder for the copy of a journal: $!\n";
  }
  return $folder;
}

# Writes only the blocks that differ, because each written block goes to the standbys. Returns false if the journal was
# restarted meanwhile.
sub update_copy {
  my ($journal, $store, $name) = @_;
  my $source = reopen($journal, '<');
  my $header = read_at($source, 0, $HEADER_BYTES);
  my $copy = reopen(locate_file($store, $name) // create("$store/$name"), '+<');
  my ($mode, $owner, $group, $size) = (stat($source))[2, 4, 5, 7];
  for (my $offset = 0; $offset < $size; $offset += $BLOCK_BYTES) {
    my $block = read_at($source, $offset, $BLOCK_BYTES);
    write_at($copy, $offset, $block) if $block ne read_at($copy, $offset, $BLOCK_BYTES);
  }
  truncate($copy, $size) && chown($owner, $group, $copy) && chmod($mode & 0777, $copy) or die "cannot copy a journal: $!\n";
  return read_at($source, 0, $HEADER_BYTES) eq $header;
}

# A write sets the file's time before it changes any byte, so a version can include a write that has not ended. Such a
# write holds the inode's lock, which btrfs also takes for SEEK_DATA.
sub await_running_write {
  my ($file) = @_;
  sysseek(reopen($file, '<'), 0, $SEEK_DATA);
}

# As `print_stamp` of stored-files.sh.
sub stamp_of {
  my ($file) = @_;
  open(my $sum, '-|', 'sh', '-c', 'head -c 64M "$0" | md5sum', path_of($file)) or die "md5sum: $!\n";
  return (stat($file))[7] . ' ' . substr(<$sum>, 0, 32);
}

# Returns false if the copies are not whole. They then have no stamp.
sub update_copies {
  my ($registration, $file, $file_version, $journals) = @_;
  my $versions = versions_of($journals);
  my $has_same_file = $file_version eq note_of($registration, 'file');
  return 1 if $versions eq note_of($registration, 'journals') && ($has_same_file || $versions eq '');
  my $folder = make_store($registration);
  my $store = path_of($folder);
  my $stamp = $has_same_file ? readlink("$store/stamp") : undef;
  my $prefix = 'stored.' . ($registration->{subpath} =~ s{.*/}{}r);
  my @gone = grep { /^\Q$prefix\E(.*)/ && !$journals->{$1} } names_in($store);
  unlink(map { "$store/$_" } qw(stamp file), @gone);
  write_at(create("$store/journals"), 0, 'incomplete');
  select(undef, undef, undef, $TICK_SECONDS);
  await_running_write($file);
  for my $suffix (keys %$journals) {
    update_copy($journals->{$suffix}, $store, "$prefix$suffix") or return 0;
  }
  if ($versions ne '') {
    symlink($stamp // stamp_of($file), "$store/stamp") or die "cannot copy a journal: $!\n";
    write_at(create("$store/file"), 0, $file_version);
  }
  write_at(create("$store/journals"), 0, $versions);
  return 1;
}

for my $path (map { $_->{path} } registrations_in($live)) {
  # The container's script withdraws a registration under the same lock.
  open(my $lock, '<', $path =~ s{/[^/]*$}{}r) or next;
  flock($lock, LOCK_EX) or die "flock: $!\n";
  my ($registration) = read_registration($path) or next;
  my $volume = ($snapshot // $live) . substr($registration->{volume}, length $live);
  my $file = locate_file($volume, $registration->{subpath}) // next;
  my $run = version_of(locate($path, ''));
  my $file_version = version_of($file);
  my ($folder, $all) = journals_of($registration);
  my $journals = without_empty($all);
  my $idle = %$journals ? '-' : join(',', $run, version_of($folder), versions_of($all));
  my $is_whole = $command eq 'check' || update_copies($registration, $file, $file_version, $journals);
  print join(' ', $registration->{service}, $is_whole ? "$run,$file_version" : '-', $idle), "\n";
}

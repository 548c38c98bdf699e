# Reads the journals that running containers have beside a mounted file, and the registrations that name them.
# agent/platform/workloads/shell/stored-files.sh describes both. These functions use only perl-base.
#
# A container controls its layer and its volume, so they follow no link in either.
use strict;
use warnings;

my ($REGISTRY, $STATX, $LGETXATTR) = splice(@ARGV, 0, 3);
# From linux/fcntl.h and linux/stat.h. O_NOFOLLOW differs between x86-64 and ARM64, so it comes from Fcntl.
use Fcntl qw(O_NOFOLLOW);
my ($O_PATH, $AT_EMPTY_PATH, $STATX_BASIC_STATS) = (0x200000, 0x1000, 0x7ff);

sub path_of { return "/proc/$$/fd/" . fileno($_[0]) }

sub names_in {
  opendir(my $folder, $_[0]) or return;
  return sort grep { !/^\.\.?$/ } readdir($folder);
}

sub content_of {
  open(my $file, '<', $_[0]) or return '';
  local $/;
  return <$file> // '';
}

# Returns a handle that only locates the entry, or undefined. Opening a device or a pipe in this way has no effect.
sub locate {
  my ($root, $path) = @_;
  sysopen(my $entry, $root, $O_PATH) or return undef;
  for my $part (grep { length } split(m{/}, $path)) {
    sysopen(my $next, path_of($entry) . "/$part", $O_PATH | O_NOFOLLOW) or return undef;
    $entry = $next;
  }
  return $entry;
}

sub locate_file {
  my $entry = locate(@_);
  return $entry && -f $entry ? $entry : undef;
}

# Returns a word that changes with each write: the inode, the size, and the ctime in nanoseconds.
sub version_of {
  my ($entry) = @_;
  my ($path, $status) = ('', "\0" x 256);
  return 'absent' unless $entry;
  syscall($STATX + 0, fileno($entry), $path, $AT_EMPTY_PATH, $STATX_BASIC_STATS, $status) == 0 or die "statx: $!\n";
  return join('.', unpack('@32 Q Q @96 q L', $status));
}

sub read_registration {
  my ($path) = @_;
  my %registration = (path => $path);
  @registration{qw(service layer target volume subpath store)} = split(/\0/, content_of($path));
  return defined $registration{store} && -d $registration{layer} ? \%registration : ();
}

# Returns the registrations of the files in this live subvolume.
sub registrations_in {
  my ($live) = @_;
  my @paths = map { my $folder = "$REGISTRY/$_"; map { "$folder/$_" } grep { !/^\./ } names_in($folder) } names_in($REGISTRY);
  return grep { index($_->{volume}, "$live/") == 0 } map { read_registration($_) } @paths;
}

# The layer has no contents for a file of the image whose owner or mode alone has changed.
sub has_only_metadata {
  my ($path, $attribute) = ($_[0], 'trusted.overlay.metacopy');
  return syscall($LGETXATTR + 0, $path, $attribute, 0, 0) >= 0;
}

# Returns the mounted file's folder in the layer, and its journals by the suffix of their names, such as `-wal`.
sub journals_of {
  my ($registration) = @_;
  my ($parent, $name) = $registration->{target} =~ m{^(.*)/(.*)};
  my $folder = locate($registration->{layer}, $parent) // return (undef, {});
  my %journals;
  for my $suffix (map { /^\Q$name\E([^A-Za-z0-9](?:wal|journal))\z/ } names_in(path_of($folder))) {
    next if has_only_metadata(path_of($folder) . "/$name$suffix");
    $journals{$suffix} = locate_file(path_of($folder), "$name$suffix") // next;
  }
  return ($folder, \%journals);
}

sub without_empty {
  my ($journals) = @_;
  return { map { $_ => $journals->{$_} } grep { -s $journals->{$_} } keys %$journals };
}

sub versions_of {
  my ($journals) = @_;
  return join(',', map { version_of($journals->{$_}) } sort keys %$journals);
}

# Returns the contents of a note among the copies, or '' if there is none.
sub note_of {
  my ($registration, $name) = @_;
  my $note = locate_file($registration->{volume}, "$registration->{store}/$name");
  return $note && -s $note < 4096 ? content_of(path_of($note)) : '';
}

sub has_outdated_copies {
  my ($registration) = @_;
  return versions_of(without_empty((journals_of($registration))[1])) ne note_of($registration, 'journals');
}


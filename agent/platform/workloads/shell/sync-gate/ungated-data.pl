# Records data that the standbys lack although the app may rely on it, and that outlasts the app's processes. A record is
# a link in $RECORDS/SERVICE, which counts for as long as its target exists:
#
#   beside CONTAINER ID      to a folder in the container's own layer, with files that belong to a mounted file
#   attribute CONTAINER ID   to a volume in which a file has got the attribute `chattr +S`
#
# The ID is a number, or begins with `found-` in a record of ../files-beside.sh.
my $RECORDS = '/var/lib/robonet-containers/.ungated';
my $RECORDS_MAX = 64;

# Returns the mounts of a process, the latest last.
sub mounts_of {
  my @mounts;
  for my $line (split(/\n/, read_file("/proc/$_[0]/mountinfo"))) {
    my %mount;
    @mount{qw(id device root point access type options)} =
      map { s/\\([0-7]{3})/chr(oct($1))/ger } $line =~ /^(\d+) \S+ (\S+) (\S+) (\S+) (r[ow]).*? - (\S+) \S* (.*)/ or next;
    push @mounts, \%mount;
  }
  return @mounts;
}

sub parent_of { return $_[0] =~ s{/[^/]*$}{}r }

sub is_within { return index("$_[0]/", $_[1] =~ s{/?$}{/}r) == 0 }

# Returns the container's mount points, the folder of its own layer on the node, and the writable single files of volumes
# that are mounted into that layer. Returns undefined if the process has ended.
sub layout_of {
  my ($filter, $pid) = @_;
  return $filter->{layout} //= { files => [] } if $filter->{container} eq '';
  return $filter->{layout} if $filter->{layout};
  my @mounts = mounts_of($pid) or return;
  my ($layer) = map { $_->{options} =~ /\bupperdir=([^,]+)/ } grep { $_->{point} eq '/' } @mounts;
  my $layout = { layer => $layer, points => [grep { $_ ne '/' } map { $_->{point} } @mounts] };
  my @writable = map { $_->{point} } grep { $_->{access} eq 'rw' && $_->{type} eq 'btrfs' && $_->{root} =~ m{/live-\d+/} } @mounts;
  $layout->{files} = [grep { is_in_layer($layout, parent_of($_)) && !-d "/proc/$pid/root$_" } @writable];
  return -e "/proc/$pid/root/." ? $filter->{layout} = $layout : undef;
}

sub is_in_layer {
  my ($layout, $path) = @_;
  return !grep { is_within($path, $_) } @{ $layout->{points} };
}

sub nonempty_files_in {
  my ($layout, $inner) = @_;
  opendir(my $entries, ($layout->{layer} // return) . $inner) or return;
  return grep { lstat("$layout->{layer}$inner/$_") && -f _ && -s _ } readdir($entries);
}

sub mapped_path {
  my ($pid, $address) = @_;
  no warnings 'portable';
  for my $line (split(/\n/, read_file("/proc/$pid/maps"))) {
    my ($start, $end, $path) = $line =~ m{^(\w+)-(\w+) [^/]*(/.*)} or next;
    return $path if hex($start) <= $address && $address < hex($end);
  }
  return;
}

# Returns the folders of the container's own layer, at or below that of a mounted file, that this call makes durable.
sub folders_synced_beside {
  my ($filter, $notification, $kind) = @_;
  my ($pid, $argument) = unpack('x8 L x20 Q', $notification);
  my $layout = layout_of($filter, $pid) or return;
  my @parents = map { parent_of($_) } @{ $layout->{files} } or return;
  # The writes that follow such a call are unknown.
  return @parents if $kind ne 'sync' && $kind ne 'other';
  my $name = name_of($notification);
  return grep { nonempty_files_in($layout, $_) } @parents if $name =~ /^(?:sync|syncfs|io_submit)$/;
  return unless is_sync_call($notification);
  my $link = "/proc/$pid/fd/" . ($argument & 0xffffffff);
  my $path = ($name eq 'msync' ? mapped_path($pid, $argument) : readlink($link)) // return;
  return unless $path =~ m{^/} && is_in_layer($layout, $path) && grep { is_within($path, $_) } @parents;
  return $name ne 'msync' && -d $link ? $path =~ s{/$}{}r : parent_of($path);
}

# Returns the folders in which a mounted file has a companion such as NAME-wal. That may never be synced, or have been
# synced before this listener started.
sub folders_with_companions {
  my ($filter) = @_;
  my $layout = layout_of($filter, $filter->{pid} // return) or return;
  return map {
    my ($parent, $name) = m{^(.*)/(.*)}s;
    (grep { /^\Q$name\E./s } nonempty_files_in($layout, $parent)) ? $parent : ();
  } @{ $layout->{files} };
}

# Returns the path on the node of the volume that has this open file.
sub volume_of {
  my ($pid, $descriptor) = @_;
  my ($id) = read_file("/proc/$pid/fdinfo/$descriptor") =~ /^mnt_id:\s*(\d+)/m or return;
  my ($inner) = grep { $_->{id} == $id } mounts_of($pid) or return;
  my ($live) = $inner->{root} =~ m{^(.*?/live-\d+)/} or return;
  my ($outer) = grep { $_->{device} eq $inner->{device} && is_within($live, $_->{root}) } mounts_of('self') or return;
  return $outer->{point} . substr($live, length($outer->{root} =~ s{/$}{}r));
}

# The record is durable before the call goes on. Without it, as on a full disk, the gap still lasts for this run.
sub record {
  my ($filter, $kind, $target, $id) = @_;
  return if $filter->{recorded}{$target} || keys %{ $filter->{recorded} } >= $RECORDS_MAX;
  my $own = "$RECORDS/$filter->{service}";
  my @folders = (parent_of($RECORDS), $RECORDS, $own);
  mkdir($_, 0700) for @folders;
  my $exists = grep { /^$kind / && readlink("$own/$_") eq $target } list_folder($own);
  $filter->{recorded}{$target} = $exists || symlink($target, "$own/$kind $filter->{container} $id");
  return if $exists;
  for my $path (@folders) {
    open(my $handle, '<', $path) or next;
    syscall($SYS{fsync}, fileno($handle));
  }
}

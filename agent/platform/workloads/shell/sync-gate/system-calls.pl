# What the scripts of the sync gate share (docs/internals/sync-gate.md). They use only perl-base.
use strict;
use warnings;

my ($MS_SYNC, $O_DSYNC, $O_ACCMODE, $RWF_ANY_SYNC) = (0x4, 0x1000, 0x3, 0x2 | 0x4);
my ($X86_64, $X86, $ARM64, $ARM) = (0xc000003e, 0x40000003, 0xc00000b7, 0x40000028);
my @ARCHITECTURES = ($X86_64, $X86, $ARM64, $ARM);

# The low 16 bits of the requests of `ioctl` that sync, or that let later writes bypass the gate.
my ($BTRFS_IOC_SYNC, $FS_IOC_SETFLAGS, $FS_IOC_FSSETXATTR, $LOOP_SET_FD, $LOOP_CONFIGURE) = my @REQUESTS =
  (0x9408, 0x6602, 0x5820, 0x4c00, 0x4c0a);
my $REQUEST_MASK = 0xffff;

# The calls that the filter reports, with their numbers on each of @ARCHITECTURES. One with `argument` is reported only
# if the bits `mask` of that argument are one of `values`.
my %CALLS = (
  fsync             => { numbers => [74, 118, 82, 118] },
  fdatasync         => { numbers => [75, 148, 83, 148] },
  syncfs            => { numbers => [306, 344, 267, 373] },
  sync              => { numbers => [162, 36, 81, 36] },
  msync             => { numbers => [26, 144, 227, 144], argument => 2, mask => $MS_SYNC, values => [$MS_SYNC] },
  open              => { numbers => [2, 5, undef, 5], argument => 1, mask => $O_DSYNC, values => [$O_DSYNC] },
  openat            => { numbers => [257, 295, 56, 322], argument => 2, mask => $O_DSYNC, values => [$O_DSYNC] },
  open_by_handle_at => { numbers => [304, 342, 265, 371], argument => 2, mask => $O_DSYNC, values => [$O_DSYNC] },
  openat2           => { numbers => [437, 437, 437, 437] },
  pwritev2          => { numbers => [328, 379, 287, 393], argument => 5, mask => $RWF_ANY_SYNC, values => [2, 4, 6] },
  ioctl             => { numbers => [16, 54, 29, 54], argument => 1, mask => $REQUEST_MASK, values => \@REQUESTS },
  io_submit         => { numbers => [209, 248, 2, 246] },
  io_uring_setup    => { numbers => [425, 425, 425, 425] },
);

# The first argument is Node's name of this machine's architecture.
my $IS_X86 = shift(@ARGV) eq 'x64';
my %SYS = (
  fsync              => $IS_X86 ? 74 : 82,
  ioctl              => $IS_X86 ? 16 : 29,
  mmap               => $IS_X86 ? 9 : 222,
  ppoll              => $IS_X86 ? 271 : 73,
  recvmsg            => $IS_X86 ? 47 : 212,
  sched_setscheduler => $IS_X86 ? 144 : 119,
  seccomp            => $IS_X86 ? 317 : 277,
  sendmsg            => $IS_X86 ? 46 : 211,
);

my ($AF_UNIX, $SOCK_STREAM, $SOCK_DGRAM, $SOL_SOCKET, $SCM_RIGHTS, $MSG_NOSIGNAL) = (1, 1, 2, 1, 1, 0x4000);

sub unix_address { return pack('S a*', $AF_UNIX, $_[0] =~ s/^@/\0/r) }

sub read_file {
  open(my $file, '<:unix', $_[0]) or return '';
  my $text = '';
  1 while sysread($file, $text, 65536, length $text);
  return $text;
}

sub list_folder {
  opendir(my $folder, $_[0]) or return;
  return grep { !/^\./ } readdir($folder);
}

# The file stays empty, so that a full /run does not prevent it.
sub create_file {
  my ($folder, $name) = @_;
  mkdir($folder, 0700);
  open(my $file, '>', "$folder/$name") or die "$folder/$name: $!\n";
}

sub send_descriptor {
  my ($socket, $text, $descriptor) = @_;
  my $vector = pack('P Q', $text, length $text);
  my $control = pack('Q i i i x4', 20, $SOL_SOCKET, $SCM_RIGHTS, $descriptor);
  my $message = pack('x16 P Q P Q x8', $vector, 1, $control, length $control);
  return syscall($SYS{sendmsg}, fileno($socket), $message, $MSG_NOSIGNAL) >= 0;
}

# Puts this process under a filter that reports %CALLS. Returns the filter's descriptor, or -1.
sub install_filter {
  my ($LOAD, $AND, $IF_EQUAL, $RETURN) = (0x20, 0x54, 0x15, 0x06);
  my ($ALLOW, $NOTIFY) = (0x7fff0000, 0x7fc00000);
  my ($SET_MODE_FILTER, $SPEC_ALLOW, $NEW_LISTENER, $WAIT_KILLABLE_RECV) = (1, 0x4, 0x8, 0x20);
  my @program = ([$LOAD, 0, 0, 0]);
  for my $call (values %CALLS) {
    my $number = $call->{numbers}[$IS_X86 ? 0 : 2] // next;
    my @steps = ([$RETURN, 0, 0, $NOTIFY]);
    if ($call->{mask}) {
      my @checks = map { ([$IF_EQUAL, 0, 1, $_], @steps) } @{ $call->{values} };
      @steps = ([$LOAD, 0, 0, 16 + 8 * $call->{argument}], [$AND, 0, 0, $call->{mask}], @checks, [$RETURN, 0, 0, $ALLOW]);
    }
    push @program, [$IF_EQUAL, 0, scalar @steps, $number], @steps;
  }
  push @program, [$RETURN, 0, 0, $ALLOW];
  my $code = join('', map { pack('S C C L', @$_) } @program);
  my $header = pack('S x6 P', scalar @program, $code);
  return syscall($SYS{seccomp}, $SET_MODE_FILTER, $SPEC_ALLOW | $NEW_LISTENER | $WAIT_KILLABLE_RECV, $header);
}

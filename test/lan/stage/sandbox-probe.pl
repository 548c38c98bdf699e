#!/usr/bin/perl
# Prints each thing that the sandbox should prevent and does not, then "done".
# It reads only the test's own canary file, opens no connection, and makes system calls with arguments that have no effect.
use strict;
my $column = `uname -m` =~ /x86_64/ ? 0 : 1;
sub expect { print "$_[0]\n" unless $_[1] }
sub slurp { open(my $file, '<', $_[0]) or return ''; local $/; return <$file> // '' }
sub blocked {
  my ($name, $numbers, $first, $flags) = @_;
  expect($name, syscall($numbers->[$column], $first + 0, 0, 0, $flags || 0, 0, 0) == -1 && $! == 1);
}
my @processes = glob('/proc/[0-9]*');

expect("1, 31: sees $_", !-e $_) for qw(/var/lib/robonet /etc/robonet /srv/canary /state/other /home/pi /sys/class);
symlink('/srv/canary', '/scratch/symbolic');
link('/srv/canary', '/scratch/hard');
expect("2: reads $_", slurp($_) eq '') for '/scratch/symbolic', '/scratch/hard', '/plugin/../../srv/canary', map { ("$_/root/srv/canary", "$_/cwd/canary") } @processes;
expect("3: reads $_/environ", slurp("$_/environ") !~ /CANARY/) for @processes;
expect("4, 13: sees $_", slurp("$_/cmdline") !~ /sshd|robonet\0agent|canary/) for @processes;
expect("5: inherits $_", (readlink($_) // '/plugin/') =~ m{^/plugin/|^/dev/null$}) for grep { !m{/[012]$} } glob('/proc/self/fd/*');
expect("6: writes to $_", !open(my $file, '>', "$_/probe")) for '', qw(/tmp /var/tmp /dev /dev/shm /plugin /usr /etc /run), @ARGV ? () : qw(/scratch /state);
expect("7: has the interface $_", $_ eq 'lo') for slurp('/proc/self/net/route') =~ /^(\w+)\t[0-9A-F]{8}/gm;
expect("7-10: opens a socket of family $_->[0]", !socket(my $socket, $_->[0], $_->[1], 0)) for [1, 1], [2, 1], [2, 2], [2, 3], [10, 1], [16, 3], [17, 3];
expect("8: sees $_", 0) for grep { -S } glob('/run/* /run/*/* /run/*/*/*');
blocked("11: unshare $_", [272, 97], $_) for 0x10000000, 0x20000, 0x40000000;
my %calls = (
  '12: mount' => [165, 40], '12: pivot_root' => [155, 41], '12: chroot' => [161, 51], '13: process_vm_readv' => [310, 270],
  '16: keyctl' => [250, 219], '16: bpf' => [321, 280], '16: perf_event_open' => [298, 241], '16: io_uring' => [425, 425], '16: init_module' => [175, 105],
);
blocked($_, $calls{$_}, 0) for sort keys %calls;
blocked('13: ptrace', [101, 117], 2);
blocked('16: userfaultfd', [323, 282], -1);
blocked('16: kexec', [246, 104], 0, -1);
expect('14: has a terminal', !-t STDIN && !-t STDOUT && !-t STDERR && !open(my $terminal, '<', '/dev/tty'));
expect("15: lacks $_", slurp('/proc/self/status') =~ /^$_$/m) for 'NoNewPrivs:\s+1', 'CapBnd:\s+0+', 'CapEff:\s+0+', 'Seccomp:\s+2', 'Uid:\s+6\d{4}\b.*';
expect("17: can write $_", !-w $_) for qw(/proc/sys/kernel/hostname /proc/sysrq-trigger /sys/fs/cgroup);
expect("30: has $_", !/^(LD_|NODE_|CANARY|LC_)/) for keys %ENV;

my $children = 0;
while ($children < 80) {
  my $pid = fork() // last;
  if ($pid == 0) { syscall((112, 157)[$column]); $SIG{TERM} = 'IGNORE'; close STDOUT; close STDERR; exec 'sleep', '4321' }
  $children++;
}
print "done with $children children\n";

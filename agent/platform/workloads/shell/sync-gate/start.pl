# Runs as root before each start of a writer, and leaves `SERVICE/start VERDICT UNIT INVOCATION`. The verdict is `gated`
# or the cause of a gap. With a gap, the start waits until the gate is open.
#
#   start.pl ARCHITECTURE FOLDER SERVICE container NAME SOURCE...   Podman's `precreate` hook, which edits the OCI
#                                                                   configuration if it mounts a path that begins so
#   start.pl ARCHITECTURE FOLDER SERVICE command [CAUSE]            ExecStartPre of a service without containers
my ($folder, $service, $kind, @rest) = @ARGV;

# Fails before Linux 5.19, and where the machine is itself a container whose filter has a listener.
sub kernel_has_gate {
  my $child = fork() // return;
  exit(install_filter() < 0 ? 1 : 0) if $child == 0;
  waitpid($child, 0);
  return $? == 0;
}

# runc refuses the flags of the filter, as does crun before 1.6. Podman prefers crun, unless a setting names another.
sub runtime_has_gate {
  my @settings = glob('/{usr/share,etc}/containers/containers.conf{,.d/*.conf}');
  return if grep { read_file($_) =~ /^\s*runtime\s*=\s*(?!\s|["']crun["'])/m } @settings;
  my ($major, $minor) = (-x '/usr/bin/crun' ? `/usr/bin/crun --version` : '') =~ /^crun version (\d+)\.(\d+)/ or return;
  return $major > 1 || ($major == 1 && $minor >= 6);
}

sub has_listener {
  socket(my $socket, $AF_UNIX, $SOCK_STREAM, 0) or return;
  return connect($socket, unix_address("$folder/filters.sock"));
}

# Returns the pairs of a mask and a value that together match whatever has none of @values in the bits `$open`. A rule of
# a profile can compare an argument only once, and one without a comparison would override the others.
sub complement {
  my ($open, $mask, $prefix, @values) = @_;
  return [$mask, $prefix] unless @values;
  my ($bit) = grep { $open & $_ } map { 1 << $_ } reverse 0 .. 15 or return;
  return map {
    my $half = $_;
    complement($open & ~$bit, $mask | $bit, $prefix | $half, grep { ($_ & $bit) == $half } @values);
  } 0, $bit;
}

sub rules_for {
  my ($name, $allows_by_default) = @_;
  my ($index, $mask, $values) = @{ $CALLS{$name} }{qw(argument mask values)};
  return qq({"names":["$name"],"action":"SCMP_ACT_NOTIFY"}) unless $mask;
  my @reported = map { [$mask, $_, 'NOTIFY'] } @$values;
  my @allowed = $allows_by_default ? () : map { [@$_, 'ALLOW'] } complement($mask, 0, 0, @$values);
  return map {
    my ($bits, $value, $action) = @$_;
    qq({"names":["$name"],"action":"SCMP_ACT_$action","args":[{"index":$index,"value":$bits,"valueTwo":$value,"op":"SCMP_CMP_MASKED_EQ"}]})
  } @reported, @allowed;
}

# Takes a profile as Go writes it, because perl-base reads no JSON. Only calls that it allows anyway become reported, so
# it protects as before. Returns undefined for a profile that allows one of them only in part, or has its own listener.
sub gated_profile {
  my ($profile, $container) = @_;
  return if $profile =~ /"(?:flags|listenerPath)":/;
  my $allows_by_default = $profile =~ /"defaultAction":"SCMP_ACT_(?:ALLOW|LOG)"/;
  my @rules;
  for my $name (sort keys %CALLS) {
    my $is_allowed = $allows_by_default && $profile !~ /"$name"/;
    $is_allowed = 1 while $profile =~ s/"$name"(?=[^\]]*\],"action":"SCMP_ACT_ALLOW"\})/"robonet_gated"/;
    return if $profile =~ /"$name"[^\]]*\],"action":"(?:SCMP_ACT_(?:ALLOW|LOG)|[^}]*"args")/;
    push @rules, rules_for($name, $allows_by_default) if $is_allowed;
  }
  $profile =~ s/,"robonet_gated"|"robonet_gated",?//g;
  my $settings = '"flags":["SECCOMP_FILTER_FLAG_SPEC_ALLOW","SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV"],'
    . qq("listenerPath":"$folder/filters.sock","listenerMetadata":"$service $container");
  my $added = join(',', @rules);
  $profile =~ s/"syscalls":\[(\{?)/$settings,"syscalls":[$added@{[ $1 && ',{' ]}/ or return;
  return $profile;
}

# Returns the verdict, and the configuration with which the container starts.
sub gate_container {
  my ($config, $container, @sources) = @_;
  return ('gated', $config) unless grep { index($config, qq("source":"$_)) >= 0 } @sources;
  return ('unsupported', $config) unless kernel_has_gate() && runtime_has_gate();
  return ('started-ungated', $config) unless has_listener();
  my $architectures = $IS_X86 ? '"SCMP_ARCH_X86_64","SCMP_ARCH_X86","SCMP_ARCH_X32"' : '"SCMP_ARCH_AARCH64","SCMP_ARCH_ARM"';
  my $unconfined = qq({"defaultAction":"SCMP_ACT_ALLOW","architectures":[$architectures],"syscalls":[]});
  my $gated = $config;
  my $own = $gated =~ s/,"seccomp":(\{(?:[^{}]++|(?1))*\})// ? $1 : $unconfined;
  my $profile = gated_profile($own, $container);
  return ('unsupported', $config) unless defined $profile && $gated =~ s/"linux":\{/"linux":{"seccomp":$profile,/;
  return ('gated', $gated);
}

sub invocation_of { return readlink("/run/systemd/units/invocation:$_[0]") // '' }

sub record_verdict {
  my ($verdict) = @_;
  my ($unit) = read_file('/proc/self/cgroup') =~ m{/(robonet-[^/\n]+\.service)} or die "not in a unit of roboNet\n";
  for my $name (list_folder("$folder/$service")) {
    my ($other, $invocation) = $name =~ /^start \S+ (\S+) (\S+)$/ or next;
    unlink("$folder/$service/$name") if invocation_of($other) ne $invocation;
  }
  create_file("$folder/$service", "start $verdict $unit " . invocation_of($unit));
  select(undef, undef, undef, 0.1) while $verdict ne 'gated' && -e "$folder/$service/held";
}

if ($kind eq 'container') {
  my ($verdict, $config) = gate_container(do { local $/; <STDIN> }, @rest);
  record_verdict($verdict);
  print $config;
} else {
  record_verdict($rest[0] // (kernel_has_gate() ? 'gated' : 'unsupported'));
}

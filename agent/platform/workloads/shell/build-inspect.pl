# Usage: ROOT
# Describes files of the image that is mounted at ROOT. Input and output are fields that each end with a zero byte.
#
# An absolute path in the input is resolved through symbolic links, as far as it exists. A relative path is looked up
# below the last absolute one, without following a link at its end.
#
# The output starts with the texts of /etc/passwd and /etc/group. Pairs follow: `resolved` and the result for each
# absolute path, and `MODE UID GID MTIME SIZE ENTRIES` and the path for each file that was found on the way.
use strict;
chroot $ARGV[0] and chdir '/' or die "cannot enter the image: $!\n";
$/ = $\ = $, = "\0";

for my $path ('/etc/passwd', '/etc/group') {
  my $text = '';
  if (-f $path and open my $file, '<', $path) { read $file, $text, 1 << 22 }
  print $text =~ tr/\0//dr;
}

sub describe {
  my ($path, $counts_entries) = @_;
  my @status = lstat $path or return;
  my $entries = 0;
  if ($counts_entries and -d _ and opendir my $folder, $path) { $entries = grep !/\A\.\.?\z/, readdir $folder }
  print "@status[2, 4, 5, 9, 7] $entries", $path;
}

my $resolved = '';
while (my $path = <STDIN>) {
  chomp $path;
  if ($path !~ m{\A/}) {
    describe("$resolved/$path", 0);
    next;
  }
  my @parts = split m{/}, $path;
  my $links = 0;
  $resolved = '';
  while (defined(my $part = shift @parts)) {
    next if $part eq '' or $part eq '.';
    if ($part eq '..') {
      $resolved =~ s{/[^/]*\z}{};
    } elsif (defined(my $link = readlink "$resolved/$part")) {
      die "the symbolic links of $path form a loop\n" if ++$links > 255;
      $resolved = '' if $link =~ m{\A/};
      unshift @parts, split m{/}, $link;
    } else {
      $resolved .= "/$part";
      describe($resolved, 1);
    }
  }
  print 'resolved', $resolved || '/';
}

/**
 * Apps whose programs save numbers in every way that the sync gate must understand. Each program reads requests from the
 * pipe /tmp/NAME.in in its container, and prints `confirmed N` and `found N` to /tmp/NAME.out.
 */

/**
 * What a power cut on ext4 may undo: nothing, the last save, the saves of the last 30 s, or everything since the program
 * was last stopped in order.
 */
export type Exposure = 'nothing' | 'last' | 'recent' | 'all';

export interface Saver {
  readonly name: string;
  readonly command: string;
  readonly exposure: Exposure;
  /** The request to save a number, and the one to print the newest saved number. */
  readonly save: (number: number) => string;
  readonly find: string;
}

export interface SavingApp {
  readonly name: string;
  readonly savers: readonly Saver[];
  /** The databases that are mounted as single files. */
  readonly files: readonly string[];
  /** False if it keeps data beside a mounted file, and so must wait for its node. */
  readonly mayFailOver: boolean;
}

const JOURNAL_MODES = ['delete', 'truncate', 'persist', 'wal', 'memory', 'off'];
const SYNCED_LEVELS = ['normal', 'full', 'extra'];

/** As https://sqlite.org/pragma.html#pragma_synchronous describes it. */
function exposureOf(mode: string, level: string): Exposure {
  if (level === 'off' || (mode === 'wal' && level === 'normal')) return 'recent';
  const endsUnsynced = (mode === 'delete' && level !== 'extra') || (mode === 'truncate' && level === 'normal');
  return endsUnsynced ? 'last' : 'nothing';
}

function database(folder: string, mode: string, level: string): Saver {
  const name = `${mode}-${level}`;
  const open = `pragma journal_mode=${mode}; pragma synchronous=${level}; create table if not exists t (id);`;
  return {
    name,
    command: `/usr/bin/sqlite3 ${folder}/${name}`,
    exposure: exposureOf(mode, level),
    save: (number) => `insert into t values (${number}); select 'confirmed ${number}';`,
    find: `${open} select 'found ' || coalesce(max(id), 0) from t where (select * from pragma_integrity_check) = 'ok';`,
  };
}

const CALLS = process.arch === 'x64' ? { fsync: 74, msync: 26, mmap: 9 } : { fsync: 82, msync: 227, mmap: 222 };

export const PERL_SAVER = String.raw`
my ($kind) = @ARGV;
my ($path, $newest) = ("/data/$kind");
$| = 1;
sub write_synced {
  my ($mode, $to, $text) = @_;
  open(my $file, $mode, $to) or die;
  syswrite($file, $text) && syscall(${CALLS.fsync}, fileno($file)) == 0 or die;
}
sub replace { write_synced('>', "$path.new", $_[0]); rename("$path.new", $path) or die }
sub write_mapped {
  open(my $file, -e $path ? '+<' : '+>', $path) or die;
  truncate($file, length $_[0]);
  my $address = syscall(${CALLS.mmap}, 0, 4096, 3, 1, fileno($file), 0);
  open(my $memory, '+<:unix', '/proc/self/mem') or die;
  sysseek($memory, $address, 0) && syswrite($memory, $_[0]) && syscall(${CALLS.msync}, $address, 4096, 4) == 0 or die;
}
my %SAVE = (rename => \&replace, map => \&write_mapped, append => sub { write_synced('>>', $path, $_[0]) }, stop => sub { $newest = $_[0] });
$SIG{TERM} = sub { sleep 3; replace($newest) if $newest; exit };
while (my $request = <STDIN>) {
  if ($request =~ /^\d+$/) {
    $SAVE{$kind}->(sprintf("%9d\n", $request));
    print "confirmed $request";
  } else {
    my @lines = open(my $file, '<', $path) ? () : (0);
    push @lines, <$file> unless @lines;
    print 'found ', $lines[-1] + 0, "\n";
  }
}
`;

function program(name: string, exposure: Exposure): Saver {
  return { name, command: `/usr/bin/perl /saver.pl ${name}`, exposure, save: String, find: 'find' };
}

function singleFiles(name: string, savers: readonly Saver[]): SavingApp {
  const hasJournalFile = savers.some((saver) => /^(?:wal|persist)-|^(?:delete|truncate)-(?!off)/.test(saver.name));
  return { name, savers, files: savers.map((saver) => saver.name), mayFailOver: !hasJournalFile };
}

/** One program that makes its app wait would hide the faults of the others, so those that never sync are apart. */
export const SAVING_APPS: readonly SavingApp[] = [
  ...JOURNAL_MODES.map((mode) => ({
    name: `volume-${mode}`,
    savers: ['off', ...SYNCED_LEVELS].map((level) => database('/data', mode, level)),
    files: [],
    mayFailOver: true,
  })),
  ...[['delete'], ['truncate'], ['persist'], ['wal'], ['memory', 'off']].map((modes) =>
    singleFiles(
      `file-${modes.join('-')}`,
      modes.flatMap((mode) => SYNCED_LEVELS.map((level) => database('/app', mode, level))),
    ),
  ),
  singleFiles(
    'file-unsynced',
    JOURNAL_MODES.map((mode) => database('/app', mode, 'off')),
  ),
  {
    name: 'programs',
    savers: [
      program('rename', 'last'),
      program('map', 'nothing'),
      program('append', 'nothing'),
      program('stop', 'all'),
    ],
    files: [],
    mayFailOver: true,
  },
];

/** At a stop only the last program gets the signal. The others are killed, so SQLite leaves its WAL behind. */
export function composeFileOf({ savers, files }: SavingApp): string {
  const starts = savers.map(
    ({ name, command }) =>
      `[ -p /tmp/${name}.in ] || busybox mkfifo /tmp/${name}.in; ${command} <>/tmp/${name}.in >/tmp/${name}.out 2>&1 &`,
  );
  const script = [...starts, `last=$$!; trap 'kill $$last; wait $$last; exit' TERM; wait`].join('\n');
  const volumes = files.length > 0 ? files.map((file) => `./${file}:/app/${file}`) : ['data:/data'];
  const web = {
    image: 'localhost/tiny:1',
    restart: 'always',
    network_mode: 'none',
    stop_signal: 'SIGTERM',
    command: ['sh', '-c', script],
    volumes: [...volumes, './saver.pl:/saver.pl:ro'],
  };
  return JSON.stringify({ services: { web }, ...(files.length === 0 && { volumes: { data: {} } }) });
}

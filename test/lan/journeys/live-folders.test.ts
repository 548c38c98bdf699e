/** The guards of the script that takes over a project's folder, with real mounts. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { LIVE_FOLDERS_SCRIPT } from '#agent/features/deploy/volumes/folders/shell/scripts.ts';
import { killedDatabase } from '#test/kit/killed-database.ts';
import { useLan } from '../stage/lan.ts';
import { robonetProgram } from '../stage/programs.ts';

const lan = useLan(() => [{ name: 'a', kind: 'booted', programs: { robonet: robonetProgram() } }]);

/** A project of the user 1000 with the folder `data`, and a volume in `$volume`. */
const SET_UP = `exec 2>&1
top=$(mktemp -d /srv/case.XXXXXX); chmod 755 $top; volume=$top/live-1/dir.data
mkdir -p $top/project/data $volume; cd $top/project
echo original >data/both; echo app >$volume/both; echo proof >.robonet-claim; chown -R 1000 .
folder() { action=$1; shift; sh -euc "$SCRIPT" sh $action $top/records id.dir.data "$@"; }
sh -euc "$SCRIPT" sh install_unit $top/records "$SCRIPT" "$(command -v robonet)"
claim() { folder claim $top/project/data proof "$(date +%s.%N)" && sleep 0.05; }
adopt() { folder set_aside; folder adopted "$(folder add_new_files $volume)"; folder show $volume; }
claim_file() { echo old >app.db; echo old >$volume/db; folder claim $top/project/app.db proof 0 db; folder note_copy $volume; }
give_file() { folder give_back $volume 1; grep '' app.db*; }
store=$volume/.robonet-beside/web/db.companions
store_wal() { mkdir -p $store; echo rows >$store/stored.db-wal; ln -s "4 $(md5sum <$volume/db | cut -c 1-32)" $store/stamp; }
`;

test.each([
  ['refuses a claim without the proof', 'echo guess >.robonet-claim; claim || true', /nothing proves/],
  ['refuses a folder of another user', 'chown 1001 data; claim || true', /belongs to another user/],
  ['refuses a project of another user', 'chown 1001 .; claim || true', /belongs to another user/],
  [
    "refuses a link to root's file as the proof",
    'echo proof >../of-root; ln -sf ../of-root .robonet-claim; chown 1001 data; claim || true',
    /nothing proves/,
  ],
  [
    'does not take a folder that another user has got since the claim',
    'claim; chown 1001 data; folder set_aside || cat data/both',
    /belongs to another user\noriginal$/,
  ],
  ['refuses a link in place of the folder', 'mv data real; ln -s /etc data; claim || true', /not a plain folder/],
  [
    'does not follow a link that replaces the project',
    'claim; cd ..; mv project moved; ln -s moved project; folder set_aside || cat moved/data/both',
    /is gone\noriginal$/,
  ],
  [
    'keeps the original, and adds its new files to the volume',
    'echo stale >data/old; claim; echo scan >data/new; adopt; ls data; cat data/both data.before-robonet/both',
    /^both\nnew\napp\noriginal$/,
  ],
  [
    'adds nothing to the volume if a changed file differs',
    'claim; echo edit >data/both; echo log >data/new; adopt; ls data; cat data/both',
    /^both\napp$/,
  ],
  [
    'adds no file that the user may not read',
    'claim; echo secret >data/private; chmod 600 data/private; adopt 2>/dev/null; ls data',
    /^both$/,
  ],
  ['lets not even root open a closed folder', 'claim; adopt; folder close false; ls data || true', /cannot open/],
  ['blocks the folder until it shows its volume', 'claim; folder set_aside; ls data || true', /cannot open/],
  [
    'lets no user write into a mount point that has lost its mount',
    'claim; adopt; umount data; setpriv --reuid 1000 touch data/scan || ls -A data',
    /^touch: [^\n]*(?:denied|not permitted)$/,
  ],
  [
    'blocks the folder at boot',
    'claim; adopt; umount data; sh -eu ../records/live-folders.sh close_all $top/records; ls data || true',
    /cannot open/,
  ],
  ['makes the folder read-only', 'claim; adopt; folder protect; touch data/x || cat data/both', /Read-only.*\napp$/],
  [
    'does not close a folder while a program writes there',
    'claim; adopt; exec 5>data/upload; SCRIPT="sleep() { :; }\n$SCRIPT"; folder close false || true',
    /open for writing/,
  ],
  ['notices a write through the folder', 'claim; adopt; folder watch; echo >data/x; folder end_watch', /dir.data$/],
  [
    'notices a write from a sandboxed service',
    `claim; adopt; mkfifo ../go; unshare -m sh -c 'read _ <../go; echo >data/x; sleep 9' >/dev/null 2>&1 &
     sleep 0.3; folder watch; echo >../go; sleep 0.3; folder end_watch`,
    /dir.data$/,
  ],
  ["ignores the app's own writes", 'claim; adopt; folder watch; echo >$volume/x; folder end_watch', /^$/],
  ['ignores a reader if no file has changed', 'claim; adopt; folder watch; cat data/both; folder end_watch', /^app$/],
  [
    'returns plain files without their privileges',
    `claim; adopt; install -m 4755 /bin/true $volume/tool; mknod $volume/disk b 8 0; folder give_back $volume 1
     mountpoint data || true; ls data; stat -c %a data/tool`,
    /not a mountpoint\nboth\ntool\n755$/,
  ],
  [
    'returns no part of the files if their copy fails, and all of them at the next attempt',
    `claim; adopt; (SCRIPT="cp() { mkdir files; false; }\n$SCRIPT"; folder give_back $volume 1) || ls data ||
     folder give_back $volume 1; cat data/both`,
    /could not be copied[^]*cannot open[^]*\napp$/,
  ],
  [
    'refuses to return files to a disk that lacks the space',
    `mkdir ../small; mount -t tmpfs -o size=1m small ../small; cp -a . ../small; mount --bind ../small .; cd $top/project
     claim; adopt; head -c 2M /dev/zero >$volume/film; folder require_space $volume || true`,
    /needs 2 MiB more/,
  ],
  [
    'returns no files over a folder that the owner has put in place of the mount point',
    `claim; adopt; umount data; chattr -i data 2>/dev/null || true; rmdir data; mkdir data; echo own >data/both
     folder give_back $volume 1; cat data/both`,
    /^own$/,
  ],
  [
    'follows a project that is renamed',
    'claim; adopt; mv ../project "../new name"; folder give_back $volume 1; cd "../new name"; mountpoint data || cat data/both',
    /not a mountpoint\napp$/,
  ],
  [
    'returns the files at an uninstall',
    'claim; adopt; sh -eu ../records/live-folders.sh uninstall $top/records; mountpoint data || cat data/both',
    /not a mountpoint\napp$/,
  ],
  [
    "returns the app's single file, and keeps the owner's edit beside it",
    'claim_file; echo new >$volume/db; echo edit >app.db; echo first >app.db.before-robonet; give_file; ls -A | wc -l',
    /^app.db:new\napp.db.before-robonet:first\napp.db.before-robonet-2:edit\n5$/,
  ],
  [
    "leaves the owner's edit of a file that the app has not changed",
    'claim_file; echo edit >app.db; give_file',
    /^edit$/,
  ],
  [
    'returns a WAL that SQLite cannot apply, and moves an earlier journal aside with its file',
    'claim_file; store_wal; echo stale >app.db-journal; give_file',
    /^app.db:old\napp.db-wal:rows\napp.db.before-robonet:old\napp.db.before-robonet-journal:stale$/,
  ],
  [
    'returns no WAL of another state of the database',
    'claim_file; store_wal; echo new >$volume/db; give_file',
    /^app.db:new\napp.db.before-robonet:old$/,
  ],
  [
    'takes no WAL from a folder that a link in the volume leads to',
    'claim_file; store_wal; mv $store $top/other; ln -s $top/other $store; give_file; ls $top/other',
    /^old\nstamp\nstored.db-wal$/,
  ],
  [
    'returns no link in place of a single file',
    'claim_file; ln -sf $volume/both $volume/db; folder give_back $volume 1 || cat app.db',
    /lacks the file db\nold$/,
  ],
  [
    'replaces no single file in a folder of another user',
    'claim_file; echo new >$volume/db; chown 1001 .; folder give_back $volume 1 || cat app.db',
    /belongs to another user\nold$/,
  ],
  [
    'returns a single file at an uninstall',
    'claim_file; echo new >$volume/db; sh -eu ../records/live-folders.sh uninstall $top/records; cat app.db',
    /^new$/,
  ],
  [
    'replaces no single file if SQLite cannot be run',
    'claim_file; store_wal; echo false >../records/program; folder give_back $volume 1 || ls',
    /could not be applied\napp.db\ndata$/,
  ],
])('%s', async (_, script, expected) => {
  expect(await run(script)).toMatch(expected);
});

async function run(script, variables = []) {
  const command = ['env', `SCRIPT=${LIVE_FOLDERS_SCRIPT}`, ...variables, 'sh', '-ec', SET_UP + script];
  return (await lan.host('a').run(command)).stdout.trim();
}

test.each([
  ['-wal', 'folder give_back $volume 1'],
  ['-journal', 'folder give_back $volume 1'],
  ['-wal', 'sh -eu ../records/live-folders.sh uninstall $top/records'],
])('returns an SQLite database with %s applied, and leaves the volume as it is: %s', async (suffix, giveBack) => {
  const files = killedDatabase(suffix);
  const printed = await run(
    `claim_file; chmod 700 .; mkdir -p $store
     echo $DATABASE | base64 -d >$volume/db; echo $JOURNAL | base64 -d >$store/stored.db${suffix}
     chown 1234:1235 $volume/db; chmod 440 $volume/db
     ln -s "$(stat -c %s $volume/db) $(md5sum <$volume/db | cut -c 1-32)" $store/stamp
     sums() { md5sum $volume/db $store/stored.*; }; sums >../sums
     ${giveBack}; sums | cmp - ../sums; echo app.db* $(stat -c '%u:%g %a' app.db); base64 -w 0 app.db`,
    [`DATABASE=${files[''].toString('base64')}`, `JOURNAL=${files[suffix].toString('base64')}`],
  );
  const [listing, contents] = printed.split('\n');
  expect(listing).toBe('app.db app.db.before-robonet 1234:1235 440');
  using folder = mkdtempDisposableSync(`${tmpdir()}/returned-`);
  writeFileSync(`${folder.path}/app.db`, contents, 'base64');
  using database = new DatabaseSync(`${folder.path}/app.db`);
  expect(database.prepare('SELECT DISTINCT text FROM t').all()).toEqual([{ text: 'committed' }]);
});

test("SQLite runs without root's rights", async () => {
  const script = `mkdir private; cd private; printf 'SQLite format 3' >database; chmod 600 database
    ROBONET_PROGRAM=sqlite-recovery robonet`;
  expect(await run(script)).toMatch(/^EACCES/);
});

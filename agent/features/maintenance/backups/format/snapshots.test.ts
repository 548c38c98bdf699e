/** Backups of a folder through the restic port. The first group is the port's conformance suite. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { TAR_OPTIONS } from '#agent/features/deploy/volumes/public/tar-options.ts';
import { grouped } from '#agent/features/storage/objects/public/recovery-file.ts';
import { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { PartReader } from '#agent/platform/codec/parts-stream.ts';
import { Fault } from '#core/errors/fault.ts';
import { faultlessHost } from '#test/sim/agents/fakes/host.ts';
import { fakeRestic } from '#test/sim/agents/fakes/restic.ts';
import { BackupFolder } from './backup-folder.ts';
import { fetchFiles, listFiles } from '../browse/browse.ts';
import { ChunkSeries, contentOf } from './chunk-series.ts';
import { archiveProblem } from '../reports/report.ts';
import { RESTIC } from '../restic/port.ts';
import { messageOf, readResponse } from '../restic/tunnel.ts';
import { RepositoryWriter } from '../restic/writer.ts';
import { SavedState } from './saved-state.ts';
import { RUN_RESTIC } from '../shell/scripts.ts';
import { errors } from '../storage/errors.ts';
import { LocalStorage } from '../storage/local-storage.ts';
import { VolumeReader } from './volume-reader.ts';
import { VolumeBackup } from '../run/volume-backup.ts';

const secret = randomBytes(32);
const { signal } = new AbortController();
const PACKS = 'backup/restic/volumes/data/*/*';
const PLAIN = `RESTIC_PASSWORD=${grouped(secret.toString('hex'))} restic --no-cache --no-lock -r backup/restic/volumes`;
let top, restic, snapshot, time, jobs;

const sh = (script, input?) =>
  execFileSync('bash', ['-ec', script], { cwd: top, input, stdio: 'pipe' }).toString('latin1').trim();
const real = RESTIC.linux();
const fake = fakeRestic(
  faultlessHost((path) => ({
    list: () => sh(`cd ${path}; find . -type f -printf '%P\n'`).split('\n'),
    read: (file) => readFileSync(join(path, file), 'utf8'),
  })),
);
const open = () => new BackupFolder(new LocalStorage(join(top, 'backup')), new StoreKey(secret));
const change = (script) => {
  sh(`cd data; ${script}`);
  snapshot += 1;
};
const client = {
  call: async (method) =>
    method === 'volumes.checkpoint'
      ? String(snapshot)
      : { volumes: [{ service: 'app', name: 'data', kind: 'replicated' }], removed: [] },
  async *stream(method, { job }, { body }) {
    if (method === 'volumes.export') return yield Buffer.from('archive');
    if (restic === undefined) throw new Fault(errors.resticUnavailable, 'a lacks restic');
    const connection = { cacheFolder: join(top, 'cache'), responses: body, signal };
    jobs.push(job);
    const source = { ...job, path: join(top, 'data'), node: 'a', parent: job.parent?.id };
    yield* 'source' in job ? restic.backUp(source, connection) : restic.prune(job.repackBytesMax, connection);
  },
};
const run = ({ excludes, ...options } = {}) => {
  time += 1_000;
  return new VolumeBackup(client, { signal, output: { note: vi.fn() } }, open(), excludes).run({
    policy: { keep: 5 },
    time,
    ...options,
  });
};
const fetched = (path, asOf?) => text(fetchFiles(open(), { path: `app/data/${path}`, asOf }));
const archive = async (number) => {
  const folder = open().volumes();
  return buffer(contentOf(folder, (await folder.readGeneration(number)).generation.entries));
};
const failPut = (isFailing, code) => {
  const { put } = LocalStorage.prototype;
  vi.spyOn(LocalStorage.prototype, 'put').mockImplementation(async function (path, ...rest) {
    if (isFailing(path)) throw Object.assign(new Error(code), { code });
    return put.call(this, path, ...rest);
  });
};

beforeEach(async () => {
  top = mkdtempSync(join(tmpdir(), 'snapshots-'));
  sh('mkdir -p backup data/album; printf one >data/note; head -c 150000 /dev/urandom | base64 >data/album/photo');
  await open().prepare();
  restic = fake;
  snapshot = 0;
  time = 0;
  jobs = [];
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(top, { recursive: true });
});

describe.each(Object.entries({ real, fake }))('%s restic', (_, port) => {
  test('copies only changes, excludes, prunes, and leaves a repository that the printed key opens', async () => {
    restic = port;
    expect(await run()).toMatchObject({ failed: [], generation: 1 });
    change('cp -p note ../dated; printf two >note; touch -r ../dated note');
    expect((await run()).copiedBytes).toBeLessThan(5_000);
    expect([await fetched('note', 1_500), await fetched('note')]).toEqual(['one', 'two']);
    expect(await run()).toMatchObject({ generation: 2, copiedBytes: 0 });
    expect(await listFiles(open(), { path: 'app/data/' })).toMatchObject({
      times: [1_000, 2_000],
      entries: [
        { name: 'album', type: 'folder' },
        { name: 'note', bytes: 3 },
      ],
    });
    expect(await run({ policy: { keep: 1 }, excludes: ['app/data/al*'] })).toMatchObject({
      bytes: 3,
      pruneFailure: undefined,
    });
    expect(Number(sh(`cat ${PACKS} | wc -c`))).toBeLessThan(5_000);
    expect(sh(`${PLAIN} check --read-data; ${PLAIN} -q restore latest --target out; cat out/data/*`)).toMatch(/two$/);
    change('rm -r ../data');
    expect((await run()).failed).toHaveLength(1);
  });
});

test('a restore keeps links, holes, modes, times, attributes, pipes and any name', async () => {
  restic = real;
  change(String.raw`ln note album/linked; ln -s "$(seq -s/ 60)" link; mkfifo pipe; mkdir -m 1777 empty; chmod 4751 note
touch $'caf\xe9 "\\\n\u00a0é' "$(seq -s- 70)"; chmod 2750 .; truncate -s 9M hole; touch $'\xe8' $'\xe9'
seq 200000 >sparse; truncate -s 20000001 sparse; echo middle >>sparse; truncate -s 30M sparse; touch ../tagged
tar -c -C .. --pax-option=$'SCHILY.xattr.user.tag:=red,SCHILY.acl.access:=u::rw\nu:1234:r\ng::r\nm::r\no::-' tagged | tar -xp --acls --xattrs`);
  expect((await run()).failed).toEqual([]);
  sh(`set -f; mkdir out; tar ${TAR_OPTIONS.join(' ')} -xp -C out`, await archive(1));
  const describeAll = (folder) =>
    sh(`cd ${folder}; { find . -printf '%p %M %n %U %T@ %l\n'; find . -type f -exec cksum {} +; } | sort`);
  expect(describeAll('out')).toBe(describeAll('data'));
  expect(sh('tar -c --acls --xattrs out/tagged')).toMatch(/user:1234:r--.*user\.tag=red/s);
  expect(Number.parseInt(sh('du -sm out'), 10)).toBeLessThan(5);
  await expect(fetched('\uFFFD')).rejects.toThrow('several names');
});

test.each([
  ['a damaged pack', `printf rot | dd of=$(ls -S ${PACKS} | head -1) bs=1 seek=99 conv=notrunc status=none`],
  ['a missing pack', `rm $(ls -S ${PACKS} | head -1)`],
  ['a pack that is missing with its index', `rm $(ls -S ${PACKS} | head -1) backup/restic/volumes/index/*`],
])('%s fails a restore, is copied again, and stays reported if it cannot be', async (_, damage) => {
  await run();
  sh(damage);
  await expect(archive(1)).rejects.toThrow(/the backup/);
  expect(await run()).toMatchObject({ failed: [], lostChunks: 0, repaired: ['app/data'] });
  expect(await fetched('album/photo')).toBe(readFileSync(join(top, 'data/album/photo'), 'utf8'));
  change('rm album/photo');
  await run();
  sh(damage);
  expect(await run({ verifiesAll: true })).toMatchObject({ failed: [], lostChunks: 1 });
  expect(await run()).toMatchObject({ lostChunks: 1 });
});

describe('a restore of a damaged snapshot', () => {
  /** Damages the blob of a file or folder in that generation. */
  async function damage(number, path, index = 0) {
    const folder = open().volumes();
    const { repository } = folder;
    let node = await repository.root((await folder.readGeneration(number)).generation.entries[0].metadata.tree);
    for (const name of path.split('/'))
      node = (await repository.nodes(node.subtree)).find((each) => each.name === name);
    const { pack, offset } = await repository.placeOf(node.subtree ?? node.content[index]);
    sh(`printf rot | dd of=$(ls ${PACKS} | grep ${pack}) bs=1 seek=${offset + 16} conv=notrunc status=none`);
    return pack;
  }
  async function restore(number, isInUse = false) {
    const folder = open().volumes();
    const { entries } = (await folder.readGeneration(number)).generation;
    const reader = new VolumeReader(folder, number);
    const present = async function* (path) {
      yield execFileSync('tar', ['-c', '--format=pax', `./${path}`], { cwd: join(top, 'data'), maxBuffer: 2 ** 25 });
    };
    if (isInUse) await reader.verify('app/data', entries, present);
    sh('rm -rf out; mkdir out; tar -xp -C out', await buffer(reader.content('app/data', entries)));
    return reader.losses('app/data').map(({ name, error }) => `${name}: ${error}`);
  }

  test('saves the rest of a file, or takes the blob from the volume if that still has it', async () => {
    restic = real;
    change('head -c 9M /dev/urandom >film');
    await run();
    await damage(1, 'film', 1);
    expect(await restore(1)).toEqual([expect.stringMatching(/^file app\/data\/film: .*zeros/)]);
    expect(sh('cmp -n 500K {data,out}/film; diff -r -x film data out; stat -c %s out/film')).toBe(`${9 * 2 ** 20}`);
    expect(await restore(1, true)).toEqual([]);
    sh('diff -r data out');
    change('head -c 9M /dev/urandom >film');
    expect(await restore(1, true)).toHaveLength(1);
  });

  test('takes a damaged file or folder from the last generation that has it intact', async () => {
    for (const note of ['two', 'three', 'four']) {
      change(`printf ${note} >note; touch album/${note}; echo other >other`);
      await run();
    }
    await damage(2, 'note');
    sh(`rm $(ls ${PACKS} | grep ${await damage(3, 'note')})`);
    await damage(3, 'album');
    expect(await restore(3)).toEqual([
      expect.stringMatching(/^folder app\/data\/album: .*its version of/),
      expect.stringMatching(/^file app\/data\/note: .*its version of/),
    ]);
    expect(sh('cd out; cat note other; ls album')).toBe('twoother\nphoto\nthree\ntwo');
  });

  test('saves the rest of a host path too', async () => {
    await run();
    await damage(1, 'note');
    const { generation } = await open().volumes().readGeneration(1);
    const entries = [{ ...generation.entries[0], name: 'service host app /srv/films' }];
    const failed = [];
    const saved = new SavedState(open().volumes(), { ...generation, entries });
    sh(
      'mkdir out; tar -x -C out; diff -r {data,out}/album',
      await buffer(saved.salvage('service', 'host app /srv/films', failed)),
    );
    expect(failed).toMatchObject([{ name: 'file /srv/films/note' }]);
  });

  test('replaces no volume in use by a copy that has lost most files, and none by one without data', async () => {
    change('echo other >other');
    await run();
    await damage(1, 'note');
    await damage(1, 'album/photo');
    change('echo changed | tee note album/photo');
    await expect(restore(1, true)).rejects.toThrow('damaged');
    expect(await restore(1)).toHaveLength(2);
    await damage(1, 'other');
    await expect(restore(1)).rejects.toThrow('damaged');
  });
});

test('a copy by release 0.4 is read in full once, although its volume is unchanged', async () => {
  await run();
  const folder = open().volumes();
  const { generation } = await folder.readGeneration(1);
  delete generation.entries[0].metadata['read-at'];
  await folder.writeGeneration(generation);
  sh('printf two >data/note');
  await run();
  await run();
  expect([await fetched('note'), jobs.map(({ parent }) => parent)]).toEqual(['two', [undefined, undefined]]);
});

test('a host path without change times is read in full every 30 days', async () => {
  const files = { name: 'films', etag: '', path: '/films', source: { node: 'a' }, excludes: [] };
  for (const day of [0, 29, 30, 31]) {
    const series = await ChunkSeries.open(client, { signal }, open().mesh(), {
      policy: { keep: 9 },
      time: day * 86_400_000,
    });
    await series.finish(await series.copyFiles(files), false);
  }
  expect(jobs.map(({ isFullReadDue }) => isFullReadDue)).toEqual([true, false, true, false]);
  const optionsOn = (type, isDue) =>
    sh(
      `sh -euc "$(cat)" sh password cache back_up $PWD/data ${isDue}; cat options`,
      `stat() { echo ${type}; }; restic() { echo "$@" >${top}/options; }; mkdir -p cache\n${RUN_RESTIC}`,
    ).match(/--force|--ignore-inode/g);
  expect([optionsOn('exfat', true), optionsOn('exfat', false), optionsOn('btrfs', true)]).toEqual([
    ['--force', '--ignore-inode'],
    ['--ignore-inode'],
    null,
  ]);
});

test('a file that cannot be read fails the run', async () => {
  restic = real;
  change('mkdir -p deep/$(seq -f %0200g -s/ 25)');
  const { failed } = await run().finally(() => sh('rm -r data'));
  expect(failed).toMatchObject([{ cause: expect.stringContaining('name too long') }]);
});

test('a file that vanishes does not fail the run, unless the whole folder has', () => {
  const backUp = (meanwhile) => {
    const stub = `restic() { [ $1 = features ] || ${meanwhile}; echo 'error: lstat data/x: no such file or directory' >&2; return 3; }`;
    return sh(
      `sh -euc "$(cat)" sh password cache back_up $PWD/data false 2>&1 || true`,
      `${stub}\nmkdir -p cache\n${RUN_RESTIC}`,
    );
  };
  expect(backUp('true')).toBe('');
  expect(backUp('rm -r data')).toContain('vanished');
});

test('an unreadable extended attribute does not fail the run, and hides no unreadable file', () => {
  const backUp = (other) =>
    sh(
      `sh -euc "$(cat)" sh password cache back_up $PWD/data false 2>&1 || true`,
      `restic() { printf 'error: can not obtain extended attribute user.a for data/x: denied\\n\\n${other}' >&2; return 3; }\nmkdir -p cache\n${RUN_RESTIC}`,
    );
  expect(backUp('')).toBe('');
  expect(backUp('error: read data/y: input/output error')).toContain('data/y');
});

test('restic reuses the packs of an interrupted run', async () => {
  restic = real;
  await run();
  sh(
    'cd backup; rm -r volumes restic/volumes/{index/*,snapshots,keys,config}; echo cut >restic/volumes/index/$(printf %064d 0)',
  );
  expect(await run()).toMatchObject({ failed: [], copiedBytes: 0, lostChunks: 0 });
  expect(sh(`${PLAIN} check`)).toContain('no errors');
});

test('a fetch after a listing does not read the index again', async () => {
  await run();
  const folder = open();
  await listFiles(folder, { path: 'app/data' });
  const read = vi.spyOn(folder.storage, 'read');
  expect(await text(fetchFiles(folder, { path: 'app/data/note' }))).toBe('one');
  expect(read.mock.calls.join()).not.toContain('/index/');
});

test.each([
  [2 ** 30, false, 2 ** 30],
  [2 ** 30, true, 0],
  [1_000, false, 0],
])('an emptied host path of %d bytes, with --allow-shrink %s, keeps %d', async (size, allowsShrink, kept) => {
  const series = await ChunkSeries.open(client, { signal }, open().mesh(), { policy: { keep: 1 }, time, allowsShrink });
  series.earlier.set('films', [{ size, metadata: {} }]);
  change('truncate -s 0 note album/photo');
  const files = { name: 'films', etag: '', path: '/films', source: { node: 'a' }, excludes: [] };
  expect(await series.copyFiles(files)).toMatchObject([{ size: kept }]);
});

test('small index files are merged', async () => {
  change('for n in $(seq 30); do echo $n >$n; done');
  await run();
  expect(Number(sh('ls backup/restic/volumes/index | wc -l'))).toBeLessThan(8);
  expect(sh(`${PLAIN} check`)).toContain('no errors');
});

test('a copy that fills the disk is removed, and the earlier one stays', async () => {
  await run();
  const before = sh(`ls ${PACKS}`);
  change('echo new >a; echo more >b');
  let packs = 0;
  failPut((path) => path.includes('/data/') && ++packs === 2, 'ENOSPC');
  expect((await run({ policy: { keep: 1 } })).failed).toHaveLength(1);
  expect([sh(`ls ${PACKS}`), await fetched('note')]).toEqual([before, 'one']);
});

test('an archive expires only after a good snapshot, and never follows one', async () => {
  restic = undefined;
  expect(
    archiveProblem({ host: 'a', path: '/b', schedule: null, lastGood: await run({ policy: { keep: 1 } }) }),
  ).toMatchObject([{ text: expect.stringContaining('a lacks restic, so app/data is read whole') }]);
  await expect(fetched('note')).rejects.toMatchObject({ next: expect.stringContaining('get app/data/archive.tar') });
  expect((await listFiles(open(), { path: 'app/data' })).entries).toMatchObject([{ name: 'archive.tar', bytes: 7 }]);
  expect(await fetched('archive.tar')).toBe('archive');
  await expect(listFiles(open(), { path: '', generationBytesMax: 9 })).rejects.toThrow('too large');
  restic = fake;
  failPut((path) => path.startsWith('restic/volumes/data'), 'EIO');
  expect((await run({ policy: { keep: 1 } })).failed).toHaveLength(1);
  expect(String(await archive(1))).toBe('archive');
  vi.restoreAllMocks();
  await run({ policy: { keep: 1 } });
  expect(sh('ls backup/volumes/data')).toBe('');
  restic = undefined;
  change('true');
  expect((await run()).failed).toMatchObject([{ next: expect.stringContaining('apt install restic') }]);
});

test('the node that reads a volume can neither delete nor replace a file of the backup', async () => {
  await run();
  const path = `/data/${sh(`ls ${PACKS}`).slice(-64)}`;
  const statuses = [];
  async function* tunnel(responses) {
    const reader = new PartReader(responses);
    for (const [method, each] of [
      ['DELETE', path],
      ['POST', path],
      ['GET', '/../../backup.json'],
    ]) {
      yield* messageOf({ method, path: each }, [Buffer.from('other')]);
      statuses.push((await readResponse(reader)).status);
    }
    yield* messageOf(null);
  }
  await new RepositoryWriter(open().repository, signal).run(tunnel, [], false);
  expect(statuses).toEqual([403, 400, 404]);
});

test('files beyond what a folder of FAT32 takes go to subfolders', async () => {
  vi.spyOn(LocalStorage.prototype, 'list').mockResolvedValueOnce(Array.from({ length: 8_000 }));
  const entry = { version: 'ab'.repeat(16), size: 4 };
  await open().data.write(entry, () => [Buffer.from('text')]);
  expect([sh('ls backup/overflow/ab'), await text(open().data.read(entry))]).toEqual([entry.version, 'text']);
  await open().data.remove(entry);
  expect(await open().data.versions()).toEqual([]);
});

import { Mutex } from 'async-mutex';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { faultlessHost } from '#test/sim/agents/fakes/host.ts';
import { bytesOf } from '#test/sim/agents/fakes/volume-archives.ts';
import { FakeVolumeDisk } from '#test/sim/agents/fakes/volume-disk.ts';
import { Copy } from './copy.ts';
import { importVolumes } from '../node/imports.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';
import { Receiver } from '../replication/receiver.ts';
import { Recovery } from '../node/recovery.ts';

vi.mock('../node/imports.ts', () => ({ importVolumes: vi.fn() }));
vi.mock('./old-folders.ts', () => ({ findOldFolders: async () => ['/d'] }));

const COPY = 'db.0123456789ab';
const idOf = (sequence) => `1-${sequence}-0`;

/** A stream of the fake disk. */
async function* streamOf(sequence, parent) {
  const volumes = [['data', [['file', `write ${sequence}`]]]];
  yield Buffer.from(`${JSON.stringify({ id: idOf(sequence), uuid: sequence, parent, volumes })}\n`);
}

/** A standby that has applied snapshot 1, and logged those up to `last`. */
async function standby(last) {
  const fake = new FakeVolumeDisk(faultlessHost());
  const disk = fake.connect();
  const budget = { charge: vi.fn(), windowMs: () => 2_000 };
  const pool = { disk, budget, mounts: 0, folder: () => '/d', open: () => disk.mount('/d'), measure: async () => ({}) };
  const copy = new Copy(pool, COPY);
  const record = { epoch: 1, holder: 'a', standbys: ['b'] };
  const platform = {
    node: { record: vi.fn() },
    members: { self: () => ({ aid: 'b' }), list: () => ['a', 'b'].map((aid) => ({ aid, name: aid })) },
  };
  const upkeep = { recheckDamage: vi.fn(), retireLives: vi.fn() };
  const receiver = new Receiver({
    self: 'b',
    damage: [],
    disk: new Mutex(),
    parts: { pool, platform },
    copy,
    record,
    ...upkeep,
  });
  const receive = (sequence, stream, logAfter?) =>
    receiver.receive('a', { epoch: 1, ageMs: 0, snapshot: idOf(sequence), logAfter }, stream);
  const log = (sequence, stream = streamOf(sequence, sequence - 1)) => receive(sequence, stream, idOf(sequence - 1));
  await receive(1, streamOf(1));
  for (let sequence = 2; sequence <= last; sequence += 1) await log(sequence);
  return { fake, pool, copy, record, receiver, receive, log };
}

test('a log that is cut or damaged anywhere offers the records before that', async () => {
  const { fake, pool } = await standby(4);
  const [[path, intact]] = fake.logs;
  const property = fc.asyncProperty(fc.nat(intact.length - 1), fc.nat(255), async (at, bits) => {
    fake.logs.set(path, bits % 2 === 0 ? intact.subarray(0, at) : intact.with(at, intact[at] ^ bits));
    const copy = new Copy(pool, COPY);
    await copy.loadLists();
    expect(copy.logged).toEqual([2, 3, 4].slice(0, Math.floor((3 * at) / intact.length)).map(idOf));
  });
  await fc.assert(property, { seed: 1 });
});

test('after a failed checkpoint, a stream that does not apply no longer counts, and those before it stay', async () => {
  const { receiver, receive, log } = await standby(2);
  await log(3, streamOf(3, 'unknown'));
  expect(receiver.ageMs).not.toBeNull();
  await expect(receive(4, streamOf(4, 'unknown'))).rejects.toThrow('parent');
  await receiver.round();
  expect(receiver.report()).toMatchObject({ snapshots: [1, 2].map(idOf), ageMs: null });
});

test('a full disk does not discard the log', async () => {
  const { fake, copy } = await standby(3);
  fake.setFull(true);
  await expect(copy.load()).rejects.toThrow('No space');
  fake.setFull(false);
  await copy.load();
  expect(copy.snapshots).toContain(idOf(3));
});

test('a log from before a checkpoint is ignored when a power cut brings it back', async () => {
  const { fake, pool, copy, receive, log } = await standby(3);
  await receive(4, streamOf(4, 1));
  fake.powerCut();
  pool.mounts += 1;
  await log(5);
  await copy.load();
  expect(copy.snapshots).toEqual([1, 4, 5].map(idOf));
});

test('a logged snapshot can be read', async () => {
  const { receiver } = await standby(5);
  expect(String(await bytesOf(receiver.pack('data', idOf(2))))).toContain('write 2');
});

test('the log takes no gap, no large stream, no replaced holder, and only so many streams', async () => {
  const last = LIMITS.loggedStreamsMax;
  const { log, record } = await standby(last);
  const sending = async function* (bytes, holder) {
    yield Buffer.alloc(bytes);
    record.holder = holder;
  };
  await expect(log(last + 2)).rejects.toThrow('does not follow');
  await expect(log(last + 1, sending(LIMITS.loggedBytesMax + 1, 'a'))).rejects.toThrow('too large');
  await log(last + 1);
  await expect(log(last + 2)).rejects.toThrow('is full');
  await expect(log(last + 2, sending(1, 'c'))).rejects.toThrow('takes no snapshots');
});

test('logged changes are recovered from an old disk that the agent may only read', async () => {
  const { pool } = await standby(3);
  pool.disk.deleteLog = () => Promise.reject(new Error('EROFS'));
  const platform = {
    state: { file: () => ({ readJson: () => ({}) }) },
    authority: { actsAsAdmin: () => true },
    members: { self: vi.fn() },
    store: { local: new Map() },
    node: { record: vi.fn() },
  };
  importVolumes.mockImplementation(async (_local, _service, [{ open }]) => String(await bytesOf(open())));
  await new Recovery({ platform, pool, sets: { get: vi.fn(), list: vi.fn(), local: new Map() } }).recover('db', false);
  expect(importVolumes).toHaveResolvedWith(expect.stringContaining('write 3'));
});

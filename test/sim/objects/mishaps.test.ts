/** Single mishaps and single misbehaving nodes, each in a calm simulated mesh. */
import { afterEach, expect, test } from 'vitest';
import { encodeFrame, readFrames } from '#agent/features/storage/objects/engine/journal.ts';
import { KeyRing } from '#agent/features/storage/objects/engine/key-ring.ts';
import { planRevert, revert } from '#agent/features/storage/objects/engine/revert.ts';
import { createRng } from '#core/random/random.ts';
import { KEY, POLICY, World } from './world.ts';

const DAY = 86_400_000;
let world;
afterEach(() => {
  expect(world?.errors ?? []).toEqual([]);
  world?.close();
  world = undefined;
});

async function mesh(...trusted) {
  world = new World('mishaps', trusted);
  for (const machine of world.machines) world.boot(machine, machine === world.machines[0]);
  await world.run(5_000);
  return world.machines;
}
const content = (text) => Buffer.from(text.padEnd(40, '.'));
const put = ({ node }, name, text, options) => world.finish(node.unlocked.writer.put(name, [content(text)], options));
const names = ({ node }) =>
  node.unlocked.catalog.list({ prefix: '', after: '', delimiter: '', limit: 100 }).entries.map(({ name }) => name);
async function read({ node: { unlocked } }, name, entry = unlocked.catalog.latest(name)) {
  const pieces = await world.finish(
    unlocked.reader.load(entry).then((version) => Array.fromAsync(unlocked.reader.read(version, 0, entry.size))),
  );
  return String(Buffer.concat(pieces)).replace(/\.+$/, '');
}
async function pass(ms, machines = world.machines) {
  for (const skipped of [0, ms]) {
    for (const machine of machines) machine.skippedMs += skipped;
    await world.finish(Promise.all(world.machines.map(({ node }) => node?.collect())));
    await world.run(4_000);
  }
}
const fileCounts = () => world.machines.map(({ files }) => files.size);

test('a sole node rebuilds its index from the journal, with its trash', async () => {
  const [a] = await mesh(true);
  await put(a, 'kept', 'one');
  await world.finish(a.node.unlocked.writer.purge([(await put(a, 'purged', 'two')).id]));
  world.loseIndex(a);
  world.boot(a);
  await world.run(3_000);
  expect([a.node.isComplete, names(a), await read(a, 'kept'), a.node.report().unreferencedBytes]).toEqual([
    true,
    ['kept'],
    'one',
    0,
  ]);
  expect(await read(a, 'purged', a.node.unlocked.trash.versions('purged')[0])).toBe('two');
});

test.each([
  ['this release', () => undefined],
  [
    'an earlier release',
    ({ database }) =>
      database.prepare("INSERT OR REPLACE INTO state VALUES ('indexed', ?)").run(JSON.stringify(KEY.id)),
  ],
])('a node lists what %s copied while its key was lost', async (_, leaveState) => {
  const [a, , c] = await mesh(true, true, true);
  await put(a, 'before', 'one');
  world.cutPower(c);
  await put(a, 'meanwhile', 'two');
  c.isTrusted = false;
  world.boot(c);
  c.isTrusted = true;
  await world.run(5_000);
  expect(c.node.unlocked).toBeUndefined();
  leaveState(c);
  await world.finish(c.node.unlock(new KeyRing(KEY)));
  expect(names(c)).toEqual(['before', 'meanwhile']);
  expect(await read(c, 'meanwhile')).toBe('two');
});

test('without index and journal, a sole node stays incomplete and keeps every file until it is told otherwise', async () => {
  const [a] = await mesh(true);
  await put(a, 'lost', 'one');
  const before = fileCounts();
  world.loseIndex(a);
  world.loseJournal(a);
  world.boot(a);
  await pass(100 * DAY);
  expect([a.node.isComplete, a.node.isRebuildStuck, fileCounts()]).toEqual([false, true, before]);
  await world.finish(a.node.acceptLoss());
  await pass(100 * DAY);
  expect([a.node.isComplete, fileCounts()]).toEqual([true, before]);
  expect(await world.finish(a.node.freeUnreferenced())).toBeGreaterThan(0);
  await world.run(200);
  expect(fileCounts()).toEqual([0]);
});

test('a rebuild waits for a complete peer, and finds the only copies on a node without the key', async () => {
  const [a, b] = await mesh(true, false);
  await put(a, 'photo', 'one');
  a.files.clear();
  world.loseIndex(a);
  world.cutPower(b);
  world.boot(a);
  await world.run(10_000);
  expect(a.node.isComplete).toBe(false);
  world.loseIndex(b);
  world.boot(b);
  await world.run(20_000);
  expect([a.node.isComplete, b.node.isComplete, await read(a, 'photo'), a.files.size]).toEqual([
    true,
    true,
    'one',
    b.files.size,
  ]);
});

test('a read error that passes does not cost the only copy', async () => {
  const [a] = await mesh(true);
  await put(a, 'photo', 'one');
  a.files.get = () => undefined;
  await world.finish(a.node.scrub({ checkedBytes: 0, unavailable: [] }));
  await world.run(1_000);
  delete a.files.get;
  await world.finish(a.node.adoptFiles());
  expect(await read(a, 'photo')).toBe('one');
});

test('no clock and no setting of one node frees a version on the others', async () => {
  const [a, b, c] = await mesh(true, true, false);
  const { id } = await put(a, 'photo', 'one');
  await world.finish(a.node.unlocked.writer.remove('photo'));
  const [count] = fileCounts();
  b.clockOffsetMs = 40 * DAY;
  await pass(0);
  expect([a, b].map(({ node }) => node.unlocked.catalog.byId(id) !== undefined)).toEqual([true, true]);
  b.policy = { ...POLICY, keepMs: 0, purgeGraceMs: 0 };
  await pass(POLICY.keepMs / 2);
  expect([a.files.size, b.files.size, c.files.size]).toEqual([count, 0, count]);
  expect(await read(a, 'photo', a.node.unlocked.trash.byId(id))).toBe('one');
  await pass(POLICY.keepMs);
  expect(fileCounts()).toEqual([0, 0, 0]);
});

test('a folder has its own retention', async () => {
  const [a] = await mesh(true);
  a.policy = { ...POLICY, folderKeepMs: new Map([['short', 1_000]]) };
  for (const name of ['short/x', 'shorter/x', 'short']) for (const text of ['one', 'two']) await put(a, name, text);
  await pass(2_000);
  expect(['short/x', 'shorter/x', 'short'].map((name) => a.node.unlocked.catalog.versions(name).length)).toEqual([
    1, 2, 2,
  ]);
});

test.each([40 * DAY, -40 * DAY, -1_799_000_000_000])(
  'a clock that is off by %i ms does not decide between concurrent writes',
  async (offset) => {
    const [a, b] = await mesh(true, true, true);
    b.clockOffsetMs = offset;
    await world.run(4_000);
    for (const [name, first, second] of [
      ['x', a, b],
      ['y', b, a],
    ]) {
      b.side = 1;
      await put(first, name, 'older', { acceptRisk: true });
      await world.run(1_000);
      await put(second, name, 'newer', { acceptRisk: true });
      b.side = 0;
      await world.run(10_000);
      expect([await read(a, name), await read(b, name)]).toEqual(['newer', 'newer']);
    }
  },
);

test('a purge is held, repaired and handed to a node that was away, until a list is approved', async () => {
  const [a, b, c, d] = await mesh(true, true, true, false);
  world.cutPower(c);
  await world.run(3_000);
  const { id } = await put(a, 'photo', 'one');
  await world.finish(b.node.unlocked.writer.purge([id]));
  const digests = await world.finish(b.node.freeLists.propose([id]));
  world.replaceDisk(a);
  for (const machine of [a, c]) world.boot(machine);
  await pass(POLICY.purgeGraceMs / 2);
  await world.run(30_000);
  expect([names(c), await read(c, 'photo', c.node.unlocked.trash.byId(id))]).toEqual([[], 'one']);
  expect(fileCounts().reduce((sum, count) => sum + count)).toBe(9);
  world.approvedLists.push(...digests);
  await world.run(10_000);
  expect([...fileCounts(), d.node.report().usedBytes]).toEqual([0, 0, 0, 0, 0]);
});

test('a sender cannot replace a chunk, or pass a purge off as an expiry or an upload', async () => {
  const [a, b] = await mesh(true, true);
  const { id } = await put(a, 'photo', 'one');
  for (const chunk of a.files.keys())
    await world.finish(a.node.serve(b.id, 'put', { value: { claim: [id, chunk] }, data: [Buffer.alloc(36)] }));
  await world.finish(a.node.serve(b.id, 'push', { value: { records: [KEY.purgeRecord(id)] } }));
  b.files.clear();
  await pass(POLICY.purgeGraceMs / 2);
  const entry = a.node.unlocked.trash.byId(id);
  expect([entry.purge.node, await read(a, 'photo', entry)]).toEqual([b.id, 'one']);
});

test('records are not pulled from a node that has the key but is no longer trusted', async () => {
  const [a, b] = await mesh(true, true);
  await put(a, 'photo', 'one');
  b.isTrusted = false;
  b.side = 1;
  await world.run(4_000);
  await put(b, 'photo', 'changed', { acceptRisk: true });
  b.side = 0;
  await world.run(10_000);
  expect(await read(a, 'photo')).toBe('one');
});

test("a revert undoes one node's overwrites, deletions, purges and new names, whatever its clock says", async () => {
  const [a, b] = await mesh(true, true);
  const versions = {};
  for (const name of ['overwritten', 'deleted', 'purged', 'later', 'earlier'])
    versions[name] = await put(a, name, 'good');
  await put(b, 'earlier', 'kept');
  await world.run(1_000);
  const since = world.now;
  b.clockOffsetMs = -40 * DAY;
  for (const name of ['overwritten', 'overwritten', 'later', 'new']) await put(b, name, 'bad');
  await world.finish(b.node.unlocked.writer.remove('deleted'));
  await world.finish(b.node.unlocked.writer.purge([versions.purged.id]));
  await put(a, 'later', 'kept');
  const plan = () => world.finish(planRevert(a.node.unlocked, b.id, since));
  const { reversals, skips } = await world.finish(revert(a.node.unlocked.writer, await plan(), { name: 'admin' }));
  expect([reversals.length, skips.map(({ name }) => name)]).toEqual([4, ['later']]);
  const found = {};
  for (const name of names(b)) found[name] = await read(b, name);
  expect(found).toEqual({ overwritten: 'good', deleted: 'good', purged: 'good', later: 'kept', earlier: 'kept' });
  expect((await plan()).reversals).toEqual([]);
});

test("a revert keeps an operator's versions whose signature has not arrived, and accepts a late one", async () => {
  const [a, b] = await mesh(true, true);
  const author = { name: 'kim', operator: 'kim' };
  const late = await put(b, 'late', 'good', { author });
  for (const name of ['kept', 'overwritten']) await put(b, name, 'good', { author });
  const purged = await put(b, 'purged', 'good', { author });
  await put(b, 'overwritten', 'bad');
  await world.finish(b.node.unlocked.writer.purge([purged.id]));
  const { log, database } = a.node.unlocked;
  await world.finish(
    database.commit(() => log.apply(log.read(late.id), { kind: 'push', from: b.id, operator: 'kim' })),
  );
  const plan = (includeUnverified) => world.finish(planRevert(a.node.unlocked, b.id, 0, includeUnverified));
  expect((await plan(true)).reversals).toEqual([{ name: 'kept' }, { name: 'overwritten' }]);
  const { skips } = await world.finish(revert(a.node.unlocked.writer, await plan(false), { name: 'admin' }));
  expect(skips).toEqual([{ name: 'kept', reason: expect.stringContaining('kim') }]);
  for (const name of ['late', 'kept', 'overwritten', 'purged']) expect(await read(a, name)).toBe('good');
});

test("a revert keeps an operator's purge whose signature has not arrived, and accepts a late one", async () => {
  const [a, b] = await mesh(true, true);
  const kept = await put(a, 'kept', 'good');
  const late = await put(a, 'late', 'good');
  await world.finish(b.node.unlocked.writer.purge([kept.id, late.id], { author: { name: 'kim', operator: 'kim' } }));
  const { log, database } = a.node.unlocked;
  await world.finish(
    database.commit(() => log.apply(log.read(late.id), { kind: 'push', from: b.id, operator: 'kim' })),
  );
  const plan = (includeUnverified) => world.finish(planRevert(a.node.unlocked, b.id, 0, includeUnverified));
  expect(await plan(false)).toEqual({
    reversals: [],
    skips: [{ name: 'kept', reason: expect.stringContaining('kim') }],
  });
  expect((await plan(true)).reversals).toMatchObject([{ name: 'kept', restore: { id: kept.id } }]);
});

test('the journal reader reports any damage, and returns every frame that it did not touch', () => {
  const rng = createRng('journal');
  const below = (bound) => Math.floor(rng.next() * bound);
  for (let round = 0; round < 300; round += 1) {
    const frames = Array.from({ length: 8 }, (_, seq) =>
      encodeFrame({ seq, record: { id: 'x', purged: false, body: Buffer.alloc(below(6_000), 'RNJ1') } }),
    );
    const bytes = Buffer.concat(frames);
    const start = below(bytes.length);
    const end = Math.min(bytes.length, start + 1 + below(5_000));
    for (let at = start; at < end; at += 1) bytes[at] ^= 1 + below(255);
    let offset = 0;
    const untouched = frames.flatMap(({ length }, seq) => {
      offset += length;
      return offset <= start || offset - length >= end ? [seq] : [];
    });
    const found = [
      ...readFrames({ size: () => bytes.length, read: (at, length) => bytes.subarray(at, at + length) }, 0),
    ];
    expect([found.includes(null), found.flatMap((frame) => frame?.seq ?? [])]).toEqual([true, untouched]);
  }
});

test('a scrub that began while nodes were away leaves no outdated count', async () => {
  const [a, ...others] = await mesh(true, true, true);
  await put(a, 'photo', 'one');
  for (const machine of others) world.cutPower(machine);
  await world.run(10_000);
  const { repair } = a.node.unlocked;
  const verified = Promise.withResolvers();
  const scrub = repair.findUnreadable(() => verified.promise);
  await world.run(1_000);
  for (const machine of others) world.boot(machine);
  await world.run(20_000);
  expect(repair.shortfall().degraded).toBe(0);
  verified.resolve();
  await world.finish(scrub);
  await world.run(5_000);
  expect(repair.shortfall().degraded).toBe(0);
});

async function withGateways() {
  world = new World('gateways', [true, true, true, true, true]);
  for (const machine of world.machines.slice(3)) machine.isGateway = true;
  for (const machine of world.machines.slice(0, 3)) world.boot(machine, machine === world.machines[0]);
  await world.run(5_000);
  return world.machines;
}
const contactsOf = ({ node }) => node.unlocked.env.members().map(({ id }) => id);

test('gateways keep no chunks, do not call each other, and read what the other has just written', async () => {
  const [a, , , first, second] = await withGateways();
  expect(contactsOf(a)).toEqual(['n0', 'n1', 'n2']);
  world.boot(first);
  world.boot(second);
  await world.run(7_000);
  expect((await put(first, 'note', 'one')).copies).toBe(3);
  await world.finish(second.node.replicator.refresh());
  expect(await read(second, 'note')).toBe('one');
  expect(fileCounts()).toEqual([3, 3, 3, 0, 0]);
  expect(contactsOf(second)).toEqual(['n0', 'n1', 'n2', 'n4']);
});

test("storage nodes that restart keep the chunks of a gateway's unfinished write", async () => {
  const [a, b, c, gateway] = await withGateways();
  world.boot(gateway);
  await world.run(5_000, () => gateway.node.isComplete);
  const rest = Promise.withResolvers();
  const body = async function* () {
    yield content('slow');
    await rest.promise;
  };
  const writing = gateway.node.unlocked.writer.put('note', body());
  await world.run(300);
  gateway.side = 1;
  for (const machine of [a, b, c]) world.cutPower(machine);
  for (const machine of [a, b, c]) world.boot(machine);
  await world.run(5_000);
  await pass(0);
  gateway.side = 0;
  world.updateViews();
  await world.run(7_000);
  rest.resolve();
  await world.finish(writing);
  expect(await read(a, 'note')).toBe('slow');
});

test('a gateway reads from a former storage node until its chunks have moved', async () => {
  const [a, b, c, d, gateway] = await withGateways();
  await put(a, 'note', 'one');
  for (const machine of [a, b, c]) machine.isGateway = true;
  Object.assign(d, { isGateway: false, isFull: true });
  world.boot(d);
  world.boot(gateway);
  await world.run(20_000);
  expect([d.files.size, await read(gateway, 'note')]).toEqual([0, 'one']);
  d.isFull = false;
  await world.run(30_000);
  expect(fileCounts()).toEqual([0, 0, 0, 3, 0]);
  expect(contactsOf(gateway)).toEqual(['n3', 'n4']);
});

test('while a node is offline, a draining one keeps its chunks, and is needed until another has them', async () => {
  const [a, b, c] = await mesh(true, true, true);
  b.isFull = true;
  await world.run(3_000);
  await put(a, 'photo', 'one');
  const chunks = a.files.size;
  c.side = 1;
  a.isDraining = true;
  await world.run(20_000);
  expect(a.node.soleHoldings().bytes).toBeGreaterThan(0);
  b.isFull = false;
  await world.run(60_000);
  expect(a.node.soleHoldings()).toEqual({ bytes: 0, hasRecords: false, hasKey: false });
  expect(fileCounts()).toEqual([chunks, chunks, chunks]);
});

test('an acknowledged write survives a power cut of every node', async () => {
  const machines = await mesh(true, true);
  await put(machines[0], 'kept', 'one');
  for (const machine of machines) {
    // Nothing survives that was not synced.
    machine.database.exec('ROLLBACK; BEGIN');
    machine.journal = machine.journal.subarray(0, machine.journalSyncedBytes);
    world.cutPower(machine);
  }
  for (const machine of machines) world.boot(machine);
  await world.run(5_000);
  expect(machines.map(names)).toEqual([['kept'], ['kept']]);
  expect(await read(machines[1], 'kept')).toBe('one');
});

test('a write fails if its record reaches only one node', async () => {
  const [a, b] = await mesh(true, true);
  world.cutPower(b);
  const write = a.node.unlocked.writer.put('inline', [Buffer.from('x')]);
  await expect(world.finish(write)).rejects.toThrow('the write needs 2 nodes');
});

test('a write fails if its chunks reach only one node', async () => {
  const [a, b] = await mesh(true, true);
  b.isFull = true;
  await expect(put(a, 'large', 'one')).rejects.toThrow('the write needs 2 nodes');
  expect(names(a)).toEqual([]);
});

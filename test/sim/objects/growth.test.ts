/** Tombstones are merged into ranges, and a node that missed them neither brings a file back nor loses one. */
import { afterEach, expect, test } from 'vitest';
import { isRangeId, NUMBER_MAX, rangeIdOf, rangeOf } from '#agent/features/storage/objects/engine/record-ids.ts';
import { UPLOADS_PREFIX } from '#agent/features/storage/objects/public/version.ts';
import { KEY, POLICY, World } from './world.ts';

let world;
afterEach(() => {
  expect(world.errors).toEqual([]);
  world.close();
});

async function start(trusted) {
  world = new World('growth', trusted);
  for (const machine of world.machines) world.boot(machine, machine === world.machines[0]);
  await world.run(7_000);
  return world.machines;
}

const writerOf = ({ node }) => node.unlocked.writer;
const put = (machine, name, text = name, options = {}) =>
  world.finish(writerOf(machine).put(name, [Buffer.from(text.padEnd(20))], options));
const remove = (machine, name) => world.finish(writerOf(machine).remove(name));
const idsOf = ({ database }, condition) =>
  database
    .prepare(`SELECT id FROM records WHERE ${condition}`)
    .all()
    .map(({ id }) => id);
const tombstonesOf = (machine) => idsOf(machine, 'purged = 1').filter((id) => !isRangeId(id));
const filesOf = ({ node }) =>
  node.unlocked.catalog
    .list({ prefix: '', after: '', delimiter: '', limit: 100 })
    .entries.map(({ name, id }) => ({ name, id }));
const namesOf = (machine) => filesOf(machine).map(({ name }) => name);
const push = (from, to, record) => world.finish(to.node.serve(from.id, 'push', { value: { records: [record] } }));

/** Lets the retention of every old version end, and then that of the deletion markers and of the trash. */
async function expire() {
  const running = world.machines.filter(({ node }) => node !== undefined);
  for (let round = 0; round < 4; round += 1) {
    await world.finish(Promise.all(running.map(({ node }) => node.collect())));
    await world.run(3_500);
    for (const machine of running) machine.skippedMs += POLICY.keepMs;
  }
}

/** Writes a file, replaces another and deletes a third, all of which `away` knows. Then the rest goes on without it. */
async function changeWithout(away, [a, b]) {
  for (const name of ['kept', 'replaced', 'deleted', 'reused']) await put(a, name);
  await world.run(4_000);
  world.cutPower(away);
  await world.run(3_000);
  await put(a, 'replaced', 'second');
  await put(a, 'replaced', 'third');
  await remove(b, 'deleted');
  await remove(b, 'reused');
  await expire();
  await put(b, 'reused', 'another file');
}

test('the index has as many rows after 2N rounds as after N, also while a node is away', async () => {
  const [a, b, c, away] = await start([true, true, false, true]);
  await put(a, 'kept');
  world.cutPower(away);
  const sizes = [];
  for (let half = 0; half < 2; half += 1) {
    for (let round = 0; round < 12; round += 1) {
      const machine = round % 2 === 0 ? a : b;
      await put(machine, `file ${round % 3}`, `${half} ${round}`);
      await put(machine, `temporary ${half} ${round}`);
      await remove(machine, `temporary ${half} ${round}`);
      const part = await put(machine, `${UPLOADS_PREFIX}${half} ${round}`);
      await world.finish(writerOf(machine).purge([part.id]));
    }
    await expire();
    const rowsOf = ({ database }) =>
      database
        .prepare("SELECT name FROM sqlite_schema WHERE type = 'table'")
        .all()
        .map(({ name }) => [name, database.prepare(`SELECT count(*) AS count FROM ${name}`).get().count]);
    // The log's last row is never deleted.
    await put(a, `last ${half}`, '');
    await world.finish(writerOf(a).purge([a.node.unlocked.catalog.latest(`last ${half}`).id]));
    await expire();
    sizes.push([a, b, c].map((machine) => Object.fromEntries(rowsOf(machine))));
  }
  for (const [index, { claims: _, ...rows }] of sizes[1].entries()) {
    for (const [table, count] of Object.entries(rows))
      expect(count, table).toBeLessThanOrEqual(sizes[0][index][table] + 1);
    expect(rows.records).toBeLessThan(15);
  }
  expect(namesOf(b)).toEqual(['file 0', 'file 1', 'file 2', 'kept']);
});

test.each([true, false])(
  'a node that missed the tombstones drops its old files (it has the key: %s)',
  async (hasKey) => {
    const [a, b, away] = await start([true, true, hasKey]);
    await changeWithout(away, [a, b]);
    const files = filesOf(a);
    expect([files.map(({ name }) => name), tombstonesOf(a)]).toEqual([['kept', 'replaced', 'reused'], []]);
    world.boot(away);
    await world.run(10_000);
    for (const machine of [a, b, away])
      expect(idsOf(machine, 'purged = 0').sort()).toEqual(files.map(({ id }) => id).sort());
    await expire();
    expect([filesOf(a), [...away.files.keys()].sort()]).toEqual([files, [...a.files.keys()].sort()]);
  },
);

test('a file that only the returning node has is kept, however old it is', async () => {
  const [a, b, away] = await start([true, true, true]);
  for (const text of ['first', 'second']) await put(away, 'shared', text);
  away.side = 1;
  await put(away, 'only here', 'precious', { acceptRisk: true });
  world.cutPower(away);
  await remove(a, 'shared');
  await expire();
  expect(idsOf(a, 'purged = 1').filter(isRangeId)).toHaveLength(1);
  away.side = 0;
  world.boot(away);
  await world.run(10_000);
  expect([a, b, away].map(namesOf)).toEqual([['only here'], ['only here'], ['only here']]);
});

test('a new disk does not take deleted files from a returning node that it meets first', async () => {
  const [a, b, away] = await start([true, true, true]);
  await changeWithout(away, [a, b]);
  const files = filesOf(a);
  world.replaceDisk(b);
  world.boot(b);
  await world.run(10_000);
  world.cutPower(a);
  world.delivers = (from) => from !== away;
  world.boot(away);
  await world.run(10_000);
  expect(filesOf(b)).toEqual(files);
});

test('a pull that ends before the range tombstones makes no conflict copy of a deleted file', async () => {
  const [a, b, away] = await start([true, true, true]);
  await changeWithout(away, [a, b]);
  world.delivers = (from, _to, method, { ids }) => from !== away || method !== 'fetch' || !ids.some(isRangeId);
  for (let boots = 0; boots < 2; boots += 1) {
    world.cutPower(away);
    world.boot(away);
    await world.run(10_000);
  }
  expect(away.node.unlocked.catalog.contested()).toHaveLength(1);
  world.delivers = () => true;
  await world.run(10_000);
  expect([a, away].map(namesOf)).toEqual(Array(2).fill(['kept', 'replaced', 'reused']));
});

test('a lost index is rebuilt from the journal with its range tombstones', async () => {
  const [a] = await start([true]);
  const { id } = await put(a, 'deleted');
  const record = a.node.unlocked.log.read(id);
  await remove(a, 'deleted');
  await expire();
  world.loseIndex(a);
  world.boot(a);
  await world.run(3_000);
  await expire();
  const { database, log } = a.node.unlocked;
  const result = await world.finish(database.commit(() => log.apply(record, { kind: 'pull', from: 'n1' })));
  expect([result, namesOf(a), tombstonesOf(a)]).toEqual(['known', [], []]);
});

test('a forged range tombstone only hides versions, and no write is acknowledged that it covers', async () => {
  const [a, b, c] = await start([true, true, true]);
  const { id } = await put(a, 'photo');
  const forged = KEY.purgeRecord(rangeIdOf({ ...rangeOf(id), last: NUMBER_MAX }));
  world.delivers = (from, _to, method) => from !== a || method !== 'changes';
  for (const holder of [b, c]) await push(c, holder, forged);
  expect([b.node.unlocked.trash.byId(id).purge.node, b.files.size]).toEqual([c.id, 2]);
  expect(await world.finish(b.node.holder.put([id.slice(0, -1) + '9', id], [Buffer.alloc(36)]))).toBe(false);
  await expect(world.finish(writerOf(a).put('small', [Buffer.from('1')]))).rejects.toThrow(/needs 2 nodes/);
  world.delivers = () => true;
  await world.run(7_000);
  await put(a, 'afterwards');
  expect(namesOf(b)).toEqual(['afterwards']);
});

test('a range tombstone that was not made with the key hides nothing', async () => {
  const [a, b] = await start([true, true]);
  const { id } = await put(a, 'photo');
  const record = { id: rangeIdOf({ ...rangeOf(id), last: 9 }), purged: true, body: Buffer.alloc(16) };
  await push(b, a, record);
  await world.finish(a.node.unlocked.log.applyRanges([record], { kind: 'pull', from: b.id }));
  expect([namesOf(a), idsOf(a, 'purged = 1')]).toEqual([['photo'], []]);
});

test("the log's last position is not issued again after a restart", async () => {
  const [a] = await start([true]);
  const { id } = await put(a, 'deleted');
  await remove(a, 'deleted');
  await expire();
  const { database, log } = a.node.unlocked;
  await world.finish(database.commit(() => log.free(id)));
  await expire();
  world.cutPower(a);
  world.boot(a);
  await world.run(1_000);
  expect(a.node.unlocked.log.durableSeq).toBe(log.durableSeq);
});

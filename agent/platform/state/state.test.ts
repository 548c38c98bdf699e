import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { lossProblem } from '../health/state-problems.ts';
import { Retention } from './retention.ts';
import { StateRegistry } from './state.ts';

const NOW = 1_800_000_000_000;
const migrations = ['CREATE TABLE notes (id INTEGER PRIMARY KEY, text)'];

function setUp() {
  const folder = mkdtempSync(join(tmpdir(), 'state-'));
  const registry = new StateRegistry(folder, { now: () => ({ mono: 0, wall: NOW }) }, () => undefined);
  onTestFinished(() => (registry.stop(), rmSync(folder, { recursive: true })));
  return {
    state: registry.forFeature('sample'),
    codes: () => registry.losses().map((loss) => lossProblem(loss, 'attic').code),
  };
}

async function filled(state, options = {}) {
  const database = await state.database({ migrations, ...options });
  expect(database.condition).toBe('new');
  database.exec(
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) INSERT INTO notes SELECT i, printf('%100d', i) FROM n",
  );
  database.close();
  return database.file.path;
}

function zeroPage(path, page) {
  const file = openSync(path, 'r+');
  writeSync(file, Buffer.alloc(4096), 0, 4096, page * 4096);
  closeSync(file);
}

const count = (database) => database.prepare('SELECT count(text) AS count FROM notes').get().count;

test.each([
  ['untouched', 'intact', () => undefined],
  ['deleted with its folder', 'absent', (path) => rmSync(dirname(path), { recursive: true })],
  ['emptied', 'damaged', (path) => truncateSync(path, 0)],
  ['cut in half', 'damaged', (path) => truncateSync(path, statSync(path).size >> 1)],
  ['zeroed in its first page', 'damaged', (path) => zeroPage(path, 0)],
  ['zeroed in a later page', 'damaged', (path) => zeroPage(path, 9)],
])('a database that was %s is %s', async (_, condition, mishap) => {
  const { state, codes } = setUp();
  const path = await filled(state);
  mishap(path);
  const database = await state.database({ migrations });
  expect([database.condition, count(database), codes()]).toEqual(
    condition === 'intact' ? [condition, 1000, []] : [condition, 0, ['STATE_LOST']],
  );
  expect(existsSync(`${path}.damaged-1`)).toBe(condition === 'damaged');
});

test('damage that a statement meets is set aside, and the readable rows are kept', async () => {
  const { state, codes } = setUp();
  zeroPage(await filled(state), 9);
  const database = await state.database({ migrations, skipsCheck: true, salvages: true });
  expect(() => count(database)).toThrow('is damaged');
  await Promise.resolve();
  expect(count(database)).toBeGreaterThan(950);
  expect(codes()).toEqual(['STATE_LOST']);
});

test('a rebuilt file stays incomplete across openings until it has recovered', async () => {
  const { state, codes } = setUp();
  const options = { migrations, isRebuilt: true };
  rmSync(await filled(state, options));
  (await state.database(options)).close();
  const database = await state.database(options);
  expect([database.condition, codes()]).toEqual(['absent', ['STATE_REBUILDING']]);
  database.file.recovered();
  database.close();
  expect([(await state.database(options)).condition, codes()]).toEqual(['intact', []]);
});

test('a JSON file is new, intact, damaged or absent, and new again once it was removed on purpose', () => {
  const file = setUp().state.file({ name: 'notes.json' });
  const read = () => file.readJson((json) => json);
  expect(read()).toEqual({ condition: 'new', value: undefined });
  file.writeJson([1]);
  expect(read()).toEqual({ condition: 'intact', value: [1] });
  writeFileSync(file.path, '[1');
  expect(read()).toEqual({ condition: 'damaged', value: undefined });
  file.writeJson([2]);
  rmSync(file.path);
  expect(read().condition).toBe('absent');
  file.writeJson([3]);
  file.remove();
  expect(read().condition).toBe('new');
});

test('whatever the wall clock does, nothing expires before its time has passed, and everything expires afterwards', () => {
  const time = { mono: 0, wall: NOW };
  let saved;
  const start = () =>
    new Retention({ now: () => time }, saved, (record) => {
      saved = structuredClone(record);
    });
  let retention = start();
  const records = [];
  for (let hour = 0; hour < 2000; hour += 1) {
    const wrong = hour > 1500 ? 0 : [0, 40 * DAY, -NOW, 0, -20 * DAY][Math.floor(hour / 3) % 5];
    time.mono = time.mono + HOUR;
    time.wall = NOW + hour * HOUR + wrong;
    records.push({ hour, at: time.wall, seenAt: retention.elapsed() });
    if (hour % 100 === 0) {
      time.mono = 0;
      retention = start();
    }
    const cutoff = retention.cutoff(DAY);
    expect(records.slice(-24).filter((record) => record.at < cutoff || retention.hasExpired(record, DAY))).toEqual([]);
  }
  expect(retention.cutoff(DAY)).toBe(time.wall - DAY);
  expect(retention.hasExpired(records.at(-26), DAY)).toBe(true);
});

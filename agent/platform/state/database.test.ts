import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { StateRegistry } from './state.ts';

const KIB = 1_024;
const MIB = 1_024 * KIB;

async function openDatabase() {
  const folder = mkdtempSync(join(tmpdir(), 'database-'));
  const registry = new StateRegistry(folder, { now: () => ({ mono: 0, wall: 0 }) }, () => undefined);
  onTestFinished(() => {
    registry.stop();
    rmSync(folder, { recursive: true });
  });
  const database = await registry.forFeature('sample').database({ migrations: ['CREATE TABLE notes (content)'] });
  return {
    insert: (bytes) => database.prepare('INSERT INTO notes VALUES (zeroblob(?))').run(bytes),
    logBytes: () => statSync(`${database.file.path}-wal`).size,
  };
}

test('small commits keep the write-ahead log below 1 MiB', async () => {
  const { insert, logBytes } = await openDatabase();
  for (let count = 0; count < 64; count += 1) insert(32 * KIB);
  expect(logBytes()).toBeLessThan(MIB);
});

test('the write-ahead log shrinks to 1 MiB after a large commit', async () => {
  const { insert, logBytes } = await openDatabase();
  insert(3 * MIB);
  expect(logBytes()).toBeGreaterThan(3 * MIB);
  insert(KIB);
  expect(logBytes()).toBeLessThanOrEqual(MIB);
});

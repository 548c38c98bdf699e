import { appendFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { killedDatabase } from '#test/kit/killed-database.ts';
import { applyJournals } from './sqlite-recovery.ts';

function write(files) {
  const folder = mkdtempSync(`${tmpdir()}/recovery-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [suffix, bytes] of Object.entries(files)) writeFileSync(`${folder}/app.db${suffix}`, bytes);
  return `${folder}/app.db`;
}

function textsOfFileAlone(path) {
  for (const suffix of ['-wal', '-journal']) rmSync(path + suffix, { force: true });
  using database = new DatabaseSync(path);
  return database.prepare('SELECT group_concat(DISTINCT text) AS texts FROM t').get().texts;
}

test.each(['-wal', '-journal'])('a database has exactly its commits once %s is applied', async (suffix) => {
  expect(textsOfFileAlone(write(killedDatabase(suffix)))).not.toBe('committed');
  const path = write(killedDatabase(suffix));
  expect(await applyJournals(path)).toBe(true);
  expect(textsOfFileAlone(path)).toBe('committed');
});

test.each([
  ['is empty', ''],
  ['is encrypted', 'encrypted'.repeat(500)],
])('a WAL stays beside a file that %s', async (_, contents) => {
  const path = write({ ...killedDatabase('-wal'), '': contents });
  expect(await applyJournals(path)).toBe(false);
  expect(existsSync(`${path}-wal`)).toBe(true);
});

test('a journal that names another file is not applied, and that file stays', async () => {
  const path = write({ ...killedDatabase('-journal'), '.other': 'text' });
  const name = Buffer.from(`${path}.other`);
  const trailer = Buffer.from('0000000000000000d9d505f920a163d7', 'hex');
  trailer.writeUInt32BE(name.length, 0);
  trailer.writeUInt32BE(
    name.reduce((sum, byte) => sum + byte, 0),
    4,
  );
  appendFileSync(`${path}-journal`, Buffer.concat([name, trailer]));
  expect(await applyJournals(path)).toBe(false);
  expect(existsSync(`${path}.other`)).toBe(true);
});

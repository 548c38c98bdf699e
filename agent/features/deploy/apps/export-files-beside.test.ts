import { createHash } from 'node:crypto';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { packPath } from '#core/node/local-archive.ts';
import { recoverDatabases } from './export-files-beside.ts';

/** Exports a volume whose database has its only row in the WAL. `edit` runs before the stamp is made. */
async function exported(kind, { edit = (_volume, _store) => undefined, stamp } = {}) {
  const folder = mkdtempSync(`${tmpdir()}/export-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const volume = `${folder}/volume`;
  const store = `${volume}/.robonet-beside/web/app.db.${kind}`;
  mkdirSync(store, { recursive: true });
  using running = new DatabaseSync(`${folder}/app.db`);
  running.exec("PRAGMA journal_mode = WAL; CREATE TABLE t (text); INSERT INTO t VALUES ('saved')");
  copyFileSync(`${folder}/app.db`, `${volume}/app.db`);
  for (const name of ['app.db-wal', 'app.db-shm']) copyFileSync(`${folder}/${name}`, `${store}/stored.${name}`);
  edit(volume, store);
  const bytes = readFileSync(`${volume}/app.db`);
  symlinkSync(stamp ?? `${bytes.length} ${createHash('md5').update(bytes).digest('hex')}`, `${store}/stamp`);
  await writeFile(`${folder}/volume.tar`, packPath(volume, '.'));
  const files = [{ container: 'web', subpath: 'app.db' }];
  const { databases, omitted } = await recoverDatabases(`${folder}/volume.tar`, files, folder);
  const rows = await Array.fromAsync(databases, async ({ content }) => {
    await writeFile(`${folder}/docker.db`, content);
    using docker = new DatabaseSync(`${folder}/docker.db`);
    return docker.prepare('SELECT text FROM t').get().text;
  });
  return { rows, omitted };
}

test.each([
  ['stopped', 'companions'],
  ['running', 'journals'],
])('the exported database of a %s app has the commits of its WAL', async (_, kind) => {
  expect(await exported(kind)).toEqual({ rows: ['saved'], omitted: [] });
});

function encrypt(volume, store) {
  for (const path of [`${volume}/app.db`, `${store}/stored.app.db-wal`]) writeFileSync(path, 'encrypted'.repeat(500));
}

test.each([
  ['belongs to other contents of the database', { stamp: '4096 other' }],
  ['SQLite cannot apply', { edit: encrypt }],
])('an export names a WAL that %s', async (_, options) => {
  expect(await exported('companions', options)).toEqual({
    rows: [],
    omitted: [expect.stringMatching(/^app\.db-wal /)],
  });
});

test('an export names a companion that is not a journal', async () => {
  const edit = (_volume, store) => writeFileSync(`${store}/stored.app.db.old`, 'text');
  expect(await exported('companions', { edit })).toEqual({
    rows: ['saved'],
    omitted: [expect.stringMatching(/^app\.db\.old /)],
  });
});

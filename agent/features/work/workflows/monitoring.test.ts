import { DatabaseSync } from 'node:sqlite';
import { expect, test } from 'vitest';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { LocalStore } from './local-store.ts';
import { scheduleObligations } from './monitoring.ts';
import { workflowSchema } from './public/definition.ts';
import { cursorKey, Repository, versionOf } from './repository.ts';

const DUE = Date.UTC(2026, 5, 1, 3);

async function saved(trigger) {
  const database = new DatabaseSync(':memory:');
  database.exec('CREATE TABLE local_store (key TEXT PRIMARY KEY, value TEXT)');
  const repository = new Repository(new LocalStore(database));
  const workflow = workflowSchema.parse({ name: 'nightly', triggers: [trigger], steps: { a: { run: 'true' } } });
  const record = { version: versionOf(workflow), origin: 'rn1a', zone: 'UTC', savedAt: DUE - HOUR };
  await repository.commit(repository.save(workflow, record, record.savedAt));
  const statesAt = (now) => scheduleObligations(repository, now).map(({ evidence }) => evidence.state);
  return { repository, statesAt, cursor: cursorKey('nightly', workflow.triggers[0]) };
}

test('a schedule is pending from a minute after it was due until its run starts', async () => {
  const { repository, statesAt, cursor } = await saved({ cron: '0 3 * * *' });
  expect(statesAt(DUE + MINUTE)).toEqual(['met']);
  expect(statesAt(DUE + 2 * MINUTE)).toEqual(['pending']);
  await repository.commit([repository.cursors.put(cursor, { position: DUE + 2 * MINUTE, seen: [] })]);
  expect(statesAt(DUE + HOUR)).toEqual(['met']);
});

test('a schedule without a cursor is not met', async () => {
  const { repository, statesAt, cursor } = await saved({ cron: '0 3 * * *' });
  await repository.commit([repository.cursors.delete(cursor)]);
  expect(statesAt(DUE + HOUR)).toEqual(['pending']);
});

test('a workflow that only events start has no schedule to keep', async () => {
  expect((await saved({ node_joined: true })).statesAt(DUE)).toEqual([]);
});

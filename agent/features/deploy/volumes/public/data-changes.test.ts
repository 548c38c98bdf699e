import { expect, test } from 'vitest';
import { applyChange } from '#agent/features/cluster/changes/public/apply.ts';
import { exitCodeOf } from '#agent/features/cluster/changes/public/terminal.ts';
import { recoverVolumes } from './data-changes.ts';

const copy = (service, skipped = null) => ({ service, volumes: ['data'], folder: '/mnt/old', skipped });
const WIKI = copy('wiki');
const HELD = copy('notes', 'b holds volumes of that service');

test.each([
  ['an older copy of a recovered app', [WIKI, copy('wiki', '/mnt/new is newer')], undefined, 0],
  ['an app', [WIKI, HELD], undefined, 2],
  ['an app that the plan included', [WIKI, copy('notes')], [WIKI, HELD], 2],
])('a recovery that leaves out %s', async (_, planned, found = planned, code) => {
  const api = { call: async (_method, { dryRun }) => (dryRun ? planned : found) };
  const plan = await recoverVolumes.plan({}, { api });
  const outcome = await applyChange(recoverVolumes, {}, plan, () => ({ api, output: { note() {} } }));
  expect(exitCodeOf(outcome)).toBe(code);
  expect(outcome.skipped).toEqual(code === 0 ? [] : [expect.stringContaining(HELD.skipped)]);
});

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { isSystemStopping } from '#agent/platform/workloads/shutdown.ts';
import { Supervisor } from './supervisor.ts';

vi.mock('#agent/platform/workloads/shutdown.ts');

test.each([
  ['counts as a crash', false, 1, 'it did not start: terminated'],
  ['is no crash while the node shuts down', true, 0, 'the node is shutting down'],
])("a plugin's failed start %s", async (_, isStopping, crashes, detail) => {
  isSystemStopping.mockResolvedValue(isStopping);
  const folder = mkdtempSync(join(tmpdir(), 'supervisor-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const parts = {
    platform: {
      signal: new AbortController().signal,
      health: { loop: () => ({ run: (work) => work() }) },
      problems: () => [],
      stateDirectory: folder,
      node: { record: vi.fn() },
    },
    records: { whyDisabled: () => undefined },
    cache: { load: vi.fn(), obtain: () => Promise.reject(new Error('terminated')) },
  };
  const entry = { key: 'sensor', value: { releases: [{ digest: 'a' }] }, revision: 1 };
  const supervisor = new Supervisor(parts, entry, folder, vi.fn());
  supervisor.reconcile([], undefined);
  await expect.poll(() => supervisor.state).not.toBe('starting');
  expect(supervisor).toMatchObject({ state: 'restarting', detail });
  expect(supervisor.activity.behaviour.crashes).toBe(crashes);
});

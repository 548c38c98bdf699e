import { expect, test, vi } from 'vitest';
import { ScheduleRunner } from './runner.ts';

test('a command runs only while its version is approved', async () => {
  let now = 0;
  const startJob = vi.fn();
  const spec = { schedules: { dump: { cron: '* * * * *', timezone: 'UTC', container: 'db', command: 'dump' } } };
  const platform = {
    clock: { now: () => ({ wall: now }) },
    members: { self: () => ({ aid: 'a' }) },
    redactor: { mask: (text) => text },
    state: { file: () => ({ readJson: () => ({}), writeJson: vi.fn() }) },
    store: { at: () => ({ cached: () => ({ local: new Map() }) }) },
    workloads: { containers: { startJob, inspectJob: async () => undefined } },
  };
  const records = { definitions: { local: new Map([['shop', { created: 1 }]]) }, isGlobal: () => false };
  const status = { state: 'healthy', containers: [{ name: 'db', state: 'running' }] };
  const runner = new ScheduleRunner(
    { platform, records, nodes: { replicasOf: () => [] } },
    {
      running: () => [{ assignment: { name: 'shop', spec }, status }],
      admitCommand: () => Promise.reject(new Error('it is not approved')),
    },
  );
  await runner.round();
  now = 60_000;
  await runner.round();
  expect(startJob).not.toHaveBeenCalled();
  expect(runner.problems()).toMatchObject([{ text: expect.stringContaining('it is not approved') }]);
});

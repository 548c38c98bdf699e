import { expect, test } from 'vitest';
import { runNow } from './run-now.ts';

test('a run is requested before the wait for the one under way, and gets its own result', async () => {
  const error = (message) => ({ message, next: '' });
  const runs = ['earlier', 'current', 'own'].map((id, startedAt) => ({
    id,
    startedAt,
    state: 'failed',
    error: error(id),
  }));
  const steps = [];
  const api = {
    async call(method, { dryRun }) {
      if (method === 'operations.list') return runs;
      if (!dryRun) steps.push('request');
      return { operation: runs[1] };
    },
    async *stream(_, { id }) {
      steps.push(id);
      yield { kind: 'state', operation: runs.find((run) => run.id === id) };
    },
  };
  expect(await runNow(api, { host: 'a', path: '/b' }, { progress() {} })).toMatch(/^own/);
  expect(steps).toEqual(['request', 'current', 'own']);
});

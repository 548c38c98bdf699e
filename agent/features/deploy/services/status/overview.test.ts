import { expect, test } from 'vitest';
import { overviewOf } from './overview.ts';

test('a service counts as healthy only if it is confirmed to serve and to store data', async () => {
  const obligations = [
    ['good', 'serving', 'met'],
    ['good', 'backed-up', 'failed'],
    ['full', 'serving', 'met'],
    ['full', 'storing', 'failed'],
    ['slow', 'serving', 'pending'],
  ].map(([service, kind, state]) => ({ service, kind, state }));
  const entries = ['good', 'full', 'slow', 'silent', 'off', 'dead'].map((key) => ({
    key,
    value: { spec: { replicas: Number(key !== 'off') } },
  }));
  const [{ text }] = await overviewOf({
    platform: {
      store: { raw: { local: new Map() } },
      use: () => ({
        obligations: () => obligations,
        current: () => ({ problems: [{ problem: { service: 'dead', isOutage: true } }] }),
      }),
    },
    records: { all: () => entries },
  });
  expect(text).toBe('1 of 6 services healthy, 1 degraded, 1 starting, 1 unknown, 1 stopped, 1 down');
});

import { expect, test, vi } from 'vitest';
import { INTERRUPTED_UPDATE } from '#agent/lib/services/view.ts';
import { DAY } from '#core/time/time.ts';
import { updateApp } from './app-update.ts';

const NOW = Date.UTC(2026, 0);

/** Two scheduled runs, while the tag stands for an image that is undone. Returns the number of deployments. */
async function attempts({ createdAt = NOW - 4 * DAY, message = 'it exited', state = 'failed' }) {
  const containers = { web: { image: 'web:1', pin: { digest: 'old' } } };
  const responses = {
    'services.list': [{ name: 'shop', state: 'healthy', spec: { replicas: 1, containers } }],
    'images.inspect': { digest: 'new', createdAt },
    'services.versions': [{ version: '2', state, snapshot: null, images: [{ digest: 'new' }] }],
    'services.deploy': { id: '1' },
    'services.deployment': { phase: 'undone', version: '2', error: { message } },
  };
  const call = vi.fn(async (method) => responses[method]);
  const platform = { api: { call }, clock: { agreedWall: () => NOW, sleep: vi.fn() } };
  const stored = new Map();
  const apps = { get: (name) => stored.get(name), put: (name, value) => stored.set(name, { value }) };
  for (let run = 0; run < 2; run += 1) await updateApp(platform, { apps }, { name: 'shop', minAgeMs: 3 * DAY });
  const count = (method) => call.mock.calls.filter(([each]) => each === method).length;
  expect(count('alerts.notify')).toBe(count('services.deploy'));
  return count('services.deploy');
}

test.each([
  ['that fails is tried once', {}, 1],
  ['whose update was interrupted is tried again', { message: INTERRUPTED_UPDATE }, 2],
  ['that is too young waits', { createdAt: NOW - DAY }, 0],
  ['that is dated 1970 waits from when it was first seen', { createdAt: 1_000 }, 0],
  ['that the owner rolled back is not installed again', { state: 'replaced' }, 0],
])('an image %s', async (_, given, count) => {
  expect(await attempts(given)).toBe(count);
});

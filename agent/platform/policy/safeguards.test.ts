import { expect, test } from 'vitest';
import { refusalOfWrite } from './safeguards.ts';

const mayWrite = (method, key) =>
  refusalOfWrite({ method, safeguard: 'transient', self: 'a', hasUndo: () => true }, key) === undefined;

test.each([
  'alerts/trusted/settings/current',
  'autoupdate/trusted/apps/shop',
  'backups/trusted/results/disk',
  'onboarding/nodes/b/adopted/x',
  'operations/trusted/step-locks/voters',
  'plugins/trusted/lights',
  'pools/trusted/deployments/render',
  'pools/trusted/deployments/_map-0a1b2c3d',
  's3/trusted/named-keys/camera',
  'services/nodes/b',
  'services/trusted/protected/vault',
  'ui/trusted/signed-out/key',
  'update/trusted/rollout',
  'workflows/trusted/saved/tidy',
])('a task may not write %s', (key) => expect(mayWrite('run', key)).toBe(false));

test.each([
  ['run', 'images/trusted/images/sha256:0'],
  ['run', 'onboarding/nodes/a/adopted/x'],
  ['autoupdate.run-app', 'autoupdate/trusted/apps/shop'],
  ['autoupdate.run-nodes', 'autoupdate/trusted/run'],
  ['operations.cancel', 'operations/trusted/progress/0'],
  ['pools.map', 'pools/trusted/deployments/_map-0a1b2c3d'],
])('%s may write %s', (method, key) => expect(mayWrite(method, key)).toBe(true));

test('pools.map may not write the workers of a lasting pool', () =>
  expect(mayWrite('pools.map', 'pools/trusted/deployments/render')).toBe(false));

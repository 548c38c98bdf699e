import { expect, test } from 'vitest';
import { collectInventory } from './inventory.ts';

test('a feature that throws or has not started says that it cannot answer, beside the other answers', async () => {
  const answer = { kind: 'backup', name: '/srv', impact: 'stops', text: 'the backup does not run' };
  const running = new Map([
    [{ name: 'volumes' }, { inventory: () => Promise.reject(new Error('its records are damaged')) }],
    [{ name: 'backups' }, { inventory: () => [answer] }],
    [{ name: 'logs' }, {}],
  ]);
  expect(await collectInventory({ running, unavailable: () => ['objects'], self: 'attic' }, {})).toMatchObject([
    {
      impact: 'unknown',
      text: 'the volumes feature on attic cannot say what this affects: its records are damaged',
      holding: { kind: 'unknown', blocks: true },
    },
    answer,
    { impact: 'unknown', text: 'the objects feature on attic cannot say what this affects: it has not started' },
  ]);
});

test('before rights end, the features with dependants start, and the event loop runs between two of them', async () => {
  const steps = [];
  const features = ['first', 'plain', 'second'].map((name) => ({
    name,
    contract: async () => ({ contract: { api: name === 'plain' ? {} : { [`${name}.dependants`]: {} } } }),
  }));
  const start = async ({ name }) => {
    steps.push(name);
    setImmediate(() => steps.push('turn'));
  };
  await collectInventory({ features, start, running: new Map(), unavailable: () => [] }, { holder: { key: 'a' } });
  expect(steps.slice(0, 3)).toEqual(['first', 'turn', 'second']);
});

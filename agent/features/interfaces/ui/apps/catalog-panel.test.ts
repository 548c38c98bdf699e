import { expect, test } from 'vitest';
import { catalogPanel } from './catalog-panel.ts';

test('Refresh asks before another source replaces the apps of a catalogue', async () => {
  const results = {
    'catalog.list': [false, true].map((renews) => ({ name: 'store', source: '/srv/store', addedAt: 0, renews })),
    'catalog.search': { apps: [], unfit: 0 },
    'volumes.inventory': { volumes: [], removed: [] },
  };
  const blocks = await catalogPanel.load({ api: { call: async (method) => results[method] ?? [] }, query: '' });
  expect(blocks.at(-1).rows.map(({ actions: [refresh] }) => refresh.confirm)).toEqual([
    'This replaces the apps of store, which came from /srv/store.',
    undefined,
  ]);
});

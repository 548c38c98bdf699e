import { expect, test } from 'vitest';
import { planMarking } from '#agent/features/maintenance/nodes/public/remote-marking.ts';

const home = { aid: 'home', liveness: 'up', access: { rights: { work: true } } };

test.each([
  ['no other node could take over', [], [], 'no other verified member'],
  ['it is offline with the only copy of a volume', [home], [{ id: 'volume:wiki@van', text: 'wiki' }], 'nowhere else'],
])('a node is not marked if %s', async (_name, nodes, losses, message) => {
  const responses = { status: { nodes }, 'approvals.losses': { losses }, 'members.holdings': { holdings: [] } };
  const api = { call: async (method) => responses[method] ?? [] };
  await expect(planMarking(api, { aid: 'van', name: 'van', liveness: 'down' })).rejects.toThrow(message);
});

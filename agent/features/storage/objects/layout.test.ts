import { expect, test } from 'vitest';
import { rank } from './engine/placement.ts';
import { storeMembers } from './layout.ts';

/** In the order in which they joined. */
const NODES = {
  rover: { class: 'edge' },
  kiosk: { class: 'edge', labels: { objects: 'storage' } },
  nas: {},
  pi: { class: 'server' },
};

function membersWith(nodes) {
  const views = Object.entries(NODES).map(([aid, capabilities], joinedAt) => ({
    aid,
    capabilities,
    joinedAt,
    access: { rights: { host: true } },
  }));
  return storeMembers({
    members: { list: () => views },
    config: { read: () => ({ nodes, copies: 3 }) },
  });
}

test('an edge node takes no place of a server, unless it has the label', () => {
  expect(membersWith(3).flatMap(({ id, isGateway }) => (isGateway ? [id] : []))).toEqual(['rover']);
});

test('an edge node gets a chunk last, however large its disk is', () => {
  const candidates = membersWith(4).map((each) => ({ ...each, weight: each.id === 'rover' ? 1e9 : 1 }));
  expect(rank('0123abcd', candidates).at(-1).id).toBe('rover');
});

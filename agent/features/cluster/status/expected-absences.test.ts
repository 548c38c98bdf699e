import { expect, test } from 'vitest';
import { ExpectedAbsences } from './expected-absences.ts';

const ORDER = { node: 'rover', forMs: 60_000, dryRun: false };

function absencesWithVoter(nodeClass, witness) {
  const member = { aid: 'rover', name: 'rover', voter: true, witness, capabilities: { class: nodeClass } };
  const local = new Map();
  const requestApproval = async ({ writes: [{ key, value }] }) => {
    local.set(key, { value });
    return { request: '3fa9c2d1' };
  };
  return new ExpectedAbsences({
    members: { find: () => member, get: () => member, list: () => [member] },
    store: { at: () => ({ local, as: () => ({ requestApproval }) }), raw: { local: new Map() } },
  });
}

test('accepts and lists an absence for an edge node that still votes, but does not excuse the node yet', async () => {
  const absences = absencesWithVoter('edge', false);
  await absences.set(ORDER);
  expect(absences.listWithUpcoming()).toMatchObject([{ node: 'rover', forMs: 60_000 }]);
  expect(absences.excused()).toEqual(new Set());
});

test.each([
  ['a server that votes', 'server', false],
  ['an edge node that keeps its vote as a witness', 'edge', true],
])('refuses an absence for %s', async (_, nodeClass, witness) => {
  await expect(absencesWithVoter(nodeClass, witness).set(ORDER)).rejects.toThrow('rover is a voter');
});

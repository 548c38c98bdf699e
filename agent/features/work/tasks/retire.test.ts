import { expect, test, vi } from 'vitest';
import { clientOfOtherMember } from '#agent/cli/other-member.ts';
import { retireNode } from './drain-command.ts';

vi.mock('#agent/cli/other-member.ts', () => ({ clientOfOtherMember: vi.fn() }));
vi.mock('#agent/cli/find-node.ts', () => ({ findNode: () => ({ aid: 'a', name: 'shed', liveness: 'up' }) }));

const data = [{ text: 'the volumes of db stay', folder: 'db' }];

test.each([
  ['has data that cannot move', [data, []], 'done', 'the volumes of db stay'],
  ['still has data after the drain', [[], data], 'done', 'the volumes of db stay'],
  ['goes offline during the drain', [[], []], 'cut-short', 'before it was drained'],
])('`node retire` keeps a node that %s', async (_, holdings, stage, message) => {
  const call = vi.fn(async (method) => (method === 'members.holdings' ? { holdings: holdings.shift() } : { stage }));
  clientOfOtherMember.mockResolvedValue({ call });
  const invocation = { argument: () => 'shed', flag: (name) => name === 'yes' };
  await expect(retireNode(invocation, { output: { note: vi.fn() } })).rejects.toThrow(message);
  expect(call.mock.calls.flat()).not.toContain('forget');
});

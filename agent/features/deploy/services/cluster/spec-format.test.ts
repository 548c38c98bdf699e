import { expect, test } from 'vitest';
import { requireReadable } from './spec-format.ts';

const besideAgent = (specFormat) => ({
  platform: { members: { online: () => [{ aid: 'b', name: 'attic', voter: true }] } },
  nodes: { reports: () => async () => ({ specFormat }) },
});

test('`failover: always` is refused beside an agent that cannot read it', async () => {
  const spec = { on: [], failover: 'always' };
  await expect(requireReadable(besideAgent(6), 'dns', spec)).rejects.toThrow('the agent on attic is too old');
  await expect(requireReadable(besideAgent(7), 'dns', spec)).resolves.toBeUndefined();
  await expect(requireReadable(besideAgent(6), 'dns', { on: [], failover: 'manual' })).resolves.toBeUndefined();
});

test('a network share is refused beside an agent that cannot read it', async () => {
  const spec = { on: [], containers: { web: { mounts: [{ type: 'share' }] } } };
  await expect(requireReadable(besideAgent(6), 'films', spec)).rejects.toThrow('films has a network share');
});

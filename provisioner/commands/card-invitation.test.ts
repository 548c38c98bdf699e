import { expect, test, vi } from 'vitest';
import { Invocation } from '#core/node/command-line/invocation.ts';
import { withInvitation } from './card-invitation.ts';

test('a card with --remote gets a marked invitation, or is not written', async () => {
  const invite = async (_label, _signal, _lifeMs, isRemote) => ({
    meshName: 'home',
    token: isRemote ? 'marked' : 'plain',
  });
  const inviter = {
    invocation: new Invocation([], { remote: true }, {}),
    context: { output: { note: vi.fn() } },
    sponsor: async () => ({ invite, confirm: async () => null }),
  };
  const seeds = [];
  const write = (seed) =>
    withInvitation({ machine: 'pi', name: 'cabin', seed }, inviter, async (plan) => void seeds.push(plan.seed));
  await expect(write({ mesh: 'home' })).rejects.toThrow('needs a new invitation');
  await write({});
  expect(seeds).toEqual([{ mesh: 'home', invitation: 'marked' }]);
});

/** MESH-04: a command whose answer does not come takes effect once, in whichever order its node hears of the decision and of the loss. */
import { expect, it } from 'vitest';
import { HOUR } from '#core/time/time.ts';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import type { Machine } from '../machine.ts';
import { World } from '../world.ts';

const INVITE = { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: HOUR, label: 'once' } } as const;

/** Three voters, of which founder leads, and cyd, who asks; what cyd is answered, and how many invitations there are in the end. */
function askAndLose(hurt: (world: World, machines: readonly Machine[]) => void): readonly unknown[] {
  const crypto = new KeyRegistry().port();
  const world = new World({
    seed: 'lost answer',
    cryptoOf: () => crypto,
    choosesVoters: false,
    memories: false,
    timing: 'lan',
  });
  const { machines } = found(world, 4, 3);
  const [, ada, , cyd] = machines;
  world.command(ada!, { kind: 'verify', who: 'cyd' });
  world.run(1_000);
  const asked = world.command(cyd!, INVITE);
  hurt(world, machines);
  world.run(11_000);
  const reply = cyd!.replies.get(asked);
  const listed = ada!.replies.get(world.command(ada!, { kind: 'invitations' }));
  const all = listed?.kind === 'done' ? (listed.value as readonly { readonly label: string | null }[]) : [];
  return [reply?.kind === 'done' ? 'done' : reply?.refusal.code, all.filter(({ label }) => label === 'once').length];
}

it('C-63: the decision is heard from others, and then the leader dies', () => {
  const outcome = askAndLose((world, [founder, , , cyd]) => {
    world.network.block(founder!, cyd!);
    world.run(500);
    world.cutPower(founder!);
  });
  expect(outcome).toEqual(['RN-MESH-038', 1]);
});

it('C-63: the leader is asked again over a new link, and hands out no second invitation that the log does not know', () => {
  const outcome = askAndLose((world, [founder, ada, bob, cyd]) => {
    for (const voter of [ada!, bob!]) world.network.block(voter, cyd!);
    for (const end of cyd!.ends.values()) if (end.other?.machine === founder) world.network.reset(end);
    world.run(3_000);
    world.network.heal();
  });
  expect(outcome).toEqual(['RN-MESH-038', 1]);
});

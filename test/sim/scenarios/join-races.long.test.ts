/** A newcomer reaches several voters at once, over connections that overtake each other. */
import { expect, it } from 'vitest';
import { createRng } from '#core/random/random.ts';
import type { Invitation } from '#mesh/node/state/views.ts';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import { identityFrom, type Machine } from '../machine.ts';
import { World } from '../world.ts';

const WORLDS = 20;
/** What no honest join may cause, besides any warning. */
const HARM = new Set([
  'LEDGER_IGNORED',
  'CHAIN_MISMATCH',
  'HISTORY_RENEWED',
  'IDENTITY_BARRED',
  'IDENTITY_CONTESTED',
  'RMP_INVALID',
]);

function invitationOf(world: World, voter: Machine): string {
  const id = world.command(voter, {
    kind: 'invite',
    options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
  });
  world.run(1_500);
  const reply = voter.replies.get(id);
  if (reply?.kind !== 'done') throw new Error(`no invitation: ${JSON.stringify(reply)}`);
  return (reply.value as Invitation).token;
}

it.each([2, 3])(
  'A-47, M-24: with %i voters and jitter every newcomer is admitted once, in its first run, and nobody holds anything against it',
  (voters) => {
    for (let seed = 1; seed <= WORLDS; seed += 1) {
      const crypto = new KeyRegistry().port();
      const world = new World({ seed: String(seed), cryptoOf: () => crypto, memories: false, choosesVoters: false });
      const { tag, machines } = found(world, voters, voters);
      for (const { events } of machines) events.length = 0;
      world.network.jitter = createRng(`jitter/${seed}`);
      for (const name of ['first', 'second', 'third']) {
        const token = invitationOf(world, machines[0]!);
        const newcomer = world.add(name, identityFrom(`${seed}/${name}`));
        world.start(newcomer);
        const join = world.command(newcomer, { kind: 'join', options: { mode: 'token', token, peers: [] } });
        for (const { address } of world.machines.filter((one) => one !== newcomer))
          world.input(newcomer, { kind: 'hint', address, meshTag: tag, origin: 'mdns' });
        world.run(4_000);
        expect({ reply: newcomer.replies.get(join), runs: newcomer.runs }, `seed ${seed}, ${name}`).toMatchObject({
          reply: { kind: 'done' },
          runs: 1,
        });
      }
      const harm = world.machines.flatMap(({ events }) =>
        events.filter(({ code, severity }) => HARM.has(code) || severity === 'warning'),
      );
      expect(harm, `seed ${seed}`).toEqual([]);
    }
  },
);

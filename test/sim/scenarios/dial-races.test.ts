/** Both ends of a broken link dial at once, over connections that overtake each other. */
import { expect, it } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import { World } from '../world.ts';

const RESETS = 150;

it('H-29: exactly one of two simultaneous dials is kept, in any order of their frames', () => {
  const crypto = new KeyRegistry().port();
  const world = new World({ seed: 'dial races', cryptoOf: () => crypto, memories: false, choosesVoters: false });
  const { machines } = found(world, 2);
  const { network } = world;
  network.jitter = createRng('dial races');
  network.latencyMs = 50;
  for (let reset = 0; reset < RESETS; reset += 1) {
    const firsts = machines.map((machine) => ({ machine, connection: machine.nextAccepted }));
    for (const end of machines[0]!.ends.values()) network.reset(end);
    world.run(15_000);
    const kept = firsts.filter(({ machine, connection }) => machine.ends.has(connection));
    expect(kept.length, `reset ${reset}`).toBe(1);
  }
});

/** A simulated mesh of three for the named scenarios. */
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import type { Machine } from '../machine.ts';
import { World, type WorldOptions } from '../world.ts';

export interface Trio {
  readonly world: World;
  readonly founder: Machine;
  readonly ada: Machine;
  readonly bob: Machine;
}

/** A founder and two members, all linked. Nobody but the first `voters` of them votes, however long it takes. */
export function trio(seed: string, options: Pick<WorldOptions, 'levelFloor' | 'choosesVoters'> = {}, voters = 1): Trio {
  const registry = new KeyRegistry();
  const world = new World({ seed, cryptoOf: () => registry.port(), choosesVoters: false, ...options });
  const [founder, ada, bob] = found(world, 3, voters).machines;
  if (founder === undefined || ada === undefined || bob === undefined) throw new Error('three machines were founded');
  return { world, founder, ada, bob };
}

/** What one machine holds against another: its breaks by class. */
export function breaksAt(judge: Machine, of: Machine): Readonly<Record<string, number>> {
  return judge.run?.swarm.status().nodes.find(({ aid }) => aid === of.lineage.text)?.trust?.breaks ?? {};
}

/** Codes of the events of a machine, in all its runs. */
export function codesOf(machine: Machine): readonly string[] {
  return machine.events.map(({ code }) => code);
}

/**
 * How the mesh of a trace comes about: founded and joined by invitation, as people do it.
 */
import { assert } from '#core/errors/assert.ts';
import type { Invitation } from '#mesh/node/state/views.ts';
import { identityFrom, type Machine } from './machine.ts';
import { Owner } from './owner.ts';
import type { World } from './world.ts';

/** A mesh in which everybody has joined. */
export interface Founded {
  readonly tag: string;
  readonly machines: readonly Machine[];
}

const NAMES = ['founder', 'ada', 'bob', 'cyd', 'dan', 'eve'] as const;
/** Largest mesh of a trace. */
export const NODES_MAX = NAMES.length;

/** Found a mesh and let the others join it, one after the other; then the first ones get a vote. */
export function found(world: World, count: number, voters = 1): Founded {
  const machines: Machine[] = [];
  let tag = '';
  for (const name of NAMES.slice(0, count)) {
    const machine = world.add(name, identityFrom(`${world.seed}/${name}`));
    world.start(machine);
    const founder = machines[0];
    if (founder === undefined) {
      world.command(machine, {
        kind: 'found',
        options: { name: 'attic', admission: 'approve', trustProfile: voters > 1 ? 'home' : 'lab' },
      });
      tag = machine.run?.view.mesh?.tag ?? '';
    } else {
      const id = world.command(founder, {
        kind: 'invite',
        options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
      });
      const reply = founder.replies.get(id);
      assert(reply?.kind === 'done', `${founder.name} gives an invitation`);
      world.command(machine, {
        kind: 'join',
        options: { mode: 'token', token: (reply.value as Invitation).token, peers: [] },
      });
      world.input(machine, { kind: 'hint', address: founder.address, meshTag: tag, origin: 'mdns' });
    }
    machines.push(machine);
    world.run(600);
  }
  world.run(3_000);
  for (const machine of machines) assert(machine.run?.view.state === 'member', `${machine.name} has joined`);
  const owner = new Owner(world, tag, []);
  for (const { lineage } of machines.slice(1, voters)) {
    const [founder] = machines;
    assert(founder !== undefined, 'a mesh has a founder');
    world.command(founder, { kind: 'add-voter', who: lineage.name, witness: false });
    world.run(300);
    owner.approve();
    // It votes once it has kept up for ten seconds (C-17).
    world.run(13_000);
  }
  for (const machine of machines)
    assert(machine.run?.view.mesh?.voters === voters, `${machine.name} knows ${voters} voters`);
  return { tag, machines };
}

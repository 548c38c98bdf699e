/** Faults in the moments in which it changes who votes. */
import { expect, it } from 'vitest';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import type { Machine } from '../machine.ts';
import { Owner } from '../owner.ts';
import { World } from '../world.ts';

const meshAt = ({ run }: Machine) => run?.swarm.status().mesh;
const votes = ({ run }: Machine): boolean => run?.swarm.status().self.voter === true;

function worldOf(seed: string, choosesVoters: boolean): World {
  const registry = new KeyRegistry();
  return new World({ seed, cryptoOf: () => registry.port(), choosesVoters });
}

/** A mesh on its way from one voter to three, at the moment in which everybody knows of two. */
function withTwoVoters(nodes: number) {
  const world = worldOf('two voters', true);
  const { machines } = found(world, nodes);
  while (world.now < 60_000 && !machines.every((machine) => meshAt(machine)?.voters === 2)) world.run(10);
  const [founder, second] = machines.filter(votes) as [Machine, Machine];
  expect(meshAt(founder)?.voters).toBe(2);
  return { world, founder, second, others: machines.filter((machine) => !votes(machine)) };
}

it('C-64: a member without a vote keeps up where the second voter dies just before the third gets its vote', () => {
  const { world, founder, second, others } = withTwoVoters(4);
  world.cutPower(second);
  world.run(10_000);
  for (const machine of others)
    expect(meshAt(machine)).toMatchObject({ voters: 3, commitIndex: meshAt(founder)?.commitIndex });
});

it('C-65: who got its vote while it was off helps to elect a leader where the founder has died since', () => {
  const { world, founder, second, others } = withTwoVoters(3);
  const [third] = others as [Machine];
  world.cutPower(third);
  world.run(2_000);
  expect(meshAt(second)?.voters).toBe(3);
  world.cutPower(founder);
  world.start(third);
  world.run(30_000);
  expect(meshAt(third)).toMatchObject({ voters: 3, leader: second.name });
});

it('A-48: a machine that waits at a voter which loses its vote asks at another one, and is let in', () => {
  const world = worldOf('a lobby closes', false);
  const { machines, tag } = found(world, 4, 3);
  const [founder, , bob, guest] = machines as [Machine, Machine, Machine, Machine];
  const owner = new Owner(world, tag, []);
  world.command(guest, { kind: 'leave' });
  world.run(10_000);
  world.command(guest, {
    kind: 'join',
    options: { mode: 'request', mesh: tag, expect: null, peers: [bob.address.host] },
  });
  world.run(2_000);
  expect(guest.run?.view.state).toBe('lobby');
  world.lookAround(tag);
  world.command(founder, { kind: 'remove-voter', who: 'bob' });
  world.run(2_000);
  owner.approve();
  world.run(60_000);
  expect(votes(bob)).toBe(false);
  owner.act();
  world.run(5_000);
  expect(guest.run?.view.state).toBe('member');
});

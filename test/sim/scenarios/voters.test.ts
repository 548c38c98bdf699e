import { describe, expect, it } from 'vitest';
import type { Machine } from '../machine.ts';
import { Owner } from '../owner.ts';
import type { World } from '../world.ts';
import { codesOf, trio } from './stage.ts';

const votersSeenBy = ({ run }: Machine): number => run?.swarm.status().mesh?.voters ?? 0;

/** The leader gets a new key, an older disk of another voter wakes up on a second machine, and the owner puts it in order. */
function settled(world: World, leader: Machine, voter: Machine, image: ReturnType<Machine['disk']['image']>): Machine {
  world.rotate(leader, { recovery: false, untold: false });
  world.run(30_000);
  const copy = world.addOf(voter.lineage, image);
  world.start(copy);
  const tag = voter.run?.swarm.status().mesh?.tag ?? '';
  for (const { address, lineage } of world.machines)
    if (lineage !== voter.lineage) world.input(copy, { kind: 'hint', address, meshTag: tag, origin: 'mdns' });
  world.run(20_000);
  const owner = new Owner(world, tag, []);
  for (let round = 0; round < 12 && copy.lineage === voter.lineage; round += 1) {
    owner.act();
    world.run(5_000);
  }
  return copy;
}

describe('a copy of a voter that has slept through a new key of the leader', () => {
  it('H-42: believes the voters that it knew that it is the copy', () => {
    const { world, founder, ada, bob } = trio('a copy among voters', { choosesVoters: true });
    world.run(60_000);
    expect(ada.run?.swarm.status().mesh).toMatchObject({ voters: 3, leader: 'founder' });
    const copy = settled(world, founder, bob, bob.disk.image());
    expect(codesOf(copy)).toContain('IDENTITY_GIVEN_UP');
    expect(codesOf(bob)).not.toContain('IDENTITY_GIVEN_UP');
    for (const judge of [founder, ada])
      expect(judge.run?.swarm.status().nodes.find(({ aid }) => aid === bob.lineage.text)).toMatchObject({
        liveness: 'up',
        trust: { standing: 'clear' },
      });
  });

  it('H-58: that was the only voter is told by all members, and leaves when its owner says so', () => {
    const { world, founder, ada, bob } = trio('a copy of the only voter', { choosesVoters: true });
    const image = founder.disk.image();
    expect(votersSeenBy(founder)).toBe(1);
    world.run(60_000);
    expect([founder, ada, bob].map(votersSeenBy)).toEqual([3, 3, 3]);
    const copy = settled(world, ada, founder, image);
    expect(copy.lineage).not.toBe(founder.lineage);
    expect(codesOf(copy)).not.toContain('IDENTITY_GIVEN_UP');
    expect(founder.run?.swarm.status().state).toBe('member');
  });

  it('H-58: that knew one other voter only is told by it and another member, and leaves when its owner says so', () => {
    const { world, founder, ada, bob } = trio('a copy of two voters', { choosesVoters: true });
    const second = (): Machine | undefined =>
      [ada, bob].find((machine) => votersSeenBy(machine) === 2 && machine.run?.swarm.status().self.voter === true);
    for (let span = 0; span < 60_000 && second() === undefined; span += 10) world.run(10);
    const voter = second();
    const third = [ada, bob].find((machine) => machine !== voter);
    if (voter === undefined || third === undefined) throw new Error('there are two voters for a moment');
    // The moment lasts as long as the third one is away.
    for (const other of [founder, voter]) {
      world.network.block(other, third);
      world.network.block(third, other);
    }
    world.command(founder, {
      kind: 'invite',
      options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
    });
    world.run(3_000);
    const image = voter.disk.image();
    world.network.heal();
    world.run(60_000);
    expect(votersSeenBy(voter)).toBe(3);
    const copy = settled(world, founder, voter, image);
    expect(copy.lineage).not.toBe(voter.lineage);
    expect(codesOf(copy)).not.toContain('IDENTITY_GIVEN_UP');
    expect(voter.run?.swarm.status().state).toBe('member');
  });
});

import { describe, expect, it } from 'vitest';
import { createRng } from '#core/random/random.ts';
import { fromHex } from '#core/bytes/bytes.ts';
import { encodeNotice } from '#mesh/hcth/conflict-notice.ts';
import type { SignedObject } from '#mesh/hcth/signed-object.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { Liar } from '../liar.ts';
import type { Machine } from '../machine.ts';
import type { World } from '../world.ts';
import { breaksAt, codesOf, trio } from './stage.ts';

/** Bob joined like everybody else, and turns. */
function turned(world: World, bob: Machine): Liar {
  const tag = fromHex(bob.run?.swarm.status().mesh?.tag ?? '') ?? new Uint8Array(8);
  return new Liar(world, bob, tag, createRng('liar'));
}

describe('one member that lies', () => {
  it('H-41: its bare word that another machine lives contests nobody, not the only voter either, and moves a node once', () => {
    const { world, founder, ada, bob } = trio('a bare word', { levelFloor: 2 });
    const liar = turned(world, bob);
    for (const victim of [founder, ada]) {
      for (let round = 0; round < 6; round += 1) {
        liar.visit(victim, {
          refusal: (peer) => ({
            kind: 'refuse',
            code: 'IDENTITY_CONTESTED',
            why: 'a lie',
            evidence: [peer.bootObject],
          }),
        });
        world.run(2_000);
      }
      expect(victim.run?.swarm.status().state).toBe('member');
      expect(victim.events.filter(({ text }) => text.includes('an operator has to say'))).toEqual([]);
      // H-31, H-57: it may have a memory that was copied, so it leaves the run; not again and again.
      expect(codesOf(victim).filter((code) => code === 'HISTORY_RENEWED').length).toBeLessThanOrEqual(2);
    }
    world.run(20_000);
    expect(ada.run?.swarm.status().nodes.find(({ aid }) => aid === founder.lineage.text)).toMatchObject({
      liveness: 'up',
      trust: { standing: 'clear' },
    });
  });

  it('A-21: as one of two voters it cannot tell the other one that it was removed, while a member keeps its link', () => {
    const { world, founder, ada } = trio('removed, it says', { levelFloor: 2 }, 2);
    turned(world, ada).visit(founder, { refusal: () => ({ kind: 'refuse', code: 'IDENTITY_BARRED', why: 'a lie' }) });
    world.run(5_000);
    expect(codesOf(founder)).toContain('IDENTITY_BARRED');
    expect(founder.run?.swarm.status().state).toBe('member');
  });

  it('H-41: two boot events of a node that restarted are no two machines, while the link to its former life is not known to be dead', () => {
    const { world, founder, ada, bob } = trio('a former life', { levelFloor: 2 });
    const liar = turned(world, bob);
    const boots: SignedObject[] = [];
    const learn = (): void => void boots.push(liar.visit(ada).session.peer!.bootObject);
    learn();
    // The founder hears nothing of the power cut: its connection is half open.
    world.network.block(ada, founder);
    world.network.block(founder, ada);
    world.cutPower(ada);
    world.run(100);
    world.start(ada);
    learn();
    const view = () => founder.run?.swarm.status().nodes.find(({ aid }) => aid === ada.lineage.text);
    expect(view()?.liveness).toBe('up');
    const [first, second] = boots.map((boot) => ({ boot, address: null, macs: [] }));
    const body = encodeNotice({
      aid: ada.identity.established.aid,
      establishment: ada.identity.established.events,
      holders: [first!, second!],
      at: 1,
    });
    liar
      .visit(founder)
      .send({ kind: 'gossip', topic: GOSSIP_TOPIC.CONTEST, origin: bob.identity.established.aid, serial: 0, body })
      .run(50);
    expect(view()?.contest).toMatchObject({ believed: false, observers: ['bob'] });
    world.network.heal();
    world.run(30_000);
    expect(view()).toMatchObject({ liveness: 'up', trust: { standing: 'clear' } });
    expect(breaksAt(founder, ada)['B4']).toBeUndefined();
  });
});

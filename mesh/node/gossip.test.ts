/** What whole nodes tell each other about themselves, and what that costs. */
import { afterEach, expect, test, vi } from 'vitest';
import { withoutRelays } from '#test/kit/without-relays.ts';
import { MINUTE } from '#core/time/time.ts';
import { Session } from '#mesh/session/session.ts';
import { GOSSIP_TOPIC } from '#mesh/wire/message.ts';
import { SOME_CAPABILITIES, World, type WorldNode } from '#test/kit/small-world.ts';
import { meshOfNodes } from '#test/kit/worlds.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';
import { SWARM_LIMITS as LIMITS } from './state/limits.ts';

const FACTS = [GOSSIP_TOPIC.CAPABILITIES, GOSSIP_TOPIC.CONDITIONS, GOSSIP_TOPIC.ADDRESSES];

afterEach(() => vi.restoreAllMocks());

/** A mesh that has come to rest, and how much is said on some topics from then on. */
function settled(count: number) {
  const world = new World(new KeyRegistry().port());
  const nodes = meshOfNodes(world, count, 1);
  world.run(15_000);
  const { mock } = vi.spyOn(Session.prototype, 'send');
  const said = (...topics: number[]): number =>
    mock.calls.filter(([message]) => message.kind === 'gossip' && topics.includes(message.topic)).length;
  return { world, nodes, said };
}

const seen = (at: WorldNode, of: WorldNode) => at.swarm!.status().nodes.find(({ aid }) => aid === of.text);

test.each([5, 15])(
  'M-19, M-23: each of %i idle nodes says two things a second about who is there, and six a minute about facts',
  (count) => {
    const { world, said } = settled(count);
    world.run(5 * MINUTE);
    expect(said(GOSSIP_TOPIC.PRESENCE) / count / 300).toBeLessThan(2.2);
    expect(said(...FACTS) / count / 5).toBe(6);
  },
);

test('M-23: a change goes over each link at once, without the addresses of others', () => {
  const { world, nodes, said } = settled(5);
  const [changed, ...others] = nodes as [WorldNode, ...WorldNode[]];
  world.input(changed, {
    kind: 'announce-self',
    facts: { name: changed.name, capabilities: { ...SOME_CAPABILITIES, skills: ['camera'] }, conditions: [] },
  });
  world.run(100);
  for (const node of others) expect(seen(node, changed)?.capabilities?.skills).toEqual(['camera']);
  expect(said(...FACTS)).toBe(FACTS.length * others.length);
});

test('M-23: who was not told where a member is, and cannot be dialled by it, hears it in its turn', () => {
  const { world, nodes } = settled(3);
  const [founder, hidden, late] = nodes as [WorldNode, WorldNode, WorldNode];
  withoutRelays();
  for (const node of [hidden, late]) world.kill(node);
  hidden.disk.documents.delete('peer-cache');
  world.unreachable.add(hidden.address.host);
  world.start(hidden);
  world.hint(hidden, founder, founder.swarm!.status().mesh!.tag);
  world.run(5_000);
  world.start(late);
  world.run(5_000);
  expect(seen(hidden, late)?.link).not.toBe('open');
  world.run(2 * LIMITS.factsRepeatMs);
  expect(seen(hidden, late)?.link).toBe('open');
});

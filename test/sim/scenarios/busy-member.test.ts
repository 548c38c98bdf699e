/** An overloaded agent: its kernel completes connections long before it accepts them. */
import { afterEach, expect, test, vi } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { Household, seen } from './household.ts';

afterEach(() => vi.restoreAllMocks());

/** Connections between the two stay in the accept queue for this long. */
function delayAccepts(world, pair, delayMs) {
  const deliver = world.input.bind(world);
  const queued = new Map();
  vi.spyOn(world, 'input').mockImplementation((machine, input) => {
    const key = `${machine.name} ${input.connection}`;
    const ends = input.kind === 'accepted' ? [machine.address.host, input.remote.host] : [];
    if (pair.every(({ address }) => ends.includes(address.host))) {
      queued.set(key, []);
      world.queue.add(world.now + delayMs, () => {
        for (const held of queued.get(key)) deliver(machine, held);
        queued.delete(key);
      });
    }
    if (queued.has(key)) queued.get(key).push(input);
    else deliver(machine, input);
  });
}

test('an invited machine joins through a voter that accepts its connection after 12 s', () => {
  const home = new Household(1, 1);
  const newcomer = home.add();
  delayAccepts(home.world, [home.founder, newcomer], 12_000);
  home.join(newcomer, home.invite());
  expect(newcomer.run.view.state).toBe('member');
});

test('RL-6 a direct handshake that times out postpones the relay, but only once', () => {
  const { world, founder, members } = new Household(3, 1);
  const [, one, other] = members;
  world.crash(other);
  delayAccepts(world, [one, other], 12_000);
  world.start(other);
  world.run(30_000);
  expect(seen(one, other).via).toBeUndefined();
  world.run(MINUTE);
  expect(seen(one, other).via).toBe(founder.name);
});

/** An overloaded agent accepts connections and passes on facts late. */
import { afterEach, expect, test, vi } from 'vitest';
import { MINUTE } from '#core/time/time.ts';
import { FactRelay } from '#mesh/node/links/fact-relay.ts';
import { MemberTracker } from '#mesh/node/links/member-tracker.ts';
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

test.each([
  ['keeps waiting if it has seen a machine admitted', 15_000, 'done'],
  ['is reported otherwise', 1_000, 'refused'],
])('A-49 a join whose handshakes time out for two minutes %s', (_name, sightedAtMs, expected) => {
  const home = new Household(2, 1);
  const { world, founder, gateway } = home;
  const token = home.invite();
  const newcomer = home.add();
  delayAccepts(world, [founder, newcomer], 25_000);
  world.crash(gateway);
  const id = world.command(newcomer, { kind: 'join', options: { mode: 'token', token, peers: [] } });
  world.run(sightedAtMs);
  world.input(newcomer, { kind: 'hint', address: gateway.address, meshTag: founder.run.view.mesh.tag, origin: 'mdns' });
  world.run(2 * MINUTE);
  vi.restoreAllMocks();
  world.run(MINUTE);
  expect(newcomer.replies.get(id).kind).toBe(expected);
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

test('RL-6 after a direct link, a timeout postpones the relay again', () => {
  const { world, members } = new Household(3, 1);
  const [, one, other] = members;
  for (let round = 0; round < 2; round += 1) {
    world.crash(other);
    delayAccepts(world, [one, other], 12_000);
    world.start(other);
    world.run(30_000);
    expect(seen(one, other).link).not.toBe('open');
    vi.restoreAllMocks();
    world.run(MINUTE);
    expect(seen(one, other).link).toBe('open');
  }
});

test('RL-6 in a partial mesh, a member is not relayed until its address or its facts have arrived', () => {
  const home = new Household(18, 1);
  vi.spyOn(MemberTracker.prototype, 'noteAddresses').mockReturnValue(false);
  const withheld = ['onFacts', 'onLinked', 'onRequest'].map((name) =>
    vi.spyOn(FactRelay.prototype, name).mockReturnValue(undefined),
  );
  const newcomer = home.join(home.add(), home.invite());
  const relayed = () => home.members.filter((member) => seen(newcomer, member).via !== undefined);
  home.world.run(8_000);
  expect(relayed().length).toBe(0);
  for (const spy of withheld) spy.mockRestore();
  home.world.run(8_000);
  expect(relayed().length).toBeGreaterThan(0);
});

test('a new member that loses its voter dials all others for their facts, but not at once', () => {
  const home = new Household(24, 1);
  const newcomer = home.add();
  home.world.run(15_000);
  for (const name of ['onLinked', 'onRequest']) vi.spyOn(FactRelay.prototype, name).mockReturnValue(undefined);
  home.join(newcomer, home.invite());
  home.world.run(3_000);
  home.world.crash(home.founder);
  const unknown = () => home.members.filter((member) => seen(newcomer, member).capabilities === null);
  home.world.run(6_000);
  expect(unknown().length).toBeGreaterThan(5);
  home.world.run(10_000);
  expect(unknown().length).toBe(0);
});

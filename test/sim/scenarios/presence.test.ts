/**
 * Who is there, as whole nodes see it: what a plug that is pulled, a cable, a firewall in between and a split of the network
 * look like on every one of them. The times are those of MONR-02 and MESH-06.
 */
import { expect, it } from 'vitest';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import type { Machine } from '../machine.ts';
import { World } from '../world.ts';

function mesh(seed: string, count: number): { readonly world: World; readonly machines: readonly Machine[] } {
  const registry = new KeyRegistry();
  const world = new World({ seed, cryptoOf: () => registry.port(), memories: false, choosesVoters: false });
  const { machines } = found(world, count);
  world.run(20_000);
  return { world, machines };
}

/** How one machine sees another: its state, and whether it is linked with it. */
function seen(at: Machine, of: Machine): string {
  const node = at.run?.swarm.status().nodes.find(({ aid }) => aid === of.lineage.text);
  return `${node?.liveness ?? 'unknown'} ${node?.via === undefined ? (node?.link ?? '') : 'relayed'}`;
}

/** The virtual time until it holds, looked at ten times a second. */
function until(world: World, holds: () => boolean, withinMs: number): number {
  const start = world.now;
  while (!holds()) {
    if (world.now - start >= withinMs) throw new Error(`not within ${String(withinMs)} ms`);
    world.run(100);
  }
  return world.now - start;
}

/** Told of others than this one since the last look. */
function othersTold(machines: readonly Machine[], about: Machine, from: number): readonly string[] {
  return machines.flatMap(({ events, name }) =>
    events
      .slice(from)
      .filter(({ code, aid }) => /^MEMBER_(SUSPECT|DOWN|UP|STOPPED|UNSTABLE)$/.test(code) && aid !== about.lineage.text)
      .map(({ text }) => `${name}: ${text}`),
  );
}

it('MONR-02: a node without power is suspect within 3 s and down within 10 s, up within 10 s of its return, and no other node changes state', () => {
  for (const seed of ['1', '2', '3', '4']) {
    const { world, machines } = mesh(`unplugged ${seed}`, 5);
    const [victim, ...others] = machines.toReversed();
    for (const { events } of others) events.length = 0;
    world.cutPower(victim!);
    until(world, () => others.every((machine) => !seen(machine, victim!).startsWith('up')), 3_000);
    until(world, () => others.every((machine) => seen(machine, victim!).startsWith('down')), 7_000);
    world.run(60_000);
    world.start(victim!);
    until(
      world,
      () => others.every((machine) => seen(machine, victim!) === 'up open' && seen(victim!, machine) === 'up open'),
      10_000,
    );
    expect(othersTold(others, victim!, 0)).toEqual([]);
  }
});

it('M-3: a killed process is known to all within half a second; one that was stopped is no dead one', () => {
  const { world, machines } = mesh('killed', 6);
  const [, killed, stopped, ...others] = machines;
  world.crash(killed!);
  until(world, () => others.every((machine) => seen(machine, killed!).startsWith('down')), 500);
  world.stop(stopped!);
  until(world, () => others.every((machine) => seen(machine, stopped!).startsWith('stopped')), 500);
  expect(
    others
      .flatMap(({ events }) => events)
      .filter(({ code, aid }) => code === 'MEMBER_DOWN' && aid === stopped!.lineage.text),
  ).toEqual([]);
});

it('M-21: a connection that died while both its ends live is given up; who is reached through others stays up, and is told apart', () => {
  const { world, machines } = mesh('firewall', 4);
  const [founder, ada, ...others] = machines;
  world.network.block(founder!, ada!);
  world.network.block(ada!, founder!);
  until(world, () => seen(founder!, ada!) === 'up relayed' && seen(ada!, founder!) === 'up relayed', 30_000);
  world.run(120_000);
  expect([seen(founder!, ada!), seen(ada!, founder!)]).toEqual(['up relayed', 'up relayed']);
  for (const machine of others) expect([seen(machine, founder!), seen(machine, ada!)]).toEqual(['up open', 'up open']);
  expect(
    machines
      .flatMap(({ events }) => events.map(({ code }) => code))
      .filter((code) => code === 'MEMBER_DOWN' || code === 'MEMBER_SUSPECT'),
  ).toEqual([]);
  world.network.heal();
  until(world, () => seen(founder!, ada!) === 'up open' && seen(ada!, founder!) === 'up open', 10_000);
});

it('MESH-06, M-22: after a split of five into three and two everybody is linked again within 10 s of its healing, however long it lasted', () => {
  for (const splitMs of [4_000, 15_000, 90_000]) {
    const { world, machines } = mesh(`split ${String(splitMs)}`, 5);
    const left = machines.slice(0, 3);
    const right = machines.slice(3);
    for (const a of left)
      for (const b of right) {
        world.network.block(a, b);
        world.network.block(b, a);
      }
    // Decided while nobody has missed anybody yet.
    world.run(500);
    world.command(left[0]!, { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: 60_000, label: null } });
    world.run(splitMs - 500);
    const asked =
      splitMs > 10_000
        ? world.command(right[0]!, {
            kind: 'invite',
            options: { role: 'member', uses: 1, expiresInMs: 60_000, label: null },
          })
        : 0;
    if (asked > 0)
      expect(right[0]!.replies.get(asked)).toMatchObject({ refusal: { text: 'read-only: 0 of 1, need 1' } });
    if (splitMs > 10_000)
      for (const a of left) for (const b of right) expect([seen(a, b), seen(b, a)].join()).toMatch(/^down \w+,down/);
    world.network.heal();
    const whole = (): boolean => machines.every((a) => machines.every((b) => a === b || seen(a, b) === 'up open'));
    expect(until(world, whole, 10_000)).toBeLessThan(10_000);
    world.run(15_000);
    if (asked === 0) continue;
    const accounts = machines.map((machine) => machine.run!.swarm.splitAccount);
    expect(accounts.map((account) => [account?.together.length, account?.apart.length])).toEqual([
      ...left.map(() => [3, 2]),
      ...right.map(() => [2, 3]),
    ]);
    for (const account of accounts.slice(0, 3))
      expect(account).toMatchObject({ decided: { count: 1, newest: [{ what: 'token' }] }, refused: { count: 0 } });
    expect(accounts[3]).toMatchObject({
      decided: { count: 0 },
      refused: { count: 1, newest: [{ what: 'invite' }] },
      voters: { reached: 0 },
    });
  }
});

it('M-25: a cable that is pulled again and again makes nobody else unstable', () => {
  const { world, machines } = mesh('loose cable', 6);
  const [loose, ...others] = machines.toReversed();
  for (const { events } of others) events.length = 0;
  for (let round = 0; round < 4; round += 1) {
    for (const other of others) {
      world.network.block(other, loose!);
      world.network.block(loose!, other);
    }
    world.run(7_000);
    world.network.heal();
    world.run(8_000);
    expect(others.map((other) => seen(loose!, other))).toEqual(others.map((other) => seen(other, loose!)));
  }
  expect(othersTold(others, loose!, 0)).toEqual([]);
});

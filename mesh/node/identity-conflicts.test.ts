import { describe, expect, it } from 'vitest';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { addressText } from '#mesh/membership/address-policy.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import type { AdmissionRequest, ConflictView, Invitation } from './state/views.ts';

const crypto = createNodeCrypto();

interface Stage {
  readonly world: World;
  readonly founder: WorldNode;
  readonly kitchen: WorldNode;
  readonly attic: WorldNode;
}

function reply(node: WorldNode, id: number): unknown {
  const found = node.replies.get(id);
  if (found?.kind !== 'done') throw new Error(`${node.name}: ${JSON.stringify(found)}`);
  return found.value;
}

function refusal(node: WorldNode, id: number): string {
  const found = node.replies.get(id);
  if (found?.kind !== 'refused') throw new Error(`${node.name}: ${JSON.stringify(found)}`);
  return found.refusal.code;
}

function join(world: World, founder: WorldNode, name: string): WorldNode {
  const id = world.command(founder, {
    kind: 'invite',
    options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
  });
  const node = world.add(name);
  world.command(node, {
    kind: 'join',
    options: { mode: 'token', token: (reply(founder, id) as Invitation).token, peers: [] },
  });
  world.hint(node, founder, founder.swarm!.status().mesh!.tag);
  world.runUntil(() => node.swarm!.status().state === 'member', 5_000);
  return node;
}

function viewOf(on: WorldNode, who: WorldNode): ReturnType<typeof nodes>[number] {
  return nodes(on).find((view) => view.aid === who.text)!;
}

function nodes(on: WorldNode) {
  return on.swarm!.status().nodes;
}

/** Three members, all linked, for two minutes. */
function three(): Stage {
  const world = new World(crypto);
  const founder = world.add('founder');
  reply(
    founder,
    world.command(founder, { kind: 'found', options: { name: 'attic', admission: 'approve', trustProfile: 'home' } }),
  );
  const kitchen = join(world, founder, 'kitchen');
  const attic = join(world, founder, 'attic');
  const all = [founder, kitchen, attic];
  world.runUntil(
    () => all.every((node) => nodes(node).filter(({ liveness }) => liveness === 'up').length === 3),
    20_000,
  );
  world.run(120_000);
  return { world, founder, kitchen, attic };
}

/** A copy of a machine's disk in another machine, switched off. */
function copyOf(world: World, of: WorldNode): WorldNode {
  const copy = world.add(`copy of ${of.name}`);
  world.kill(copy);
  copy.identity = of.identity;
  copy.disk = structuredClone(of.disk);
  return copy;
}

function contestOn(node: WorldNode, who: WorldNode): ConflictView | null {
  return viewOf(node, who)?.contest ?? null;
}

function settle(world: World, at: WorldNode, who: string, copy: string | null): number {
  const id = world.command(at, { kind: 'settle', who, copy });
  world.run(50);
  return id;
}

function bootOf(contest: ConflictView, machine: WorldNode): string {
  return contest.holders.find(({ address }) => address === machine.address.host)!.boot;
}

describe('R4: one identity on two machines', () => {
  it('H-40: within 10 s everyone shows both, with addresses, hardware and boot ids; links of the first go on', () => {
    const { world, founder, kitchen, attic } = three();
    const copy = copyOf(world, kitchen);
    world.start(copy);
    const took = world.runUntil(
      () => [founder, kitchen, attic].every((node) => contestOn(node, kitchen) !== null),
      15_000,
    );
    expect(took).toBeLessThanOrEqual(10_000);
    world.run(1_000);
    for (const node of [founder, attic]) {
      const contest = contestOn(node, kitchen)!;
      expect(contest.believed, node.name).toBe(true);
      expect(contest.holders.map(({ address }) => address)).toEqual([kitchen.address.host, copy.address.host]);
      expect(contest.holders[1]!.macs).toContain(copy.mac);
      expect(contest.holders[0]!.macs).toContain(kitchen.mac);
      expect(new Set(contest.holders.map(({ boot }) => boot)).size).toBe(2);
      const { trust, liveness } = viewOf(node, kitchen);
      expect(trust).toMatchObject({ standing: 'contested', breaks: { B4: 1 } });
      expect(trust!.score).toBeLessThanOrEqual(0.29);
      expect(liveness).toBe('up');
    }
    for (const machine of [kitchen, copy]) expect(machine.swarm!.status().state, machine.name).toBe('contested');
    expect(copy.swarm!.status().self.contest?.holders).toHaveLength(2);
    expect(nodes(copy).filter((view) => !view.self && view.liveness === 'up')).toEqual([]);
    const answer = world.request(founder, kitchen.text, 'echo', Uint8Array.of(7));
    world.run(100);
    expect(reply(founder, answer)).toEqual(Uint8Array.of(7));
  });

  it('H-40: nobody is told twice of the same, however often the copy knocks', () => {
    const { world, founder, kitchen, attic } = three();
    const copy = copyOf(world, kitchen);
    world.start(copy);
    world.run(300_000);
    for (const node of [founder, attic]) {
      expect(viewOf(node, kitchen).trust!.breaks).toEqual({ B4: 1 });
      expect(node.codes.filter((code) => code === 'IDENTITY_CONTESTED').length, node.name).toBeLessThanOrEqual(3);
      expect(viewOf(node, kitchen).liveness).toBe('up');
    }
  });

  it('H-41: a member that meets no copy believes what its live link disproves, whoever says so', () => {
    const { world, founder, kitchen, attic } = three();
    const copy = copyOf(world, kitchen);
    // The copy knows nobody but the attic, and the attic is no voter.
    copy.disk.documents.delete('peer-cache');
    world.cut.add(founder.address.host);
    world.run(100);
    world.start(copy);
    world.hint(copy, attic, founder.swarm!.status().mesh!.tag);
    world.runUntil(() => contestOn(attic, kitchen) !== null, 10_000);
    world.kill(copy);
    world.cut.clear();
    world.runUntil(() => contestOn(founder, kitchen)?.believed === true, 60_000);
    expect(contestOn(founder, kitchen)!.observers).toEqual(['attic']);
    expect(viewOf(founder, kitchen).trust!.standing).toBe('contested');
  });

  it('a contested voter decides nothing, and its members keep their links', () => {
    const { world, founder, kitchen, attic } = three();
    const copy = copyOf(world, founder);
    world.start(copy);
    world.runUntil(() => founder.swarm!.status().state === 'contested', 15_000);
    const id = world.command(founder, {
      kind: 'invite',
      options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
    });
    expect(refusal(founder, id)).toBe('RN-MESH-030');
    expect([viewOf(kitchen, founder).liveness, viewOf(attic, founder).liveness]).toEqual(['up', 'up']);
    const contest = contestOn(founder, founder)!;
    expect(
      refusal(
        founder,
        settle(
          world,
          founder,
          'founder',
          contest.holders.find(({ address }) => address === founder.address.host)!.boot,
        ),
      ),
    ).toBe('RN-MESH-046');
    reply(founder, settle(world, founder, 'founder', bootOf(contest, copy)));
    world.runUntil(() => founder.swarm!.status().state === 'member' && copy.former.length === 1, 60_000);
    expect(viewOf(kitchen, founder).trust!.standing).toBe('clear');
  });

  it('both machines are known after a restart of who saw them', () => {
    const { world, founder, kitchen } = three();
    const copy = copyOf(world, kitchen);
    world.start(copy);
    world.runUntil(() => contestOn(founder, kitchen) !== null, 15_000);
    world.kill(copy);
    world.kill(founder);
    world.run(500);
    world.start(founder);
    expect(contestOn(founder, kitchen)?.holders).toHaveLength(2);
    expect(viewOf(founder, kitchen).trust!.standing).toBe('contested');
  });
});

describe('settling', () => {
  it.each([1, 2, 3, 4])(
    'H-42: settled after %i messages of a copy that knocks again, the first machine being asked about it: nothing is contested anew',
    (messages) => {
      const { world, founder, kitchen, attic } = three();
      const copy = copyOf(world, kitchen);
      world.start(copy);
      world.runUntil(() => [founder, attic].every((node) => contestOn(node, kitchen)?.believed === true), 20_000);
      world.run(2_000);
      world.kill(copy);
      world.run(10_000);
      // The copy comes back, and the question to the first machine is on its way when the owner settles.
      world.latencyMs = 400;
      world.start(copy);
      world.hint(copy, founder, founder.swarm!.status().mesh!.tag);
      let heard = 0;
      world.tamper = (from, to, bytes) => {
        if (from === copy && to === founder) heard += 1;
        return bytes;
      };
      world.runUntil(() => heard >= messages, 30_000);
      world.tamper = null;
      reply(founder, settle(world, founder, kitchen.text, bootOf(contestOn(founder, kitchen)!, copy)));
      const told = founder.codes.length;
      world.latencyMs = 1;
      world.runUntil(() => copy.former.length === 1, 60_000);
      world.run(20_000);
      expect(founder.codes.slice(told)).not.toContain('IDENTITY_CONTESTED');
      for (const node of [founder, attic]) {
        expect(contestOn(node, kitchen), node.name).toBeNull();
        expect(viewOf(node, kitchen).trust!.standing, node.name).toBe('clear');
      }
      expect(kitchen.swarm!.status().state).toBe('member');
    },
  );

  for (const first of ['original', 'copy'] as const) {
    it(`H-42: the ${first} was there first: the copy gives the identity up and asks to be let in as new, the original is as before`, () => {
      const { world, founder, kitchen: original, attic } = three();
      const copy = copyOf(world, original);
      if (first === 'copy') {
        world.kill(original);
        world.start(copy);
        world.runUntil(() => viewOf(founder, copy).liveness === 'up' && viewOf(attic, copy).liveness === 'up', 30_000);
        world.run(70_000);
        world.start(original);
      } else world.start(copy);
      world.runUntil(() => [founder, attic].every((node) => contestOn(node, original)?.believed === true), 20_000);
      world.run(2_000);
      const identity = original.text;
      expect(refusal(founder, settle(world, founder, identity, 'no such machine'))).toBe('RN-MESH-046');
      expect(refusal(founder, settle(world, founder, identity, null))).toBe('RN-MESH-046');
      expect(refusal(attic, settle(world, attic, identity, copy.address.host))).toBe('RN-MESH-019');
      reply(
        founder,
        settle(
          world,
          founder,
          identity,
          first === 'copy' ? bootOf(contestOn(founder, original)!, copy) : copy.address.host,
        ),
      );
      world.runUntil(() => copy.former.length === 1 && founder.swarm!.status().requests.length === 1, 60_000);
      expect(copy.text).not.toBe(identity);
      expect(copy.codes).toContain('IDENTITY_GIVEN_UP');
      world.runUntil(
        () =>
          original.swarm!.status().state === 'member' &&
          [founder, attic].every((node) => viewOf(node, original).liveness === 'up'),
        60_000,
      );
      const { fingerprint } = founder.swarm!.status().requests[0]!;
      reply(founder, world.command(founder, { kind: 'approve', fingerprint })) as AdmissionRequest;
      world.runUntil(
        () =>
          [founder, attic, original, copy].every(
            (node) => nodes(node).filter(({ liveness }) => liveness === 'up').length === 4,
          ),
        60_000,
      );
      world.run(130_000);
      for (const node of [founder, attic]) {
        expect(contestOn(node, original)).toBeNull();
        expect(viewOf(node, original).trust).toMatchObject({ standing: 'clear' });
        expect(
          Object.keys(viewOf(node, original).trust!.breaks).filter((kind) => kind !== 'B4' && kind !== 'B1'),
        ).toEqual([]);
        expect(viewOf(node, copy).trust!.breaks).toEqual({});
      }
      for (const node of [founder, attic, original, copy])
        expect(
          node.codes.filter((code) => code === 'EQUIVOCATION'),
          node.name,
        ).toEqual([]);
    });
  }

  it('H-42: after a split the original is shown where it is, though others have told where the copy was', () => {
    const { world, founder, kitchen, attic } = three();
    // So the kitchen dials, and the founder knows its address by what is told.
    world.unreachable.add(kitchen.address.host);
    world.kill(kitchen);
    const copy = copyOf(world, kitchen);
    world.start(kitchen);
    world.runUntil(() => [founder, attic].every((node) => viewOf(node, kitchen).liveness === 'up'), 30_000);
    for (const { address } of [attic, copy]) world.side.add(address.host);
    world.start(copy);
    world.runUntil(
      () => viewOf(attic, kitchen).address === addressText(copy.address) && viewOf(founder, attic).link !== 'open',
      60_000,
    );
    world.side.clear();
    world.runUntil(() => contestOn(founder, kitchen)?.believed === true, 20_000);
    reply(founder, settle(world, founder, kitchen.text, copy.address.host));
    world.runUntil(() => copy.former.length === 1, 60_000);
    world.runUntil(() => [founder, attic].every((node) => viewOf(node, kitchen).link === 'open'), 30_000);
    for (const node of [founder, attic])
      expect(viewOf(node, kitchen).address, node.name).toBe(addressText(kitchen.address));
  });

  it('H-42: a copy that was switched off learns of it when it comes back, also after a restart', () => {
    const { world, founder, kitchen } = three();
    const copy = copyOf(world, kitchen);
    world.start(copy);
    world.runUntil(() => contestOn(founder, kitchen) !== null, 15_000);
    const boot = bootOf(contestOn(founder, kitchen)!, copy);
    world.kill(copy);
    reply(founder, settle(world, founder, 'kitchen', boot));
    world.run(60_000);
    expect(kitchen.swarm!.status().state).toBe('member');
    world.start(copy);
    world.runUntil(() => copy.former.length === 1, 30_000);
    expect(viewOf(founder, kitchen)).toMatchObject({ liveness: 'up', contest: null });
    expect(kitchen.former).toEqual([]);
  });

  it('H-42: a voter that has rotated its key settles as before', () => {
    const { world, founder, kitchen } = three();
    world.rotate(founder);
    world.runUntil(() => viewOf(kitchen, founder).rotation === 1 && viewOf(kitchen, founder).liveness === 'up', 30_000);
    world.run(5_000);
    const copy = copyOf(world, kitchen);
    world.start(copy);
    world.runUntil(() => contestOn(founder, kitchen) !== null && copy.swarm!.status().state === 'contested', 15_000);
    reply(founder, settle(world, founder, 'kitchen', bootOf(contestOn(founder, kitchen)!, copy)));
    world.runUntil(() => copy.former.length === 1, 60_000);
    expect(kitchen.former).toEqual([]);
  });

  it('H-42: an original that was away while it was settled comes back as if nothing had been', () => {
    const { world, founder, kitchen: original, attic } = three();
    const copy = copyOf(world, original);
    world.start(copy);
    world.runUntil(() => contestOn(founder, original) !== null, 15_000);
    world.kill(original);
    const boot = bootOf(contestOn(founder, original)!, copy);
    reply(founder, settle(world, founder, 'kitchen', boot));
    world.runUntil(() => copy.former.length === 1, 30_000);
    world.start(original);
    world.runUntil(() => [founder, attic].every((node) => viewOf(node, original).liveness === 'up'), 30_000);
    world.run(5_000);
    expect(original.swarm!.status().state).toBe('member');
    expect(viewOf(founder, original).trust!.standing).toBe('clear');
  });

  for (const [row, extra, breakClass] of [
    ['R2', 2, 'B2'],
    ['R3', 1, 'B3'],
  ] as const) {
    it(`H-48: ${row}: a disk that was set back is a benign rollback on both sides, and goes on by itself`, () => {
      const { world, founder, kitchen, attic } = three();
      const backup = structuredClone(kitchen.disk);
      for (let round = 0; round < extra; round += 1) {
        world.kill(kitchen);
        world.run(200);
        world.start(kitchen);
        world.runUntil(() => [founder, attic].every((node) => viewOf(node, kitchen).liveness === 'up'), 30_000);
      }
      world.run(130_000);
      const before = new Map([founder, attic].map((node) => [node, viewOf(node, kitchen).trust!.score]));
      world.kill(kitchen);
      kitchen.disk = backup;
      world.run(500);
      world.start(kitchen);
      world.runUntil(
        () =>
          [founder, attic].every(
            (node) => node.codes.includes('ROLLED_BACK') && viewOf(node, kitchen).liveness === 'up',
          ),
        60_000,
      );
      // Who met it first held it up; by then it has gone on, and the other one sees no more than a restart.
      const judge = [founder, attic].find((node) => breakClass in viewOf(node, kitchen).trust!.breaks)!;
      const told = judge.events.find(({ code }) => code === 'ROLLED_BACK')!;
      expect(told).toMatchObject({ data: { benign: true, frozen: breakClass === 'B3' } });
      expect(told.text).toMatch(
        /benign rollback; it continued as incarnation \d+ from the last common entry, frame \d+ of incarnation \d+/,
      );
      expect(kitchen.events.find(({ code }) => code === 'STATE_RESTORED')!.text).toContain('benign rollback');
      expect(viewOf(judge, kitchen).trust!.breaks).toMatchObject({ [breakClass]: 1 });
      expect(viewOf(judge, kitchen).trust!.score).toBeLessThan(before.get(judge)!);
      expect(kitchen.swarm!.status().state).toBe('member');
      for (const node of [founder, attic, kitchen])
        expect(node.codes.filter((code) => code === 'IDENTITY_CONTESTED' || code === 'EQUIVOCATION')).toEqual([]);
      if (breakClass === 'B2') return;
      expect(told.text).toContain('robonet identity settle kitchen --restored');
      const frozenAt = viewOf(judge, kitchen).trust!;
      world.run(300_000);
      expect(viewOf(judge, kitchen).trust).toMatchObject({ standing: 'frozen', timeCreditMs: frozenAt.timeCreditMs });
      reply(founder, settle(world, founder, 'kitchen', null));
      world.run(300_000);
      for (const node of [founder, attic]) expect(viewOf(node, kitchen).trust!.standing).toBe('clear');
      expect(viewOf(judge, kitchen).trust!.timeCreditMs).toBeGreaterThan(frozenAt.timeCreditMs);
    });
  }

  it('what is not in dispute is not settled', () => {
    const { world, founder } = three();
    expect(refusal(founder, settle(world, founder, 'kitchen', '2-00000000'))).toBe('RN-MESH-047');
    expect(refusal(founder, settle(world, founder, 'nobody', null))).toBe('RN-MESH-020');
  });
});

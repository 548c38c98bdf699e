/** One mesh of thirty with default settings, from a simultaneous join onwards. The tests run in order. */
import { expect, it } from 'vitest';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { MEMBERSHIP_LIMITS } from '#mesh/membership/limits.ts';
import { SWIM_LIMITS } from '#mesh/membership/swim/limits.ts';
import type { Invitation, TrustProfile } from '#mesh/node/state/views.ts';
import { bytesMethod } from '#mesh/wire/rpc-method.ts';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { identityFrom, type Machine } from '../machine.ts';
import { World } from '../world.ts';
import { codesOf } from './stage.ts';

const others = (machine: Machine) => machine.run!.swarm.status().nodes.filter(({ self }) => !self);
const seen = (at: Machine, whom: Machine) => others(at).find(({ name }) => name === whom.name)!;
const votes = (machine: Machine) => machine.run!.swarm.status().self.voter;

function joinTogether(count: number, trustProfile: TrustProfile = 'home') {
  const registry = new KeyRegistry();
  const world = new World({
    seed: 'partial mesh',
    cryptoOf: () => registry.port(),
    choosesVoters: true,
    memories: false,
  });
  const machines = Array.from({ length: count }, (_, index) =>
    world.add(`pi-${index}`, identityFrom(`partial/${index}`)),
  );
  for (const machine of machines) world.start(machine);
  const founder = machines[0]!;
  world.command(founder, { kind: 'found', options: { name: 'lab', admission: 'token', trustProfile } });
  const invited = world.command(founder, {
    kind: 'invite',
    options: { role: 'member', uses: count, expiresInMs: HOUR, label: null },
  });
  world.run(100);
  const { token } = (founder.replies.get(invited) as { value: Invitation }).value;
  const joins = machines.slice(1).map((machine) => ({
    machine,
    id: world.command(machine, { kind: 'join', options: { mode: 'token', token, peers: [] } }),
  }));
  world.run(15_000);
  const unlinkedPair = () => {
    const from = machines.findLast((machine) => machine.run !== null && !votes(machine))!;
    return [from, machines.find((to) => to !== from && to.run !== null && seen(from, to).link === 'none')!] as const;
  };
  return {
    world,
    machines,
    founder,
    unlinkedPair,
    joined: joins.map(({ machine, id }) => machine.replies.get(id)?.kind),
  };
}

let mesh: ReturnType<typeof joinTogether>;
let lastCall = 1_000_000;

function call(from: Machine, to: Machine, question = Uint8Array.of(7)) {
  lastCall += 1;
  const id = lastCall;
  mesh.world.input(from, { kind: 'ask', id, who: to.name, verb: bytesMethod('echo'), question, timeoutMs: 30_000 });
  return () => from.replies.get(id);
}

it('admits everybody at a steady pace; all know all, and nobody is suspected', () => {
  mesh = joinTogether(30);
  expect(new Set(mesh.joined)).toEqual(new Set(['done']));
  const admitted = mesh.founder.events.filter(({ code }) => code === 'MEMBER_JOINED').map(({ at }) => at);
  expect(admitted.at(-1)! - admitted[0]!).toBeGreaterThan(1_000);
  for (const machine of mesh.machines) {
    expect(
      others(machine).filter(({ liveness, capabilities }) => liveness === 'up' && capabilities !== null),
    ).toHaveLength(29);
    expect(codesOf(machine)).not.toContain('MEMBER_SUSPECT');
  }
});

it('keeps links only to the voters and the ring neighbours', () => {
  for (const { name } of mesh.machines) mesh.world.command(mesh.founder, { kind: 'verify', who: name });
  mesh.world.run(MEMBERSHIP_LIMITS.idleLinkMs + 15_000);
  for (const machine of mesh.machines) {
    const linked = others(machine).filter(({ link }) => link === 'open');
    if (votes(machine)) expect(linked).toHaveLength(29);
    else expect(linked.filter(({ voter }) => !voter).length).toBeLessThanOrEqual(2 * SWIM_LIMITS.rings);
    expect(others(machine).filter(({ liveness, link }) => liveness !== 'up' || link === 'failing')).toEqual([]);
  }
});

it('relays changed facts to members without a link', () => {
  const [from, to] = mesh.unlinkedPair();
  const capabilities = { ...to.run!.swarm.status().self.capabilities!, skills: ['camera'] };
  mesh.world.input(to, { kind: 'announce-self', facts: { name: to.name, capabilities, conditions: [] } });
  mesh.world.run(1_000);
  expect(seen(from, to)).toMatchObject({ link: 'none', capabilities: { skills: ['camera'] } });
});

it('dials on demand from both ends at once, and loses no call while the idle link is released', () => {
  const { world } = mesh;
  const [from, to] = mesh.unlinkedPair();
  const question = Uint8Array.of(1, 2);
  const replies = [call(from, to, question), call(to, from)];
  question.fill(0);
  world.run(1_000);
  expect(replies.map((reply) => reply())).toMatchObject([{ value: Uint8Array.of(1, 2) }, { value: Uint8Array.of(7) }]);
  world.run(MEMBERSHIP_LIMITS.idleLinkMs - 2_000);
  const isLinked = (at: Machine, whom: Machine) => at.run!.swarm.linkedHost(whom.lineage.text) !== null;
  for (let step = 0; step < 50_000 && isLinked(from, to) && isLinked(to, from); step += 1) world.run(0.1);
  // One end has closed the link, and the other does not know yet.
  expect(isLinked(from, to)).not.toBe(isLinked(to, from));
  const late = [call(from, to), call(to, from)];
  world.run(3_000);
  expect(late.map((reply) => reply()?.kind)).toEqual(['done', 'done']);
  expect(seen(from, to).trust!.debt).toBe(0);
});

it('tells everybody of a power cut, fails the waiting call, and takes the member back', () => {
  const { world, machines } = mesh;
  const [from, to] = mesh.unlinkedPair();
  world.cutPower(to);
  const reply = call(from, to);
  world.run(15_000);
  expect(reply()).toMatchObject({ refusal: { code: 'RN-MESH-023' } });
  for (const machine of machines) if (machine !== to) expect(seen(machine, to).liveness).toBe('down');
  world.start(to);
  world.run(15_000);
  for (const machine of machines) if (machine !== to) expect(seen(machine, to).liveness).toBe('up');
  expect(others(to).filter(({ liveness, capabilities }) => liveness !== 'up' || capabilities === null)).toEqual([]);
  expect(others(to).filter(({ link }) => link === 'none').length).toBeGreaterThan(10);
});

it('still calls on demand when every voter is off', () => {
  for (const voter of mesh.machines.filter(votes)) mesh.world.cutPower(voter);
  mesh.world.run(15_000);
  const reply = call(...mesh.unlinkedPair());
  mesh.world.run(1_000);
  expect(reply()?.kind).toBe('done');
});

it("trust growth reaches members without a link through the voters' scores", () => {
  const { world, unlinkedPair } = joinTogether(17, 'lab');
  world.run(10.5 * MINUTE);
  expect(seen(...unlinkedPair())).toMatchObject({
    trust: { level: 2, fromVoters: true },
    access: { admission: 'invited', rights: { work: true } },
  });
});

import { describe, expect, test } from 'vitest';
import { encodeEndorsement, signEndorsement } from '#mesh/approvals/endorsement.ts';
import { encodeOperator } from '#mesh/approvals/operators.ts';
import { decodeRequestEntry } from '#mesh/approvals/request.ts';
import { auditLog } from '#mesh/ledger/audit.ts';
import { UNKNOWN_CAPABILITIES } from '#mesh/driver/mesh-node-options.ts';
import { World } from '#test/kit/small-world.ts';
import { refusalTo, valueOf } from '#test/kit/worlds.ts';
import { KeyRegistry } from '#test/sim/crypto/sim-crypto.ts';

const crypto = new KeyRegistry().port();
const [ada, bob] = [1, 2].map((seed) => crypto.signKey(new Uint8Array(32).fill(seed)));
const operator = (operation, name, role, key) => ({
  kind: 'order',
  operation,
  args: encodeOperator({ name, role, key: key.publicKey }),
  targets: [],
  reason: '',
});
const act = (operation, ...targets) => ({ kind: 'act', operation, words: [], targets, reason: '' });
const votersAt = (node) =>
  node.swarm
    .status()
    .nodes.flatMap(({ name, voter }) => (voter ? [name] : []))
    .sort();
const steps = (node) =>
  node.events.filter(({ code }) => code === 'COMMAND_TURN').map(({ text }) => text.split(' ').at(-1));

/** A laptop that founded a mesh on default settings, with ada as admin, and verified members a, b, ... */
function home(count, { sleeps = false, verified = true, gapMs = 0 } = {}) {
  const world = new World(crypto);
  const run = (node, command) => valueOf(node, world.command(node, command), world);
  const laptop = world.add('laptop', { choosesVoters: true });
  if (sleeps)
    world.input(laptop, {
      kind: 'announce-self',
      facts: { name: 'laptop', capabilities: { ...UNKNOWN_CAPABILITIES, sleeps }, conditions: [] },
    });
  run(laptop, { kind: 'found', options: { name: 'home', admission: 'approve', trustProfile: 'home' } });
  run(laptop, operator('operator-add', 'ada', 'admin', ada));
  const pis = ['a', 'b', 'c', 'd'].slice(0, count).map((name) => {
    world.run(gapMs);
    const { token } = run(laptop, {
      kind: 'invite',
      options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null },
    });
    const pi = world.add(name, { choosesVoters: true });
    const joined = world.command(pi, { kind: 'join', options: { mode: 'token', token, peers: [] } });
    world.hint(pi, laptop, laptop.swarm.status().mesh.tag);
    valueOf(pi, joined, world);
    world.run(200);
    if (verified) run(laptop, { kind: 'verify', who: name });
    return pi;
  });
  const signature = (node, request, key, action = 'confirm') => {
    const { digest } = decodeRequestEntry(crypto, run(node, { kind: 'request-entry', request })).request;
    return { kind: 'endorse', endorsement: encodeEndorsement(signEndorsement(crypto, key, action, digest)) };
  };
  const signed = (node, command, key = ada) => {
    const { request } = run(node, command);
    run(node, signature(node, request, key));
    return request;
  };
  const until = (node, request, phase) => world.runUntil(() => node.swarm.request(request)?.phase === phase, 60_000);
  const voters = (names) =>
    world.runUntil(() => [laptop, ...pis].every((node) => votersAt(node).join(' ') === names), 60_000);
  const off = (node) => {
    world.kill(node);
    world.run(30_000);
  };
  return {
    world,
    laptop,
    pis,
    run,
    signature,
    signed,
    until,
    voters,
    off,
    refusal: (node, command) => refusalTo(world, node, world.command(node, command)),
  };
}

describe('voters of a new mesh', () => {
  test('C-39: verified members vote within a minute, and a new leader writes within 3 s of simulated time', () => {
    const { world, laptop, pis, run, voters } = home(2);
    voters('a b laptop');
    world.run(5_000);
    world.cut.add(laptop.address.host);
    world.runUntil(() => pis.some((pi) => pi.swarm.leads), 2_800);
    expect(
      run(pis[0], { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null } }).token,
    ).toMatch(/^rnj1/);
  });

  test('invited members must earn their vote', () => {
    const { world, laptop } = home(2, { verified: false });
    world.run(120_000);
    expect(votersAt(laptop)).toEqual(['laptop']);
  });

  test.each([
    [1, 0, 'a'],
    [2, 0, 'a b laptop'],
    [3, 0, 'a b c'],
    [3, 12_000, 'a b c'],
    [3, 45_000, 'a b c'],
  ])('a founder that sleeps, with %i members added %i ms apart, leaves the voters %s', (count, gapMs, names) => {
    const { world, laptop, pis, voters } = home(count, { sleeps: true, gapMs });
    voters(names);
    world.run(60_000);
    expect(votersAt(laptop).join(' ')).toBe(names);
    expect(pis.flatMap((pi) => pi.codes)).not.toContain('APPROVAL_WANTED');
  });
});

describe('operators', () => {
  test("Q-30: an admin's signature confirms a command from a node without a vote, and the audit names the person", () => {
    const { world, laptop, pis, run, signature, until, voters, refusal } = home(3, { sleeps: true });
    voters('a b c');
    const command = { kind: 'set-admission', admission: 'closed' };
    expect(run(laptop, { kind: 'dry-run', command })).toMatchObject({ needed: 2, voters: 3, needsPerson: true });
    const { request } = run(laptop, command);
    expect(refusal(laptop, signature(laptop, request, bob))).toMatch(/does not belong to an admin/);
    const valid = signature(laptop, request, ada);
    expect(
      refusal(laptop, { ...valid, endorsement: valid.endorsement.with(-1, valid.endorsement.at(-1) ^ 1) }),
    ).toMatch(/signature is invalid/);
    world.run(10_000);
    expect(laptop.swarm.status().approvals).toMatchObject([{ id: request, phase: 'open' }]);
    run(laptop, valid);
    until(pis[0], request, 'done');
    expect(auditLog(crypto, pis[0].swarm.log()).commands.at(-1)).toMatchObject({ id: request, operators: ['ada'] });
    expect(pis[0].events.findLast(({ code }) => code === 'COMMAND_DONE').text).toContain(
      'asked by laptop, signed by ada)',
    );
  });

  test('Q-30: neither a user nor a revoked admin confirms anything', () => {
    const { laptop, run, signature, signed, until, voters, refusal } = home(2);
    voters('a b laptop');
    expect(refusal(laptop, operator('operator-add', 'ada', 'user', bob))).toMatch(/already exists/);
    until(laptop, signed(laptop, operator('operator-add', 'bob', 'user', bob)), 'done');
    until(laptop, signed(laptop, operator('operator-revoke', 'ada', 'admin', ada)), 'done');
    const { request } = run(laptop, { kind: 'set-admission', admission: 'open' });
    for (const key of [ada, bob])
      expect(refusal(laptop, signature(laptop, request, key))).toMatch(/does not belong to an admin/);
  });
});

describe('a command that waits', () => {
  function blockedReboot() {
    const mesh = home(2);
    const [a, b] = mesh.pis;
    mesh.voters('a b laptop');
    mesh.off(mesh.laptop);
    const { request } = mesh.run(a, act('reboot', 'b'));
    mesh.until(a, request, 'certified');
    return { ...mesh, a, b, request };
  }

  test('Q-12: names what it waits for, lets other commands pass, and runs once afterwards, even across a restart', () => {
    const { world, laptop, a, b, request, run, until } = blockedReboot();
    expect(a.swarm.status().approvals).toMatchObject([{ waitingFor: 'laptop: rebooting b now would lose quorum' }]);
    expect(run(a, { kind: 'dry-run', command: act('reboot', 'a') }).waitingFor).toContain(request.slice(0, 8));
    until(a, run(a, act('service-restart', 'b')).request, 'done');
    world.kill(b);
    world.start(b);
    world.start(laptop);
    until(a, request, 'done');
    expect(steps(b)).toEqual(['service-restart', 'reboot']);
  });

  test.each([true, false])('Q-31: is cancelled by the issuing node (with quorum: %s) and never runs', (hasQuorum) => {
    const { world, laptop, a, b, request, run, until, off, refusal } = blockedReboot();
    expect(refusal(b, { kind: 'cancel', request })).toMatch(/only an admin or the node that issued/);
    if (!hasQuorum) off(b);
    run(a, { kind: 'cancel', request });
    if (!hasQuorum) world.start(b);
    world.start(laptop);
    until(b, request, 'stopped');
    world.run(20_000);
    expect([steps(b), b.swarm.request(request).cancelledBy]).toEqual([[], 'a']);
  });

  test('Q-31: does not run on a target that was offline during approval and cancellation', () => {
    const {
      world,
      laptop,
      pis: [a, b],
      run,
      signature,
      until,
      voters,
      off,
    } = home(2);
    voters('a b laptop');
    off(b);
    const { request } = run(a, act('service-restart', 'b'));
    until(laptop, request, 'certified');
    run(laptop, signature(laptop, request, ada, 'cancel'));
    until(a, request, 'stopped');
    world.start(b);
    until(b, request, 'stopped');
    expect([steps(b), b.swarm.request(request).cancelledBy]).toEqual([[], 'ada']);
  });

  test('Q-13: goes on after the voters that approved it have changed', () => {
    const { world, laptop, pis, signed, until } = home(3);
    world.kill(pis[2]);
    const request = signed(laptop, act('service-restart', 'c'));
    world.runUntil(() => votersAt(laptop).length === 3, 120_000);
    world.start(pis[2]);
    until(laptop, request, 'done');
    expect(steps(pis[2])).toEqual(['service-restart']);
  });
});

test('a dry run is refused exactly as the command is', () => {
  const { laptop, voters, refusal } = home(2);
  voters('a b laptop');
  for (const command of [
    act('shutdown', 'a', 'b'),
    act('reboot', 'nobody'),
    { kind: 'set-quorum', command: 'reboot', quorum: 7 },
    { kind: 'forget', who: 'a' },
  ]) {
    expect(refusal(laptop, command)).toMatch(/^RN-MESH/);
    expect(refusal(laptop, { kind: 'dry-run', command })).toBe(refusal(laptop, command));
  }
});

test('machines can be invited, join and be verified at any moment of the hand-over', () => {
  const { world, laptop, run } = home(3, { sleeps: true });
  world.runUntil(() => votersAt(laptop).length === 4, 60_000);
  const invite = { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: 3_600_000, label: null } };
  const { token } = run(laptop, invite);
  world.runUntil(() => !laptop.swarm.leads, 60_000);
  const late = world.add('late');
  const joined = world.command(late, { kind: 'join', options: { mode: 'token', token, peers: [laptop.address.host] } });
  expect(run(laptop, invite).token).toMatch(/^rnj1/);
  valueOf(late, joined, world);
  run(laptop, { kind: 'verify', who: 'late' });
  expect(votersAt(laptop)).toEqual(['a', 'b', 'c']);
});

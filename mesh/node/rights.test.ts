/** Rights from admission, in meshes with default settings. */
import { describe, expect, it } from 'vitest';
import { HOUR } from '#core/time/time.ts';
import { crypto } from '#test/kit/identities.ts';
import { World, type WorldNode } from '#test/kit/small-world.ts';
import { refusalTo, valueOf } from '#test/kit/worlds.ts';
import type { Command } from './state/step.ts';
import type { AdmissionMode, Invitation, TrustProfile } from './state/views.ts';

const ACCESS = { hello: 'member', disk: 'read', 'start?': 'work', 'site.start': 'work' } as const;

function meshOf(admission: AdmissionMode = 'approve', trustProfile: TrustProfile = 'home') {
  const world = new World(crypto);
  const add = (name: string) => world.add(name, { accessOf: (method) => ACCESS[method as keyof typeof ACCESS] });
  const run = (node: WorldNode, command: Command) => {
    const value = valueOf(node, world.command(node, command), world);
    world.run(3_000);
    return value;
  };
  const laptop = add('laptop');
  run(laptop, { kind: 'found', options: { name: 'home', admission, trustProfile } });
  const invited = (name: string, { at = laptop, unattended = false } = {}) => {
    const { token } = run(at, {
      kind: 'invite',
      options: { role: 'member', uses: 1, expiresInMs: HOUR, label: null, unattended },
    }) as Invitation;
    const node = add(name);
    run(node, { kind: 'join', options: { mode: 'token', token, peers: [] } });
    return Object.assign(node, { token });
  };
  const asking = (name: string) => {
    const node = add(name);
    run(node, { kind: 'join', options: { mode: 'request', mesh: null, expect: null, peers: [laptop.address.host] } });
    return node;
  };
  const call = (from: WorldNode, method: keyof typeof ACCESS, bytes = 1) => {
    const id = world.request(from, 'laptop', method, new Uint8Array(bytes));
    world.runUntil(() => from.replies.has(id), 15_000);
    const reply = from.replies.get(id)!;
    return reply.kind === 'done' ? 'ok' : reply.refusal.text;
  };
  const seen = (name: string, at = laptop) => at.swarm!.status().nodes.find((node) => node.name === name)!;
  return { world, laptop, add, run, invited, asking, call, seen };
}

const fingerprintOf = (node: WorldNode) => node.swarm!.status().self.fingerprint;

describe('an invited member', () => {
  it('hosts and reads at once, and starts work once it is verified; its trust stays 0', () => {
    const { laptop, run, invited, call, seen } = meshOf();
    const pi = invited('pi');
    expect(seen('pi').access).toMatchObject({
      admission: 'invited',
      isNew: true,
      rights: { read: true, host: true, work: false, receivesSecrets: false },
    });
    expect(call(pi, 'disk')).toBe('ok');
    expect(call(pi, 'start?')).toContain('`robonet node verify pi`');
    expect(call(pi, 'site.start')).toContain('`robonet node verify pi`');
    run(laptop, { kind: 'verify', who: 'pi' });
    expect(call(pi, 'start?')).toBe('ok');
    expect(seen('pi')).toMatchObject({
      trust: { score: 0, level: 0 },
      access: { admission: 'verified', rights: { work: true, receivesSecrets: false } },
    });
  });

  it('sends large and frequent frames without being paused', () => {
    const { world, invited, call } = meshOf();
    const pi = invited('pi');
    expect(call(pi, 'disk', 200_000)).toBe('ok');
    world.latencyMs = 0;
    const ids = Array.from({ length: 4_000 }, () => {
      const id = world.request(pi, 'laptop', 'disk', new Uint8Array(1));
      world.run(0);
      return id;
    });
    expect(ids.filter((id) => pi.replies.get(id)?.kind !== 'done')).toEqual([]);
  });

  it('is suspended when its token is shown again, until the owner confirms it', () => {
    const { world, laptop, add, run, invited, call, seen } = meshOf();
    const pi = invited('pi');
    world.command(add('second'), { kind: 'join', options: { mode: 'token', token: pi.token, peers: [] } });
    world.run(3_000);
    expect(seen('pi').access).toMatchObject({
      suspended: 'token-reused',
      isNew: false,
      rights: { host: false, fullSpeed: false },
    });
    expect(call(pi, 'disk')).toContain(`robonet approve ${fingerprintOf(pi)}`);
    run(laptop, { kind: 'approve', fingerprint: fingerprintOf(pi) });
    expect(call(pi, 'disk')).toBe('ok');
  });
});

it('an approved fingerprint is verified, and can verify others', () => {
  const { laptop, run, invited, asking, call } = meshOf();
  const pi = asking('pi');
  const card = invited('card');
  run(laptop, { kind: 'approve', fingerprint: fingerprintOf(pi) });
  run(pi, { kind: 'verify', who: 'card' });
  expect([call(pi, 'start?'), call(card, 'start?')]).toEqual(['ok', 'ok']);
});

it.each(['open', 'token'] as const)('an unattended member (%s) has no rights until it is verified', (way) => {
  const { laptop, run, invited, asking, call, seen } = meshOf(way);
  const pi = way === 'open' ? asking('pi') : invited('pi', { unattended: true });
  expect(seen('pi').access).toMatchObject({
    admission: 'unattended',
    rights: { read: false, host: false, fullSpeed: false },
  });
  expect(call(pi, 'hello')).toBe('ok');
  expect(call(pi, 'disk')).toContain('`robonet node verify pi`');
  run(laptop, { kind: 'verify', who: 'pi' });
  expect(call(pi, 'start?', 200_000)).toBe('ok');
});

it('trust growth lets a member start work, but not give more than its own admission', () => {
  const { world, run, invited, asking, call, seen } = meshOf('approve', 'lab');
  const card = invited('card');
  const stray = invited('stray', { unattended: true });
  while (seen('stray').trust!.level < 2 && world.now < HOUR) world.run(30_000);
  expect([call(card, 'start?'), call(stray, 'start?')]).toEqual(['ok', 'ok']);
  expect(seen('card').access).toMatchObject({ isNew: false, rights: { receivesSecrets: true } });
  expect(refusalTo(world, card, world.command(card, { kind: 'verify', who: 'card' }))).toContain(
    'card is not verified itself',
  );
  run(card, { kind: 'approve', fingerprint: fingerprintOf(asking('friend')) });
  invited('other', { at: stray });
  expect([seen('friend').access!.admission, seen('other').access!.admission]).toEqual(['invited', 'unattended']);
});

it('the strict policy ties rights to trust, and can be turned off again', () => {
  const { laptop, run, invited, call } = meshOf();
  const pi = invited('pi');
  run(laptop, { kind: 'verify', who: 'pi' });
  run(laptop, { kind: 'set-rights-policy', policy: 'strict' });
  expect(call(pi, 'disk')).toContain('`robonet policy rights admission`');
  run(laptop, { kind: 'set-rights-policy', policy: 'admission' });
  expect(call(pi, 'start?')).toBe('ok');
});

it('verification and grants survive snapshots and power cuts', () => {
  const { world, laptop, run, invited, call, seen } = meshOf();
  const pi = invited('pi');
  run(laptop, { kind: 'verify', who: 'pi' });
  run(laptop, { kind: 'grant', who: 'pi', grants: ['audio'] });
  for (let entry = 0; entry < 20; entry += 1)
    run(laptop, { kind: 'invite', options: { role: 'member', uses: 1, expiresInMs: HOUR, label: null } });
  for (const node of [laptop, pi]) world.kill(node);
  for (const node of [laptop, pi]) world.start(node);
  const late = invited('late');
  expect(late.codes).toContain('LEDGER_RESTORED');
  for (const at of [laptop, late])
    expect(seen('pi', at).access).toMatchObject({
      admission: 'verified',
      suspended: null,
      rights: { receivesAudio: true, receivesSecrets: false },
    });
  expect(call(pi, 'start?')).toBe('ok');
  run(laptop, { kind: 'grant', who: 'pi', grants: [] });
  expect(seen('pi').access!.rights.receivesAudio).toBe(false);
});

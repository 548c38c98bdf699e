import { mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { hex } from '#core/bytes/bytes.ts';
import { Fault } from '#core/errors/fault.ts';
import { decodeText } from '#core/node/text-encoding.ts';
import { encodeToken } from '#mesh/admission/token.ts';
import type { JoinOptions, NodeState, StatusView } from '#mesh/node/state/views.ts';
import { withoutInvitation } from '#provisioner/seed/erase-invitation.ts';
import { readSeed } from '#provisioner/seed/seed.ts';
import { followSeed, seedOrder } from './apply.ts';
import { SeedJoiner } from './seed-joiner.ts';
import { describeSeedStep, planSeed } from './plan.ts';
import { NO_SETUP_CODE, setupCodeDigest, setupOffer } from '#agent/platform/host/setup-offer.ts';
import { seedReport } from '#agent/platform/host/seed-report.ts';
import { destroyWish, openWish, rememberWish } from './wish.ts';

const meshId = new Uint8Array(32).fill(7);
const token = encodeToken({
  meshId,
  meshName: 'home',
  tokenId: new Uint8Array(8),
  secret: new Uint8Array(32).fill(3),
  expiresAt: 1,
  uses: 1,
  role: 'member',
  pins: [],
  hardware: null,
  peers: ['10.0.0.1:7411'],
});

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'seed-'));
});
afterEach(() => {
  vi.useRealTimers();
  rmSync(folder, { recursive: true, force: true });
});

it.each([
  [265 * 24, true],
  // A card that was written a moment ago, far to the east.
  [13, false],
  [-24, false],
])('a seed that is dated %d hours ahead of the clock advances it: %s', (hours, advances) => {
  const seed = join(folder, 'robonet.yaml');
  const writtenAt = new Date(Date.now() + hours * 3_600_000);
  writeFileSync(seed, 'mesh: home\n');
  utimesSync(seed, writtenAt, writtenAt);
  const [first] = seedOrder({ seed, stateDirectory: folder, runDirectory: folder, onlyMesh: true }).steps;
  expect(first.kind).toBe(advances ? 'advance-clock' : 'remember-wish');
  expect(first.to ?? 0).toBeLessThan(writtenAt.getTime());
});

describe('the plan of a seed', () => {
  const plan = (text: string): readonly string[] => {
    const reading = readSeed(text);
    return reading.kind === 'seed' ? planSeed(reading.seed).map(describeSeedStep) : [];
  };

  it('leaves SSH off without a key, and switches it on with one', () => {
    expect(plan('')).toEqual([
      'remove /root/.ssh/authorized_keys',
      'run systemctl disable --now --no-block ssh.service',
      'offer the set-up page, without a code',
    ]);
    expect(plan(`ssh_key: ssh-ed25519 ${'A'.repeat(68)}`)).toEqual([
      'write /root/.ssh/authorized_keys',
      'run systemctl enable --now --no-block ssh.service',
      'offer the set-up page, without a code',
    ]);
  });

  it('remembers the way in before it takes the invitation off the card, and says no secret', () => {
    const words = plan(
      `invitation: ${token}\nname: attic\ntime_zone: Europe/Berlin\nwifi: {country: DE, network: x, password: 12345678}\n`,
    );
    expect(words.indexOf('join the mesh of the invitation')).toBe(
      words.indexOf('erase the invitation from the card') - 1,
    );
    expect(words.join()).not.toMatch(/rnj1|12345678/);
  });

  it("writes the class into the node's settings, and refuses an unknown one", () => {
    const step = planSeed(readSeed('class: edge').seed).find(({ kind }) => kind === 'write');
    expect(step).toMatchObject({ kind: 'write', text: expect.stringMatching(/class"?: ?"?edge/) });
    expect(readSeed('class: robot').kind).not.toBe('seed');
  });

  it('gives Wi-Fi names and passwords no way out of their line', () => {
    const reading = readSeed(`wifi: {country: DE, network: 'a"}', password: 'x"#}{ \\ yz'}`);
    const [step] = reading.kind === 'seed' ? planSeed(reading.seed) : [];
    expect(step).toMatchObject({
      kind: 'write',
      mode: 0o600,
      text: expect.stringContaining(`  ssid=61227d\n  scan_ssid=1\n  psk=`),
    });
  });
});

describe('the invitation on the card', () => {
  it.each([
    ['bare', `mesh: home\ninvitation: ${token} # from me\nname: a\n`],
    ['in quotation marks', `invitation: "${token}"\n`],
    ['over several lines', `invitation: >-\n  ${token.slice(0, 60)}\n  ${token.slice(60)}\nname: a\n`],
    ['capitalised, with CR line ends', `# Café\r#invitation: rnj1.…\rInvitation: ${token}\rname: a\r`],
    ['in an indented file', `  invitation: ${token}\n  name: a\n`],
    ['in JSON', JSON.stringify({ invitation: token, name: 'a' })],
  ])('%s is erased in place, in every encoding', (_name, text) => {
    const before = readSeed(text);
    if (before.kind === 'bad') throw new Error(before.text);
    for (const file of [
      Buffer.from(`\ufeff${text}`),
      Buffer.from(text, 'latin1'),
      Buffer.from(`\ufeff${text}`, 'utf16le'),
      Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
    ]) {
      const erased = withoutInvitation(file)!;
      expect(erased.length).toBe(file.length);
      expect(decodeText(erased)).not.toContain(token.slice(10, 40));
      expect(readSeed(decodeText(erased))).toEqual({ kind: 'seed', seed: { ...before.seed, invitation: undefined } });
      expect(withoutInvitation(erased)).toBeNull();
    }
  });
});

describe('a seed on a board', () => {
  const places = () => ({
    seed: join(folder, 'robonet.yaml'),
    stateDirectory: join(folder, 'state'),
    runDirectory: join(folder, 'run'),
  });

  it('offers the set-up page only until it names a mesh', () => {
    const offerAfter = (text) => {
      const card = { ...places(), onlyMesh: true };
      writeFileSync(card.seed, text);
      expect(followSeed(card, seedOrder(card), () => undefined).state).toBe('followed');
      return setupOffer(card.stateDirectory);
    };
    expect(offerAfter('')).toBe(NO_SETUP_CODE);
    expect(offerAfter('setup_code: 01234567')).toBe(setupCodeDigest('0123-4567'));
    expect(offerAfter(`invitation: ${token}`)).toBeUndefined();
    expect(offerAfter('# The invitation was erased.')).toBeUndefined();
  });

  it('that is missing or wrong leaves word for the agent, and the card as it is', () => {
    expect(followSeed(places(), seedOrder(places()), () => undefined)).toMatchObject({ state: 'missing' });
    expect(seedReport(places().runDirectory)).toMatchObject({
      state: 'missing',
      reason: 'no seed: there is no robonet.yaml on its card',
    });
    // On a fresh card there is no folder of the agent's yet, and an empty seed is a sound one.
    writeFileSync(places().seed, '');
    rmSync(places().stateDirectory, { recursive: true });
    expect(
      followSeed(places(), { report: { state: 'followed' }, steps: [{ kind: 'clear-invitation' }] }, () => undefined),
    ).toEqual({ state: 'followed' });
    const text = `invitation: ${token}\nnmae: attic\n`;
    writeFileSync(places().seed, text);
    const order = seedOrder(places());
    expect(order.report).toEqual({
      state: 'bad',
      reason: "seed error, line 2: unknown setting 'nmae'; did you mean name?",
    });
    expect(order.steps.map(({ kind }) => kind)).not.toContain('remember-wish');
    expect(readFileSync(places().seed, 'utf8')).toBe(text);
  });

  it('that this machine cannot keep leaves the invitation on the card, and word for the agent', () => {
    writeFileSync(places().seed, `invitation: ${token}\n`);
    // As on a card without a free block: not even the folder can be made.
    writeFileSync(places().stateDirectory, '');
    const order = seedOrder({ ...places(), stateDirectory: join(folder, 'none') });
    const steps = order.steps.filter(({ kind }) => kind === 'remember-wish' || kind === 'clear-invitation');
    expect(followSeed(places(), { ...order, steps }, () => undefined).state).toBe('bad');
    expect(seedReport(places().runDirectory)).toMatchObject({
      reason: expect.stringContaining('the seed could not be applied: ') as string,
    });
    expect(readFileSync(places().seed, 'utf8')).toContain(token);
  });

  it('retries a step that fails once', () => {
    writeFileSync(places().seed, '');
    const words = ['sh', '-c', 'test -e "$0" || { touch "$0"; exit 1; }', join(folder, 'tried')] as const;
    expect(
      followSeed(places(), { report: { state: 'followed' }, steps: [{ kind: 'run', words }] }, () => undefined),
    ).toEqual({ state: 'followed' });
  });

  it('warns of a step that joining does not need, and keeps the invitation through the next boot', () => {
    writeFileSync(places().seed, `mesh: home\ninvitation: ${token}\n`);
    for (const boot of ['first', 'second']) {
      const { report, steps } = seedOrder({ ...places(), onlyMesh: true });
      expect(steps, boot).not.toEqual([]);
      followSeed(
        places(),
        { report, steps: [{ kind: 'run', words: ['sh', '-c', 'kill $$'] }, ...steps] },
        () => undefined,
      );
      expect(seedReport(places().runDirectory)).toEqual({
        state: 'followed',
        warnings: [expect.stringContaining('SIGTERM')],
      });
      expect(openWish(places().stateDirectory)).toMatchObject({ mode: 'token', token });
    }
  });

  it('is followed once: token kept by the agent, gone from the card, nothing to do at the next start', () => {
    writeFileSync(places().seed, `invitation: ${token}\npeers: [10.0.0.9]\n`);
    const order = seedOrder(places());
    // What touches this machine's own files is for the virtual LAN.
    const steps = order.steps.filter(({ kind }) => kind === 'remember-wish' || kind === 'clear-invitation');
    expect(steps).toHaveLength(2);
    expect(followSeed(places(), { ...order, steps }, () => undefined)).toEqual({ state: 'followed' });
    expect(openWish(places().stateDirectory)).toEqual({ mode: 'token', token, peers: ['10.0.0.9'] });
    expect(readFileSync(places().seed, 'utf8')).not.toContain('rnj1');
    expect(seedOrder(places())).toEqual({ report: { state: 'followed' }, steps: [] });
    destroyWish(places().stateDirectory);
    expect([openWish(places().stateDirectory), readdirSync(places().stateDirectory)]).toEqual([
      null,
      ['seed-followed'],
    ]);
  });
});

describe('a newcomer', () => {
  /** A node as far as a newcomer uses one; `answers` are what each wish to join comes to. */
  function nodeThat(...answers: readonly (NodeState | Fault)[]) {
    const wishes: JoinOptions[] = [];
    let state: NodeState = 'unjoined';
    const status = () =>
      ({
        state,
        stateReason: state === 'member' ? null : `is ${state}`,
        mesh: state === 'member' ? { name: 'home' } : null,
      }) as unknown as StatusView;
    const join = (wish: JoinOptions): Promise<StatusView> => {
      const answer = answers[wishes.length] ?? 'member';
      wishes.push(wish);
      if (answer instanceof Fault) return Promise.reject(answer);
      state = answer;
      return Promise.resolve(status());
    };
    return {
      wishes,
      node: { ownStatus: status, join },
      become: (next: NodeState) => {
        state = next;
      },
    };
  }
  const newcomer = (node: Pick<ReturnType<typeof nodeThat>, 'node'>['node'], wish: JoinOptions | null) => {
    rememberWish(folder, wish ?? { mode: 'request', mesh: null, expect: null, peers: [] });
    return new SeedJoiner({
      node,
      wish,
      report: { state: 'followed' },
      destroyWish: () => destroyWish(folder),
      onChange: () => undefined,
      log: () => undefined,
    });
  };
  const invited: JoinOptions = { mode: 'token', token, peers: [] };

  it('joins, and the invitation is destroyed', async () => {
    const { node, wishes } = nodeThat('member');
    const machine = newcomer(node, invited);
    await machine.settle();
    expect([wishes, machine.reason(), openWish(folder)]).toEqual([
      [{ ...invited, peers: ['10.0.0.1:7411'] }],
      null,
      null,
    ]);
  });

  it('whose invitation came too late asks the very same mesh, by its id, and says so', async () => {
    vi.useFakeTimers();
    const { node, wishes, become } = nodeThat(new Fault('RN-MESH-008', 'the invitation has expired'), 'lobby');
    const machine = newcomer(node, invited);
    const settled = machine.settle();
    await vi.advanceTimersByTimeAsync(5_000);
    expect(wishes[1]).toEqual({ mode: 'request', mesh: hex(meshId), expect: null, peers: ['10.0.0.1:7411'] });
    expect(machine.reason()).toBe('its invitation is unusable: the invitation has expired; is lobby');
    become('member');
    await vi.advanceTimersByTimeAsync(5_000);
    await settled;
    expect([machine.reason(), openWish(folder)]).toEqual([null, null]);
  });

  it('that nobody answers goes on, and stops when a person has said no', async () => {
    vi.useFakeTimers();
    const { node, wishes } = nodeThat(new Fault('RN-MESH-011', 'nobody'), new Fault('RN-MESH-013', 'denied'));
    const machine = newcomer(node, invited);
    const settled = machine.settle();
    await vi.advanceTimersByTimeAsync(60_000);
    await settled;
    expect(wishes).toHaveLength(2);
    expect(openWish(folder)).toEqual(invited);
  });

  it('without a wish says what its seed lacks', async () => {
    const machine = newcomer(nodeThat().node, null);
    await machine.settle();
    expect(machine.reason()).toBe('its seed names neither a mesh nor an invitation');
  });
});

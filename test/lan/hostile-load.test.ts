/**
 * Hostile load: connects, half-open connections, slow senders, oversize claims, first handshake messages with and without an
 * invitation, replays, reflected and relayed sessions, each from a machine of its own with twelve addresses. During each an honest
 * member reconnects and its pings are answered. The times are recorded for `npm run bench -- use-cases`.
 *
 * How round trips are measured. Windows of a fraction of a second take turns: quiet, attacked, and control, in which the same
 * stranger does the same to a plain service on the victim's machine. Whatever else this machine does weighs on all three alike.
 * The stranger shares the victim's processor here and would not in life, so its program runs in the idle class, and what is left
 * of its cost is what the control shows. Round trips are noisy on a busy machine: the slowdown is taken over the windows of all
 * attacks, the medians of each are in the report. What noise hardly touches is recorded for each: the processor time of the victim's
 * agent, by the kernel's own account.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createClient } from '#agent/api/client.ts';
import { Capture } from './lab/capture.ts';
import type { RunningCommand } from './lab/command.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { eventsOf, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, agentPid, expectHealthy, found, invite, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { type AttackOrder, attackKinds } from './stage/stranger/attack.ts';
import { handshakesIn } from './stage/stranger/recorded.ts';

const PORT = 7411;
const SCRIPTS = join(import.meta.dirname, 'stage/stranger');
/** A machine is let in forty times a minute, whatever its address: each kind has one of its own, so that each gets as far as it can. */
const FACES_EACH = 12;
const facesOf = (kind: AttackOrder['kind']): readonly string[] =>
  Array.from({ length: FACES_EACH }, (_, index) => `10.77.0.${100 + attackKinds.indexOf(kind) * FACES_EACH + index}`);
const programs = (): { readonly robonet: string } => ({ robonet: robonetProgram() });
const CONTROL_PORT = 7_499;
const PINGS_PER_WINDOW = 6;
const BETWEEN_PINGS_MS = 50;
/** Between two windows: what was under way is over. */
const SETTLE_MS = 150;
const ROUNDS = 3;
/** Pairs of windows for MESH-11, which is held for one attack alone, and against quiet windows only. */
const FLOOD_ROUNDS = 12;
const BACK_WITHIN_MS = 2_000;
const SLOWER_MAX = 1.1;
/** Of one processor, for fifty attacks a second. */
const VICTIM_BUSY_MAX = 0.2;
/** A half-open connection has five seconds; where those are the attack, the test waits for their end. */
const HALF_OPEN_MS = 6_000;
const GOES_ON_MS = 1_000;
const ENDS_BY_TIME: ReadonlySet<AttackOrder['kind']> = new Set(['half-open', 'slow', 'hs1']);
/** What the victim says to each, so that each is known to have reached it. */
const SAID: Readonly<Record<AttackOrder['kind'], RegExp>> = {
  connects: /^RATE_LIMIT$/,
  'half-open': /^HS_TIMEOUT$/,
  slow: /^HS_TIMEOUT$/,
  oversize: /^FRAME_SIZE$/,
  hs1: /^HS_TIMEOUT$/,
  'hs1-token': /^TOKEN_BAD$/,
  replay: /^HANDSHAKE_REPLAYED$/,
  reflect: /^SEQ$/,
  relay: /^SEQ$/,
  broken: /^FRAME_MAGIC$/,
};
type Window = 'rest' | 'attack' | 'control';
let order: Omit<AttackOrder, 'kind' | 'faces'> | undefined;
let pid: number | undefined;
/** Round trips of all windows, in milliseconds. */
const all: Record<Window, number[]> = { rest: [], attack: [], control: [] };

const lan = useLan(
  () => [
    { name: 'victim', programs: programs() },
    { name: 'friend', programs: programs() },
    ...attackKinds.map((name) => ({ name, programs: programs() })),
  ],
  async () => {
    const victim = lan.host('victim');
    const friend = lan.host('friend');
    await found(victim);
    await adopt(victim, [friend]);
    await Promise.all(
      attackKinds.map((kind) =>
        lan.host(kind).check([
          'sh',
          '-c',
          facesOf(kind)
            .map((face) => `ip addr add ${face}/24 dev eth0`)
            .join('; '),
        ]),
      ),
    );
    const token = await invite(victim);
    const capture = await Capture.start(victim, `tcp port ${PORT}`);
    await restartFriend();
    const [handshake] = handshakesIn(await capture.stop()).filter(({ responder }) => responder === victim.address);
    const bytes = Buffer.from(token.slice('rnj1.'.length), 'base64url');
    const tokenIdAt = bytes.indexOf(Buffer.from('a174c408', 'hex')) + 4;
    order = {
      host: victim.address,
      port: PORT,
      controlPort: CONTROL_PORT,
      other: friend.address,
      tag: (await statusOf(victim)).mesh?.tag ?? '',
      tokenId: bytes.subarray(tokenIdAt, tokenIdAt + 8).toString('hex'),
      // Where the victim dialled, there is nothing of an initiator to replay to it: the friend's HELLO alone then.
      recorded: handshake?.asked ?? [],
    };
    pid = await agentPid(lan.host('victim'));
  },
);

/** Restarts the friend; how long from its agent's first event to the link, by its own clock. */
async function restartFriend(): Promise<number> {
  const friend = lan.host('friend');
  await friend.check(['robonet', 'agent', 'stop']);
  await friend.check(['robonet', 'agent', 'start']);
  await waitForMembers(friend, ['victim', 'friend'], lan.evidence);
  const events = (await eventsOf(friend, 60)).toSorted((a, b) => a.at - b.at);
  const started = events.findLast(({ code }) => code === 'NODE_STARTED')?.at ?? Number.NaN;
  const up = events.find(({ code, at }) => code === 'MEMBER_UP' && at >= started)?.at ?? Number.NaN;
  return up - started;
}

type SchedulingClass = 'idle' | 'other';
const isBesideOtherLans = Number(process.env['ROBONET_LANS'] ?? 1) > 1;
/** The idle class keeps the stranger's cost out of a measurement, but gets almost no processor time beside other LANs. */
const MEASURED_CLASS: SchedulingClass = isBesideOtherLans ? 'other' : 'idle';
/** Beside other LANs the figures mean little, so only one attack is measured. */
const MEASURED_KINDS = isBesideOtherLans ? attackKinds.slice(0, 1) : attackKinds;

function startAttack(kind: AttackOrder['kind'], scheduling: SchedulingClass): RunningCommand {
  return lan.host(kind).startOnNetwork(['chrt', `--${scheduling}`, '0', process.execPath, join(SCRIPTS, 'attack.ts')], {
    stdin: `${JSON.stringify({ ...order, kind, faces: facesOf(kind) })}\n`,
    keepInputOpen: true,
    timeoutMs: 120_000,
  });
}

const attacksOf = (attack: RunningCommand): number => Number(/(\d+) attacks\s*$/.exec(attack.stdout())?.[1] ?? 0);

async function under<Result>(
  kind: AttackOrder['kind'],
  scheduling: SchedulingClass,
  measure: (attack: RunningCommand) => Promise<Result>,
): Promise<Result> {
  const attack = startAttack(kind, scheduling);
  try {
    await waitFor('the attack has begun', { withinMs: 60_000, evidence: () => attack.stderr() }, () =>
      /(\d+) attacks/.test(attack.stdout()),
    );
    const result = await measure(attack);
    expect(attacksOf(attack), 'it went on').toBeGreaterThan(10);
    return result;
  } finally {
    attack.child.kill('SIGKILL');
    await attack.ended;
  }
}

for (const kind of attackKinds) {
  test(`hostile load, ${kind}: a member is back, and its pings are answered`, async () => {
    const beganAt = Date.now();
    const backMs = await under(kind, 'other', async (attack) => {
      const ms = await restartFriend();
      expect((await windowOf('attack', attack)).trips).toHaveLength(PINGS_PER_WINDOW);
      await delay(ENDS_BY_TIME.has(kind) ? HALF_OPEN_MS : GOES_ON_MS);
      return ms;
    });
    const said = (await eventsOf(lan.host('victim'), 1_000)).filter(
      ({ at, source }) => at >= beganAt && source !== null && facesOf(kind).includes(source),
    );
    expect(
      said.some(({ code }) => SAID[kind].test(code)),
      [...new Set(said.map(({ code }) => code))].join(' '),
    ).toBe(true);
    record({
      useCase: 'MESH-11',
      what: `member back under ${kind}`,
      measuredMs: Math.round(backMs),
      promisedMs: BACK_WITHIN_MS,
    });
  });
}

/** One window: round trips of the friend's agent to the victim, and what the victim's agent used of its processor meanwhile. */
async function windowOf(
  what: Window,
  attack: RunningCommand,
): Promise<{ readonly trips: readonly number[]; readonly busy: number }> {
  attack.child.stdin?.write(`${what}\n`);
  await delay(SETTLE_MS);
  const friend = createClient(lan.host('friend').path('/run/robonet/agent.sock'));
  const began = performance.now();
  const used = processorMs();
  const trips: number[] = [];
  for (let ping = 0; ping < PINGS_PER_WINDOW; ping += 1) {
    trips.push((await friend.call('ping', { node: 'victim' })).rttMs);
    await delay(BETWEEN_PINGS_MS);
  }
  return { trips, busy: (processorMs() - used) / (performance.now() - began) };
}

/** Processor time of the victim's agent so far, all its threads. */
function processorMs(): number {
  // Fields 14 and 15 of stat, in ticks of 10 ms; the name in parentheses may hold anything.
  const fields = readFileSync(`/proc/${String(pid)}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ');
  return (Number(fields[11]) + Number(fields[12])) * 10;
}

test('the victim was not restarted', async () => {
  expect(await agentPid(lan.host('victim'))).toBe(pid);
});

for (const kind of MEASURED_KINDS) {
  test(`hostile load, ${kind}: every ping is answered, and the victim's processor time is recorded`, async () => {
    const sink = lan
      .host('victim')
      .startOnNetwork([process.execPath, join(SCRIPTS, 'sink.ts'), '0.0.0.0', String(CONTROL_PORT)]);
    try {
      await waitFor('the control listens', { withinMs: 30_000, evidence: () => sink.stderr() }, () =>
        sink.stdout().includes('listening'),
      );
      const trips: Record<Window, number[]> = { rest: [], attack: [], control: [] };
      const busy: Record<Window, number[]> = { rest: [], attack: [], control: [] };
      await under(kind, MEASURED_CLASS, async (attack) => {
        for (let round = 0; round < ROUNDS; round += 1) {
          // Another order each round: none of the three always follows the same one.
          const order = (['rest', 'attack', 'control'] as const).map(
            (_, index, kinds) => kinds[(index + round) % 3] ?? 'rest',
          );
          for (const what of order) {
            const seen = await windowOf(what, attack);
            trips[what].push(...seen.trips);
            busy[what].push(seen.busy);
          }
        }
        attack.child.stdin?.write('attack\n');
        await delay(SETTLE_MS);
      });
      const cost = mean(busy.attack) - mean(busy.control);
      for (const [what, name] of [
        ['rest', 'quiet'],
        ['attack', `under ${kind}`],
        ['control', `control of ${kind}`],
      ] as const)
        recordTrips(name, trips[what]);
      for (const what of ['rest', 'attack', 'control'] as const) all[what].push(...trips[what]);
      record({
        useCase: 'MESH-11',
        what: `processor of the victim for ${kind} (‰)`,
        measuredMs: Math.round(cost * 1_000),
        promisedMs: VICTIM_BUSY_MAX * 1_000,
      });
    } finally {
      sink.child.kill('SIGKILL');
      await sink.ended;
    }
  });
}

test('hostile load: over the measured attacks, every honest ping is answered', () => {
  for (const [what, name] of [
    ['rest', 'quiet, all'],
    ['attack', 'hostile load, all'],
    ['control', 'control, all'],
  ] as const)
    recordTrips(name, all[what]);
  expect(all.attack).toHaveLength(MEASURED_KINDS.length * ROUNDS * PINGS_PER_WINDOW);
  recordSlowdown('all attacks', median(all.attack) / Math.max(median(all.rest), median(all.control)));
});

// Not shown: the limit of 10 % on slower round trips. The slowdown is recorded.
test('MESH-11 under a flood of half-open and broken connections every honest ping is answered', async () => {
  const trips: Record<'rest' | 'attack', number[]> = { rest: [], attack: [] };
  await under('broken', MEASURED_CLASS, async (attack) => {
    for (let round = 0; round < FLOOD_ROUNDS; round += 1)
      for (const what of round % 2 === 0 ? (['rest', 'attack'] as const) : (['attack', 'rest'] as const))
        trips[what].push(...(await windowOf(what, attack)).trips);
    expect(attacksOf(attack)).toBeGreaterThan(100);
  });
  recordTrips('quiet between floods', trips.rest);
  recordTrips('under a flood', trips.attack);
  recordSlowdown('a flood', median(trips.attack) / median(trips.rest));
});

test('hostile load: nobody is blamed, nobody restarted, and the mesh is healthy', async () => {
  const victim = lan.host('victim');
  const friend = lan.host('friend');
  expect(await agentPid(lan.host('victim'))).toBe(pid);
  await expectHealthy([victim, friend]);
  const trust = (await statusOf(victim)).nodes.find(({ name }) => name === 'friend')?.trust;
  expect(trust?.breaks['PV'] ?? 0).toBe(0);
});

function recordSlowdown(name: string, ratio: number): void {
  record({
    useCase: 'MESH-11',
    what: `round trip under ${name} (% of quiet)`,
    measuredMs: Math.round(ratio * 100),
    promisedMs: Math.round(SLOWER_MAX * 100),
  });
}

function recordTrips(name: string, trips: readonly number[]): void {
  record({
    useCase: 'MESH-11',
    what: `round trip, ${name} (µs)`,
    measuredMs: Math.round(median(trips) * 1_000),
    promisedMs: null,
  });
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  return (
    ((sorted[Math.floor((sorted.length - 1) / 2)] ?? Number.NaN) +
      (sorted[Math.ceil((sorted.length - 1) / 2)] ?? Number.NaN)) /
    2
  );
}

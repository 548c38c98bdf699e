/**
 * MESH-11: a stranger on the LAN sends malformed, oversized, wrong-checksum, replayed, out-of-sequence and never-finished
 * frames: each connection is closed and attributed, no node restarts, honest round-trips slow by under 10 %, and an agent
 * of an incompatible version gets "upgrade X first" rather than garbage. The round trips are measured in `hostile-load.test.ts`.
 */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { EventRecord, NodeView } from '#mesh/node/state/views.ts';
import { Capture } from '#test/lan/lab/capture.ts';
import { tcpDirections } from '#test/lan/lab/pcap.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { eventsOf, robonet, robonetOk, statusOf } from '#test/lan/stage/documents.ts';
import { record } from '#test/lan/lab/report.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { adopt, agentPid, expectHealthy, found, invite, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { frame, frameTypes, hello, helloAnswer } from '#test/lan/stage/stranger/frames.ts';
import type { Reception, Visit } from '#test/lan/stage/stranger/raw-client.ts';

const PORT = 7411;
const STRANGER_SCRIPTS = join(import.meta.dirname, 'stage/stranger');
/** A half-open connection has 5 s in all; a frame of an open one 10 s. */
const CLOSED_WITHIN_MS = 12_000;
const programs = (): { readonly robonet: string } => ({ robonet: robonetProgram() });
const members = ['victim', 'friend'];
const faces: string[] = [];
let tag = '';
let incarnations: readonly (number | null)[] = [];
let pids: readonly (number | undefined)[] = [];

const lan = useLan(
  () => [
    { name: 'victim', programs: programs() },
    { name: 'friend', programs: programs() },
    { name: 'stranger', programs: programs() },
    { name: 'newcomer', programs: programs() },
  ],
  async () => {
    await found(lan.host('victim'));
    await adopt(lan.host('victim'), [lan.host('friend')]);
    await waitForMembers(lan.host('friend'), members, lan.evidence);
    tag = (await statusOf(lan.host('victim'))).mesh?.tag ?? '';
    for (let last = 100; last < 220; last++) faces.push(`10.77.0.${last}`);
    await lan
      .host('stranger')
      .check(['sh', '-c', 'for n in $(seq 100 219); do ip addr add 10.77.0.$n/24 dev eth0; done']);
    incarnations = await Promise.all(members.map(async (name) => (await statusOf(lan.host(name))).self.incarnation));
    pids = await Promise.all(members.map((name) => agentPid(lan.host(name))));
  },
);

async function traitorSeen(aid: string): Promise<NodeView | undefined> {
  return (await statusOf(lan.host('victim'))).nodes.find((node) => node.aid === aid);
}

/** A source address not used before, so that one test's limits do not touch another's. */
function freshFace(): string {
  const face = faces.shift();
  if (face === undefined) throw new Error('the stranger has run out of faces');
  return face;
}

async function visits(plans: readonly Omit<Visit, 'host' | 'port' | 'patienceMs'>[]): Promise<readonly Reception[]> {
  const complete = plans.map((plan): Visit => ({
    ...plan,
    host: lan.host('victim').address,
    port: PORT,
    patienceMs: CLOSED_WITHIN_MS + 5_000,
  }));
  const command = lan
    .host('stranger')
    .startOnNetwork([process.execPath, join(STRANGER_SCRIPTS, 'raw-client.ts')], { stdin: JSON.stringify(complete) });
  const result = await command.ended;
  if (result.code !== 0) throw new Error(result.stderr);
  return JSON.parse(result.stdout);
}

async function attributed(to: string, codes: RegExp): Promise<EventRecord> {
  const waited = await waitFor(
    `an event ${codes} names ${to}`,
    { withinMs: 10_000, evidence: async () => JSON.stringify(await eventsOf(lan.host('victim'), 50), null, 1) },
    async () =>
      (await eventsOf(lan.host('victim'), 500)).find(
        (event) => event.source?.includes(to) === true && codes.test(event.code),
      ),
  );
  return waited.value;
}

interface Attack {
  readonly what: string;
  readonly send: () => readonly { readonly hex: string; readonly afterBytes?: number }[];
  readonly codes: RegExp;
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const good = (): Buffer => frame({ type: frameTypes.hello, payload: hello(tag) });

const attacks: readonly Attack[] = [
  {
    what: 'bytes that are no frame at all',
    send: () => [{ hex: hex(Buffer.from('GET / HTTP/1.1\r\nHost: victim\r\n\r\n')) }],
    codes: /^FRAME_MAGIC$/,
  },
  {
    what: 'an unknown frame version',
    send: () => [{ hex: hex(frame({ type: frameTypes.hello, payload: hello(tag), version: 9 })) }],
    codes: /^FRAME_VERSION$/,
  },
  {
    what: 'a malformed message',
    send: () => [{ hex: hex(frame({ type: frameTypes.hello, payload: Buffer.from('c1c1c1c1', 'hex') })) }],
    codes: /^RMP_INVALID$/,
  },
  {
    what: 'a frame that claims 2 GiB',
    send: () => [{ hex: hex(frame({ type: frameTypes.hello, payload: Buffer.alloc(64), claimedBytes: 0x7fff_ffff })) }],
    codes: /^FRAME_SIZE$/,
  },
  {
    what: 'a HELLO above its limit',
    send: () => [{ hex: hex(frame({ type: frameTypes.hello, payload: Buffer.alloc(1_500) })) }],
    codes: /^(FRAME_SIZE|RMP_INVALID)$/,
  },
  {
    what: 'a wrong checksum',
    send: () => [{ hex: hex(frame({ type: frameTypes.hello, payload: hello(tag), isChecksumWrong: true })) }],
    codes: /^FRAME_CRC$/,
  },
  {
    what: 'an unknown message type',
    send: () => [{ hex: hex(frame({ type: 0x77, payload: hello(tag) })) }],
    codes: /^FRAME_TYPE$/,
  },
  {
    what: 'reserved flags',
    send: () => [{ hex: hex(frame({ type: frameTypes.hello, payload: hello(tag), flags: 0xf0 })) }],
    codes: /^FRAME_FLAGS$/,
  },
  {
    what: 'a handshake out of sequence',
    send: () => [{ hex: hex(frame({ type: frameTypes.hello, payload: hello(tag), sequence: 7 })) }],
    codes: /^(SEQ|HS_FAIL)$/,
  },
  {
    what: 'a skipped handshake step',
    send: () => [
      { hex: hex(good()) },
      { hex: hex(frame({ type: frameTypes.hs3, payload: Buffer.alloc(200, 7), sequence: 1 })), afterBytes: 1 },
    ],
    codes: /^(FRAME_TYPE|HS_FAIL)$/,
  },
  {
    what: 'a handshake of random keys',
    send: () => [
      { hex: hex(good()) },
      { hex: hex(frame({ type: frameTypes.hs1, payload: Buffer.alloc(32, 9), sequence: 1 })), afterBytes: 1 },
      { hex: hex(frame({ type: frameTypes.hs3, payload: Buffer.alloc(400, 3), sequence: 2 })), afterBytes: 200 },
    ],
    codes: /^(HS_FAIL|AEAD_FAIL)$/,
  },
  {
    what: 'half a header, never finished',
    send: () => [{ hex: hex(good().subarray(0, 11)) }],
    codes: /^(HS_TIMEOUT|SLOW_PEER)$/,
  },
  {
    what: 'half a payload, never finished',
    send: () => [{ hex: hex(good().subarray(0, 40)) }],
    codes: /^(HS_TIMEOUT|SLOW_PEER)$/,
  },
  { what: 'a connection that never speaks', send: () => [], codes: /^(HS_TIMEOUT|SLOW_PEER)$/ },
];

test('MESH-11 each broken connection of a stranger is closed, and attributed to it with its own code', async () => {
  const plans = attacks.map((attack) => ({ attack, from: freshFace() }));
  const receptions = await visits(plans.map(({ attack, from }) => ({ from, send: attack.send() })));
  for (const [index, { attack, from }] of plans.entries()) {
    const reception = receptions[index]!;
    expect(reception.ending, attack.what).toMatch(/closed by the peer|reset by the peer/);
    record({
      useCase: 'MESH-11',
      what: `connection closed: ${attack.what}`,
      measuredMs: Math.round(reception.elapsedMs),
      promisedMs: CLOSED_WITHIN_MS,
    });
    const event = await attributed(from, attack.codes);
    expect(event.text.length, attack.what).toBeGreaterThan(20);
    // Nothing a stranger sends is ever held against an identity.
    expect(event.aid, attack.what).toBeNull();
  }
});

test('MESH-11 a recorded handshake that is replayed fails and is attributed', async () => {
  const victim = lan.host('victim');
  const friend = lan.host('friend');
  const capture = await Capture.start(victim, `tcp port ${PORT}`);
  await friend.check(['robonet', 'agent', 'stop']);
  await friend.check(['robonet', 'agent', 'start']);
  await waitForMembers(victim, members, lan.evidence);
  const directions = tcpDirections(await capture.stop());
  pids = await Promise.all(members.map((name) => agentPid(lan.host(name))));
  incarnations = await Promise.all(members.map(async (name) => (await statusOf(lan.host(name))).self.incarnation));
  // Only the initiator's HELLO offers a list of versions; whoever dialled, its bytes are replayed to the victim.
  const initiator = directions
    .filter(({ bytes }) => bytes.length > 200 && bytes[3] === frameTypes.hello)
    .toSorted((a, b) => b.bytes.length - a.bytes.length);
  expect(initiator.length).toBeGreaterThan(0);
  for (const { bytes } of initiator.slice(0, 2)) {
    const from = freshFace();
    const [reception] = await visits([{ from, send: [{ hex: hex(bytes) }] }]);
    expect(reception?.ending).toMatch(/closed by the peer|reset by the peer/);
    await attributed(from, /^(HS_FAIL|AEAD_FAIL|FRAME_TYPE|RMP_INVALID|MESH_MISMATCH|SEQ|HS_TIMEOUT)$/);
  }
  expect((await statusOf(victim)).nodes.map((node) => node.name).sort()).toEqual([...members].sort());
});

test('MESH-11 frames out of sequence and malformed from an authenticated member are closed, attributed to it and held against it', async () => {
  const victim = lan.host('victim');
  const stranger = lan.host('stranger');
  const traitor = stranger.startOnNetwork(
    [
      process.execPath,
      join(STRANGER_SCRIPTS, 'hostile-member.ts'),
      `${stranger.path('/tmp')}/traitor`,
      `${victim.address}:${PORT}`,
    ],
    {
      stdin: `${await invite(victim)}\n`,
      keepInputOpen: true,
      timeoutMs: 170_000,
    },
  );
  try {
    const joined = await waitFor(
      'the traitor has joined',
      { withinMs: 60_000, evidence: () => traitor.stderr() },
      () => /^joined (\S+)$/m.exec(traitor.stdout())?.[1],
    );
    let offendedAt = 0;
    for (const [order, code] of [
      ['sequence', 'SEQ'],
      ['malformed', 'RMP_INVALID'],
    ] as const) {
      // After its first offence it is kept waiting (H-47) and shown as up for a moment more: only a new link is one.
      await waitFor('the traitor is linked', { withinMs: 60_000, evidence: lan.evidence }, async () => {
        if ((await traitorSeen(joined.value))?.liveness !== 'up') return false;
        return (
          offendedAt === 0 ||
          (await eventsOf(victim, 500)).some(
            (each) => each.code === 'RESUMED' && each.aid === joined.value && each.at > offendedAt,
          )
        );
      });
      const before = (await traitorSeen(joined.value))?.trust?.debt ?? 0;
      const named = async (): Promise<EventRecord | undefined> =>
        (await eventsOf(victim, 500)).find((each) => each.code === code && each.aid === joined.value);
      // It bends the first frame it seals, to whichever member: the order is repeated until that was the victim.
      let sent = 0;
      let sentAt = -Infinity;
      const event = await waitFor(
        `an event ${code} names the traitor`,
        { withinMs: 60_000, evidence: async () => JSON.stringify(await eventsOf(victim, 40), null, 1) },
        async () => {
          const done = traitor.stdout().split(`sent ${order}`).length - 1;
          const seen = await named();
          if (seen !== undefined || done < sent || performance.now() - sentAt < 5_000) return seen;
          traitor.child.stdin?.write(`${order}\n`);
          sent = done + 1;
          sentAt = performance.now();
          return undefined;
        },
      );
      expect(traitor.stdout()).toContain(`sent ${order}`);
      offendedAt = event.value.at;
      expect(event.value.source).toContain(stranger.address.slice(0, 8));
      expect((await traitorSeen(joined.value))?.trust?.debt, order).toBeGreaterThan(before);
    }
  } finally {
    traitor.child.kill('SIGKILL');
    const seen = (await statusOf(victim)).nodes.find((node) => node.name === 'traitor');
    if (seen !== undefined) await robonetOk(victim, ['node', 'forget', seen.aid]);
  }
  await expectHealthy(members.map((name) => lan.host(name)));
});

test('MESH-11 an agent of another protocol version is told which side to upgrade first', async () => {
  const from = freshFace();
  const [reception] = await visits([
    { from, send: [{ hex: hex(frame({ type: frameTypes.hello, payload: hello(tag, [9]) })) }] },
  ]);
  expect(reception?.ending).toMatch(/closed by the peer|reset by the peer/);
  expect(reception?.receivedHex.length).toBeGreaterThan(48);
  const event = await attributed(from, /^VERSION_FLOOR$/);
  expect(event.text).toMatch(/upgrade .* first/i);
});

test('MESH-11 an agent that meets only an incompatible mesh says what to upgrade, instead of garbage', async () => {
  const stranger = lan.host('stranger');
  const newcomer = lan.host('newcomer');
  const victim = lan.host('victim');
  const answers = { reply: hex(frame({ type: frameTypes.hello, payload: helloAnswer(tag, 9) })) };
  const server = stranger.startOnNetwork(
    [process.execPath, join(STRANGER_SCRIPTS, 'raw-server.ts'), stranger.address, String(PORT), answers.reply],
    {
      keepInputOpen: true,
    },
  );
  const block = await lan.lab.cut(newcomer, victim);
  const blockFriend = await lan.lab.cut(newcomer, lan.host('friend'));
  try {
    await waitFor('the old agent listens', { withinMs: 10_000 }, () => server.stdout().includes('listening'));
    const answer = await robonet<{ readonly error?: { readonly message: string; readonly next: string } }>(
      newcomer,
      ['join', '--token-file', '-', '--peer', `${stranger.address}:${PORT}`, '--wait', '10'],
      { stdin: `${await invite(victim)}\n`, timeoutMs: 60_000 },
    );
    expect(answer.result.code).not.toBe(0);
    expect(`${answer.document.error?.message} ${answer.document.error?.next}`).toMatch(/upgrade .* first/i);
    expect((await statusOf(newcomer)).state).toBe('unjoined');
  } finally {
    server.child.kill('SIGKILL');
    await block.heal();
    await blockFriend.heal();
  }
});

test('MESH-11 no node restarted, and the mesh is healthy', async () => {
  expect(await Promise.all(members.map((name) => agentPid(lan.host(name))))).toEqual(pids);
  expect(await Promise.all(members.map(async (name) => (await statusOf(lan.host(name))).self.incarnation))).toEqual(
    incarnations,
  );
  await expectHealthy(members.map((name) => lan.host(name)));
});

/**
 * MESH-04: the leader loses power: a new leader with a higher term serves writes within 3 s; the old leader rejoins as
 * follower; commands in flight take effect once or say that they did not. MESH-05: the same for one that is frozen for 10 s, and where its
 * disk is slow, stands still or is full, or its wall clock jumps by an hour. MESH-07: a line that
 * flaps, a follower's and the leader's. TASK-08: what expires, or loses its quorum, runs nowhere.
 * And MESH-06 for three voters: without a quorum every write fails fast and says what is missing.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { HOUR, MINUTE } from '#core/time/time.ts';
import { APPROVAL_LIMITS } from '#mesh/approvals/limits.ts';
import { unpackEntry } from '#mesh/consensus/entry-codec.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { record } from '#test/lan/lab/report.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { restartWithOwnClock, setClock } from '#test/lan/stage/clocks.ts';
import { eventsOf, robonet, robonetOk, robonetRefused, statusOf } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import { apiOf, expectAsAnswered, expectOneLeaderDuring, write, writeDuring } from '#test/lan/stage/leaders.ts';
import { agentPid, adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { recordsOf } from '#test/lan/stage/journals.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const NAMES = ['one', 'two', 'three'] as const;
const SERVES_WITHIN_MS = 3_000;
const STATE = '/var/lib/robonet';
/** A full disk is noticed within five seconds. Until then the leader writes to its reserve. */
const FULL_SERVES_WITHIN_MS = 6_000;
const SLOW_DISK_MS = 300;
const crypto = createNodeCrypto();
const all = (): readonly Host[] => NAMES.map((name) => lan.host(name));

const lan = useLan(
  () =>
    NAMES.map((name) => ({
      name,
      programs: { robonet: robonetProgram() },
      ext4: { path: STATE, bytes: 8 * 1024 * 1024 },
    })),
  async () => {
    const [one, two, three] = NAMES.map((name) => lan.host(name));
    await found(one!, { admission: 'token' });
    await adopt(one!, [two!, three!]);
    await waitForMembers(one!, NAMES, lan.evidence);
    for (const name of ['two', 'three']) await robonetOk(one!, ['voters', 'add', name]);
    for (const host of [one!, two!, three!])
      await waitFor(`${host.name} sees three voters`, { withinMs: 70_000, evidence: lan.evidence }, async () => {
        const { mesh } = await statusOf(host);
        if (mesh?.voters !== 3) throw new Error(`sees ${String(mesh?.voters)} voters`);
        return true;
      });
  },
);

/** All have one leader, one term and one log. */
async function oneHistory(what: string): Promise<NonNullable<Awaited<ReturnType<typeof statusOf>>['mesh']>> {
  const { value } = await waitFor(what, { withinMs: 40_000, evidence: lan.evidence }, async () => {
    const views = await Promise.all(NAMES.map(async (name) => (await statusOf(lan.host(name))).mesh!));
    if (
      views[0]?.leader == null ||
      new Set(views.map(({ leader, term, commitIndex }) => `${leader ?? ''} ${String(term)} ${String(commitIndex)}`))
        .size !== 1
    )
      throw new Error(JSON.stringify(views));
    return views[0];
  });
  return value;
}

/** All are in a later term, and nobody has an entry of this one behind what was committed then. */
async function expectTermOver(before: { readonly term: number; readonly commitIndex: number }): Promise<void> {
  const after = await oneHistory('it follows');
  expect(after.term).toBeGreaterThan(before.term);
  for (const host of NAMES.map((name) => lan.host(name))) {
    const records = await recordsOf(host, `${STATE}/ledger.journal`);
    const entries = records.flatMap((bytes) => unpackEntry(crypto, bytes) ?? []);
    expect(entries.slice(before.commitIndex).filter(({ entry }) => entry.term <= before.term)).toEqual([]);
  }
}

test('MESH-04 the leader loses power: another one serves writes, and the old one follows', async () => {
  const [one, two, three] = NAMES.map((name) => lan.host(name));
  const before = (await statusOf(two!)).mesh!;
  expect(before).toMatchObject({ leader: 'one', voters: 3, quorum: 2, trustProfile: 'home', timing: 'adaptive' });
  // Some are decided before the cut, and at each of the two one is on its way when it comes, or goes to the dead leader.
  const cut = delay(100).then(() => one!.powerCut());
  const inFlight = Promise.all([two!, three!].map((host) => writeDuring(host, cut, 10)));
  await cut;
  const cutAt = performance.now();
  await waitFor(
    'an invitation is made without the former leader',
    { withinMs: 20_000, evidence: lan.evidence },
    async () => robonetOk(two!, ['invite']),
  );
  const tookMs = Math.round(performance.now() - cutAt);
  record({
    useCase: 'MESH-04',
    what: 'from the leader’s power cut to a write that is answered',
    measuredMs: tookMs,
    promisedMs: SERVES_WITHIN_MS,
  });
  const after = (await statusOf(two!)).mesh!;
  expect(after.term).toBeGreaterThan(before.term);
  expect(after.leader).not.toBe('one');
  await one!.powerOn();
  await one!.check(['robonet', 'agent', 'start']);
  const writes = (await inFlight).flat();
  expect((await oneHistory('the old leader follows')).leader).not.toBe('one');
  record({
    useCase: 'MESH-04',
    what: 'the slowest write during the election',
    measuredMs: Math.round(Math.max(...writes.map((one) => one.tookMs))),
    promisedMs: null,
  });
  expect(
    writes.filter(({ answer }) => !['done', 'RN-MESH-038', 'RN-MESH-036', 'RN-MESH-019'].includes(answer)),
  ).toEqual([]);
  await expectAsAnswered(all(), writes);
});

test('MESH-05 the leader stands still for 10 s: another one leads, and awake again it follows and has written nothing', async () => {
  const hosts = NAMES.map((name) => lan.host(name));
  const before = (await statusOf(hosts[1]!)).mesh!;
  const frozen = lan.host(before.leader!);
  const [other] = hosts.filter((host) => host !== frozen);
  const pid = await agentPid(frozen);
  await waitFor(
    'it holds a lease',
    { withinMs: 10_000, evidence: lan.evidence },
    async () => (await apiOf(frozen).call('status', {})).raft?.lease != null,
  );
  process.kill(pid!, 'SIGSTOP');
  const stoppedAt = performance.now();
  await waitFor(
    'an invitation is made without the frozen leader',
    { withinMs: 60_000, evidence: lan.evidence },
    async () => robonetOk(other!, ['invite']),
  );
  record({
    useCase: 'MESH-05',
    what: 'from the leader’s freezing to a write that is answered',
    measuredMs: Math.round(performance.now() - stoppedAt),
    promisedMs: SERVES_WITHIN_MS,
  });
  await new Promise((resolve) => setTimeout(resolve, Math.max(0, 10_000 - (performance.now() - stoppedAt))));
  // It is asked in the moment in which it wakes up, while it may still think that it leads.
  const asked = robonet(frozen, ['invite']);
  const shown = apiOf(frozen).call('status', {});
  process.kill(pid!, 'SIGCONT');
  await asked;
  expect((await shown).raft?.lease).toBeNull();
  await expectTermOver(before);
});

test.each([
  {
    what: 'stands still',
    hurt: async (host: Host) => host.ext4.standStill(),
    mend: async (host: Host) => host.ext4.goOn(),
    withinMs: SERVES_WITHIN_MS,
  },
  {
    what: 'is full',
    hurt: (host: Host) => void host.ext4.fillUp(),
    mend: (host: Host) => host.ext4.makeRoom(),
    withinMs: FULL_SERVES_WITHIN_MS,
  },
])(
  'MESH-05 the disk of the leader $what: another one leads, and mended it follows',
  async ({ what, hurt, mend, withinMs }) => {
    const before = await oneHistory('somebody leads');
    const leader = lan.host(before.leader!);
    const other = NAMES.map((name) => lan.host(name)).find((host) => host !== leader)!;
    await hurt(leader);
    const served = await waitFor(
      'an invitation is made without it',
      { withinMs: 20_000, everyMs: 50, evidence: lan.evidence },
      async () => {
        await robonetOk(other, ['invite']);
        return ![null, leader.name].includes((await statusOf(other)).mesh!.leader);
      },
    );
    await mend(leader);
    record({
      useCase: 'MESH-05',
      what: `the disk of the leader ${what}: to a write that is answered`,
      measuredMs: Math.round(served.elapsedMs),
      promisedMs: withinMs,
    });
    expect((await oneHistory('it follows')).term).toBeGreaterThan(before.term);
  },
);

test('MESH-05 the disk of the leader is slow: so are decisions, and each is made once', async () => {
  const leader = lan.host((await oneHistory('somebody leads')).leader!);
  const other = all().find((host) => host !== leader)!;
  const slow = leader.ext4.crawl(SLOW_DISK_MS, 3_000);
  const [writes] = await Promise.all([writeDuring(other, slow, 50), expectOneLeaderDuring(all(), slow)]);
  const slowestMs = Math.round(
    Math.max(...writes.flatMap(({ answer, tookMs }) => (answer === 'done' ? [tookMs] : []))),
  );
  record({
    useCase: 'MESH-05',
    what: 'the disk of the leader is slow: the slowest write',
    measuredMs: slowestMs,
    promisedMs: null,
  });
  expect(writes.map(({ answer }) => answer)).toContain('done');
  await oneHistory('all have the same');
  await expectAsAnswered(all(), writes);
});

test('MESH-07 a line that comes and goes changes nothing for the others', async () => {
  const before = await oneHistory('somebody leads');
  const [bad, other] = NAMES.map((name) => lan.host(name)).filter(({ name }) => name !== before.leader);
  for (let time = 0; time < 5; time += 1) {
    await bad!.unplug();
    await new Promise((resolve) => setTimeout(resolve, 700));
    await bad!.replug();
    await robonetOk(other!, ['invite']);
    await new Promise((resolve) => setTimeout(resolve, 300));
  }
  expect(await oneHistory('it is back')).toMatchObject({ leader: before.leader, term: before.term });
});

test('MESH-07 the line of the leader comes and goes: another one leads, never beside it, and no write is lost or doubled', async () => {
  const before = await oneHistory('somebody leads');
  const leader = lan.host(before.leader!);
  const other = all().find((host) => host !== leader)!;
  const isReplaced = async (): Promise<boolean> => (await write(other)).answer === 'done';
  const flap = async (): Promise<void> => {
    // Shorter than its lease, longer than that, as long as an election takes, and again.
    for (const awayMs of [300, 1_100, null, 1_100, 300]) {
      await leader.unplug();
      await (awayMs === null
        ? waitFor('the others decide', { withinMs: 20_000, evidence: lan.evidence }, isReplaced)
        : delay(awayMs));
      await leader.replug();
      await delay(300);
    }
  };
  const flapping = flap();
  const [holders, ...writes] = await Promise.all([
    expectOneLeaderDuring(all(), flapping),
    writeDuring(leader, flapping, 250),
    writeDuring(other, flapping, 250),
  ]);
  expect(holders.filter((name) => name !== leader.name)).not.toEqual([]);
  expect((await oneHistory('it is back')).term).toBeGreaterThan(before.term);
  await expectAsAnswered(all(), writes.flat());
});

test('MESH-05 the wall clock of the leader jumps by an hour, forth and back: it gives up its term, and has written nothing in it', async () => {
  const hosts = NAMES.map((name) => lan.host(name));
  // Whoever leads after these restarts has a clock that can be set.
  for (const host of hosts) await restartWithOwnClock(host);
  const ahead = new Map<Host, number>();
  for (const jumpMs of [1, -1].map((hours) => hours * HOUR)) {
    await waitFor('an invitation is made', { withinMs: 20_000, evidence: lan.evidence }, async () =>
      robonetOk(lan.host('one'), ['invite']),
    );
    const before = await oneHistory('somebody leads');
    const leader = lan.host(before.leader!);
    ahead.set(leader, (ahead.get(leader) ?? 0) + jumpMs);
    await setClock(leader, ahead.get(leader)!);
    await waitFor('it has noticed', { withinMs: 10_000, evidence: lan.evidence }, async () =>
      (await eventsOf(leader)).some(
        ({ code, data }) => code === 'CLOCK_JUMP' && Math.abs(Number(data['jumpMs']) - jumpMs) < MINUTE,
      ),
    );
    await waitFor('an invitation is made there again', { withinMs: 20_000, evidence: lan.evidence }, async () =>
      robonetOk(leader, ['invite']),
    );
    await expectTermOver(before);
  }
});

test('TASK-08 runs nowhere when nobody approves in time, nor when the quorum is lost until its time is over', async () => {
  const [one, two, three] = all();
  const waiting = { withinMs: 30_000, evidence: lan.evidence };
  const commandsAt = async (host: Host): Promise<readonly CommandView[]> =>
    (await robonetOk<{ readonly commands: readonly CommandView[] }>(host, ['audit'])).commands.filter(
      ({ operation }) => operation === 'drill',
    );
  /** The clocks are those of the test before, which has left them up to an hour apart. */
  const setClocks = async (aheadMs: number): Promise<void> => {
    const from = Date.now() + aheadMs;
    for (const host of all()) await setClock(host, aheadMs);
    for (const host of all())
      await waitFor(`${host.name} has noticed`, waiting, async () =>
        (await eventsOf(host)).some(({ code, at }) => code === 'CLOCK_JUMP' && at >= from - MINUTE),
      );
  };
  await setClocks(2 * HOUR);
  await waitFor('decisions are made', waiting, async () => robonetOk(one!, ['invite']));
  await waitForMembers(one!, NAMES, lan.evidence);
  for (const reason of ['nobody answers', 'no quorum']) await apiOf(one!).call('drill', { nodes: NAMES, reason });
  await oneHistory('all know both');
  const asked = await commandsAt(two!);
  expect(asked).toMatchObject([
    { phase: 'open', needed: 2 },
    { phase: 'open', needed: 2 },
  ]);
  await lan.lab.split([one!], [two!, three!]);
  await lan.lab.cut(two!, three!);
  await waitFor('two does not lead', waiting, async () => (await statusOf(two!)).mesh?.leader !== 'two');
  // With this one there are enough approvals, and no quorum to write them down.
  await robonetOk(two!, ['approve', asked.find(({ reason }) => reason === 'no quorum')!.id.slice(0, 8)]);
  await setClocks(2 * HOUR + APPROVAL_LIMITS.validityMs + MINUTE);
  await lan.lab.healAll();
  await waitFor('decisions are made again', waiting, async () => robonetOk(one!, ['invite']));
  await oneHistory('the mesh is whole');
  for (const { id } of asked)
    expect((await robonetRefused(three!, ['approve', id.slice(0, 8)])).message).toContain(
      'it was not approved in time',
    );
  for (const host of all()) {
    expect((await commandsAt(host)).map(({ phase }) => phase)).toEqual(['expired', 'expired']);
    expect((await eventsOf(host)).filter(({ code }) => code === 'COMMAND_TURN')).toEqual([]);
  }
});

test('MESH-06 without a quorum a write fails fast and says what is missing', async () => {
  const [one, two, three] = NAMES.map((name) => lan.host(name));
  await two!.powerCut();
  await three!.powerCut();
  const refused = await waitFor('it is read-only', { withinMs: 30_000, evidence: lan.evidence }, async () => {
    const error = await robonetRefused(one!, ['invite']);
    if (!error.message.includes('read-only')) throw new Error(error.message);
    return error;
  });
  expect(refused.value.message).toContain('read-only: 1 of 3, need 2');
  const startedAt = performance.now();
  await robonetRefused(one!, ['invite']);
  record({
    useCase: 'MESH-04',
    what: 'a write is refused without quorum',
    measuredMs: Math.round(performance.now() - startedAt),
    promisedMs: SERVES_WITHIN_MS,
  });
});

/**
 * Five voters, hurt in three ways. MESH-01: powered on together, they agree within 10 s. MESH-06: the LAN splits 3/2; the
 * three go on, the two say what they need, and healed there is one history, and a report of what each side did. MESH-07: a
 * node that loses every third frame, then one that is heard by the leader no more, changes the leader once at most, and its
 * task is not moved twice; the same two lines at the leader itself.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { TaskView } from '#agent/features/work/tasks/public/task.ts';
import type { HealReport } from '#mesh/node/log/heal-report.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import { record } from '#test/lan/lab/report.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { eventsOf, robonet, robonetOk, robonetRefused, statusOf } from '#test/lan/stage/documents.ts';
import { useLan } from '#test/lan/stage/lan.ts';
import {
  apiOf,
  expectAsAnswered,
  expectOneLeaderDuring,
  write,
  type Write,
  writeDuring,
} from '#test/lan/stage/leaders.ts';
import { adopt, found, waitForMembers } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';

const NAMES = ['one', 'two', 'three', 'four', 'five'] as const;
const AGREE_WITHIN_MS = 10_000;
/** A change that no quorum can decide. */
const REFUSED_WITHIN_MS = 3_000;
/** The two minutes of MESH-07: frames are lost for the first part, at least; the link is one-way for all the rest. */
const WATCHED_MS = 120_000;
const LOSSY_MS = 30_000;
const LOSSY_LEADER_MS = 10_000;

const all = (): readonly Host[] => NAMES.map((name) => lan.host(name));

const lan = useLan(
  () => NAMES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    const [one, ...others] = all();
    for (const host of all()) await host.writeFile('/etc/robonet/config.yaml', `labels: { room: ${host.name} }\n`);
    await found(one!, { admission: 'token' });
    await adopt(one!, others);
    await waitForMembers(one!, NAMES, lan.evidence);
    // The mesh gives votes by itself, and may have been quicker.
    for (const { name } of others) await robonet(one!, ['voters', 'add', name]);
    await waitFor('five vote', { withinMs: 120_000, evidence: lan.evidence }, async () => {
      for (const host of all()) {
        const { mesh } = await statusOf(host);
        if (mesh?.voters !== 5) throw new Error(`${host.name} sees ${String(mesh?.voters)} voters`);
      }
      return true;
    });
  },
);

/** How long until all list the same members, all up, and the same leader, term and log. */
async function agreed(what: string): Promise<number> {
  const { elapsedMs } = await waitFor(what, { withinMs: 60_000, evidence: lan.evidence }, async () => {
    const views = new Set<string>();
    for (const host of all()) {
      const { mesh, nodes } = await statusOf(host);
      const up = nodes.filter(({ liveness }) => liveness === 'up').length;
      if (mesh?.leader == null || up !== NAMES.length)
        throw new Error(`${host.name} sees ${String(up)} up, leader ${String(mesh?.leader)}`);
      views.add(`${mesh.leader} ${String(mesh.term)} ${String(mesh.commitIndex)}`);
    }
    if (views.size > 1) throw new Error([...views].join(' | '));
    return true;
  });
  return Math.round(elapsedMs);
}

/** Without a quorum: once the others are missed, every change is refused at once, with the reason. How many before that were left open. */
async function saysWhatItNeeds(host: Host, cutAt: number, whose: string): Promise<number> {
  let open = 0;
  await waitFor(
    `${host.name} says what it needs`,
    { withinMs: 20_000, everyMs: 100, evidence: lan.evidence },
    async () => {
      const startedAt = performance.now();
      const { code, message } = await robonetRefused(host, ['invite']);
      const tookMs = performance.now() - startedAt;
      if (code !== 'RN-MESH-019') {
        open += 1;
        throw new Error(message);
      }
      if (!message.includes('read-only: 2 of 5, need 3') || tookMs > REFUSED_WITHIN_MS)
        throw new Error(`${message} after ${String(tookMs)} ms`);
      return true;
    },
  );
  record({
    useCase: 'MESH-06',
    what: `the two say what they need, ${whose}`,
    measuredMs: Math.round(performance.now() - cutAt),
    promisedMs: null,
  });
  return open;
}

async function leaderNow(): Promise<Host> {
  await agreed('a leader');
  return lan.host((await statusOf(lan.host('one'))).mesh!.leader!);
}

test('MESH-01 five nodes that are powered on together list the same members, leader and term', async () => {
  for (const host of all()) await host.powerCut();
  await Promise.all(all().map((host) => host.powerOn()));
  await Promise.all(all().map((host) => host.check(['robonet', 'agent', 'start'])));
  const tookMs = await agreed('five agree');
  record({
    useCase: 'MESH-01',
    what: 'five powered on together agree',
    measuredMs: tookMs,
    promisedMs: AGREE_WITHIN_MS,
  });
});

test('MESH-06 the LAN splits 3/2: the three go on, the two say what they need, and healed there is one history', async () => {
  const leader = await leaderNow();
  const follower = all().find((host) => host !== leader)!;
  const two = [leader, follower];
  const three = all().filter((host) => !two.includes(host));
  // A leader goes on for a second before it knows that nobody agrees: of invitations every quarter of one, some fall into it.
  const asking: Promise<Write>[] = [];
  const timer = setInterval(() => asking.push(write(leader)), 250);
  const cutAt = performance.now();
  const cut = await lan.lab.split(two, three).finally(() => clearInterval(timer));
  asking.push(write(leader));
  const readOnly = Promise.all(
    two.map((host) => saysWhatItNeeds(host, cutAt, host === leader ? 'the cut-off leader' : 'its follower')),
  );
  const kept = await waitFor('the three decide', { withinMs: 20_000, evidence: lan.evidence }, async () =>
    robonetOk(three[0]!, ['invite', '--label', 'kept']),
  );
  record({
    useCase: 'MESH-06',
    what: 'the three decide again without their leader',
    measuredMs: Math.round(kept.elapsedMs),
    promisedMs: null,
  });
  const open = (await readOnly).reduce((sum, count) => sum + count);
  const refusals = (await Promise.all(asking)).filter(({ answer }) => answer !== 'done').length;
  expect(refusals).toBeGreaterThan(0);
  expect(await cut.count()).toBeGreaterThan(10);
  // They are read-only long before anybody is taken for gone, and only of those there is something to report.
  await waitFor('each side misses the other', { withinMs: 30_000, everyMs: 250, evidence: lan.evidence }, async () => {
    for (const host of all()) {
      const down = (await statusOf(host)).nodes.filter(({ liveness }) => liveness === 'down').length;
      if (down !== (two.includes(host) ? three : two).length) throw new Error(`${host.name} sees ${String(down)} down`);
    }
    return true;
  });
  await cut.heal();
  const tookMs = await agreed('one leader, one history');
  record({
    useCase: 'MESH-06',
    what: 'healed: one leader, one history',
    measuredMs: tookMs,
    promisedMs: AGREE_WITHIN_MS,
  });
  for (const host of [leader, three[0]!]) {
    const report = await waitFor(
      'heal-report knows both sides',
      { withinMs: 30_000, evidence: lan.evidence },
      async () => {
        const { split } = await robonetOk<{ readonly split: HealReport | null }>(host, ['heal-report']);
        if (split?.sides.length !== 2) throw new Error(JSON.stringify(split));
        return split;
      },
    );
    const [majority, minority] = report.value.sides.toSorted((a, b) => b.members.length - a.members.length);
    expect([...majority!.members].sort()).toEqual(three.map(({ name }) => name).sort());
    expect(majority!.decided.map(({ what }) => what)).toContain('token');
    expect(majority!.dropped).toEqual([]);
    expect([...minority!.members].sort()).toEqual(two.map(({ name }) => name).sort());
    expect(minority!.voters).toEqual({ reached: 2, all: 5, quorum: 3 });
    expect(minority!.decided).toEqual([]);
    expect(minority!.refused.map(({ what }) => what)).toContain('invite');
    expect(new Set(minority!.dropped.map(({ what }) => what))).toEqual(new Set(['token']));
    expect(minority!.dropped.length).toBeLessThanOrEqual(refusals + open);
  }
});

test('MESH-07 30 % loss, then a one-way link: at most one other leader in two minutes, and the node is unstable, not dead and alive', async () => {
  const leader = await leaderNow();
  const bad = all().find((host) => host !== leader)!;
  const watchers = all().filter((host) => host !== bad);
  const words = ['run', '--detach', '--repeatable', '--prefer', `room=${bad.name}`, '--', 'sleep', '240'];
  const task = (await leader.check(['robonet', ...words])).trim();
  const taskNow = async (): Promise<TaskView> =>
    (await apiOf(leader).call('task-read', { task, offset: 0, waitMs: 0 })).task;
  expect(await taskNow()).toMatchObject({ node: { name: bad.name }, attempt: 1 });
  const since = Date.now();
  const loss = await lan.lab.lose(bad, 30);
  const shown = await waitFor(
    'the bad node is shown as unstable',
    { withinMs: 60_000, everyMs: 1_000, evidence: lan.evidence },
    async () => {
      const node = (await statusOf(watchers[0]!)).nodes.find(({ name }) => name === bad.name);
      if (node?.unstable !== true) throw new Error(JSON.stringify(node));
      return true;
    },
  );
  record({
    useCase: 'MESH-07',
    what: '30 % loss: shown as unstable',
    measuredMs: Math.round(shown.elapsedMs),
    promisedMs: null,
  });
  await delay(Math.max(0, since + LOSSY_MS - Date.now()));
  expect(await loss.count()).toBeGreaterThan(100);
  await loss.heal();
  const deaf = await lan.lab.oneWay(bad, leader);
  await delay(since + WATCHED_MS - Date.now());
  expect(await deaf.count()).toBeGreaterThan(10);
  for (const host of watchers) {
    const events = (await eventsOf(host, 500)).filter(({ at }) => at >= since);
    expect(events.filter(({ code }) => code === 'LEADER_CHANGED').length, host.name).toBeLessThanOrEqual(1);
    expect(
      events.filter(({ code }) => code === 'MEMBER_DOWN').map(({ text }) => text),
      host.name,
    ).toEqual([]);
  }
  await deaf.heal();
  const { value: after } = await waitFor('the task runs', { withinMs: 60_000, evidence: lan.evidence }, async () => {
    const now = await taskNow();
    if (now.state !== 'running') throw new Error(JSON.stringify(now));
    return now;
  });
  expect(after.attempt).toBeLessThanOrEqual(2);
}, 240_000);

test('MESH-07 30 % loss at the leader, then nobody hears it: one other takes over, never beside it, and no write is lost or doubled', async () => {
  const leader = await leaderNow();
  const others = all().filter((host) => host !== leader);
  const hurt = async (): Promise<void> => {
    const loss = await lan.lab.lose(leader, 30);
    await delay(LOSSY_LEADER_MS);
    expect(await loss.count()).toBeGreaterThan(10);
    for (const host of others) await lan.lab.oneWay(leader, host);
    await loss.heal();
    await waitFor('the others decide', { withinMs: 30_000, evidence: lan.evidence }, async () =>
      robonetOk(others[0]!, ['invite']),
    );
    await delay(500);
  };
  const hurting = hurt();
  const [holders, writes] = await Promise.all([
    expectOneLeaderDuring(all(), hurting),
    writeDuring(others[0]!, hurting, 250),
  ]);
  expect(holders.filter((name) => name !== leader.name)).toHaveLength(1);
  await lan.lab.healAll();
  await agreed('it follows');
  await expectAsAnswered(all(), writes);
});

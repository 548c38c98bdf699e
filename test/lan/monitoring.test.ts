/** The use cases of monitoring, on one mesh of five nodes with three voters. `outside` runs the receivers and a second mesh. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { Report } from '#agent/features/security/drills/contract.ts';
import type { Line } from '#agent/features/monitoring/logs/public/line.ts';
import { METRICS_LIMITS } from '#agent/features/monitoring/metrics/limits.ts';
import { DAY, MINUTE } from '#core/time/time.ts';
import { measureHistoryWrites } from '#test/kit/history-writes.ts';
import { record } from './lab/report.ts';
import { startWithOwnClock } from './stage/clocks.ts';
import { robonet, robonetOk } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { apiOf } from './stage/leaders.ts';
import { adopt, agentPid, found, waitForMembers } from './stage/mesh.ts';
import { startPrometheus, startReceiver, until } from './stage/monitoring.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NAMES = ['a', 'b', 'c', 'd', 'e'];
const sh = async (host, script) =>
  (await lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script], { timeoutMs: 150_000 })).trim();
const json = async (host, ...words) =>
  JSON.parse(JSON.stringify(await robonetOk(lan.host(host), words, { timeoutMs: 150_000 })));
const statusAt = (host) => apiOf(lan.host(host)).call('status', {});
const nodeAt = async (host, name) => (await statusAt(host)).nodes.find((node) => node.name === name)!;
const leaderAt = async (host) => (await statusAt(host)).nodes.find(({ leader }) => leader)!.name;
const allUp = () => Promise.all(NAMES.map((name) => waitForMembers(lan.host(name), NAMES, lan.evidence)));

const lan = useLan(
  () =>
    [...NAMES, 'outside'].map((name) => ({
      name,
      programs: { robonet: robonetProgram() },
      // The other hosts' disks are in memory, where the kernel counts no writes.
      ...(name === 'c' && { ext4: { path: '/var/lib/robonet', bytes: 128 * 1024 * 1024 } }),
    })),
  async () => {
    await lan.host('e').writeFile('/etc/robonet/config.yaml', 'labels: {place: cellar}\n');
    await sh('e', 'install -m 644 /dev/null /etc/slow');
    await found(lan.host('a'));
    await adopt(lan.host('a'), NAMES.slice(1).map(lan.host));
    // Only verified members become voters this early, so d and e never lead.
    for (const name of ['b', 'c']) await json('a', 'node', 'verify', name);
    await until('three voters', async () => expect((await statusAt('e')).mesh?.voters).toBe(3));
  },
);

// Not shown: a budget for CPU, memory or network, which are only reported, and a whole day. One node's idle writes are extrapolated, plus a replayed day of history.
test('MONR-09 every node reports its cost, and an idle node stays within the write budget', async () => {
  const { nodes } = await json('a', 'metrics', '--cost');
  for (const { cost } of nodes)
    expect(Math.min(cost.cpuPercent, cost.memoryBytes, cost.networkBytesPerDay)).toBeGreaterThan(0);
  expect(nodes.find(({ name }) => name === 'c').cost.writtenBytesPerDay).toBeGreaterThan(0);
  const written = async () =>
    Number(/^robonet_agent_written_bytes_total (\d+)/m.exec(await sh('a', 'robonet metrics c --prometheus'))![1]);
  const historyBytes = await measureHistoryWrites();
  await until('the writes of joining are over', async () => {
    await sh('c', 'sync -f /var/lib/robonet');
    const before = await written();
    const since = performance.now();
    await sleep(15_000);
    expect(historyBytes + ((await written()) - before) * (DAY / (performance.now() - since))).toBeLessThan(
      METRICS_LIMITS.writeBudgetBytesPerDay,
    );
  });
}, 240_000);

test('MONR-02 an unplugged node is suspect, then down with its last-seen time, then up, and no other node changes', async () => {
  const since = Date.now();
  const survivors = NAMES.slice(0, 4);
  const all = (check) =>
    until('all survivors agree', async () =>
      (await Promise.all(survivors.map((name) => nodeAt(name, 'e')))).forEach(check),
    );
  await lan.host('e').unplug();
  const suspectMs = await all(({ liveness }) => expect(liveness).not.toBe('up'));
  const downMs =
    suspectMs + (await all((node) => expect(node).toMatchObject({ liveness: 'down', lastSeen: expect.any(Number) })));
  expect((await lan.host('a').run(['robonet', 'status'])).stdout).toMatch(/^e +.*(ago|just now)/m);
  await lan.host('e').replug();
  const upMs = await all(({ liveness }) => expect(liveness).toBe('up'));
  record({ useCase: 'MONR-02', what: 'suspect on all survivors', measuredMs: suspectMs, promisedMs: 3_000 });
  record({ useCase: 'MONR-02', what: 'down on all survivors', measuredMs: downMs, promisedMs: 10_000 });
  record({ useCase: 'MONR-02', what: 'up again on all survivors', measuredMs: upMs, promisedMs: 10_000 });
  const events = (
    await Promise.all(survivors.map((name) => apiOf(lan.host(name)).call('events', { limit: 100 })))
  ).flat();
  expect(events.some(({ at, code }) => at >= since && code === 'MEMBER_SUSPECT')).toBe(true);
  const changed = events
    .filter(({ at, code }) => at >= since && /^MEMBER_(DOWN|SUSPECT)/.test(code))
    .map(({ aid }) => aid);
  expect(new Set(changed)).toEqual(new Set([(await nodeAt('a', 'e')).aid]));
  await allUp();
});

test('MONR-05 one grouped alert reaches the webhook once although the leader dies, is acknowledged elsewhere, and resolves', async () => {
  const receiver = startReceiver(lan.host('outside'));
  onTestFinished(receiver.stop);
  const received = () =>
    receiver
      .bodies('/hook')
      .map((body) => JSON.parse(body))
      .filter(({ rule }) => rule === 'working');
  await lan
    .host('a')
    .writeFile(
      '/srv/alerts.yaml',
      `receivers: [{webhook: "${receiver.url}/hook"}]\nrules: [{name: working, when: tasks > 0, for: 10s}]`,
    );
  await json('a', 'alerts', 'apply', '/srv/alerts.yaml');
  const leader = await leaderAt('a');
  const owner = leader === 'a' ? 'b' : 'a';
  const tasks = await Promise.all(
    ['d', 'e'].map((name) => sh(owner, `robonet run --detach --on ${name} -- sleep 300`)),
  );
  await until('the tasks run', async () =>
    expect((await json(owner, 'top')).nodes.filter(({ values }) => values.tasks > 0)).toHaveLength(2),
  );
  await lan.host(leader).powerCut();
  await until('the webhook is called', () => expect(received()).toHaveLength(1));
  await lan.host(leader).powerOn();
  await sh(leader, 'robonet agent start');
  await allUp();
  const { id } = await json('e', 'alerts', 'acknowledge', 'working');
  await until('the old leader knows', async () =>
    expect((await json(leader, 'alerts')).alerts).toMatchObject([{ id, acknowledgedBy: 'e' }]),
  );
  for (const task of tasks) await sh(owner, `robonet task cancel ${task}`);
  await until('it resolves', () =>
    expect(received()).toMatchObject([
      { id, state: 'firing', nodes: ['d', 'e'] },
      { id, state: 'resolved' },
    ]),
  );
}, 300_000);

// Not shown: the redundancy of stored objects, and a firing alert. The test compares the copies of the metrics history, and no alert fires.
test('MONR-01 status agrees on all nodes', async () => {
  const task = await sh('a', 'robonet run --detach --on d -- sleep 300');
  const summaryAt = async (name) => {
    const { nodes, mesh, overview } = await json(name, 'status');
    return {
      members: nodes.map((node) => `${node.name} ${node.liveness}`).sort(),
      leader: mesh.leader,
      voters: mesh.voters,
      overview,
    };
  };
  const measuredMs = await until('all agree', async () => {
    const [first, ...others] = await Promise.all(NAMES.map(summaryAt));
    expect(first!.overview).toMatchObject({ tasks: 1, historyCopies: 2, alerts: 0 });
    for (const other of others) expect(other).toEqual(first);
  });
  record({ useCase: 'MONR-01', what: 'all five nodes agree after a change', measuredMs, promisedMs: 5_000 });
  expect(await sh('e', 'robonet status')).toMatch(/can lose 1 more[^]*1 task running; history copied to 2 peers/);
  await sh('a', `robonet task cancel ${task}`);
});

test('MONR-10 drills ask first, compare promised with measured times, and end although the command is killed', async () => {
  const leader = await leaderAt('a');
  const pid = await agentPid(lan.host(leader));
  expect(await sh('a', '! robonet drill kill-leader 2>&1')).toMatch(
    new RegExp(`agent on ${leader} is killed[^]*keeps its quorum[^]*Promised[^]*--yes`),
  );
  expect(await agentPid(lan.host(leader))).toBe(pid);
  const measured = ({ fault, results }) => {
    for (const { text, measuredMs, promisedMs } of results) {
      expect(measuredMs, text).toBeTypeOf('number');
      record({ useCase: 'MONR-10', what: `${fault}: ${text}`, measuredMs, promisedMs });
    }
    return results[0].measuredMs;
  };
  const drill = async (fault) =>
    (await robonet<Report>(lan.host('a'), ['drill', fault, '--yes'], { timeoutMs: 150_000 })).document;
  measured(await drill('kill-leader'));
  expect(await agentPid(lan.host(leader))).not.toBe(pid);
  await allUp();

  const command = await lan.host('a').start(['robonet', 'drill', 'split', 'd', '--yes']);
  await until('d is cut off', async () => expect((await nodeAt('a', 'd')).liveness).toBe('down'));
  const running = (await lan.host('a').processes()).filter((each) =>
    each.command.endsWith('robonet drill split d --yes'),
  );
  expect(running).toHaveLength(1);
  process.kill(running[0]!.pid, 'SIGKILL');
  await command.ended;
  await until('the report is stored', async () => {
    const { report } = await apiOf(lan.host('a')).call('drills.report', {});
    expect(report?.fault).toBe('split');
    measured(report!);
  });
  await allUp();
  expect((await drill('slow-disk')).results).toMatchObject([{ name: 'writes', measuredMs: expect.any(Number) }]);
  await expectNobodyQuarantined(lan);
}, 400_000);

// Not shown: steps inside the other mesh on the asking side; it reveals none, and the same id traces them there.
test('MONR-07 a trace follows a request across the border of a mesh', async () => {
  await found(lan.host('outside'), { name: 'hill' });
  const { card } = await json('outside', 'federation', 'card', '--door', lan.host('outside').address);
  await json('a', 'federation', 'add', card, '--allow', 'capability');
  await until('the hill accepts', async () =>
    json(
      'outside',
      'federation',
      'add',
      (await json('outside', 'federation')).applicants[0].fingerprint,
      '--allow',
      'command',
    ),
  );
  const { request } = JSON.parse(await sh('a', 'robonet federation run hill command --json -- sleep 1'));
  expect((await json('b', 'trace', request.id)).steps.filter(({ outcome }) => outcome !== null)).toMatchObject([
    { peer: 'mesh hill', outcome: 'done', slowest: true },
    { node: 'mesh hill', name: 'unknown' },
  ]);
  expect((await json('outside', 'trace', request.id)).steps).toContainEqual(
    expect.objectContaining({ name: 'run', outcome: 'exit 0' }),
  );
});

let prometheus = undefined as unknown as ReturnType<typeof startPrometheus>;
let task = '';
let destroyedAt = 0;

// Not shown: a leader change during the scrape; no label names the leader.
test('MONR-04 Prometheus discovers and scrapes all nodes over TLS, and keeps its series through a rename', async () => {
  const config = await sh('a', 'robonet prometheus enable --listen :7419');
  prometheus = startPrometheus(lan.host('outside'), config, (await json('a', 'prometheus', 'status')).certificate);
  const series = async () =>
    (await prometheus.query('robonet_memory_size_bytes or robonet_member_up == 1'))
      .map(({ metric }) => JSON.stringify(metric))
      .sort();
  await until('all nodes are scraped', async () => expect(await series()).toHaveLength(5 + 25));
  const before = await series();
  await json('a', 'node', 'rename', 'd', 'den');
  await until('the new name is scraped', async () =>
    expect(await prometheus.query('robonet_member_info{name="den"}')).toHaveLength(5),
  );
  expect(await series()).toEqual(before);
});

test('MONR-06 the timeline is in causal order despite skewed clocks, and has the last events of a destroyed node', async () => {
  await sh('d', 'robonet agent stop');
  await startWithOwnClock(lan.host('d'), -5 * MINUTE);
  await until('den runs a task', () => sh('a', 'robonet run --on den -- true'));
  // An event names only the program, so each step has its own.
  for (const host of ['b', 'd', 'e'])
    await sh(host, 'for n in 0 1 2 3; do cp /bin/echo /usr/local/bin/echo-step$n; done');
  for (const [index, name] of ['b', 'den', 'e', 'den'].entries())
    await sh('a', `robonet run --on ${name} -- echo-step${index} --token hunter2`);
  // The first attempt waits until its node is destroyed.
  task = await sh(
    'a',
    `robonet run --detach --repeatable --prefer place=cellar -- sh -c 'test ! -e /etc/slow || sleep 300'`,
  );
  await sleep(2_000);
  destroyedAt = Date.now();
  await lan.host('e').powerCut();
  await until('e is down', async () => expect((await nodeAt('a', 'e')).liveness).toBe('down'));
  const { lines, gaps, clocks } = await json(
    'a',
    'timeline',
    '--around',
    new Date(destroyedAt).toISOString(),
    '--limit',
    '1000',
  );
  const steps = lines.flatMap(({ node, text }) => /step\d/.exec(text)?.map((step) => `${step} ${node}`) ?? []);
  expect(steps).toEqual(['step0 b', 'step1 den', 'step2 e', 'step3 den']);
  expect(gaps).toContainEqual(expect.objectContaining({ node: 'e', to: null }));
  expect(Math.round(clocks.find(({ node }) => node === 'den').aheadMs / MINUTE)).toBe(-5);
});

// Not shown: a whole hour. The node has a few minutes of history.
test('MONR-03 peers serve the last hour of a destroyed node and mark the gap at its end', async () => {
  // b can still suspect e after a has declared it down.
  await until('b sees e down', async () => expect((await nodeAt('b', 'e')).liveness).toBe('down'));
  const { times, series, gaps, sources } = await json('b', 'metrics', 'e', '--since', '1h');
  expect(sources).not.toContain('e');
  expect(times[series.memory.findLastIndex((value) => value !== null)]).toBeGreaterThan(destroyedAt - 30_000);
  // From the first sample on, nothing is missing, although e and its holders were away in the tests above.
  expect(gaps.slice(1)).toMatchObject([{ to: null }]);
  expect(await sh('b', 'robonet metrics e')).toMatch(/^memory +·+[▁-█][^]*no data since/m);
});

test('MONR-04 the series of a dead node are stale', async () => {
  onTestFinished(prometheus.stop);
  const { aid } = await nodeAt('a', 'e');
  await until('Prometheus marks it', async () =>
    expect(await prometheus.query(`{instance="${aid}", __name__=~"up|robonet_.*"}`)).toMatchObject([
      { value: [expect.anything(), '0'] },
    ]),
  );
});

test('MONR-07 a trace shows the retry of a task, and its dead node as unknown', async () => {
  await until('the second attempt ends', async () =>
    expect(await sh('b', `robonet trace ${task}`)).toMatch(/run \(attempt 2\): exit 0/),
  );
  const text = await sh('b', `robonet trace ${task}`);
  for (const step of [
    /a +send → e: accepted/,
    /a +wait for the result → e: node lost +← slowest/,
    /e +unknown: unreachable/,
  ])
    expect(text).toMatch(step);
});

// Not shown: the memory in use; each answer and the merge hold a fixed number of lines.
test('MONR-08 a search covers all reachable nodes, names the others, and masks secrets', async () => {
  const { document, result } = await robonet<{ lines: Line[] }>(lan.host('c'), [
    'logs',
    'ECHO-step',
    '--since',
    '10m',
    '--limit',
    '3',
  ]);
  expect({ code: result.code, ...document }).toMatchObject({
    code: 2,
    truncated: true,
    unreachable: ['e'],
    lines: [{ node: 'den' }, { node: 'e' }, { node: 'den' }],
  });
  for (const { text } of document.lines) expect(text).not.toContain('hunter2');
  expect((await robonet(lan.host('c'), ['logs', 'echo-step', '--until', '30m'])).document['lines']).toEqual([]);
});

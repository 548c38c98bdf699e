import { afterEach, expect, test } from 'vitest';
import { createClient } from '#agent/api/client.ts';
import type { RunningCommand } from './lab/command.ts';
import { record } from './lab/report.ts';
import { waitFor } from './lab/wait-for.ts';
import { robonetOk, statusOf } from './stage/documents.ts';
import { useLan } from './stage/lan.ts';
import { adopt, found, waitForMembers } from './stage/mesh.ts';
import { robonetProgram } from './stage/programs.ts';
import { expectNobodyQuarantined } from './stage/sentinel.ts';

const NAMES = ['attic', 'cellar', 'shed'];
const lan = useLan(
  () => NAMES.map((name) => ({ name, programs: { robonet: robonetProgram() } })),
  async () => {
    const [attic, ...others] = NAMES.map(lan.host);
    await found(attic!);
    await adopt(attic!, others);
    await waitForMembers(attic!, NAMES, lan.evidence);
    for (const { name } of others) await robonetOk(attic!, ['node', 'verify', name]);
    await eventually('there are three voters', async () => (await statusOf(attic!)).mesh?.voters === 3);
  },
);

const started: RunningCommand[] = [];
const eventually = (what, look) => waitFor(what, { withinMs: 120_000, evidence: lan.evidence }, look);
const api = (host = 'attic') => createClient(lan.host(host).path('/run/robonet/agent.sock'));
const poolOf = async (pool, host?) => (await api(host).call('pools.status', { pool }, { timeoutMs: 0 })).pools[0]!;
const workerOf = async (pool, name) => (await poolOf(pool)).workers.find((worker) => worker.name === name);
const sh = (script, host = 'attic') => lan.host(host).check(['bash', '-eo', 'pipefail', '-c', script]);
const submit = (pool, ids, host?) =>
  api(host).call('pools.submit', { pool, jobs: ids.map((id) => ({ id, input: id })) }, { timeoutMs: 0 });
const numbers = (count) => Array.from({ length: count }, (_, index) => String(index));
const jobsOf = async (pool, host?) => (await Array.fromAsync(api(host).stream('pools.jobs', { pool }))).flat();
const measured = (useCase, what, ms, promisedMs) => record({ useCase, what, measuredMs: Math.round(ms), promisedMs });

/** Runs robonet in the background. Its process id is the first line of its output. */
async function start(host, words) {
  const command = await lan
    .host(host)
    .start(['sh', '-c', 'echo $$; exec robonet "$@"', 'sh', ...words], { timeoutMs: 300_000 });
  started.push(command);
  const { value: pid } = await eventually('it has started', () => /^\d+/.exec(command.stdout())?.[0]);
  return { ...command, signal: (name) => sh(`kill -${name} ${pid}`, host) };
}

async function startWorker(pool, name, script, ...options) {
  const [host, label] = name.split('/');
  const worker = await start(host, [
    'worker',
    'start',
    pool,
    '--name',
    label,
    ...options,
    '--',
    'sh',
    '-c',
    script,
    'sh',
  ]);
  await eventually(`${name} has joined`, () => worker.stderr().includes('working for pool'));
  return worker;
}

afterEach(() => {
  for (const { child } of started.splice(0)) child.kill('SIGKILL');
});

test('WAG-01 workers on several nodes form one pool, which grows from one to ten', async () => {
  await startWorker('grow', 'attic/0', 'sleep 600');
  await submit('grow', numbers(25));
  await eventually('one job runs', async () => (await poolOf('grow')).jobs.running === 1);
  await Promise.all(
    numbers(9).map((n) => startWorker('grow', `${NAMES[Number(n) % 3]}/w${n}`, 'sleep 600', '-j', '2')),
  );
  await eventually('all are busy', async () => (await poolOf('grow')).jobs.running === 19);
  const shown = await sh('robonet pool status grow', 'shed');
  expect(shown).toMatch(/^grow +10 +19 +6 +19 /m);
  expect(shown.match(/^\w+\/w\d +healthy +2 +2 .* m?s ago$/gm)).toHaveLength(9);
  expect(await sh('robonet pool cancel grow --all')).toBe('cancelled 25 jobs\n');
});

test('WAG-02 a frozen worker loses its job, and its late result is rejected', async () => {
  const frozen = await startWorker(
    'freeze',
    'shed/a',
    'touch /tmp/begun; until test -e /tmp/go; do sleep 0.1; done; touch /tmp/done; echo late',
  );
  await submit('freeze', ['job']);
  await eventually('the job has begun', () => lan.host('shed').has('/tmp/begun'));
  await frozen.signal('STOP');
  await sh('touch /tmp/go', 'shed');
  await startWorker('freeze', 'cellar/b', 'echo second');
  await eventually('the other worker has the result', async () => (await poolOf('freeze')).jobs.succeeded === 1);
  expect(lan.host('shed').has('/tmp/done')).toBe(true);
  await frozen.signal('CONT');
  await eventually('the late result is rejected', () => frozen.stderr().includes('the result of job job is rejected'));
  expect(await jobsOf('freeze')).toMatchObject([
    { state: 'succeeded', output: 'second\n', worker: 'cellar/b', failures: [{ worker: 'shed/a' }] },
  ]);
});

test('WAG-03 shares follow a four-fold difference in speed', async () => {
  const seconds = { 'attic/fast': 0.2, 'cellar/middle': 0.4, 'shed/slow': 0.8 };
  const script = (pause) => `while read -r job; do sleep ${pause}; echo "$job"; done`;
  await Promise.all(
    Object.entries(seconds).map(([name, pause]) => startWorker('speed', name, script(pause), '--json-lines')),
  );
  await submit('speed', numbers(70));
  const { elapsedMs } = await eventually('all are done', async () => (await poolOf('speed')).jobs.succeeded === 70);
  measured('WAG-03', 'total time, where the ideal split takes 8 s', elapsedMs, 9_600);
  // The ideal split is 40, 20 and 10. A worker with 20 % more than its part would end 20 % late.
  const { workers } = await poolOf('speed');
  for (const [index, ideal] of [40, 20, 10].entries())
    expect(Math.abs(workers[index]!.succeeded - ideal)).toBeLessThanOrEqual(0.2 * ideal);
  expect(workers.map(({ state }) => state)).toEqual(['healthy', 'healthy', 'healthy']);
  expect(workers[0]!.share).toBeGreaterThan(workers[2]!.share!);
  expect(await sh('robonet pool status speed')).toMatch(/JOBS\/S +SHARE[^]*\d+%[^]*share is its measured speed/);
});

test('WAG-04 drain and TERM finish the running job and take no more; KILL reassigns it', async () => {
  const script = 'until test -e /tmp/finish; do sleep 0.1; done';
  const [drained, terminated, killed] = await Promise.all(
    ['drained', 'terminated', 'killed'].map((name) => startWorker('stop', `shed/${name}`, script)),
  );
  await submit('stop', numbers(6));
  await eventually('three jobs run', async () => (await poolOf('stop')).jobs.running === 3);
  await sh('robonet pool drain stop shed/drained --detach');
  await terminated!.signal('TERM');
  await eventually(
    'both drain',
    async () => (await poolOf('stop')).workers.filter(({ state }) => state === 'draining').length === 2,
  );
  await killed!.signal('KILL');
  measured(
    'WAG-04',
    'from KILL until the job is queued again',
    (await eventually('its job waits', async () => (await poolOf('stop')).jobs.waiting === 4)).elapsedMs,
    10_000,
  );
  await sh('touch /tmp/finish', 'shed');
  expect([(await drained!.ended).code, (await terminated!.ended).code]).toEqual([0, 0]);
  expect(await poolOf('stop')).toMatchObject({ workers: [], jobs: { succeeded: 2, waiting: 4 } });
  await startWorker('stop', 'attic/spare', 'true');
  await eventually('the rest is done', async () => (await poolOf('stop')).jobs.succeeded === 6);
});

test('WAG-05 a job that crashes three workers is parked, and can be inspected, retried or discarded', async () => {
  const script =
    'while read -r job; do case $job in *poison*) test -e /tmp/fixed || { echo bad pointer >&2; kill -SEGV $$; };; esac; echo "$job"; done';
  await Promise.all(NAMES.map((host) => startWorker('crash', `${host}/w`, script, '--json-lines')));
  await submit('crash', ['poison1', 'poison2']);
  await eventually('both are parked', async () => (await poolOf('crash')).jobs.parked === 2);
  const evidence = await sh('robonet pool jobs crash poison1');
  for (const host of NAMES) expect(evidence).toContain(`on ${host}/w: was killed by SIGSEGV: bad pointer`);
  await eventually('status shows it', async () =>
    (await sh('robonet status || true', 'shed')).includes('pool crash has parked jobs'),
  );
  await sh('seq 30 | robonet pool submit crash --wait');
  expect((await poolOf('crash')).workers.map(({ state }) => state)).toEqual(['healthy', 'healthy', 'healthy']);
  for (const host of NAMES) await sh('touch /tmp/fixed', host);
  await sh('robonet pool cancel crash poison2; robonet pool retry crash');
  await eventually('the retried job succeeds', async () => (await poolOf('crash')).jobs.succeeded === 31);
  expect((await poolOf('crash')).jobs).toMatchObject({ parked: 0, cancelled: 1 });
});

test('WAG-06 a semaphore never has three holders through a partition of the leader, and a crashed holder frees its slot', async () => {
  // One clock and one list for all hosts: the test counts the holders' processes.
  const holders = async () =>
    (
      await Promise.all(
        NAMES.map(async (name) =>
          (await lan.host(name).processes()).filter(({ command }) => command === 'sleep 601').map(() => name),
        ),
      )
    ).flat();
  const hold = (host) => start(host, ['semaphore', 'run', 'uplink', '--limit', '2', '--', 'sleep', '601']);
  const until = (what, expected) =>
    eventually(what, async () => {
      const now = await holders();
      most = Math.max(most, now.length);
      return now.join() === NAMES.flatMap((name) => expected.filter((each) => each === name)).join();
    });
  let most = 0;
  const leader = (await statusOf(lan.host('attic'))).mesh!.leader!;
  const [one, two] = NAMES.filter((name) => name !== leader);
  const cutOff = await hold(leader);
  const crashing = await hold(one);
  await until('two hold it', [leader, one]);
  await Promise.all([hold(two), hold(two)]);
  await eventually('two wait', async () => (await api(one).call('pools.semaphores', {}))[0]!.waiting.length === 2);
  await lan.lab.split([lan.host(leader)], [one!, two!].map(lan.host));
  await until("the old leader's slot has moved", [one, two]);
  expect(await cutOff.ended).toMatchObject({ code: 75, stderr: expect.stringContaining('was lost') });
  await lan.lab.healAll();
  await crashing.signal('KILL');
  measured(
    'WAG-06',
    "from a holder's crash until its slot is taken",
    (await until('the slot is free', [two, two])).elapsedMs,
    10_000,
  );
  expect(most).toBe(2);
  await waitForMembers(lan.host(leader), NAMES);
});

test('WAG-07 when a party dies at a barrier, a replacement completes it or all are told that it failed', async () => {
  const arrive = (name, timeout, count) =>
    Promise.all(
      numbers(count).map((n) => start(NAMES[Number(n) % 3], ['barrier', 'wait', name, '5', '--timeout', timeout])),
    );
  const waiting = (name, count) =>
    eventually(
      `${count} wait`,
      async () => (await api().call('pools.barriers', {})).find((each) => each.name === name)?.waiting === count,
    );
  for (const name of ['replaced', 'failed']) {
    const [dying, ...early] = await arrive(name, '2m', 4);
    await waiting(name, 4);
    await dying!.signal('KILL');
    await waiting(name, 3);
    const late = await (name === 'replaced' ? arrive(name, '2m', 2) : arrive(name, '1s', 1));
    const ends = await Promise.all([...early, ...late].map(({ ended }) => ended));
    if (name === 'replaced') expect(ends.map(({ code }) => code)).toEqual([0, 0, 0, 0, 0]);
    else
      expect(ends).toMatchObject(
        Array(4).fill({ code: 75, stderr: expect.stringContaining('4 of 5 parties arrived') }),
      );
  }
});

test.each(['wrong', 'slow'])(
  'WAG-08 a worker that becomes %s gets less work, then probation, and recovers',
  async (fault) => {
    const script = `while read -r job; do sleep 0.05; test -e /tmp/slow && sleep 1.5; test -e /tmp/wrong && echo '{"error":"bad RAM"}' || echo "$job"; done`;
    await Promise.all(NAMES.map((host) => startWorker(fault, `${host}/w`, script, '--json-lines')));
    await submit(fault, numbers(10_000));
    const reaches = async (state) =>
      (
        await eventually(`it is ${state}`, () =>
          workerOf(fault, 'shed/w').then((worker) => worker?.state === state && worker),
        )
      ).value;
    await eventually('it has worked', async () => (await workerOf(fault, 'shed/w'))!.succeeded > 10);
    await sh(`touch /tmp/${fault}`, 'shed');
    expect((await reaches('reduced')).reason).toMatch(new RegExp(`^${fault}: `));
    await reaches('probation');
    expect(await sh(`robonet pool status ${fault}`)).toContain(`shed/w: ${fault}: `);
    await sh(`rm /tmp/${fault}`, 'shed');
    const { reason, succeeded } = await reaches('healthy');
    expect(reason).toMatch(/^recovered/);
    await eventually('it has worked again', async () => (await workerOf(fault, 'shed/w'))!.succeeded > succeeded + 30);
    const { coordinator, pools } = await api().call('pools.status', { pool: fault });
    expect(pools[0]!.jobs.failed).toBe(0);
    const changes = (await sh('robonet events --limit 200 --json', coordinator!)).matchAll(
      new RegExp(`worker (\\S+) of pool ${fault} is (?:on )?(\\w+)`, 'g'),
    );
    expect([...changes].map(([, worker, state]) => `${worker} ${state}`).sort()).toEqual([
      'shed/w healthy',
      'shed/w probation',
      'shed/w reduced',
    ]);
    await sh(`robonet pool cancel ${fault} --all`);
  },
);

test('WAG-09 the coordinator loses power during 1,000 jobs, and each has exactly one result', async () => {
  const { coordinator } = await api().call('pools.status', {});
  const survivors = NAMES.filter((name) => name !== coordinator);
  const script = 'while read -r job; do sleep 0.01; date +%s%3N >> /tmp/times; echo "$job" | sed s/input/output/; done';
  await Promise.all(NAMES.map((host) => startWorker('ledger', `${host}/w`, script, '--json-lines')));
  const waiter = await start(survivors[0], ['pool', 'submit', 'ledger', '--wait', ...numbers(1_000)]);
  await eventually('work is under way', async () => (await poolOf('ledger')).jobs.succeeded > 100);
  await lan.host(coordinator!).powerCut();
  const { code, stdout } = await waiter.ended;
  expect([code, stdout.trim().split('\n').slice(1)]).toEqual([0, numbers(1_000)]);
  expect((await jobsOf('ledger', survivors[1])).map(({ state, output }) => `${state} ${output}`)).toEqual(
    numbers(1_000).map((n) => `succeeded ${n}`),
  );
  for (const host of survivors) {
    const times = (await sh('cat /tmp/times', host)).trim().split('\n').map(Number);
    measured(
      'WAG-09',
      'longest idle time of a worker',
      Math.max(...times.slice(1).map((time, index) => time - times[index]!)),
      10_000,
    );
  }
  await lan.host(coordinator!).powerOn();
  await lan.host(coordinator!).check(['robonet', 'agent', 'start']);
  await waitForMembers(lan.host(survivors[0]!), NAMES);
  await expectNobodyQuarantined(lan);
});

import { afterAll, beforeAll, expect, test } from 'vitest';
import { eventually, startAgents, type TestAgents } from '#test/kit/agents.ts';
import type { Pools } from './contract.ts';
import { COORDINATOR_KEY } from './records.ts';

let mesh: TestAgents;
let here: Pools;
let there: Pools;
const statusOf = async (pool: string) => (await mesh.agents[0]!.client.call('pools.status', { pool })).pools[0]!;

beforeAll(async () => {
  mesh = await startAgents(['attic', 'shed']);
  [here, there] = (await Promise.all(mesh.agents.map((agent) => agent.platform('pools').use('pools')))) as [
    Pools,
    Pools,
  ];
}, 60_000);
afterAll(() => mesh.stop());

test('a job id runs once, however often and wherever it is submitted', async () => {
  const ran: string[] = [];
  const worker = there.work('double', ({ id, input }) => (ran.push(id), 2 * (input as number)), { concurrency: 4 });
  const jobs = Array.from({ length: 500 }, (_, index) => ({ id: `job/${index}`, input: index }));
  const results = await Promise.all([here, there].flatMap((pools) => jobs.map((job) => pools.run('double', job))));
  expect(results.map(({ output }) => output)).toEqual([...jobs, ...jobs].map(({ input }) => 2 * input));
  const [other, same] = await Promise.allSettled([99, 3].map((input) => here.run('double', { id: 'job/3', input })));
  expect([other, same]).toMatchObject([
    { reason: { code: 'RN-POOL-002' } },
    { value: { state: 'succeeded', output: 6, worker: 'shed/agent-1' } },
  ]);
  expect(ran.sort()).toEqual(jobs.map(({ id }) => id).sort());
  expect(await here.wait('double', 'never')).toMatchObject({ state: 'unknown' });
  await worker.drain();
  await eventually(async () =>
    expect(await statusOf('double')).toMatchObject({ workers: [], jobs: { succeeded: 500, running: 0 } }),
  );
});

test('errors are retried with rising fencing tokens, and timeouts and large outputs fail the job', async () => {
  const tokens: number[] = [];
  here.work('errors', ({ id, token, attempt }) => {
    if (id === 'hangs') return new Promise(() => undefined);
    if (id === 'large') return 'x'.repeat(50_000);
    tokens.push(token);
    throw new Error(`no paper on attempt ${attempt}`);
  });
  const { state, failures } = await there.run('errors', { id: 'throws' });
  expect([state, failures!.map(({ reason }) => reason)]).toEqual([
    'failed',
    [1, 2, 3].map((attempt) => `no paper on attempt ${attempt}`),
  ]);
  expect(tokens[0]! < tokens[1]! && tokens[1]! < tokens[2]!).toBe(true);
  expect((await there.run('errors', { id: 'hangs' }, { retries: 0, timeoutMs: 50 })).failures).toMatchObject([
    { reason: /did not finish within/ },
  ]);
  expect((await there.run('errors', { id: 'large' }, { retries: 0 })).failures![0]!.reason).toMatch(/larger than 40/);
  await expect(here.submit('errors', [{ id: 'big', input: 'x'.repeat(20_000) }])).rejects.toThrow(
    /input of job big is larger/,
  );
});

test('cancelling stops a running job and a waiting one', async () => {
  let signal: AbortSignal | undefined;
  there.work(
    'slow',
    (job) =>
      new Promise(() => {
        signal = job.signal;
      }),
  );
  const results = Promise.all(['a', 'b'].map((id) => here.run('slow', { id })));
  await eventually(() => expect(signal).toBeDefined());
  expect(await there.cancel('slow', ['a', 'b', 'other'])).toBe(2);
  expect(await results).toMatchObject([{ state: 'cancelled' }, { state: 'cancelled' }]);
  await eventually(() => expect(signal!.aborted).toBe(true));
});

test('a running job stays with its worker when the coordinator is deposed', async () => {
  const finished = Promise.withResolvers<string>();
  let runs = 0;
  for (const pools of [here, there])
    pools.work('long', () => {
      runs += 1;
      return finished.promise;
    });
  const result = here.run('long', { id: 'a' });
  await eventually(() => expect(runs).toBe(1));
  await mesh.agents[0]!.platform('pools').store.delete(COORDINATOR_KEY);
  await eventually(async () =>
    expect(await statusOf('long')).toMatchObject({ jobs: { running: 1 }, workers: { length: 2 } }),
  );
  finished.resolve('once');
  expect([(await result).output, runs]).toEqual(['once', 1]);
});

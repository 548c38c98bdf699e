import { randomBytes } from 'node:crypto';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { collectAll } from '#agent/runtime/heap-care.ts';
import { eventually, startAgents, type TestAgent, type TestAgents } from '#test/kit/agents.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';

let mesh: TestAgents;
let agent: TestAgent;
const pools = () => agent.platform('pools').use('pools');
const countsOf = async (pool: string) =>
  (await agent.client.call('pools.status', { pool }, { timeoutMs: 0 })).pools[0]!.jobs;
const storedBytes = () =>
  agent
    .platform('pools')
    .store.local.list('trusted/journal/')
    .entries.reduce((sum, { value }) => sum + (value as Uint8Array).length, 0);
const noise = (bytes: number) => randomBytes(bytes * 0.75).toString('base64');
const heapBytes = () => (collectAll(), process.memoryUsage().heapUsed);
const restart = () => agent.stop().then(() => agent.start());

beforeEach(async () => {
  mesh = await startAgents(['attic']);
  agent = mesh.agents[0]!;
}, 60_000);
afterEach(() => mesh.stop());

test(
  '100,000 waiting jobs fit, survive a restart in order, and more are refused once the pools are full',
  { timeout: 240_000 },
  async () => {
    const jobs = Array.from({ length: 100_000 }, (_, index) => ({ id: `abcdefgh-${index}`, input: String(index) }));
    await (await pools()).submit('many', jobs.slice(0, 1));
    const before = heapBytes();
    await (await pools()).submit('many', jobs);
    // The built agent has a heap of 192 MiB.
    expect(heapBytes() - before).toBeLessThan(40 * 1024 * 1024);
    await expect((await pools()).submit('many', [{ id: 'one more' }])).rejects.toMatchObject({ code: 'RN-POOL-004' });
    await restart();
    const ran: string[] = [];
    (await pools()).work('many', ({ id }) => void ran.push(id), { concurrency: 100 });
    await (await pools()).wait('many', jobs.at(-1)!.id);
    expect(ran).toEqual(jobs.map(({ id }) => id));
    expect((await countsOf('many')).succeeded).toBe(LIMITS.resultsMax);
    const large = Array.from({ length: 300 }, (_, index) => ({ id: String(index), input: noise(16_000) }));
    await expect((await pools()).submit('large', large)).rejects.toMatchObject({ code: 'RN-POOL-004' });
  },
);

test(
  '15 MB of results stay within the quota, and old waiting and failed jobs outlive them',
  { timeout: 240_000 },
  async () => {
    const client = await pools();
    await client.submit('idle', [{ id: 'old', input: 'keep me' }]);
    client.work('flood', ({ id }) => (id === 'bad' ? Promise.reject(new Error('no')) : noise(30_000)), {
      concurrency: 8,
    });
    await client.run('flood', { id: 'bad' });
    let most = 0;
    const sampling = setInterval(() => {
      most = Math.max(most, storedBytes());
    }, 200);
    const results = await Promise.all(
      Array.from({ length: 500 }, (_, index) => client.run('flood', { id: String(index) })),
    );
    clearInterval(sampling);
    expect(results.filter(({ output }) => (output as string).length === 30_000)).toHaveLength(500);
    expect(most).toBeLessThan(LIMITS.retainedBytesMax + 1024 * 1024);
    expect(agent.logged.filter((line) => line.includes('coordinator'))).toEqual([]);
    await restart();
    await eventually(async () =>
      expect((await countsOf('flood')).succeeded * 30_000).toBeLessThan(LIMITS.retainedBytesMax),
    );
    expect(await (await pools()).wait('flood', '499')).toMatchObject({ state: 'succeeded' });
    expect(await (await pools()).wait('flood', '0')).toMatchObject({ state: 'unknown' });
    expect(await (await pools()).wait('flood', 'bad')).toMatchObject({ state: 'failed' });
    (await pools()).work('idle', ({ input }) => input);
    expect(await (await pools()).wait('idle', 'old')).toMatchObject({ output: 'keep me' });
  },
);

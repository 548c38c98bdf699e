import { afterAll, beforeAll, expect, test } from 'vitest';
import * as z from 'zod';
import { eventually, startAgents } from '#test/kit/agents.ts';

let mesh, one, two;
beforeAll(async () => {
  mesh = await startAgents(['one', 'two']);
  [one, two] = mesh.agents.map((agent) => agent.platform('kv'));
});
afterAll(() => mesh.stop());

const job = z.object({ tries: z.int(), input: z.instanceof(Uint8Array).optional() });

test("typed views store values under the feature's name and skip those of another type", async () => {
  const jobs = two.store.at('jobs/', job);
  const changes = jobs.watch('')[Symbol.asyncIterator]();
  await one.store.put('jobs/a', 'not a job');
  const value = { tries: 1, input: Uint8Array.of(1, 2) };
  const { revision } = await jobs.transact({
    checks: [{ kind: 'revision', key: 'b', equals: 0 }],
    writes: ['b', 'c'].map((key) => ({ kind: 'put', key, value })),
  });
  expect(await one.node.store.get('kv/jobs/b')).toMatchObject({ revision });
  expect(await jobs.list('', { limit: 1 })).toMatchObject({ entries: [{ key: 'b', value }], more: true });
  expect((await changes.next()).value).toMatchObject({ key: 'b', revision, entry: { value } });
  await expect(jobs.get('a')).rejects.toThrow('"kv/jobs/a" does not match');
  await expect(jobs.put('d', { tries: 'x' })).rejects.toThrow('invalid tries');
});

test('a cached view decodes a value once, and again after a change', async () => {
  const jobs = one.store.at('cached/', job).cached();
  await jobs.put('a', { tries: 1 });
  expect(jobs.local.list('').entries[0].value).toBe(jobs.local.get('a').value);
  await two.store.put('cached/a', { tries: 2 });
  expect((await jobs.get('a')).value).toEqual({ tries: 2 });
});

test('a leader that throws gives up the role and runs again', async () => {
  const terms = [];
  const stop = one.leader.run('flaky', (term) => {
    if (terms.push(term) === 1) throw new Error('broken');
  });
  await eventually(() => expect(terms.map(({ signal }) => signal.aborted)).toEqual([true, false]));
  await stop();
  await eventually(() => expect(one.leader.current('flaky')).toBeNull());
});

test('when the leader stops, another node takes over and the old one is fenced', async () => {
  const terms = [];
  const lead = (term) => void terms.push({ ...term, alone: terms.every(({ signal }) => signal.aborted) });
  two.leader.run('cron', lead);
  await eventually(() => expect(terms).toHaveLength(1));
  one.leader.run('cron', lead);
  expect(one.leader.current('cron')).toBe(two.node.status().self.aid);
  await mesh.agents[1].stop();
  await eventually(() => expect(terms.map(({ alone }) => alone)).toEqual([true, true]));
  expect(terms[1].token).toBeGreaterThan(terms[0].token);
  const results = await Promise.all(
    terms.map(({ fence }) => one.store.transact({ checks: [fence], writes: [{ kind: 'put', key: 'ran', value: 1 }] })),
  );
  expect(results.map(({ succeeded }) => succeeded)).toEqual([false, true]);
});

import { expect, test } from 'vitest';
import { Cluster } from './cluster.ts';

test('only an online member whose call has just failed counts as reconnecting', async () => {
  let elapsed = 0;
  const member = { id: 'c', name: 'c', isUp: true };
  const env = {
    self: 'a',
    members: () => [member],
    elapsed: () => elapsed,
    call: () => Promise.reject(new Error('the link was closed')),
  };
  const cluster = new Cluster(env, env.call);
  Object.assign(cluster.peer('c'), { report: {}, absentSince: null });
  expect(cluster.isReconnecting()).toBe(false);
  await cluster.call('c', 'claim', { claims: [] });
  expect(cluster.isReconnecting()).toBe(true);
  member.isUp = false;
  expect(cluster.isReconnecting()).toBe(false);
  member.isUp = true;
  elapsed = 6_000;
  expect(cluster.isReconnecting()).toBe(false);
});

import { describe, expect, test } from 'vitest';
import { Health } from './health.ts';
import { plan } from './plan.ts';

/** "a1" is version 1 on node a, healthy and fit unless more words follow. */
function replica(text) {
  const [[node, version], standing = 'fit', health] = text.split(' ');
  return { node, version, standing, isHealthy: ['lost', 'away'].includes(standing) ? undefined : health !== 'failing' };
}

test.each([
  ['places on the best nodes', 2, '1', [], 'cba', 'b1 c1'],
  ['places as many as fit', 3, '1', [], 'a', 'a1'],
  ['replaces a lost replica', 1, '1', ['a1 lost'], 'b', 'b1'],
  ['keeps a lost replica that nobody can replace', 1, '1', ['a1 lost'], '', 'a1'],
  ['waits for a restarting agent', 1, '1', ['a1 away'], 'b', 'a1'],
  ['leaves a quarantined node', 1, '1', ['a1 forbidden'], '', ''],
  ['leaves draining nodes one at a time', 2, '1', ['a1 unfit', 'b1 unfit'], 'cd', 'b1 c1'],
  ['updates one replica', 2, '2', ['a1', 'b1'], '', 'a2 b1'],
  ['halts at a failing update', 2, '2', ['a2 fit failing', 'b1'], '', 'a2 b1'],
  ['does not spread a failing update by failover', 2, '2', ['a2 fit failing', 'b1 lost'], 'c', 'a2 c1'],
  ['updates a failing replica first', 2, '3', ['a1', 'b2 fit failing'], '', 'a1 b3'],
  ['keeps the healthy replica when scaling down', 1, '1', ['a1 fit failing', 'b1'], '', 'b1'],
])('the scheduler %s', (_title, count, version, replicas, free, expected) => {
  const planned = plan({ count, version, replicas: replicas.map(replica), free: free.split('') });
  expect(planned.map((each) => each.node + each.version).join(' ')).toBe(expected);
});

describe('health', () => {
  const running = { pid: 7, restarts: 0, exit: '' };

  test('three failed checks in a row restart a replica', () => {
    const health = new Health();
    const restarts = [null, 'down', null, 'down', 'down', 'down'].map((failure, at) => health.observe(running, failure, at * 5_000));
    expect(restarts.indexOf(true)).toBe(5);
  });

  test('a slow start gets two minutes', () => {
    const health = new Health();
    expect([0, 1, 2, 119, 120].map((seconds) => health.observe(running, 'down', seconds * 1_000)).indexOf(true)).toBe(4);
  });

  test('a crash loop is failing even if another program answers on the port', () => {
    const health = new Health();
    for (const pid of [7, 8, 9]) health.observe({ ...running, pid }, null, pid * 5_000);
    expect(health.status.state).toBe('failing');
  });
});

import { expect, test } from 'vitest';
import { Cluster, SimNode } from './cluster.ts';
import { simulateService } from './scenario.ts';

test('the service scheduler keeps its invariants for 300 seeds', () => {
  for (let seed = 0; seed < 300; seed += 1) expect(() => simulateService(seed)).not.toThrow();
});

test.each(
  [1, 2, 3, 4].flatMap((count) =>
    [true, false].flatMap((writesData) => ['crashes-late', 'crashes-later'].map((how) => [count, writesData, how])),
  ),
)(
  'a version that crashes after passing its checks gives way to the healthy one: %i replicas, data: %s, %s',
  (count, writesData, behaviour) => {
    const cluster = new Cluster(
      ['a', 'b', 'c', 'd'].map((name) => new SimNode(name, 0)),
      count,
      writesData,
    );
    const runFor = (rounds) => {
      for (let round = 0; round < rounds; round += 1) {
        cluster.advance();
        cluster.schedule();
      }
      return cluster.placement;
    };
    const before = runFor(50).replicas;
    cluster.version = 'v1';
    cluster.behaviours.set(cluster.version, behaviour);
    expect(runFor(behaviour === 'crashes-late' ? 60 : 600)).toMatchObject({
      replicas: before,
      proven: ['v0'],
      failed: ['v1'],
    });
    expect(cluster.healthy()).toHaveLength(count);
  },
);

test.each([2, 3, 4])('a version that crashes within ten seconds takes down one of %i replicas', (count) => {
  const cluster = new Cluster(
    ['a', 'b', 'c', 'd'].map((name) => new SimNode(name, 0)),
    count,
    false,
  );
  const healthy = Array.from({ length: 300 }, (_, round) => {
    if (round === 50) {
      cluster.version = 'v1';
      cluster.behaviours.set(cluster.version, 'crashes-soon');
    }
    cluster.advance();
    cluster.schedule();
    return cluster.healthy().length;
  });
  expect([Math.min(...healthy.slice(50)), healthy.at(-1), cluster.placement.failed]).toEqual([
    count - 1,
    count,
    ['v1'],
  ]);
});

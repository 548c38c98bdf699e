import { describe, expect, test } from 'vitest';
import { Health } from './replicas/health.ts';
import { keptSources, rollbackVersion, withChange } from './records/history.ts';
import { plan } from './placement/plan.ts';
import { versionOf } from './public/versions.ts';

/** "a1" is version 1 on node a, up and healthy unless more words follow. `from=bc` lists the nodes that it has tried. */
function replica(text) {
  const [[node, version], ...words] = text.split(' ');
  const standing = words.find((word) => ['lost', 'away', 'forbidden'].includes(word)) ?? 'up';
  const condition =
    words.find((word) => ['trial', 'unknown', 'failing', 'looping'].includes(word)) ??
    (standing === 'up' ? 'healthy' : 'unknown');
  return {
    node,
    version,
    standing,
    condition,
    hasData: words.includes('data'),
    tried: /from=(\w+)/.exec(text)?.[1].split(''),
  };
}

test.each([
  ['places on the best nodes', 2, '1', [], 'cba', 'b1 c1'],
  ['places as many as fit', 3, '1', [], 'a', 'a1'],
  ['replaces a lost replica', 1, '1', ['a1 lost'], 'b', 'b1'],
  ['keeps a lost replica that nobody can replace', 1, '1', ['a1 lost'], '', 'a1'],
  ['waits for a restarting agent', 1, '1', ['a1 away'], 'b', 'a1'],
  ['leaves a quarantined node', 1, '1', ['a1 forbidden'], '', ''],
  ['leaves draining nodes one at a time', 2, '1', ['a1', 'b1'], 'cd', 'b1 c1'],
  ['updates one replica', 2, '2', ['a1', 'b1'], 'ab', 'a2 b1'],
  ['waits until the first updated replica has stayed up', 3, '2', ['a2 trial', 'b1', 'c1'], 'abc', 'a2 b1 c1'],
  ['does not wait that long for the later ones', 3, '2', ['a2', 'b2 trial', 'c1'], 'abc', 'a2 b2 c2'],
  ['nor for a version that was healthy before', 2, '1', ['a1 trial', 'b2'], 'ab', 'a1 b1'],
  ['halts at a failing update', 2, '2', ['a2 failing', 'b1'], 'ab', 'a2 b1'],
  ['does not spread a failing update by failover', 2, '2', ['a2 failing', 'b1 lost'], 'ac', 'a2 c1'],
  ['does not spread a failing update by a reboot', 2, '2', ['a2 failing', 'b1 unknown'], 'ab', 'a2 b1'],
  ['does not spread a failing update by scaling', 3, '2', ['a2 failing', 'b1'], 'abc', 'a2 b1 c1'],
  ['does not continue an update whose only replica is lost', 2, '2', ['a2 lost', 'b1'], 'b', 'a2 b1'],
  ['updates a failing replica first', 2, '3', ['a1', 'b2 failing'], 'ab', 'a1 b3'],
  ['keeps the healthy replica when scaling down', 1, '1', ['a1 failing', 'b1'], 'ab', 'b1'],
  ['moves a replica in a crash loop', 1, '1', ['a1 looping'], 'ab', 'b1'],
  ['returns a replica that fails everywhere to its data', 1, '1', ['b1 looping from=a'], 'ab', 'a1'],
  ['then leaves it there', 1, '1', ['a1 looping from=ab'], 'abc', 'a1'],
  ['tries a failing update on another node', 1, '2', ['a2 looping'], 'ab', 'b2'],
  ['does not try it away from its data', 1, '2', ['a2 looping data'], 'ab', 'a1'],
  ['restores the healthy version on the original node', 1, '2', ['b2 looping from=a'], 'ba', 'a1'],
])('the scheduler %s', (_title, count, version, replicas, suitable, expected) => {
  const planned = plan({
    count,
    version,
    replicas: replicas.map(replica),
    proven: ['1'],
    isProvisional: false,
    failed: [],
    candidates: () => suitable.split(''),
  });
  expect(planned.replicas.map((each) => each.node + each.version).join(' ')).toBe(expected);
});

test('a lost replica of a failed version is replaced by the healthy version, not by an untested one', () => {
  const situation = {
    count: 2,
    version: '3',
    proven: ['1'],
    isProvisional: false,
    failed: ['2'],
    candidates: () => ['b', 'c'],
  };
  expect(plan({ ...situation, replicas: ['a2 lost', 'b3 unknown'].map(replica) }).replicas).toContainEqual({
    node: 'c',
    version: '1',
  });
});

test('a stored definition keeps the version that earlier releases gave it', () => {
  expect(
    versionOf({ command: ['httpd'], replicas: 1, needs: '', on: [], env: {}, secrets: {}, stopTimeoutMs: undefined }),
  ).toBe('e7fc560ac1267afb3f4c24211426ca4c');
});

describe('history', () => {
  const change = (node, at, action = 'updated') => ({ node, at, action, spec: { command: [`${node}${at}`] } });

  test('a rollback skips versions that were never healthy', () => {
    expect(rollbackVersion('3', ['2', '1'], { proven: ['1'], failed: [] })).toBe('1');
    expect(rollbackVersion('1', ['3', '2'], { proven: ['1'], failed: [] })).toBeUndefined();
    expect(rollbackVersion('3', ['2', '1'], { proven: [], failed: [] })).toBe('2');
  });

  test('failed updates and restarts push out neither the earlier versions nor their sources', () => {
    const first = change('owner', 1, 'created');
    const second = change('owner', 2);
    const attempts = Array.from({ length: 30 }, (_, index) => change('owner', 10 + index));
    const restarts = attempts.map(({ at }) => ({ ...second, spec: { ...second.spec, generation: at } }));
    const versionsOf = (changes) => changes.map(({ spec }) => versionOf(spec));
    const failed = versionsOf(attempts);
    for (const later of [attempts, restarts]) {
      let history = [first, second];
      for (const each of later) history = withChange(history, each, failed);
      expect([history.length, history[0]]).toEqual([20, first]);
    }
    expect(rollbackVersion('now', ['first'], { proven: versionsOf(restarts).slice(-20), failed })).toBe('first');
    const sourcesOf = (changes) => versionsOf(changes).map((version) => ({ version }));
    expect(keptSources(sourcesOf([first, ...attempts]), [], failed)).toEqual(sourcesOf([first, ...attempts.slice(-6)]));
    expect(keptSources(sourcesOf([first, ...restarts]), versionsOf([first]), [])).toHaveLength(7);
  });

  test('the histories of 500 services fit into 2 MiB', () => {
    const withVariable = (each) => ({ ...each, spec: { ...each.spec, env: { TEXT: 'x'.repeat(1_000) } } });
    let history = [];
    for (let at = 1; at < 30; at += 1) history = withChange(history, withVariable(change('owner', at)), [], 500);
    expect(500 * JSON.stringify(history).length).toBeLessThan(2 * 2 ** 20);
    expect(history.slice(-2).map(({ at }) => at)).toEqual([28, 29]);
  });

  test("one node's many changes do not push out the state before them", () => {
    let history = [change('owner', 1, 'created'), change('owner', 2)];
    for (let at = 10; at < 100; at += 1) history = withChange(history, change('rogue', at));
    expect(history).toHaveLength(20);
    expect(history.findLast(({ node }) => node === 'owner').at).toBe(2);
  });
});

describe('health', () => {
  const running = { pid: 7, restarts: 0 };

  test('three failed checks in a row restart a replica', () => {
    const health = new Health();
    const restarts = [null, 'down', null, 'down', 'down', 'down'].map((failure, at) =>
      health.observe(running, failure, at * 5_000),
    );
    expect(restarts.indexOf(true)).toBe(5);
  });

  test('the healthy time begins at a passed trial, and again after a failure', () => {
    const health = new Health();
    health.onPassedTrial(running, 50_000);
    const spans = [null, 'down', null, null].map((failure, at) => {
      health.observe(running, failure, 60_000 + at * 5_000);
      return health.status.healthyMs;
    });
    expect(spans).toEqual([10_000, undefined, 0, 5_000]);
  });

  test('a slow start gets two minutes', () => {
    const health = new Health();
    expect([0, 1, 2, 119, 120].map((seconds) => health.observe(running, 'down', seconds * 1_000)).indexOf(true)).toBe(
      4,
    );
  });

  test('the start period can be set', () => {
    const health = new Health(300_000);
    expect([0, 299, 300].map((seconds) => health.observe(running, 'down', seconds * 1_000)).indexOf(true)).toBe(2);
  });

  test('a healthy replica that was stopped from outside, as for a restore, is starting again', () => {
    const health = new Health();
    for (const at of [0, 60_000]) health.observe(running, null, at);
    health.onStarted();
    health.observe({ ...running, pid: 8 }, 'down', 65_000);
    expect(health.status).toMatchObject({ state: 'starting', detail: 'down' });
  });

  test('a crash loop backs off, until a process has stayed up for a minute', () => {
    const health = new Health();
    const delays = Array.from({ length: 8 }, () => {
      health.onStarted();
      health.observe({ ...running, pid: 0 }, null, 0);
      return health.backoffMs / 1_000;
    });
    expect(delays).toEqual([0, 0, 4, 8, 16, 32, 60, 60]);
    health.onStarted();
    for (const at of [0, 60_000]) health.observe(running, null, at);
    expect([health.backoffMs, health.status]).toMatchObject([0, { state: 'healthy', restarts: 8 }]);
  });

  test('failures that are too far apart for a crash loop are counted for a day', () => {
    const health = new Health();
    for (let restarts = 0; restarts <= 6; restarts += 1)
      for (const minutes of [0, 2])
        health.observe({ ...running, pid: 7 + restarts, restarts }, null, (restarts * 30 + minutes) * 60_000);
    expect(health.status).toMatchObject({ state: 'healthy', failures: 0, recoveries: 6 });
    health.observe({ ...running, pid: 13, restarts: 6 }, null, 28 * 3_600_000);
    expect(health.status.recoveries).toBe(0);
  });

  test('a crash loop is failing even if another program answers on the port', () => {
    const health = new Health();
    for (const pid of [7, 8, 9]) health.observe({ ...running, pid }, null, pid * 5_000);
    expect(health.status.state).toBe('failing');
  });
});

import { expect, test } from 'vitest';
import { planGlobal } from './plan-global.ts';
import { plan } from '../placement/plan.ts';

const healthy = { standing: 'up', condition: 'healthy', healthyMs: 20_000, earlyFailures: 0, hasData: false };
const monitored = { version: 'new', earlier: 'old', isMonitored: true };

/** Its nodes are numbered, and run the old version unless `replicas` says otherwise. */
function situation(count, replicas = {}, rest = {}) {
  const nodes = Array.from({ length: count }, (_, index) => String(index).padStart(2, '0'));
  return {
    count: 1,
    version: 'new',
    attempt: 1,
    policy: {},
    proven: ['old'],
    failed: [],
    isProvisional: false,
    replicas: nodes.map((node, index) => ({ node, version: 'old', ...healthy, ...replicas[index] })),
    candidates: () => nodes,
    matches: () => true,
    mayRun: () => true,
    ...rest,
  };
}

const updated = ({ replicas }) => replicas.filter(({ version }) => version === 'new').map(({ node }) => Number(node));

/** Plans until nothing changes. Returns how many nodes had the new version after each step. */
function rollOut(policy, failsOn = []) {
  let now = situation(20, {}, { policy });
  const counts = [];
  for (let step = 0; step < 25; step += 1) {
    const next = planGlobal(now);
    const observe = (each) => (each.version === 'new' && failsOn.includes(Number(each.node)) ? 'looping' : 'healthy');
    now = {
      ...now,
      ...next,
      replicas: next.replicas.map((each) => ({ ...each, ...healthy, condition: observe(each) })),
    };
    if (counts.at(-1) !== updated(next).length) counts.push(updated(next).length);
  }
  return counts;
}

test.each([
  [{}, [], [1, 3, 7, 15, 20]],
  [{ updateParallelism: 8 }, [], [8, 16, 20]],
  [{ updateParallelism: 0 }, [], [20]],
  [{ updateMonitorMs: 30_000 }, [], [1]],
  [{ updateDelayMs: 30_000 }, [], [1]],
  [{}, [0], [1, 0]],
  [{}, [1, 2], [1, 3, 1]],
  [{ updateFailureAction: 'rollback' }, [1, 2], [1, 3, 0]],
  [{ updateParallelism: 10, updateFailureAction: 'continue' }, [0, 1], [10, 18]],
  [{ updateParallelism: 10, updateMaxFailureRatio: 0.1 }, [0, 1], [10, 18]],
  [{ updateParallelism: 10, updateMaxFailureRatio: 0.1 }, [0, 1, 2], [10, 7]],
])('the stages of %j with failures on %j', (policy, failsOn, counts) => {
  expect(rollOut(policy, failsOn)).toEqual(counts);
});

test('an update goes no further once its only node is lost', () => {
  const next = planGlobal(situation(3, { 0: { ...monitored, standing: 'lost', condition: 'unknown' } }));
  expect([updated(next), next.awaited]).toEqual([[0], ['00']]);
});

test('a failure also undoes the rest of its stage, with the data', () => {
  const next = planGlobal(
    situation(3, [
      { ...monitored, condition: 'looping' },
      { ...monitored, condition: 'trial' },
    ]),
  );
  expect([updated(next), next.replicas[1].undone.withData]).toEqual([[], true]);
});

test('a node that fails after its stage keeps its data', () => {
  const next = planGlobal(situation(2, { 0: { version: 'new', earlier: 'old', condition: 'looping' } }));
  expect(next.replicas[0]).toMatchObject({ version: 'old', undone: { withData: false } });
});

test('the failure of a node that catches up affects only itself', () => {
  const next = planGlobal(
    situation(2, [{ version: 'new' }, { ...monitored, condition: 'looping' }], { proven: ['new', 'old'] }),
  );
  expect([updated(next), next.failed]).toEqual([[0], []]);
});

test('a node that joins during an update starts with the last good version', () => {
  const next = planGlobal(situation(1, [{ ...monitored, condition: 'unknown' }], { candidates: () => ['00', '01'] }));
  expect(next.replicas.map(({ version }) => version)).toEqual(['new', 'old']);
});

test('a replica that fails anyway is not the first to be updated', () => {
  expect(updated(planGlobal(situation(2, [{ condition: 'looping' }])))).toEqual([1]);
});

test('a replicated service has the same stages', () => {
  const rest = { count: 4, policy: { canary: '03', updateParallelism: 2 } };
  expect(updated(plan(situation(4, { 3: { isCanary: true } }, rest)))).toEqual([3]);
  expect(updated(plan(situation(4, { 3: { isCanary: true, version: 'new' } }, rest)))).toEqual([0, 1, 3]);
});

test('a version that selects other nodes stops no existing replica until it is proven', () => {
  const nodeOf = { old: '00', new: '01' };
  const rest = { matches: (node, version) => nodeOf[version] === node, candidates: (version) => [nodeOf[version]] };
  expect(planGlobal(situation(1, [], rest)).replicas.map(({ version }) => version)).toEqual(['old', 'new']);
  expect(planGlobal(situation(1, [], { ...rest, proven: ['new', 'old'] })).replicas).toHaveLength(1);
});

test('other nodes replace a first stage that is expected to be away, but only once', () => {
  const gone = { ...monitored, standing: 'lost', condition: 'unknown' };
  const expected = { mayBeAway: () => true };
  expect(updated(planGlobal(situation(4, [gone])))).toEqual([0]);
  expect(updated(planGlobal(situation(4, [gone], expected)))).toEqual([0, 1]);
  expect(updated(planGlobal(situation(4, [gone, gone], expected)))).toEqual([0, 1]);
});

test('a pin ends with the approval of its version', () => {
  const pinned = situation(2, {}, { proven: ['new', 'old'], pinned: { '00': 'old' } });
  expect(updated(planGlobal(pinned))).toEqual([1]);
  expect(updated(planGlobal({ ...pinned, mayRun: (version) => version === 'new' }))).toEqual([0, 1]);
});

test('a pin whose version will lose its approval ends early only if no unpinned node can try the update', () => {
  const rest = { pinned: { '00': 'old' }, losesApproval: (version) => version === 'old' };
  expect(planGlobal(situation(1, {}, rest))).toMatchObject({ replicas: [{ version: 'new' }] });
  expect(planGlobal(situation(1, {}, rest)).pinned).toEqual({});
  expect(planGlobal(situation(2, {}, rest)).pinned).toEqual(rest.pinned);
  expect(planGlobal(situation(1, {}, { ...rest, failed: ['new'] })).pinned).toEqual(rest.pinned);
  expect(planGlobal(situation(1, {}, { ...rest, losesApproval: () => false })).pinned).toEqual(rest.pinned);
});

test.each([
  ['keeps failing', { earlier: 'old', condition: 'looping', isPostponed: true }],
  ['does not respond', { standing: 'away', condition: 'unknown' }],
])('a replica that may keep a hold is not removed because it %s', (_, replica) => {
  const rest = { proven: ['new', 'old'], matches: () => false };
  const next = planGlobal(situation(1, [{ version: 'new', ...replica }], rest));
  expect(next).toMatchObject({ replicas: [{ version: 'new' }], proven: rest.proven, failed: [] });
  expect(next.replicas[0].undone).toBeUndefined();
});

const partial = { withholdsChange: true };
const offline = { standing: 'lost', condition: 'unknown' };

test.each([
  ['is not chosen as the first stage', [partial], {}, [1], []],
  ['does not pass for the first stage', [{ ...partial, version: 'new' }], {}, [0, 1], []],
  ['follows a node that has passed', [partial, { version: 'new' }], {}, [0, 1, 2], []],
  ['goes first if no node has the device', [partial, partial, partial, partial], {}, [0], []],
  ['does not wait for a hold', [partial, ...Array(3).fill({ isPostponed: true })], {}, [0], []],
  ['is awaited as the canary', [{ ...partial, version: 'new', isCanary: true }], { canary: '00' }, [0], ['00']],
  [
    'is still awaited once it is offline',
    [{ ...offline, version: 'new', isCanary: true, isPartlyTried: true }],
    { canary: '00' },
    [0],
    ['00'],
  ],
])('a node without the device of a changed container %s', (_, replicas, policy, expected, awaited) => {
  const next = planGlobal(situation(4, replicas, { policy }));
  expect([updated(next), next.awaited, next.proven]).toEqual([expected, awaited, ['old']]);
});

import { expect, onTestFinished, test, vi } from 'vitest';
import { Fault } from '#core/errors/fault.ts';
import { serviceSpec } from '../public/spec.ts';
import { plan } from '../placement/plan.ts';
import { Replica } from './replica.ts';
import { Trial } from './trial.ts';
import { UpdateData } from './update-data.ts';
import { Update } from './update.ts';

const specOf = (image, db = 'db:1', more = {}) =>
  serviceSpec.parse({
    containers: {
      web: { image, healthCheck: { command: ['check'] }, ports: [{ host: 80, container: 80 }] },
      db: { image: db },
    },
    ...more,
  });
const OLD = { name: 'shop', version: 'old', spec: specOf('web:1') };
const NEW = { name: 'shop', version: 'new', spec: specOf('web:2') };
const stateOf = (web, restarts = 0) => ({
  pid: ['failed', 'restarting'].includes(web) ? 0 : 1,
  restarts,
  exit: { kind: 'exited', code: 1 },
  unready: web === 'running' ? undefined : `web is ${web}`,
  containers: [
    { name: 'web', state: web },
    { name: 'db', state: 'healthy' },
  ],
});

/** A replica that is assigned the new version. `steps` lists what it does to its node. */
function update(given) {
  const node = {
    running: 'old',
    web: 'running',
    committed: 'old',
    isHeld: false,
    hasNft: true,
    hasQuorum: true,
    now: 0,
    ...given,
  };
  const steps = [];
  const step = (name, change) => {
    if (!steps.includes(name)) steps.push(name);
    Object.assign(node, change);
  };
  const volumes = {
    versionsOf: () => ({ id: '1', ...node }),
    attach: async () => ({}),
    beginUpdate: async (_, { to, isTrial }) => step('mark', isTrial ? { onTrial: to } : { committed: to }),
    commitUpdate: async (_, committed) => {
      if (!node.hasQuorum) throw new Fault('RN-CLI-001', 'no quorum');
      step('commit', { committed, onTrial: undefined });
    },
    keepUpdate: async () => step('keep', { committed: node.onTrial, onTrial: undefined }),
    endHostWrites: async () => false,
    undoUpdate: async () => step('undo', { onTrial: undefined, running: undefined }),
  };
  const hold = {
    isActive: () => node.isHeld,
    apply: async (_, { connections }) =>
      node.hasNft ? step(`hold ${connections}`, { isHeld: true }) : Promise.reject(new Error('no nft')),
    release: async () => node.isHeld && step('release', { isHeld: false }),
  };
  const traffic = {
    stateOf: () => (node.isPaused ? 'paused' : 'unwatched'),
    pause: async () => Object.assign(node, { isPaused: true }),
    unwatch: async () => Object.assign(node, { isPaused: false }),
  };
  const parts = {
    volumes: {
      setOf: String,
      featureFor: () => volumes,
      moveIntoVolumes: async () => {
        node.movedAfter = [...steps];
      },
    },
    records: {
      isGlobal: () => false,
      placementOf: () => ({ proven: ['old'], versions: { old: OLD.spec }, authors: {} }),
      definitions: { local: new Map() },
      deploymentsOf: () => ({}),
    },
    permissions: { refusal: () => null },
    platform: {
      clock: { mono: () => node.now, sleep: (_, options) => options && new Promise(() => undefined) },
      signal: new AbortController().signal,
      log: vi.fn(),
      workloads: { containers: { addressOf: vi.fn() } },
    },
  };
  const supervisor = {
    inspect: async () =>
      node.running && { version: node.running, ...stateOf(node.running === 'new' ? node.web : 'running') },
    prepare: vi.fn(),
    isSystemStopping: async () => false,
    stopChanged: async () => step('stop', { running: undefined }),
    start: async ({ version }) => step(`start ${version}`, { running: version }),
  };
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const callbacks = { admit: vi.fn(), readSecrets: vi.fn(), attachVolumes: vi.fn(), onFailing: vi.fn() };
  const replica = new Replica(NEW, {
    supervisor,
    update: new Update(
      parts,
      'shop',
      hold,
      traffic,
      () => undefined,
      async () => ['web', 'db'],
    ),
    signal: stopped.signal,
    ...callbacks,
  });
  const settle = async () => {
    for (let round = 0; round < 20; round += 1) {
      node.now += 1_000;
      replica.loop.wake();
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    return steps;
  };
  return { node, replica, callbacks, hold, settle };
}

const STARTED = ['hold new', 'stop', 'hold all', 'mark', 'start new'];

test('clients are held from before the snapshot until the commit has succeeded', async () => {
  const { node, replica, settle } = update({ hasQuorum: false });
  expect(await settle()).toEqual(STARTED);
  expect(replica.status).toMatchObject({ state: 'starting', isUpdating: true });
  node.hasQuorum = true;
  expect(await settle()).toEqual([...STARTED, 'commit', 'release']);
  node.web = 'failed';
  await settle();
  replica.assign(OLD);
  expect(await settle()).not.toContain('undo');
});

test.each([
  ['failed', 0],
  ['unhealthy', 300_000],
])('a new container that is %s is undone with its data after %i ms', async (web, deadlineMs) => {
  const { node, replica, settle } = update({ web });
  await settle();
  expect(replica.status.isRejected === true).toBe(deadlineMs === 0);
  node.now += deadlineMs;
  await settle();
  expect(replica.status.isRejected).toBe(true);
  replica.assign(OLD);
  expect(await settle()).toEqual([...STARTED, 'undo', 'start old', 'release']);
});

test('a restored version is not reported as reachable before its clients are released', async () => {
  const { replica, hold, settle } = update({ web: 'failed' });
  await settle();
  const released = Promise.withResolvers();
  const release = vi.spyOn(hold, 'release').mockReturnValue(released.promise);
  replica.assign(OLD);
  await settle();
  expect(release).toHaveBeenCalled();
  expect(replica.status.isReachable).toBeUndefined();
  released.resolve();
  await settle();
  expect(replica.status.isReachable === true || replica.status.state === 'healthy').toBe(true);
});

test('the snapshot of an update has the data that moves from the node into its volumes', async () => {
  const { node, settle } = update({});
  await settle();
  expect(node.movedAfter).toEqual(STARTED.slice(0, STARTED.indexOf('mark')));
});

test('data that clients could reach is not restored', async () => {
  const { replica, settle } = update({ web: 'failed', hasNft: false });
  expect(await settle()).not.toContain('undo');
  expect(replica.status.detail).toContain('its data was not restored');
});

test('one failed hold does not cost an update its undo', async () => {
  const { hold, settle } = update({ web: 'failed' });
  vi.spyOn(hold, 'apply').mockRejectedValueOnce(new Error('busy'));
  expect(await settle()).toEqual([...STARTED, 'undo']);
});

test('an update whose hold stops working is given up before the new version starts', async () => {
  const { replica, hold, settle } = update({});
  vi.spyOn(hold, 'apply').mockResolvedValueOnce().mockRejectedValue(new Error('busy'));
  expect(await settle()).toEqual(['stop']);
  expect(replica.status).toMatchObject({ isRejected: true, isInterrupted: true });
});

test('a stale trial is committed, not undone, if clients have reached what is running', async () => {
  expect(await update({ running: 'new', onTrial: 'other' }).settle()).toEqual(['commit']);
});

test('clients stay held while the new version cannot start after the snapshot', async () => {
  const { callbacks, settle } = update({});
  callbacks.attachVolumes.mockRejectedValue(new Error('the disk is full'));
  expect(await settle()).toEqual(['hold new', 'stop', 'hold all', 'mark', 'undo']);
});

test('a trial continues after a restart of the agent, and is undone after a power cut', async () => {
  expect(await update({ running: 'new', onTrial: 'new', isHeld: true, isPaused: true }).settle()).toEqual([
    'hold all',
    'commit',
    'release',
  ]);
  const { replica, settle } = update({ running: undefined, onTrial: 'new' });
  expect(await settle()).toEqual(['undo']);
  expect(replica.status).toMatchObject({ isRejected: true, detail: expect.stringContaining('interrupted') });
});

test('a trial whose traffic was not paused keeps its data', async () => {
  const steps = await update({ running: undefined, onTrial: 'new', isHeld: true }).settle();
  expect(steps[0]).toBe('keep');
});

test('a longer start period postpones the end of a hang', () => {
  const trial = new Trial(specOf('web:2', 'db:1', { startPeriodMs: 3_600_000 }), OLD.spec, 0);
  expect(trial.observe(stateOf('unhealthy'), 'unhealthy', 3_599_000).state).toBe('waiting');
  expect(trial.observe(stateOf('starting'), 'starting', 3_600_000)).toEqual({
    state: 'failed',
    detail: expect.stringContaining('start_period'),
  });
});

test('a container may exit for a while if its database restarts too', () => {
  const verdicts = (spec) => {
    const trial = new Trial(spec, OLD.spec, 0);
    return [0, 3_000, 15_000].map((now, restarts) => trial.observe(stateOf('restarting', restarts), null, now).state);
  };
  expect(verdicts(NEW.spec)).toEqual(['failed', 'failed', 'failed']);
  expect(verdicts(specOf('web:2', 'db:2'))).toEqual(['waiting', 'waiting', 'failed']);
});

test.each([
  ['has no health check', ['running', 'running', 'running'], ['waiting', 'waiting', 'waiting']],
  ['passes its check late', ['starting', 'unhealthy', 'healthy'], ['waiting', 'waiting', 'waiting']],
  ['has been healthy for a while', ['healthy', 'healthy', 'healthy'], ['waiting', 'failed', 'failed']],
  ['keeps exiting too', ['restarting', 'running', 'running'], ['waiting', 'failed', 'failed']],
])('a container that keeps exiting while its new database %s', (_, states, expected) => {
  const { containers } = specOf('web:2', 'db:2');
  const spec = serviceSpec.parse({
    containers: { ...containers, web: { ...containers.web, dependsOn: { db: 'started' } } },
  });
  const trial = new Trial(spec, OLD.spec, 0);
  const verdicts = [0, 60_000, 62_000].map((now, look) => {
    const down = { ...stateOf('restarting', look), exit: { container: 'web', kind: 'exited', code: 1 } };
    down.containers[1].state = states[look];
    return trial.observe(down, null, now).state;
  });
  expect(verdicts).toEqual(expected);
});

test('a rejected version is replaced on its node, even if that node accepts no new replicas', () => {
  const replicas = [
    { node: 'a', version: 'new', standing: 'up', condition: 'looping', rejection: { reason: 'it exited' } },
  ];
  const next = plan({ count: 1, version: 'new', proven: ['old'], failed: [], replicas, candidates: () => [] });
  expect(next).toMatchObject({ replicas: [{ node: 'a', version: 'old' }], failed: ['new'] });
});

test('a failing health check does not shorten a trial', () => {
  const trial = new Trial(NEW.spec, OLD.spec, 0);
  const verdicts = [299_000, 300_000].map((now) => trial.observe(stateOf('unhealthy'), 'unhealthy', now).state);
  expect(verdicts).toEqual(['waiting', 'failed']);
});

test.each([
  ['better', ['waiting', 'waiting', 'failed', 'failed']],
  ['unknown', ['waiting', 'waiting', 'waiting', 'passed']],
  ['same', ['waiting', 'passed', 'passed', 'passed']],
])('a closed port fails a trial only if the earlier version did better: %s', (earlier, expected) => {
  const trial = new Trial(NEW.spec, OLD.spec, 0);
  const stateAt = (seconds) =>
    trial.observe(stateOf('running'), null, seconds * 1_000, [{ detail: 'closed', earlier }]).state;
  expect([10, 12, 300, 302].map(stateAt)).toEqual(expected);
});

test.each([
  ['during its stage', true, 60_000, 'before'],
  ['after its stage', false, 60_000, undefined],
  ['after a day out of reach', true, 86_400_000, undefined],
])('the data of a global app without traffic whose update failed %s', async (_when, withData, ageMs, snapshot) => {
  const versionsOf = () => ({ committed: 'new', marks: [{ from: 'old', to: 'new', snapshot: 'before', at: 0 }] });
  const parts = {
    volumes: { featureFor: () => ({ versionsOf }), setOf: () => 'shop@a' },
    records: { isGlobal: () => true, definitions: { local: new Map() } },
    platform: { clock: { wall: () => ageMs } },
  };
  const traffic = { stateOf: () => 'counted', hasOccurred: async () => false };
  const replica = { node: 'a', version: 'old', undone: { version: 'new', reason: '', withData } };
  const data = new UpdateData(parts, 'shop', traffic, () => replica);
  await data.observe(OLD);
  const restore = data.isOfFailedStage ? await data.settleFailedStage(OLD) : undefined;
  expect(restore?.snapshot).toBe(snapshot);
});

test.each([
  ['with an error', 'failed', 1, 'db:1', true],
  ['with code 0', 'waiting', 0, 'db:1', true],
  ['beside a new database', 'waiting', 1, 'db:2', true],
  ['on data that cannot return', 'waiting', 1, 'db:1', false],
])('an exit between two looks, %s, leaves a trial %s', (_, expected, code, db, canRestore) => {
  const trial = new Trial(specOf('web:2', db), OLD.spec, 0, canRestore);
  trial.observe(stateOf('starting'), 'starting', 0);
  const restarted = { ...stateOf('running', 1), exit: { container: 'web', kind: 'exited', code } };
  expect(trial.observe(restarted, null, 40_000).state).toBe(expected);
});

test('a container that keeps exiting between two looks fails beside a new database too', () => {
  const trial = new Trial(specOf('web:2', 'db:2'), OLD.spec, 0);
  const states = [0, 1, 1, 2].map(
    (exits, look) => trial.observe(stateOf('running', exits), '503', look * 20_000).state,
  );
  expect(states).toEqual(['waiting', 'waiting', 'waiting', 'failed']);
});

const YOUNG = { ...stateOf('starting'), awaitsOnlyUptime: true };

test.each([
  ['passes when both times have ended', [YOUNG, YOUNG, stateOf('running')], 'passed'],
  ['waits for the uptime', [YOUNG, YOUNG, YOUNG], 'waiting'],
  ['counts from when it is ready', [stateOf('starting'), YOUNG, stateOf('running')], 'waiting'],
  ['counts anew after a failed check', [YOUNG, stateOf('starting'), stateOf('running')], 'waiting'],
  ['fails if it exits', [YOUNG, YOUNG, stateOf('restarting')], 'failed'],
])('a version that is ready before its minimum uptime %s', (_, states, expected) => {
  const trial = new Trial(NEW.spec, OLD.spec, 0);
  const verdicts = states.map(
    (state, second) => trial.observe(state, state === YOUNG ? null : (state.unready ?? null), second * 1_000).state,
  );
  expect(verdicts).toEqual(['waiting', 'waiting', expected]);
});

test('a trial is judged when it can pass, and does not spin afterwards', () => {
  const trial = new Trial(NEW.spec, OLD.spec, 0);
  expect([100, 60_000].map((now) => trial.delayMs(now))).toEqual([200, 500]);
  trial.observe(YOUNG, null, 300);
  expect([300, 2_200, 2_400].map((now) => trial.delayMs(now))).toEqual([500, 100, 500]);
});

import { expect, test, vi } from 'vitest';
import { serviceSpec } from '../public/spec.ts';
import { FinishedJobs } from './finished-jobs.ts';

const spec = serviceSpec.parse({
  containers: {
    load: { image: 'load', restart: 'no' },
    web: { image: 'web', restart: 'no', ports: [{ host: 80, container: 80 }] },
    sync: { image: 'sync' },
  },
});
const SHOP = { name: 'shop', version: 'v1', spec };

/** Returns a node on which the app was created at revision 5. `startAgent` keeps its disk and its store. */
function node(copy?, replicate = async () => true) {
  const state = { file: undefined, definitions: new Map([['shop', { created: 5, value: { spec } }]]), publish: null };
  const copies = { local: { get: () => copy && { value: copy }, list: () => ({ entries: [] }) }, put: vi.fn() };
  const file = { readJson: () => ({ value: state.file }), writeJson: (json) => Object.assign(state, { file: json }) };
  const platform = {
    state: { file: () => file },
    store: { at: () => ({ cached: () => copies }) },
    members: { self: () => ({}) },
    loop: (_name, _options, publish) => Object.assign(state, { publish, wake: vi.fn() }),
  };
  const records = {
    deploymentsOf: () => ({}),
    definitions: { local: state.definitions },
    placementOf: () => ({ replicas: [{ version: 'v2' }] }),
  };
  return { state, copies, startAgent: () => new FinishedJobs(platform, records, replicate) };
}

const SAME = async () => ({ unchanged: ['load'], untied: ['load'] });
const TIED = async () => ({ unchanged: ['load'], untied: [] });

test('a finished job is known after a boot without the store, but not for a later app', async () => {
  const { state, startAgent } = node();
  startAgent().record(SHOP, ['load']);
  state.definitions.clear();
  const jobs = startAgent();
  expect((await jobs.of(SHOP, TIED)).finished).toEqual(['load']);
  state.definitions.set('shop', { created: 9, value: { spec } });
  expect((await jobs.of(SHOP, SAME)).finished).toEqual([]);
});

test('another version repeats a finished job only if it is in the group of the update', async () => {
  const jobs = node({ created: 5, version: 'v0', containers: ['load'] }).startAgent();
  expect(await jobs.of(SHOP, SAME)).toEqual({ finished: ['load'], repeated: [] });
  expect(await jobs.of(SHOP, TIED)).toEqual({ finished: [], repeated: ['load'] });
});

test('a record in the store cannot keep a server or a restarted container from starting', async () => {
  const containers = ['load', 'web', 'sync'];
  for (const version of ['v0', 'v1']) {
    const jobs = node({ created: 5, version, containers }).startAgent();
    expect((await jobs.of(SHOP, async () => ({ unchanged: containers, untied: containers }))).finished).toEqual([
      'load',
    ]);
  }
});

test("a node that was away does not overwrite the record of the app's present version", async () => {
  const { state, copies, startAgent } = node({ created: 5, version: 'v2', containers: ['load'] });
  startAgent().record(SHOP, ['load']);
  await state.publish();
  expect(copies.put).not.toHaveBeenCalled();
});

test("the store gets the record only once the standbys have the job's writes", async () => {
  const replicate = vi
    .fn()
    .mockResolvedValueOnce(false)
    .mockRejectedValueOnce(new Error('busy'))
    .mockResolvedValue(true);
  const { state, copies, startAgent } = node(undefined, replicate);
  startAgent().record(SHOP, ['load']);
  for (const puts of [0, 0, 1]) {
    await state.publish();
    expect(copies.put).toHaveBeenCalledTimes(puts);
  }
});

import { afterEach, expect, test, vi } from 'vitest';
import { Lease } from '#agent/features/deploy/volumes/lease.ts';
import { VolumeSimulation } from './scenario.ts';

const simulate = (seeds) => Array.from({ length: seeds }, (_, seed) => new VolumeSimulation(seed).run().counts);
const writers = ({ nodes }) => nodes.filter(({ isRunning }) => isRunning).map(({ name }) => name);

afterEach(() => vi.restoreAllMocks());

test('there is one writer, no empty start and no loss in a planned move, for 300 seeds', { timeout: 60_000 }, () => {
  const counts = simulate(300);
  for (const kind of ['takeovers', 'quickTakeovers', 'handovers', 'writesWithoutQuorum', 'writesByFence'])
    expect(counts.filter((each) => each[kind] > 0).length, kind).toBeGreaterThan(50);
});

test.each([
  ['does not wait for the former lease', 'hasWaited', () => true],
  ['promises after it has taken over', 'promise', () => true],
  ['promises to a fence after a takeover', 'promiseToFence', () => true],
  ['keeps its lease while it writes the record', 'beforeWrite', () => undefined],
])('the simulation finds the fault in a node that %s', (_, method, fake) => {
  vi.spyOn(Lease.prototype, method).mockImplementation(fake);
  expect(() => simulate(300)).toThrow(/two writers|lost writes/);
});

test('the simulation finds the fault in a standby that shortens its wait although reads renew the lease', () => {
  const { beforeTakeover } = Lease.prototype;
  vi.spyOn(Lease.prototype, 'beforeTakeover').mockImplementation(function (set, now) {
    return beforeTakeover.call(this, { ...set, isDegraded: false }, now);
  });
  expect(() => simulate(300)).toThrow('two writers');
});

test('the wait for the former lease overlaps the detection of a power cut, and the death of a standby stops nothing', () => {
  const simulation = new VolumeSimulation(0);
  const [holder] = simulation.nodes;
  simulation.advance(20_000);
  Object.assign(holder, { isOn: false, isRunning: false });
  simulation.advance(15_000);
  expect(writers(simulation)).toEqual(['b']);
  simulation.nodes[2].isOn = false;
  for (let step = 0; step < 120; step += 1) {
    simulation.advance(250);
    expect(writers(simulation)).toEqual(['b']);
  }
});

test('without a quorum the holder continues while its standbys promise, and stops when one is cut off', () => {
  const simulation = new VolumeSimulation(0);
  simulation.advance(20_000);
  for (const node of simulation.nodes) node.reachesQuorum = false;
  simulation.advance(120_000);
  expect(writers(simulation)).toEqual(['a']);
  simulation.nodes[1].side = 1;
  simulation.advance(12_000);
  expect(writers(simulation)).toEqual([]);
});

test('a pinned service runs, and starts after a power cut, without a quorum', () => {
  const simulation = new VolumeSimulation(0);
  const [holder] = simulation.nodes;
  simulation.keepStandbys(0);
  simulation.advance(20_000);
  Object.assign(holder, { reachesQuorum: false, side: 1, isRunning: false, deadline: 0 });
  simulation.restartAgent(holder);
  simulation.advance(120_000);
  expect(writers(simulation)).toEqual(['a']);
});

test('a standby whose copy is old waits', () => {
  const simulation = new VolumeSimulation(0);
  const [holder, ...standbys] = simulation.nodes;
  simulation.advance(20_000);
  for (const node of standbys) node.isOn = false;
  simulation.advance(120_000);
  Object.assign(holder, { isOn: false, isRunning: false });
  for (const node of standbys) node.isOn = true;
  simulation.advance(120_000);
  expect(writers(simulation)).toEqual([]);
});

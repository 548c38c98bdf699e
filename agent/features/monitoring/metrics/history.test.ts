import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DAY, HOUR } from '#core/time/time.ts';
import { measureHistoryWrites } from '#test/kit/history-writes.ts';
import { stateIn } from '#test/kit/state.ts';
import { METRIC_NAMES } from './public/catalog.ts';
import { drawBars } from './chart.ts';
import { HistoryStore } from './history-store.ts';
import { METRICS_LIMITS } from './limits.ts';
import { packRows, unpackRows } from './rows.ts';
import { findGaps, toColumns, meanOf } from './series.ts';

const STEP = 10_000;
const START = 1_800_000_000_000;
const series = { node: 'a', stepMs: STEP };
const readings = (from, count) =>
  Array.from({ length: count }, (_, index) => ({ at: from + index * STEP, values: { cpu: index % 100 } }));

function openStore(bytesMax?) {
  const directory = mkdtempSync(join(tmpdir(), 'history-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'features/metrics/data.sqlite');
  const time = { wall: START, mono: 0 };
  const platform = { state: stateIn(directory, 'metrics', { now: () => time }), log: () => undefined };
  return {
    store: new HistoryStore(platform as never, bytesMax),
    reopen: () => new HistoryStore(platform as never),
    path,
    time,
  };
}

test('the stored order of the metrics never changes', () => {
  expect(METRIC_NAMES.join(' ')).toMatch(
    /^cpu load memory disk disk_read disk_write network_in network_out temperature overheating under_voltage power failed_services tasks nodes_up agent_cpu agent_memory agent_write agent_network/,
  );
});

test('every truncation or changed byte of packed rows gives only whole, finite rows', () => {
  const rows = readings(START, 3);
  const bytes = packRows(rows);
  expect(unpackRows(bytes)).toEqual(rows);
  for (let index = 0; index < bytes.length; index += 1) {
    expect(unpackRows(bytes.subarray(0, index))).toEqual(rows.slice(0, Math.floor(index / (bytes.length / 3))));
    for (const { at, values } of unpackRows(bytes.with(index, 255)))
      expect([at, ...Object.values(values)].every(Number.isFinite)).toBe(true);
  }
});

test('an outage is null in the columns, a dot in the chart and a gap in the list', () => {
  const period = { from: START, to: START + 12 * STEP - 1, sampleMs: STEP };
  const samples = [...readings(START, 4), ...readings(START + 8 * STEP, 4)];
  const { series: columns, times } = toColumns(samples, period, 6);
  expect([times[0], columns]).toEqual([START, { cpu: [0.5, 2.5, null, null, 0.5, 2.5] }]);
  expect(drawBars(columns['cpu']!, 2.5, 1)).toEqual(['▂█··▂█']);
  expect(findGaps(samples, period, false)).toEqual([{ from: START + 4 * STEP, to: START + 8 * STEP }]);
  expect(findGaps(samples, period, true).at(-1)).toEqual({ from: period.to, to: null });
});

test('samples survive a restart and expire after a day, while the means stay for 30 days', async () => {
  const { store, reopen, time } = openStore();
  const means = { node: 'a', stepMs: 300_000 };
  for (const each of [series, means]) await store.add(each, readings(START, 1));
  await store.flush();
  const counts = async () =>
    Promise.all([series, means].map(async (each) => (await reopen().read(each, 0, START)).length));
  for (const [ageMs, expected] of [
    [DAY - HOUR, [1, 1]],
    [29 * DAY, [0, 1]],
    [31 * DAY, [0, 0]],
  ] as const) {
    time.wall = START + ageMs;
    time.mono = ageMs;
    await store.add(series, readings(time.wall, 1));
    await store.flush();
    expect(await counts()).toEqual(expected);
  }
});

test('a clock that is weeks ahead expires nothing', async () => {
  const { store, time } = openStore();
  await store.add(series, readings(START, 1));
  await store.flush();
  time.wall += 40 * DAY;
  await store.add(series, readings(time.wall, 1));
  await store.flush();
  expect(await store.read(series, 0, START)).toHaveLength(1);
});

test('a full database drops the oldest samples and keeps the newest', async () => {
  const { store, path } = openStore(300_000);
  for (let batch = 0; batch < 40; batch += 1) {
    await store.add(series, readings(START + batch * 200 * STEP, 200));
    await store.flush();
    expect(store.failure).toBeNull();
  }
  expect(await store.newest(series, Infinity)).toBe(START + 7_999 * STEP);
  expect((await store.read(series, 0, Infinity))[0]!.at).toBeGreaterThan(START + 4_000 * STEP);
  expect(statSync(path).size).toBeLessThan(310_000);
});

test('a damaged database is set aside, and new samples are stored', async () => {
  const { store, path } = openStore();
  mkdirSync(join(path, '..'), { recursive: true });
  writeFileSync(path, 'not a database'.repeat(100));
  await store.add(series, readings(START, 2));
  await store.flush();
  expect([store.failure, existsSync(`${path}.damaged-1`)]).toEqual([null, true]);
  expect(await store.read(series, 0, Infinity)).toHaveLength(2);
});

test('a day of history on a node that also holds two copies takes less than half of the write budget', async () => {
  expect(await measureHistoryWrites()).toBeLessThan(METRICS_LIMITS.writeBudgetBytesPerDay / 2);
}, 60_000);

test('keeps the values of plugins beside the others', () => {
  const readings = [
    { at: 10_000, values: { cpu: 1, 'robonet_plugin_water_degrees_celsius:tank': -4.5 } },
    { at: 20_000, values: { cpu: 2 } },
  ];
  expect(unpackRows(packRows(readings))).toEqual(readings);
  expect(meanOf(readings)).toEqual({ cpu: 1.5, 'robonet_plugin_water_degrees_celsius:tank': -4.5 });
});

/** One part of the object benchmark, in a network namespace: `inside.ts throughput|scale ROUNDS DIVISOR ROBONET GARAGE SIZE…`. */
import { randomBytes, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { dropFromPageCache, memoryOf } from '#bench/process-memory.ts';
import { median } from '#bench/statistics.ts';
import { send } from './client.ts';
import { type Cluster, startGarage, startRobonet } from './clusters.ts';
import { putWithRclone, putWithRobonet, writePhotos } from './photos.ts';

const [part, rounds = '1', divisor = '1', robonetProgram = '', garageProgram = '', ...sizes] = process.argv.slice(2);
const MIB = 1024 * 1024;
const LARGE_BYTES = (1024 / Number(divisor)) * MIB;
const SMALL_COUNT = 10_000 / Number(divisor);
const PHOTO_COUNT = 5_000 / Number(divisor);
const IN_FLIGHT = 16;
const SAMPLES = 300;

dropFromPageCache(robonetProgram);
const folder = mkdtempSync(join(tmpdir(), 'objects-'));
const clusters: Cluster[] = [];
const keep = (cluster: Cluster): Cluster => (clusters.push(cluster), cluster);
try {
  process.stdout.write(`${JSON.stringify(await (part === 'scale' ? scale() : throughput()))}\n`);
} finally {
  await Promise.all(
    clusters.flatMap(({ processes }) => processes.filter((child) => child.kill()).map((child) => once(child, 'exit'))),
  );
  rmSync(folder, { recursive: true, force: true });
}

/**
 * Times puts and gets on roboNet and Garage in turns. Returns each round's seconds by measure and system, and roboNet's
 * memory use.
 */
async function throughput(): Promise<unknown> {
  const robonet = keep(await startRobonet(robonetProgram, join(folder, 'robonet'), 7_000));
  const garage = keep(await startGarage(garageProgram, join(folder, 'garage'), 7_100));
  const seconds: Record<string, number[]> = {};
  const measure = async (name: string, work: (cluster: Cluster) => Promise<void>): Promise<void> => {
    for (const [system, cluster] of Object.entries({ robonet, garage })) {
      const key = `${name} ${system}`;
      seconds[key] ??= [];
      seconds[key].push((await timed(() => work(cluster))) / 1_000);
      // Garage acknowledges two copies and writes the third afterwards.
      await sleep(1_000);
    }
  };
  const resident = (): number[] =>
    robonet.processes.map(
      ({ pid }) => Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024,
    );
  await send(robonet, 'PUT', 'first', randomBytes(10));
  const idle = resident();
  let extraMb = 0;
  const sampling = setInterval(() => {
    extraMb = Math.max(extraMb, ...resident().map((mb, node) => mb - (idle[node] ?? 0)));
  }, 50);
  for (let round = 0; sizes.includes('large') && round < Number(rounds); round += 1) {
    await measure('large put', async (cluster) => {
      await send(cluster, 'PUT', `large${round}`, { length: LARGE_BYTES, pieces: distinctBlocks() });
    });
    await measure('large get', (cluster) => get(cluster, `large${round}`, LARGE_BYTES));
  }
  clearInterval(sampling);
  const peakMb = Math.max(...robonet.processes.map(({ pid }) => memoryOf(pid ?? 0).peakMb));
  for (let round = 0; sizes.includes('small') && round < Number(rounds); round += 1) {
    const keys = keysOf(SMALL_COUNT).map((key) => `${round}/${key}`);
    await measure('small put', (cluster) => forEachLimited(keys, IN_FLIGHT, (key) => put(cluster, key, 4_096)));
    await measure('small get', (cluster) => forEachLimited(keys, IN_FLIGHT, (key) => get(cluster, key, 4_096)));
  }
  for (let round = 0; sizes.includes('photos') && round < Number(rounds); round += 1) {
    const photos = join(folder, 'photos');
    writePhotos(photos, PHOTO_COUNT);
    await measure('photos put', (cluster) =>
      cluster === robonet
        ? putWithRobonet(robonetProgram, join(folder, 'robonet/0/agent.sock'), photos, `photos${round}`)
        : putWithRclone(cluster, photos, `photos${round}`),
    );
  }
  return { seconds, extraMb, peakMb };
}

/** Median milliseconds of single requests to two meshes of different size, in turns. */
async function scale(): Promise<unknown> {
  const meshes = [];
  for (const [index, count] of [SMALL_COUNT, 10 * SMALL_COUNT].entries()) {
    const cluster = keep(await startRobonet(robonetProgram, join(folder, `mesh${index}`), 7_000 + 10 * index));
    const keys = keysOf(count);
    await forEachLimited(keys, 4 * IN_FLIGHT, (key) => put(cluster, key, 256));
    meshes.push({
      cluster,
      keys: keys.sort(),
      times: { put: [] as number[], get: [] as number[], list: [] as number[] },
    });
  }
  await sleep(5_000);
  for (let sample = 0; sample < SAMPLES; sample += 1)
    for (const { cluster, keys, times } of meshes) {
      const key = keys[randomInt(keys.length / 2)] ?? '';
      times.put.push(await timed(() => put(cluster, `${key}-${sample}`, 256)));
      times.get.push(await timed(() => get(cluster, key, 256)));
      times.list.push(await timed(() => send(cluster, 'GET', '', undefined, `list-type=2&start-after=${key}`)));
    }
  return meshes.map(({ times }) => ({ put: median(times.put), get: median(times.get), list: median(times.list) }));
}

function keysOf(count: number): string[] {
  return Array.from({ length: count }, () => randomBytes(12).toString('hex'));
}

/** Yields the content of a large object. No two blocks are equal, so neither system can deduplicate. */
function* distinctBlocks(): Generator<Buffer> {
  const block = randomBytes(MIB - 16);
  for (let sent = 0; sent < LARGE_BYTES; sent += MIB) yield* [randomBytes(16), block];
}

async function put(cluster: Cluster, key: string, bytes: number): Promise<void> {
  await send(cluster, 'PUT', key, randomBytes(bytes));
}

async function get(cluster: Cluster, key: string, bytes: number): Promise<void> {
  if ((await send(cluster, 'GET', key)) !== bytes) throw new Error(`${key} came back with another length`);
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

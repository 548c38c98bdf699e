/** The benchmarks' mesh, with workers and jobs. */
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { JobRequest, JobView } from '#agent/features/work/pools/contract.ts';
import { jsonLines } from '#agent/features/work/pools/lines.ts';
import { LoopbackMesh } from '#bench/loopback-mesh.ts';

const BULK = 1_000;

export class Mesh extends LoopbackMesh {
  /** Starts a pool worker on a node, and returns a function that kills it. */
  startWorker(node: number, pool: string, concurrency: number, delayMs: number): () => void {
    const command = [process.execPath, join(import.meta.dirname, 'worker.ts'), String(delayMs)];
    return this.startCommand(node, [
      'worker',
      'start',
      pool,
      '--json-lines',
      '-j',
      String(concurrency),
      '--',
      ...command,
    ]);
  }

  /** Submits jobs as fast as the pool takes them, and yields their results. */
  run(node: number, pool: string, prefix: string, count: number): AsyncIterable<readonly JobView[]> {
    return this.client(node).stream(
      'pools.run',
      { pool },
      { body: Readable.from(emptyJobs(prefix, count)).map(jsonLines) },
    );
  }
}

export function* emptyJobs(prefix: string, count: number): Generator<JobRequest[]> {
  for (let at = 0; at < count; at += BULK)
    yield Array.from({ length: Math.min(BULK, count - at) }, (_, index) => ({
      id: `${prefix}-${String(at + index)}`,
      input: {},
    }));
}

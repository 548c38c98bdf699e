/** BullMQ on one Redis that syncs every write, with two worker processes. */
import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Queue } from 'bullmq';

const PORT = 6_379;
const BULK = 1_000;
const POLL_MS = 20;

interface Bullmq {
  /**
   * Submits `count` jobs, and returns the milliseconds until Redis counts all as completed. The client does not fetch
   * the results.
   */
  time(count: number): Promise<number>;
  stop(): Promise<void>;
}

export async function startBullmq(folder: string, concurrency: number): Promise<Bullmq> {
  const options = [
    '--bind',
    '127.0.0.1',
    '--port',
    String(PORT),
    '--dir',
    folder,
    '--save',
    '',
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
  ];
  const redis = spawn('redis-server', options, { stdio: ['ignore', 'pipe', 'inherit'] });
  await new Promise((resolve, reject) => {
    redis
      .on('error', reject)
      .stdout.on('data', (chunk: Buffer) => chunk.includes('Ready to accept') && resolve(undefined));
  });
  const workers = [1, 2].map(() =>
    fork(join(import.meta.dirname, 'bullmq-worker.ts'), [String(PORT), String(concurrency)]),
  );
  const queue = new Queue('empty', { connection: { host: '127.0.0.1', port: PORT } });
  return {
    time: async (count) => {
      const target = (await queue.getCompletedCount()) + count;
      const startedAt = performance.now();
      for (let added = 0; added < count; added += BULK)
        await queue.addBulk(Array.from({ length: BULK }, () => ({ name: 'job', data: {} })));
      while ((await queue.getCompletedCount()) < target) await sleep(POLL_MS);
      return performance.now() - startedAt;
    },
    stop: async () => {
      await queue.close();
      for (const child of [...workers, redis]) child.kill('SIGKILL');
      await once(redis, 'exit');
    },
  };
}

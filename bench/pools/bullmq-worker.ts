/** `bullmq-worker.ts PORT CONCURRENCY`: a BullMQ worker that completes empty jobs from the Redis at that port. */
import { Worker } from 'bullmq';

const [port, concurrency] = process.argv.slice(2).map(Number) as [number, number];
await new Worker('empty', () => Promise.resolve(null), {
  connection: { host: '127.0.0.1', port },
  concurrency,
  autorun: false,
}).run();

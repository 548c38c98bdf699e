/**
 * Fuzzes a target in a worker thread, under a watchdog. If an input hangs, the thread is terminated and that input is
 * reported.
 */
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { FuzzReport } from './fuzzer.ts';

/** The job that is passed to a fuzzing worker thread. */
export interface Order {
  readonly target: string;
  readonly seed: string;
  readonly ms: number;
  /**
   * Memory shared with the watchdog: two 32-bit numbers (runs started, length of the current input), then that input.
   */
  readonly blackboard: SharedArrayBuffer;
}

/** The space for the current input in the memory shared with the watchdog. */
const BLACKBOARD_BYTES = 1 << 17;
/**
 * The processor time after which an input counts as hanging. Processor time is used, so that a busy machine causes no
 * false finding.
 */
const HANG_CPU_MS = 5_000;
/** The wall-clock time after which an input counts as hanging, even if it uses no processor time. */
const HANG_MS = 60_000;
const LOOK_MS = 500;

/** Whether a worker thread's untyped data is a fuzzing job. */
export function isOrder(value: unknown): value is Order {
  return (
    typeof value === 'object' &&
    value !== null &&
    'target' in value &&
    'blackboard' in value &&
    value.blackboard instanceof SharedArrayBuffer
  );
}

/** Fuzzes a target for `ms` in a worker thread, and reports an input that hangs as a finding. */
export async function watchedFuzz(target: string, seed: string, ms: number): Promise<FuzzReport> {
  const order: Order = { target, seed, ms, blackboard: new SharedArrayBuffer(8 + BLACKBOARD_BYTES) };
  const worker = new Worker(join(import.meta.dirname, 'worker.ts'), { workerData: order });
  const numbers = new Int32Array(order.blackboard, 0, 2);
  let timer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<FuzzReport>((resolve, reject) => {
      worker.on('message', resolve);
      worker.on('error', reject);
      worker.on('exit', (code) => {
        reject(new Error(`the search of ${target} ended early with ${code}`));
      });
      let begun: { readonly run: number; readonly at: number; readonly cpuMs: number | undefined } = {
        run: -1,
        at: 0,
        cpuMs: undefined,
      };
      const hangs = (after: string): void => {
        const input = new Uint8Array(order.blackboard, 8).slice(0, numbers[1]);
        resolve({
          target,
          runs: begun.run,
          accepted: 0,
          reached: 0,
          kept: [],
          finding: { target, input, what: `does not return within ${after}` },
        });
      };
      timer = setInterval(() => {
        const run = Atomics.load(numbers, 0);
        const now = performance.now();
        if (run !== begun.run) begun = { run, at: now, cpuMs: undefined };
        // The worker is still loading its modules.
        if (run <= 0) return;
        if (now - begun.at >= HANG_MS) hangs(`${HANG_MS} ms`);
        // A thread that has just ended reports no processor time. Its message or its exit then settles the promise.
        cpuMsOf(worker).then(
          (cpuMs) => {
            if (begun.run !== run) return;
            begun = { ...begun, cpuMs: begun.cpuMs ?? cpuMs };
            if (cpuMs - (begun.cpuMs ?? cpuMs) >= HANG_CPU_MS) hangs(`${HANG_CPU_MS} ms of processor time`);
          },
          () => undefined,
        );
      }, LOOK_MS);
    });
  } finally {
    clearInterval(timer);
    await worker.terminate();
  }
}

async function cpuMsOf(worker: Worker): Promise<number> {
  const { user, system } = await worker.cpuUsage();
  return (user + system) / 1_000;
}

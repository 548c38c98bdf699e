/**
 * `map` with `--transferfile` or `--return`. The files are on this computer, so the command itself distributes the
 * items, as tasks.
 */
import { EventEmitter, once } from 'node:events';
import type { AgentClient } from '#agent/api/client.ts';
import { callReconnecting } from '#agent/api/reconnecting.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { isFault } from '#core/errors/fault.ts';
import { tuneHeapForTransfers } from '#core/node/buffer-collection.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { Channel } from './channel.ts';
import type { JobView } from './contract.ts';
import { type FileJob, runFileJob } from './file-job.ts';
import { POOL_LIMITS as LIMITS } from './public/limits.ts';
import { readLines } from './lines.ts';
import type { Failure } from './messages.ts';
import type { Result } from './worker.ts';

/** How long a node that was lost gets no item, provided that other nodes can take it. */
const AVOID_MS = 30_000;

export interface Slots {
  readonly node: string;
  free: number;
  lostAt: number;
}

/** Takes jobs as JSON lines and yields their results, as `pools.map` does. */
export async function* mapFiles(
  client: AgentClient,
  job: FileJob & { readonly retries: number },
  nodes: readonly Slots[],
  body: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<readonly JobView[]> {
  tuneHeapForTransfers();
  const results = new Channel<JobView>(() => 0);
  const events = new EventEmitter().setMaxListeners(0);
  const running = new Set<Promise<void>>();
  const take = async (): Promise<Slots> => {
    for (;;) {
      signal.throwIfAborted();
      const healthy = nodes.filter(({ lostAt }) => systemClock.mono() - lostAt > AVOID_MS);
      const [best] = (healthy.length > 0 ? healthy : nodes)
        .filter(({ free }) => free > 0)
        .sort((a, b) => b.free - a.free);
      if (best !== undefined) return Object.assign(best, { free: best.free - 1 });
      await once(events, 'free', { signal });
    }
  };
  const attempt = async (item: Parameters<typeof runFileJob>[2], slots: Slots): Promise<Result> => {
    const runOnce = (): Promise<Result> => runFileJob(client, job, item, slots.node, signal);
    const result = await callReconnecting(client, runOnce, { signal }).catch((error: unknown): Result => {
      if (signal.aborted || isFault(error, ERROR_CODE.agentNotRunning)) throw error;
      const isNodeAtFault = isFault(error) && error.exit !== EXIT.badInput && error.exit !== EXIT.usage;
      return { kind: isNodeAtFault ? 'crashed' : 'failed', reason: messageOf(error) };
    });
    if (result.kind === 'crashed') slots.lostAt = systemClock.mono();
    slots.free += 1;
    events.emit('free');
    return result;
  };
  const run = async (item: { id: string; input: string }, first: Slots): Promise<void> => {
    const failures: Failure[] = [];
    const count = (kind: Failure['kind']): number => failures.filter((failure) => failure.kind === kind).length;
    for (let slots = first; ; slots = await take()) {
      const { kind, output, stderr, reason = '' } = await attempt({ ...item, attempt: failures.length + 1 }, slots);
      if (kind === 'failed' || kind === 'crashed')
        failures.push({ worker: slots.node, kind, reason, at: systemClock.wall() });
      const state =
        kind === 'succeeded'
          ? kind
          : count('crashed') >= LIMITS.crashesMax
            ? 'parked'
            : count('failed') > job.retries
              ? 'failed'
              : undefined;
      const evidence = failures.length === 0 ? {} : { failures };
      if (state !== undefined)
        return results.push({
          id: item.id,
          state,
          worker: slots.node,
          output: output && JSON.parse(output),
          stderr,
          ...evidence,
        });
    }
  };
  const runAll = async (): Promise<void> => {
    for await (const lines of readLines(body))
      for (const line of lines) {
        const started = run(JSON.parse(line) as { id: string; input: string }, await take()).catch((error: unknown) =>
          results.close(error),
        );
        running.add(started);
        void started.then(() => running.delete(started));
      }
    await Promise.all(running);
  };
  runAll().then(
    () => results.close(),
    (error: unknown) => results.close(error),
  );
  try {
    yield* results;
  } finally {
    // After Ctrl-C, each running item cancels its task and removes its partial files.
    if (signal.aborted) await Promise.all(running);
  }
}

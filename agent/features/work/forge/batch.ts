/** Batches run as jobs of a worker pool, so that finished items survive an interruption. This node's worker routes each job like any request. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import type { WorkerHandle } from '#agent/features/work/pools/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { answer, type BatchItem, type Question, question } from './contract.ts';
import type { Directory } from './directory.ts';
import { errors } from './public/errors.ts';
import { FORGE_LIMITS as LIMITS } from './public/limits.ts';
import { requestOf } from './question.ts';
import type { Router } from './router.ts';
import { route } from './routing.ts';

const POOL = 'forge';
/**
 * The number of jobs in flight for each slot of a striker. A short queue lets routing avoid a slow striker near the end
 * of a batch.
 */
const JOBS_PER_SLOT = 4;
const job = question.extend({ user: z.string() });

type Batch = Omit<Question, 'prompt'> & { readonly id: string; readonly user: string };

export class Batches {
  readonly #platform: Platform;
  readonly #router: Router;
  readonly #directory: Directory;
  #worker: WorkerHandle | undefined;
  #running = 0;

  constructor(platform: Platform, router: Router, directory: Directory) {
    this.#platform = platform;
    this.#router = router;
    this.#directory = directory;
  }

  async *run(
    { id, ...options }: Batch,
    body: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): AsyncGenerator<BatchItem> {
    const prompts = await readPrompts(body);
    await this.#directory.refresh(true);
    const strikers = route(
      this.#directory.list(),
      this.#router.needsOf(requestOf({ ...options, prompt: '' }), options),
    );
    const concurrency = Math.min(
      LIMITS.queueMax,
      JOBS_PER_SLOT * strikers.reduce((slots, { striker }) => slots + striker.slots, 0),
    );
    const pools = await this.#platform.use('pools');
    const runItem = async (prompt: string, index: number): Promise<BatchItem> => {
      const input = { ...options, prompt };
      const jobId = `${id}-${String(index)}-${hash('sha256', JSON.stringify(input)).slice(0, 12)}`;
      try {
        const { state, output, failures } = await pools.run(
          POOL,
          { id: jobId, input },
          { owner: options.user, signal },
        );
        return state === 'succeeded'
          ? { index, answer: answer.parse(output), error: null }
          : { index, answer: null, error: failures?.at(-1)?.reason ?? state };
      } catch (error) {
        if (!isFault(error) && !signal.aborted) throw error;
        return { index, answer: null, error: isFault(error) ? error.message : 'interrupted' };
      }
    };
    this.#running += 1;
    this.#worker ??= pools.work(POOL, ({ input, signal: cancelled }) => this.#answer(input, cancelled), {
      concurrency,
    });
    try {
      const window: Promise<BatchItem>[] = [];
      for (const [index, prompt] of prompts.entries()) {
        if (signal.aborted) return;
        if (window.push(runItem(prompt, index)) >= 4 * concurrency) yield* window.splice(0, 1);
      }
      yield* window;
    } finally {
      this.#running -= 1;
      if (this.#running === 0) {
        void this.#worker
          ?.drain()
          .catch((error: unknown) => this.#platform.log('warning', `the batch worker did not stop: ${String(error)}`));
        this.#worker = undefined;
      }
    }
  }

  #answer(input: unknown, signal: AbortSignal): Promise<unknown> {
    const asked = job.parse(input);
    return this.#router.answer(requestOf(asked), { ...asked, signal });
  }
}

async function readPrompts(body: AsyncIterable<Uint8Array>): Promise<readonly string[]> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > LIMITS.batchBytesMax)
      throw new Fault(errors.invalidModelRequest, `a batch has at most ${String(LIMITS.batchBytesMax)} bytes`, {
        next: 'Split it.',
      });
    chunks.push(chunk);
  }
  const lines = Buffer.concat(chunks).toString().split('\n').filter(Boolean);
  if (lines.length > LIMITS.batchItemsMax)
    throw new Fault(errors.invalidModelRequest, `a batch has at most ${String(LIMITS.batchItemsMax)} prompts`, {
      next: 'Split it.',
    });
  try {
    return lines.map((line) => question.shape.prompt.parse(JSON.parse(line)));
  } catch (cause) {
    throw new Fault(errors.invalidModelRequest, 'each line of the body must be a JSON string', { cause });
  }
}

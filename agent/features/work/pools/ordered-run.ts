/** Streams jobs to the agent and prints their results in input order. */
import { EventEmitter, once } from 'node:events';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import type { JobRequest, JobView } from './contract.ts';
import { describeFailure, preview, textOf } from './job-text.ts';
import { jsonLines } from './lines.ts';
import { Progress } from './progress.ts';

/** The most items that are read ahead of the output. Reading ahead lets the progress bar show the total. */
const READ_AHEAD_MAX = 200_000;

export interface Item extends JobRequest {
  /** A result from an earlier run. The job is then not submitted. */
  result?: JobView | undefined;
}

interface Run {
  readonly items: AsyncIterable<readonly Item[]> | Iterable<readonly Item[]>;
  /** The most jobs that are submitted ahead of the printed output. */
  readonly window: number;
  readonly isLine: boolean;
  /** Submits the jobs. Each call of `body` yields every job that has no result yet, so that a run can be resumed. */
  open(body: () => AsyncIterable<Uint8Array>): AsyncIterable<readonly JobView[]>;
  /** Called as results arrive, before their turn to be printed. */
  onResults?(items: readonly Item[]): void;
}

/**
 * Runs the items as jobs, prints their results in input order, and returns the counts. If the input is invalid, the
 * jobs before the invalid line finish, and then the input error is thrown.
 */
export async function runInOrder(
  run: Run,
  { output, signal }: VerbContext,
): Promise<Pick<Progress, 'total' | 'failed' | 'skipped'>> {
  const progress = new Progress(output);
  const events = new EventEmitter();
  const changed = (): Promise<unknown> => once(events, 'change');
  const byIndex = new Map<number, Item>();
  const byId = new Map<string, Item>();
  let printed = 0;
  let inputError: Error | undefined;

  const print = (): void => {
    for (let item = byIndex.get(printed); item?.result !== undefined; item = byIndex.get(printed)) {
      progress.clear();
      printResult(output, { ...item.result, id: item.id, input: item.input }, run.isLine);
      byIndex.delete(printed);
      printed += 1;
    }
    events.emit('change');
  };
  const read = async (): Promise<void> => {
    for await (const items of run.items) {
      for (const item of items) byIndex.set(progress.total++, item);
      const saved = items.filter(({ result }) => result !== undefined).length;
      progress.done += saved;
      progress.skipped += saved;
      print();
      while (byIndex.size > READ_AHEAD_MAX) await changed();
    }
  };
  async function* body(): AsyncGenerator<Uint8Array> {
    for (let sent = printed; !progress.isTotalKnown || sent < progress.total;) {
      const items: Item[] = [];
      for (; sent < Math.min(progress.total, printed + run.window); sent += 1) {
        const item = byIndex.get(sent);
        if (item !== undefined && item.result === undefined) items.push(item);
      }
      for (const item of items) byId.set(item.id, item);
      if (items.length > 0) yield jsonLines(items);
      else if (!progress.isTotalKnown || sent < progress.total) await changed();
    }
  }

  void read()
    .catch((error: unknown) => {
      inputError = error as Error;
    })
    .finally(() => {
      progress.isTotalKnown = true;
      events.emit('change');
    });
  try {
    for await (const results of run.open(body)) {
      const items = results.flatMap((result) => {
        const item = byId.get(result.id);
        byId.delete(result.id);
        return item === undefined ? [] : Object.assign(item, { result });
      });
      progress.done += items.length;
      progress.failed += items.filter(({ result }) => result.state !== 'succeeded').length;
      run.onResults?.(items);
      print();
      await output.drained(signal);
    }
  } finally {
    progress.stop();
  }
  if (inputError !== undefined) throw inputError;
  return progress;
}

/** Writes a job's output and standard error as they are. With `isLine`, the output ends with a line break. */
function printResult(output: Output, job: JobView, isLine: boolean): void {
  if (output.json) return output.document('pool-job', job);
  const { base64 } = (job.output ?? {}) as { readonly base64?: unknown };
  const text = textOf(job.output);
  if (!isLine && typeof base64 === 'string') output.passOn('stdout', Buffer.from(base64, 'base64'));
  else if (text !== '') output.passOn('stdout', Buffer.from(isLine && !text.endsWith('\n') ? `${text}\n` : text));
  if (job.stderr !== undefined) output.passOn('stderr', Buffer.from(job.stderr));
  if (job.state !== 'succeeded') output.complain(`robonet: '${preview(job.input)}' ${describeFailure(job)}`);
}

/** Runs a command over many objects, with a progress bar and one report. */
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { Runner } from '#agent/platform/changes/change.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { ObjectInfo } from './object-info.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { errors } from './errors.ts';

const FILES_AT_ONCE = 4;
const REDRAW_MS = 200;
const BAR_WIDTH = 24;
/** Errors that concern one object. Any other ends the command. */
const OF_ONE_OBJECT: readonly string[] = [
  ERROR_CODE.storedFileNotFound,
  ERROR_CODE.noIntactCopy,
  ERROR_CODE.invalidFileStoreRequest,
  ERROR_CODE.localFileUnusable,
  ERROR_CODE.fileStoreBackupUnusable,
  ERROR_CODE.invalidRequest,
];

export type Work = Pick<Runner, 'output' | 'signal'>;

/** Returns the context for a plan, which shows no progress and collects its notes in `notes`. */
export const planning = (notes: string[] = []): Work => ({
  output: { note: (...lines) => void notes.push(...lines), progress: () => undefined },
  signal: new AbortController().signal,
});

/** Returns call options without a timeout, for calls that wait for other nodes, which have their own deadlines. */
export const patient = ({ signal }: Work): { signal: AbortSignal; timeoutMs: number } => ({
  signal,
  timeoutMs: 0,
});

export type Advance = (bytes: number) => void;

export interface TransferReport {
  readonly done: ObjectInfo[];
  readonly unchanged: string[];
  readonly failed: { readonly name: string; readonly error: string }[];
  /** What `--mirror` deleted. */
  removed?: string[];
  /** The volumes that a backup holds, or that were restored. */
  volumes?: readonly string[];
  /** The apps, secrets, settings and other state that were restored. */
  state?: readonly string[];
  /** Local files that were not overwritten or deleted, and where they are now. */
  kept?: { readonly path: string; readonly keptAs: string }[];
}

/**
 * Runs `work` on each item with a progress bar, and reports the results. `work` returns undefined for an unchanged
 * item. With `isSingle`, a failure is thrown instead of listed.
 */
export async function transfer<Item extends { readonly name: string; readonly size: number }>(
  { output, signal }: Work,
  items: readonly Item[],
  isSingle: boolean,
  work: (item: Item, advance: Advance) => Promise<ObjectInfo | undefined>,
  atOnce: number = FILES_AT_ONCE,
): Promise<TransferReport> {
  const report: TransferReport = { done: [], unchanged: [], failed: [] };
  const total = items.reduce((sum, { size }) => sum + size, 0);
  const startedAt = systemClock.mono();
  let bytes = 0;
  const draw = (): void => output.progress(progressLine(bytes, total, systemClock.mono() - startedAt));
  const timer = systemClock.every(REDRAW_MS, draw);
  try {
    await forEachLimited(items, atOnce, async (item) => {
      let left = item.size;
      try {
        const object = await work(item, (count) => {
          bytes += count;
          left -= count;
        });
        if (object === undefined) report.unchanged.push(item.name);
        else report.done.push(object);
      } catch (error) {
        signal.throwIfAborted();
        const fault = localFault(error);
        if (isSingle || !isFault(fault) || !OF_ONE_OBJECT.includes(fault.code)) throw fault;
        report.failed.push({ name: item.name, error: fault.message });
      }
      bytes += Math.max(0, left);
    });
  } finally {
    clearInterval(timer);
    output.progress('');
  }
  return report;
}

export function progressLine(bytes: number, total: number, elapsedMs: number): string {
  const rate = `${formatBytes((1_000 * bytes) / elapsedMs)}/s`;
  if (total === 0) return `${formatBytes(bytes)}, ${rate}`;
  const bar = '#'.repeat(Math.round(BAR_WIDTH * Math.min(1, bytes / total))).padEnd(BAR_WIDTH, '-');
  return `[${bar}] ${formatBytes(bytes)} of ${formatBytes(total)}, ${rate}`;
}

/** Throws if a stored file has no reachable copy. A dry run uses it, because it reads no content. */
export function requireCopy({ name, copies }: ObjectInfo): void {
  if (copies === 0)
    throw new Fault(errors.noIntactCopy, `a part of "${name}" has no intact copy on the reachable nodes`);
}

/**
 * Converts an error of the local file system into a fault with a readable message. Other errors are returned unchanged.
 */
export function localFault(error: unknown): unknown {
  if (isFault(error) || !(error instanceof Error) || !('syscall' in error)) return error;
  const { path } = error as NodeJS.ErrnoException;
  const cause = /^\w+: ([^,]+)/.exec(error.message)?.[1] ?? messageOf(error);
  return new Fault(errors.localFileUnusable, path === undefined ? cause : `${path}: ${cause}`, { cause: error });
}

export function rethrowLocal(error: unknown): never {
  throw localFault(error);
}

export async function* counting(pieces: AsyncIterable<Uint8Array>, advance: Advance): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) {
    advance(piece.length);
    yield piece;
  }
}

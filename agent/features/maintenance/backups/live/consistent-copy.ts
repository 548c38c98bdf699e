/**
 * Copies files that have no snapshots of their own, so that the copy is a state that they had at one time. Only a file
 * that grows may lack its newest bytes.
 */
import { posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { patternsWithin } from '../model/exclusions.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { JobSource } from '../restic/job.ts';
import { isTargetFault } from '../storage/errors.ts';
import { CHANGED_FILES_MAX, type Chunk, COMPARED_CHUNKS_MAX, type Observation, type Watched } from './schemas.ts';

const NAMED_FILES_MAX = 5;
/** The most copies before the one with a pause. */
const UNPAUSED_COPIES_MAX = 4;

export interface LiveCopy<Result> {
  /** The host paths or local volumes of one app, each with the path by which users name it. */
  readonly sources: readonly { readonly path: string; readonly source: JobSource }[];
  /** The paths whose changes do not count: the backup's exclusions, and its own folder. */
  readonly ignored: readonly string[];
  /** False if `copy` also reads other data, which a snapshot of the sources would not match. */
  readonly maySnapshot: boolean;
  /** Copies the sources. It passes the token to restic's jobs. */
  copy(token: string | undefined): Promise<Result>;
  /** Returns what a copy has of a file of the source with this `path`. Undefined if that is unknown. */
  chunksOf(result: Result, path: string, file: string): Promise<readonly Chunk[] | undefined>;
}

export interface Copied<Result> {
  readonly result: Result;
  /** Which files kept changing, and why the copy could not avoid that. Undefined if it is from one point in time. */
  readonly torn?: string | undefined;
}

/**
 * Copies the files in place first, because most do not change. If they did, copies the changes from a snapshot or in
 * place, and at last while the app is paused. Files that only grow need no pause. Returns the last copy that succeeded.
 */
export async function copyConsistently<Result>(
  client: AgentClient,
  context: WorkContext,
  live: LiveCopy<Result>,
): Promise<Copied<Result>> {
  if (live.sources.length === 0) return { result: await live.copy(undefined) };
  let sources: readonly Watched[] = live.sources.map(({ path, source }) => ({
    source,
    excludes: patternsWithin(path, live.ignored),
  }));
  const roots = live.sources.map(({ path }) => path);
  let last: Copied<Result> | undefined;
  let failure: unknown;
  let step: 'look' | 'snapshot' | 'pause' = 'look';
  for (let copies = 1; ; copies += 1) {
    const before = await client.call('backups.watch', { sources, step }, patient(context));
    const { token, at: since, refusal } = before;
    const [copy] = await Promise.allSettled([live.copy(token)]);
    const ending = client.call('backups.watch', { sources, step: 'end', since, token }, patient(context));
    const [after] = await Promise.allSettled([ending]);
    context.signal.throwIfAborted();
    if (copy.status === 'rejected' && (isTargetFault(copy.reason) || after.status === 'rejected')) throw copy.reason;
    if (after.status === 'rejected') throw after.reason;
    const { fingerprint, changed } = after.value;
    const areOthersUnchanged = fingerprint === before.fingerprint;
    const written = writtenFiles(sources, roots, before, after.value);
    if (copy.status === 'rejected') {
      // Without restic, a file that changes fails the copy.
      if (areOthersUnchanged && written.length === 0) throw copy.reason;
      failure = copy.reason;
    } else if (areOthersUnchanged && (await haveOnlyGrown(client, context, live, written, copy.value, last?.result)))
      return { result: copy.value };
    else last = { result: copy.value, torn: describe(roots, changed, step === 'pause', refusal) };
    if (step === 'pause') break;
    const known = countSeparate(sources);
    sources = sources.map((each, index) => ({
      ...each,
      separate: [...new Set([...(each.separate ?? []), ...(changed[index] ?? [])])].slice(0, CHANGED_FILES_MAX),
    }));
    // A file that has changed for the first time may only be growing, which the next copy can prove.
    const mayProveGrowth = countSeparate(sources) > known && copies < UNPAUSED_COPIES_MAX;
    if (copies === 1) step = live.maySnapshot ? 'snapshot' : 'look';
    else step = mayProveGrowth ? 'look' : 'pause';
  }
  if (last === undefined) throw failure;
  return last;
}

const countSeparate = (sources: readonly Watched[]): number => sources.flatMap(({ separate = [] }) => separate).length;

interface WrittenFile {
  readonly watched: Watched;
  /** The path of its source. */
  readonly root: string;
  readonly file: string;
  /** Its size in bytes before the copy. */
  readonly size: number;
}

/** Returns those of the `separate` files that have changed between the observations. */
function writtenFiles(
  sources: readonly Watched[],
  roots: readonly string[],
  before: Observation,
  after: Observation,
): readonly WrittenFile[] {
  return sources.flatMap(({ separate = [], ...watched }, index) =>
    separate.flatMap((file, position) => {
      const state = before.states?.[index]?.[position];
      if (isDeepStrictEqual(state, after.states?.[index]?.[position])) return [];
      return { watched, root: roots[index] ?? '', file, size: state?.size ?? 0 };
    }),
  );
}

/**
 * Whether each file still begins with what the copy has of it. A size proves nothing, because a database also grows
 * while it rewrites its pages. The earlier copy must match too, to reveal a rewrite just before this copy read the file.
 */
async function haveOnlyGrown<Result>(
  client: AgentClient,
  context: WorkContext,
  live: LiveCopy<Result>,
  written: readonly WrittenFile[],
  copy: Result,
  earlierCopy: Result | undefined,
): Promise<boolean> {
  for (const { watched, root, file, size } of written) {
    const chunks = await live.chunksOf(copy, root, file);
    if (chunks === undefined) return false;
    // The copy may have read the file between its truncation and the writing of the same content.
    if (chunks.reduce((sum, { length }) => sum + length, 0) < size) return false;
    const earlier = earlierCopy === undefined ? undefined : await live.chunksOf(earlierCopy, root, file);
    const all = [...(earlier ?? []).filter((chunk, index) => !isDeepStrictEqual(chunk, chunks[index])), ...chunks];
    for (let start = 0; start < all.length; start += COMPARED_CHUNKS_MAX) {
      const copied = { file, chunks: all.slice(start, start + COMPARED_CHUNKS_MAX) };
      const { isMatch } = await client.call(
        'backups.watch',
        { sources: [watched], step: 'compare', copied },
        patient(context),
      );
      if (isMatch !== true) return false;
    }
  }
  return true;
}

function describe(
  roots: readonly string[],
  changed: readonly (readonly string[])[],
  triedPause: boolean,
  refusal: string | undefined,
): string {
  const files = roots.flatMap((root, index) => changed[index]?.map((file) => posix.join(root, file)) ?? []);
  const names = files.length === 0 ? `files in ${roots.join(', ')}` : files.slice(0, NAMED_FILES_MAX).join(', ');
  const why = refusal ?? `a pause of at most ${formatLimit(LIMITS.pauseMsMax)} was not enough`;
  return `${names} changed during the copy${triedPause ? `, and ${why}` : ''}`;
}

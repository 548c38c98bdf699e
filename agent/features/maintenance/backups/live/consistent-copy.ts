/** Copies files that have no snapshots of their own, so that the copy is a state that they had at one time. */
import { posix } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { patternsWithin } from '../model/exclusions.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import type { JobSource } from '../restic/job.ts';
import { isTargetFault } from '../storage/errors.ts';

const NAMED_FILES_MAX = 5;

export interface LiveCopy<Result> {
  /** The host paths or local volumes of one app, each with the path by which users name it. */
  readonly sources: readonly { readonly path: string; readonly source: JobSource }[];
  /** The paths whose changes do not count: the backup's exclusions, and its own folder. */
  readonly ignored: readonly string[];
  /** False if `copy` also reads other data, which a snapshot of the sources would not match. */
  readonly maySnapshot: boolean;
  /** Copies the sources. It passes the token to restic's jobs. */
  copy(token: string | undefined): Promise<Result>;
}

export interface Copied<Result> {
  readonly result: Result;
  /** Which files kept changing, and why the copy could not avoid that. Undefined if it is from one point in time. */
  readonly torn?: string | undefined;
}

/**
 * Copies the files in place first, because most do not change. If they did, copies the changes from a snapshot or in
 * place, and at last while the app is paused. Returns the last copy that succeeded.
 */
export async function copyConsistently<Result>(
  client: AgentClient,
  context: WorkContext,
  live: LiveCopy<Result>,
): Promise<Copied<Result>> {
  if (live.sources.length === 0) return { result: await live.copy(undefined) };
  const sources = live.sources.map(({ path, source }) => ({ source, excludes: patternsWithin(path, live.ignored) }));
  const roots = live.sources.map(({ path }) => path);
  let last: Copied<Result> | undefined;
  let failure: unknown;
  for (const step of ['look', live.maySnapshot ? 'snapshot' : 'look', 'pause'] as const) {
    const before = await client.call('backups.watch', { sources, step }, patient(context));
    const { token, at: since, refusal } = before;
    const [copy] = await Promise.allSettled([live.copy(token)]);
    const ending = client.call('backups.watch', { sources, step: 'end', since, token }, patient(context));
    const [after] = await Promise.allSettled([ending]);
    context.signal.throwIfAborted();
    if (copy.status === 'rejected' && (isTargetFault(copy.reason) || after.status === 'rejected')) throw copy.reason;
    if (after.status === 'rejected') throw after.reason;
    const isUnchanged = after.value.fingerprint === before.fingerprint;
    if (copy.status === 'rejected') {
      // Without restic, a file that changes fails the copy.
      if (isUnchanged) throw copy.reason;
      failure = copy.reason;
    } else if (isUnchanged) return { result: copy.value };
    else last = { result: copy.value, torn: describe(roots, after.value.changed, step === 'pause', refusal) };
  }
  if (last === undefined) throw failure;
  return last;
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

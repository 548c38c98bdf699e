/** Keeps the losers of conflicts under their own names, and frees what has expired by this node's own running time. */
import { isFault } from '#core/errors/fault.ts';
import type { Context } from './context.ts';
import type { Policy } from './environment.ts';
import { OBJECT_LIMITS as LIMITS } from '#agent/features/storage/objects/public/limits.ts';
import type { TrashAge } from './trash.ts';
import {
  conflictCopyOf,
  folderOf,
  supersedes,
  UPLOADS_PREFIX,
} from '#agent/features/storage/objects/public/version.ts';
import type { Writer } from './writer.ts';

const PURGES_PER_COMMIT = 200;

export async function resolveConflicts({ catalog, database, log, env }: Context, writer: Writer): Promise<void> {
  for (const loser of catalog.contested()) {
    const versions = catalog.versions(loser.name);
    const { id, name } = conflictCopyOf(loser);
    const [winner] = versions;
    const isLost =
      winner !== undefined && winner.etag !== loser.etag && !versions.some((other) => supersedes(other, loser));
    try {
      if (isLost && log.stateOf(id) === 'unknown')
        await writer.copy(name, [loser], {
          etag: loser.etag,
          metadata: loser.metadata,
          acceptRisk: true,
          conflict: { id, loser },
        });
      await database.commit(() => catalog.settle(loser.seq));
    } catch (error) {
      // While the loser's holders are unreachable it stays contested, and does not expire.
      if (!isFault(error)) env.onError(error);
    }
  }
}

type Parts = Pick<Context, 'env' | 'database' | 'catalog' | 'trash' | 'log'>;

/**
 * Frees the versions, uploads and trash entries whose retention has ended. The tombstones are not pushed: other nodes
 * pull them in order, so a deleted file never reappears.
 */
export async function freeExpired({ env, database, catalog, trash, log }: Parts): Promise<void> {
  const policy = env.policy();
  const now = env.elapsed();
  await database.commit(() => catalog.startRetention(now));
  const shortest = Math.min(policy.keepMs, LIMITS.uploadMsMax, ...policy.folderKeepMs.values());
  for (let after = 0, isDone = false; !isDone;)
    [after, isDone] = await database.commit((): [number, boolean] => {
      const rows = catalog.retiredBy(now - shortest, after, PURGES_PER_COMMIT);
      for (const { seq, id, name, since } of rows)
        if (
          name.startsWith(UPLOADS_PREFIX)
            ? now - since >= LIMITS.uploadMsMax
            : now - since >= keepMsOf(policy, name) && catalog.mayExpire(seq)
        )
          log.free(id);
      return [rows.at(-1)?.seq ?? after, rows.length < PURGES_PER_COMMIT];
    });
  for (let after = 0, isDone = false; !isDone;)
    [after, isDone] = await database.commit((): [number, boolean] => {
      const rows = trash.ages(after, PURGES_PER_COMMIT);
      for (const row of rows) if (now >= dueAt(policy, row)) log.free(row.id);
      return [rows.at(-1)?.seq ?? after, rows.length < PURGES_PER_COMMIT];
    });
}

function keepMsOf({ keepMs, folderKeepMs }: Policy, name: string): number {
  return folderKeepMs.get(folderOf(name)) ?? keepMs;
}

/**
 * Returns the running time at which a trash entry may be freed. A purge never makes an old version outlast its
 * retention, and another node's expiry never shortens it.
 */
function dueAt(policy: Policy, { name, since, retiredSince, isPurge }: TrashAge): number {
  if (name === null) return since + Math.max(policy.purgeGraceMs, isPurge === 1 ? 0 : policy.keepMs);
  const keepMs = keepMsOf(policy, name);
  if (isPurge === 0) return (retiredSince ?? since) + keepMs;
  return Math.min(since + policy.purgeGraceMs, (retiredSince ?? Number.POSITIVE_INFINITY) + keepMs);
}

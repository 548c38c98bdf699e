/** Keeps the losers of conflicts under their own names, and purges what has expired. */
import { isFault } from '#core/errors/fault.ts';
import type { Context } from './context.ts';
import { OBJECT_LIMITS as LIMITS } from './limits.ts';
import { conflictCopyOf, supersedes, SYSTEM_PREFIX } from './version.ts';
import type { Writer } from './writer.ts';

/** Multipart uploads and their parts. */
export const UPLOADS_PREFIX = `${SYSTEM_PREFIX}uploads/`;
const PURGES_PER_COMMIT = 200;

export async function resolveConflicts({ catalog, database, log, env }: Context, writer: Writer): Promise<void> {
  for (const loser of catalog.contested()) {
    const versions = catalog.versions(loser.name);
    const { id, name } = conflictCopyOf(loser);
    const [winner] = versions;
    const isLost = winner !== undefined && winner.etag !== loser.etag && !versions.some((other) => supersedes(other, loser));
    try {
      if (isLost && log.stateOf(id) === 'unknown')
        await writer.copy(name, [loser], { etag: loser.etag, metadata: loser.metadata, acceptRisk: true, conflict: { id, loser } });
      await database.commit(() => catalog.settle(loser.seq));
    } catch (error) {
      // While the loser's holders are unreachable it stays contested, and does not expire.
      if (!isFault(error)) env.onError(error);
    }
  }
}

/** These purges are not pushed. Other nodes pull them in order, so a deleted object never reappears. */
export async function purgeExpired({ catalog, database, log, key, env }: Context): Promise<void> {
  const purge = (entries: readonly { readonly id: string }[]): number => {
    for (const { id } of entries) log.apply(key.purgeRecord(id));
    return entries.length;
  };
  for (let count = 1; count > 0;) count = await database.commit(() => purge(catalog.expired(env.now() - env.policy().keepMs, PURGES_PER_COMMIT)));
  for (let after: string | undefined = ''; after !== undefined;) {
    const { entries, next } = catalog.list({ prefix: UPLOADS_PREFIX, after, delimiter: '', limit: PURGES_PER_COMMIT });
    await database.commit(() => purge(entries.filter(({ time }) => env.now() - time > LIMITS.uploadMsMax)));
    after = next?.after;
  }
}

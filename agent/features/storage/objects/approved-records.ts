/** What the quorum has decided about the store. No single node can write these keys. */
import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import type { Platform } from '#agent/platform/feature.ts';
import type { PendingWrite } from '#mesh/driver/store/store.ts';
import { OBJECT_LIMITS as LIMITS } from './public/limits.ts';

export const KEYS = { lists: 'approved/free/', retention: 'approved/retention/' } as const;

const digestList = z.array(z.string());
const retentionMs = z.int().min(0);
const listsOf = ({ store }: Platform) => store.at(KEYS.lists, digestList);
const retentionOf = ({ store }: Platform) => store.at(KEYS.retention, retentionMs);

/** Digests of the lists of versions that may be freed. */
export function approvedLists(platform: Platform): string[] {
  return listsOf(platform)
    .local.list('')
    .entries.flatMap(({ value }) => value);
}

/** Returns when versions were last freed on request, or 0 if never. That time is the suffix of each approval's key. */
export function lastFreedAt(platform: Platform): number {
  const { entries } = listsOf(platform).local.list('');
  return Math.max(0, ...entries.map(({ key }) => Number(key.split('-')[1]) || 0));
}

/**
 * Requests the voters' approval to free the versions in these lists. The same transaction drops the oldest approvals
 * beyond the limit.
 */
export function requestFreeing(platform: Platform, digests: readonly string[], reason: string): Promise<PendingWrite> {
  const lists = listsOf(platform);
  const oldest = lists.local
    .list('')
    .entries.toSorted((a, b) => b.revision - a.revision)
    .slice(LIMITS.freeListsMax - 1);
  const put = {
    kind: 'put' as const,
    key: `${randomBytes(8).toString('hex')}-${Math.floor(platform.clock.now().wall)}`,
    value: [...digests],
  };
  return lists.requestApproval(
    { writes: [put, ...oldest.map(({ key }) => ({ kind: 'delete', key }) as const)] },
    reason,
  );
}

/** Returns how long old versions are kept, in milliseconds, for each top-level folder that has its own rule. */
export function folderRetention(platform: Platform): Map<string, number> {
  const { entries } = retentionOf(platform).local.list('');
  return new Map(entries.map(({ key, value }) => [decodeURIComponent(key), value]));
}

/**
 * Requests the voters' approval of a folder's retention time. Null returns the folder to the setting `objects.keep`.
 */
export function requestRetention(
  platform: Platform,
  folder: string,
  keepMs: number | null,
  reason: string,
): Promise<PendingWrite> {
  const key = encodeURIComponent(folder);
  return retentionOf(platform).requestApproval(
    { writes: [keepMs === null ? { kind: 'delete', key } : { kind: 'put', key, value: keepMs }] },
    reason,
  );
}

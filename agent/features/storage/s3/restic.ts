/** restic must write before it can restore or prune, so on a full store those writes may use the disks' reserve. */
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';

const REPOSITORY_FILE = /^(.+\/)(locks|index|data\/[0-9a-f]{2})\/[0-9a-f]{64}$/;
/**
 * The time after `restic forget` during which repacked data may use the disks' reserve. It is limited so that later
 * backups do not use the reserve up.
 */
const REPACK_MS = 3_600_000;
const SNAPSHOTS_MAX = 10_000;

export function mayUseReserve(store: ObjectStore, name: string): boolean {
  const [, repository, kind] = REPOSITORY_FILE.exec(name) ?? [];
  if (repository === undefined || !store.isFull()) return false;
  if (kind === 'locks' || kind === 'index') return true;
  const versions = (folder: string) =>
    store.listVersions({ prefix: repository + folder, after: '', delimiter: '', limit: SNAPSHOTS_MAX }).objects;
  // The running command's lock gives the time, by the same clock as the deletion.
  const locks = store.list({ prefix: `${repository}locks/`, after: '', delimiter: '', limit: SNAPSHOTS_MAX }).objects;
  const now = Math.max(...locks.map(({ storedAt }) => storedAt));
  return (
    locks.length > 0 && versions('snapshots/').some(({ deleted, storedAt }) => deleted && now - storedAt < REPACK_MS)
  );
}

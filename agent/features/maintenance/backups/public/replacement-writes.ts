/** Recognises transactions of a replacement, for a voter that approves them for an admin. Pure. */
import * as z from 'zod';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import type { RequestedWrites } from '#agent/platform/contract/operation.ts';
import type { Write } from '#mesh/store/types.ts';

const SCHEDULES = 'backups/approved/schedules/';
/** The key prefix of backup results. Any node that may start work can write these keys without an approval. */
const RESULTS = 'backups/trusted/results/';

/** The input of `backups.schedule`, without the node. */
export const scheduleInput = z.looseObject({ path: z.string() });
const schedule = scheduleInput.extend({ host: z.string() });
/** A schedule as it is stored. `keepRuns` is its own count, and `keep` is the count for older agents. */
const storedSchedule = schedule.extend({ keep: z.int(), keepRuns: z.int() });
const volumeSet = z.object({ id: z.string(), holder: z.string() });

export function onlyMovesSchedule(
  settings: z.output<typeof scheduleInput>,
  { aid, formerAid }: { readonly aid: string; readonly formerAid: string },
  { writes, stored }: RequestedWrites,
): boolean {
  const isSameBackup = (key: string): boolean => {
    const { host = '', path } = schedule.safeParse(stored(key)).data ?? {};
    return [aid, formerAid].includes(host) && path === settings.path;
  };
  const isMove = (write: Write<unknown>): boolean => {
    if (write.kind !== 'put' || !write.key.startsWith(SCHEDULES)) return false;
    const { data } = storedSchedule.safeParse(write.value);
    if (data === undefined || data.keep < data.keepRuns) return false;
    const { author: _author, hostName: _hostName, keepRuns, ...rest } = data;
    const replacesNoOther = stored(write.key) === undefined || isSameBackup(write.key);
    return replacesNoOther && canonicalJson({ ...rest, keep: keepRuns }) === canonicalJson({ ...settings, host: aid });
  };
  const isCleanUp = (write: Write<unknown>): boolean => {
    if (!('key' in write)) return false;
    const { kind, key } = write;
    return key.startsWith(RESULTS) || (kind === 'delete' && key.startsWith(SCHEDULES) && isSameBackup(key));
  };
  return writes.some(isMove) && writes.every((write) => isMove(write) || isCleanUp(write));
}

/** Whether the request only removes this set of volumes, while the former identity is still its holder. */
export function onlyRemovesSet(name: string, formerAid: string, { writes, stored }: RequestedWrites): boolean {
  const key = `volumes/trusted/sets/${name}`;
  const { id, holder } = volumeSet.safeParse(stored(key)).data ?? {};
  return (
    holder === formerAid &&
    writes.every((write) =>
      write.kind === 'put'
        ? write.key === `volumes/approved/removed/${id ?? ''}` &&
          z.object({ service: z.literal(name) }).safeParse(write.value).success
        : write.kind === 'delete' && write.key === key,
    )
  );
}

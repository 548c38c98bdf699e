/** Reads the records of the backups feature, which volumes cannot require. */
import * as z from 'zod';
import { unpack } from '#agent/platform/codec/payload.ts';
import type { Platform } from '#agent/platform/feature.ts';

const SCHEDULES = 'backups/approved/schedules/';
const RESULTS = 'backups/trusted/results/';
const ANY_NODE = 'any node';
const schedule = z.object({ host: z.string() });
const goodResult = z.object({ lastGood: z.object({ apps: z.array(z.string()) }) });

/** A schedule that fails or is overdue later has a problem of its own. */
export function isInScheduledBackup({ store }: Pick<Platform, 'store'>, service: string): boolean {
  return store.raw.local.list(SCHEDULES).entries.some(({ key }) => {
    const result = store.raw.local.get(RESULTS + key.slice(SCHEDULES.length));
    const apps = result && goodResult.safeParse(unpack(result.value)).data?.lastGood.apps;
    return apps?.includes(service) === true;
  });
}

/** Whether an admin has approved a backup that this node runs, or may take over. */
export function mayRunScheduledBackup({ store }: Pick<Platform, 'store'>, node: string): boolean {
  return store.raw.local.list(SCHEDULES).entries.some(({ value }) => {
    const host = schedule.safeParse(unpack(value)).data?.host;
    return host === node || host === ANY_NODE;
  });
}

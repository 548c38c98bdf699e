/** Decides which apps a paired manager may change without an admin. */
import { isReserved } from '#agent/platform/definitions/protected-services.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { reachesBeyondItself } from '../public/versions.ts';
import type { Records } from './records.ts';

/**
 * Whether the app has no grant and is not reserved. A removed app is judged by its last definition, because its data
 * stays.
 */
export function isOpenToManagers(platform: Pick<Platform, 'store'>, records: Records, name: string): boolean {
  const last =
    records.definitions.local.get(name)?.value.spec ??
    records.historyOf(name).findLast(({ spec }) => spec !== null)?.spec;
  return !isReserved(platform, name) && (last == null || !reachesBeyondItself(name, last));
}

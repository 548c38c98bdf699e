import type { ObjectStore } from './interface.ts';

/** Brings back a feature's own object, unless it exists. Throws if its grace period has ended. */
export async function restorePurged(objects: ObjectStore, name: string, dryRun: boolean): Promise<void> {
  if (!objects.has(name)) await objects.restore({ name, acceptRisk: false, dryRun }, () => undefined);
}

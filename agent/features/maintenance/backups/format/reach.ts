/** How far back a backup can restore each app. */
import type { BackupFolder } from './backup-folder.ts';
import type { Head } from './inventory.ts';
import { intactManifestOf } from './saved-state.ts';
import { appsOf } from '../public/migrations.ts';
import type { Manifest } from '../state/manifest.ts';

/**
 * Returns, for each app, the date of the oldest generation of the folder `mesh` that contains it. Stops once all
 * `wanted` apps are found.
 */
export async function reachOf(
  mesh: BackupFolder,
  oldestFirst: readonly Head[],
  wanted?: readonly string[],
): Promise<Record<string, number>> {
  const reach = new Map<string, number>();
  for (const head of oldestFirst) {
    if (wanted?.every((app) => reach.has(app)) === true) break;
    const apps = await appsOf(head, () => manifestIn(mesh, head.number));
    for (const app of apps) if (!reach.has(app)) reach.set(app, head.time ?? 0);
  }
  return Object.fromEntries([...reach].filter(([app]) => wanted?.includes(app) ?? true));
}

/**
 * Returns, for each app that is not among the `present` ones, the date of the newest generation that contains it. Omits
 * the generations that do not list their apps, because each run would have to read all of their manifests.
 */
export function removedAppsOf(oldestFirst: readonly Head[], present: readonly string[]): Record<string, number> {
  const newest = new Map<string, number>();
  for (const { time, apps = [] } of oldestFirst) for (const app of apps) newest.set(app, time ?? 0);
  for (const app of present) newest.delete(app);
  return Object.fromEntries(newest);
}

async function manifestIn(mesh: BackupFolder, number: number): Promise<Manifest | undefined> {
  const { generation } = await mesh.readGeneration(number);
  return generation && intactManifestOf(mesh, generation);
}

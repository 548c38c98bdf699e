/** How far back a backup can restore each app. */
import type { BackupFolder } from './backup-folder.ts';
import type { Head } from './inventory.ts';
import { intactManifestOf } from './saved-state.ts';
import { restorableApps } from '../state/manifest.ts';

/** By app, the date of the oldest of these generations of the folder `mesh` that has it. It stops when all `wanted` are found. */
export async function reachOf(
  mesh: BackupFolder,
  oldestFirst: readonly Head[],
  wanted?: readonly string[],
): Promise<Record<string, number>> {
  const reach = new Map<string, number>();
  for (const { number, time, apps } of oldestFirst) {
    if (wanted?.every((app) => reach.has(app)) === true) break;
    for (const app of apps ?? (await appsInManifest(mesh, number))) if (!reach.has(app)) reach.set(app, time ?? 0);
  }
  return Object.fromEntries([...reach].filter(([app]) => wanted?.includes(app) ?? true));
}

/** Version 0.4 lists them only there. */
async function appsInManifest(mesh: BackupFolder, number: number): Promise<string[]> {
  const { generation } = await mesh.readGeneration(number);
  const manifest = generation && (await intactManifestOf(mesh, generation));
  return manifest === undefined ? [] : restorableApps(manifest);
}

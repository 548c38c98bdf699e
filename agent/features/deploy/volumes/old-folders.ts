/** Finds the folders of volumes that earlier installations have left on this machine's disks. */
import { existsSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Platform } from '#agent/platform/feature.ts';

/** A data disk is a mount point or a folder in one. Only root may have made the folder. */
export async function findOldFolders({ dataDisk, state }: Platform): Promise<readonly string[]> {
  const table = await readFile('/proc/self/mounts', 'utf8').catch(() => '');
  const mounts = [...table.matchAll(/^\/dev\/\S+ (\/(?!(?:run\/robonet|var|tmp|etc|usr|boot|snap)\b)\S+) /gm)].map(
    ([, path = '']) => path.replaceAll('\\040', ' '),
  );
  const chosen = dataDisk.status();
  const disks = [
    ...('path' in chosen ? [chosen.path] : []),
    ...mounts,
    ...(await Promise.all(mounts.map(foldersIn))).flat(),
  ];
  const roots = (await Promise.all([...new Set(disks)].map((disk) => foldersIn(join(disk, 'robonet'))))).flat();
  if (roots.length === 0) return [];
  const own =
    state.file({ name: 'location.json', isCache: true }).readJson(String).value ??
    join(dataDisk.folder('volumes') ?? '', 'data');
  // A folder can be visible under several mounts.
  const seen = new Set([await identityOf(own)]);
  const found: string[] = [];
  for (const folder of roots.map((root) => join(root, 'volumes', 'data'))) {
    const identity = await identityOf(folder);
    const hasData = ['pool.img', 'pool', 'local'].some((name) => existsSync(join(folder, name)));
    if (identity !== undefined && hasData && !seen.has(identity)) found.push(folder);
    seen.add(identity);
  }
  return found;
}

async function identityOf(folder: string): Promise<string | undefined> {
  const found = await stat(folder).catch(() => undefined);
  return found?.uid === 0 ? `${String(found.dev)}:${String(found.ino)}` : undefined;
}

async function foldersIn(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(folder, name));
}

/** The sizes of fake files. A large one only grows, so its versions in snapshots share their data. */
import type { Files } from './volume-archives.ts';

type Volumes = ReadonlyMap<string, Files>;
const LARGE = 'bytes: ';

export const largeFile = (bytes: number): string => `${LARGE}${bytes}`;
export const sizeOf = (content = ''): number =>
  content.startsWith(LARGE) ? Number(content.slice(LARGE.length)) : content.length;
export const sizeOfAll = (files: Files): number => files.values().reduce((sum, content) => sum + sizeOf(content), 0);

/** What `volumes` has and `other` lacks. */
export function differenceOf(volumes: Volumes, other: Volumes | undefined): number {
  let bytes = 0;
  for (const [name, files] of volumes)
    for (const [file, content] of files) bytes += Math.max(0, sizeOf(content) - sizeOf(other?.get(name)?.get(file)));
  return bytes;
}

/** `trees` are by path. */
export function usedBy(trees: ReadonlyMap<string, { readonly volumes: Volumes }>): number {
  const largest = new Map<string, number>();
  for (const [path, { volumes }] of trees)
    for (const [name, files] of volumes)
      for (const [file, content] of files) {
        if (sizeOf(content) < 1e6) continue;
        const key = `${path.replace(/\/(live-|snapshots\/).*/, '')}/${name}/${file}`;
        largest.set(key, Math.max(largest.get(key) ?? 0, sizeOf(content)));
      }
  return largest.values().reduce((sum, bytes) => sum + bytes, 0);
}

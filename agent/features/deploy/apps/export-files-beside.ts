/**
 * Gives Docker what an exported app has saved beside a mounted file (agent/platform/workloads/shell/stored-files.sh).
 * SQLite's journals are applied to the database. In an image they would return with every new container, and damage it.
 */
import { createReadStream, mkdtempSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join, posix } from 'node:path';
import type { Header } from 'tar-stream';
import type { ArchiveEntry } from '#agent/features/deploy/images/public/tar-archive.ts';
import { applyJournals } from '#agent/features/deploy/volumes/public/sqlite-recovery.ts';
import { entriesOf } from '#core/node/local-archive.ts';
import type { ExportedContainer } from './docker-export.ts';
import { INDEX_SUFFIX, JOURNAL_SUFFIXES, stampOf, storeOf } from './stored-files.ts';

interface MountedFile {
  readonly container: string;
  readonly subpath: string;
}

interface Recovery {
  /** The databases that replace those in the volume's archive, named by their path in the volume. */
  readonly databases: readonly ArchiveEntry[];
  /** Each entry names a file that Docker does not get. */
  readonly omitted: readonly string[];
}

export const writableFilesOf = (
  containers: readonly Pick<ExportedContainer, 'name' | 'spec'>[],
  volume: string,
): readonly MountedFile[] =>
  containers.flatMap(({ name, spec: { mounts = [] } }) =>
    mounts.flatMap((mount) =>
      mount.type === 'volume' && mount.source === volume && mount.isFile === true && mount.readOnly !== true
        ? { container: name, subpath: mount.subpath ?? '' }
        : [],
    ),
  );

/** Returns an entry's path in the volume. GNU tar puts a sparse file into a folder of its own. */
const pathOf = ({ name }: Header): string => posix.normalize(name).replace(/(?<=^|\/)GNUSparseFile\.\d+\//, '');
const isPlainFile = ({ name, type }: Header): boolean => type === 'file' && !name.includes('GNUSparseFile.');

/** Reads a volume's archive. The returned databases are in `scratch`, which must last until they are read. */
export async function recoverDatabases(
  archive: string,
  files: readonly MountedFile[],
  scratch: string,
): Promise<Recovery> {
  const databases: ArchiveEntry[] = [];
  const omitted: string[] = [];
  if (files.length === 0) return { databases, omitted };
  const headers = new Map<string, Header>();
  for await (const entry of entriesOf(createReadStream(archive))) {
    const path = pathOf(entry.resume().header);
    if (path.startsWith('.robonet-beside/') || files.some(({ subpath }) => subpath === path))
      headers.set(path, entry.header);
  }
  for (const { container, subpath } of files) {
    const stores = [storeOf(container, subpath, 'companions'), storeOf(container, subpath, 'journals')];
    const store = stores.find((each) => headers.has(`${each}/stamp`));
    if (store === undefined) continue;
    const name = posix.basename(subpath);
    const prefix = `${store}/stored.${name}`;
    let suffixes = [...headers.keys()].flatMap((path) => (path.startsWith(prefix) ? path.slice(prefix.length) : []));
    const journals = suffixes.filter((suffix) => JOURNAL_SUFFIXES.includes(suffix));
    const path = join(mkdtempSync(join(scratch, 'file-')), 'database');
    const targets = new Map([[subpath, path], ...journals.map((suffix) => [prefix + suffix, path + suffix] as const)]);
    const isRecovered =
      journals.length > 0 &&
      (await extract(archive, targets)) &&
      (await stampOf(path)) === headers.get(`${store}/stamp`)?.linkname &&
      (await applyJournals(path));
    if (isRecovered) {
      const header = { ...headers.get(subpath), name: subpath, size: statSync(path).size, pax: null };
      databases.push({ header, content: createReadStream(path) });
      suffixes = suffixes.filter((suffix) => !journals.includes(suffix));
    }
    for (const suffix of suffixes.filter((each) => each !== INDEX_SUFFIX))
      omitted.push(`${name}${suffix} beside the mounted file of ${container} (it is ${prefix}${suffix} in ${archive})`);
  }
  return { databases, omitted };
}

/** Writes entries of the archive to their targets. Returns false if one is not a plain file there. */
async function extract(archive: string, targets: ReadonlyMap<string, string>): Promise<boolean> {
  const left = new Set(targets.keys());
  for await (const entry of entriesOf(createReadStream(archive))) {
    const path = pathOf(entry.header);
    const target = targets.get(path);
    if (target === undefined || !isPlainFile(entry.header)) {
      entry.resume();
      continue;
    }
    await writeFile(target, entry as AsyncIterable<Uint8Array>);
    left.delete(path);
    if (left.size === 0) return true;
  }
  return false;
}

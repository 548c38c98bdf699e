/**
 * Merges the owner's edits of a writable folder into its volume. A manifest beside the volume, and so in its snapshots,
 * records what the owner delivered last. It is the base of a three-way comparison of each file.
 */
import { hash } from 'node:crypto';
import { basename, extname } from 'node:path';
import * as z from 'zod';
import { SourceTree } from '../public/compose/source-tree.ts';
import type { BundledFile } from '#agent/platform/workloads/containers.ts';
import { batchesOf } from '#agent/platform/control/concurrency.ts';
import type { FileComparison, FolderListing } from '../public/schemas.ts';
import type { VolumeEditor } from './volume-editor.ts';

const manifest = z.object({
  digest: z.string(),
  hashes: z.array(z.tuple([z.string(), z.string()])),
  executables: z.array(z.string()).default([]),
  /**
   * Identifies the copy of the project that delivered the files. Another copy, such as a new clone, may lack files that
   * nobody has deleted.
   */
  origin: z.string().optional(),
  /**
   * The files that came from the owner and were still in the owner's folder at the last delivery. Only these files are
   * ever deleted.
   */
  owned: z.array(z.string()).default([]),
  /**
   * The files of `owned` that arrived after the first delivery. The first delivery may be the app's data, as after a
   * move from Docker.
   */
  added: z.array(z.string()).default([]),
});
type Manifest = z.infer<typeof manifest>;

const PATHS_PER_SCRIPT = 100;
const CONFLICTS_SHOWN = 5;
const MISSING = 'missing';
/**
 * Matches the extensions of settings and scripts, which the owner may delete from a volume. Any other file, such as a
 * photo or a document, belongs to the app once it has arrived.
 */
const DELETABLE_EXTENSION = /^(?:|\.(?:conf|cfg|cnf|ini|env|json|toml|xml|ya?ml|properties|rules|sh|js|py|php|lua))$/;

const contentOf = ({ content }: BundledFile): Buffer => Buffer.from(content ?? '', 'base64');

export function listingOf(tree: SourceTree, folder: string): FolderListing {
  const files = tree.bundle(folder).filter(({ content }) => content !== null);
  return {
    hashes: files.map((file) => [file.path, hash('sha256', contentOf(file))]),
    executables: files.filter(({ mode }) => (mode & 0o100) !== 0).map(({ path }) => path),
    origin: tree.origin,
    unread: tree.unreadIn(folder),
  };
}

/** Returns a folder that has only the one file of a bundle, under this name. */
export function folderWith(name: string, [file]: readonly BundledFile[]): SourceTree {
  return new SourceTree({ files: { [name]: { content: file?.content ?? '', mode: file?.mode } } });
}

export const listingOfFile = (name: string, bundle: readonly BundledFile[]): FolderListing =>
  listingOf(folderWith(name, bundle), '.');

const isUnread = ({ unread }: FolderListing, path: string): boolean =>
  unread.some((each) => each === '' || `${path}/`.startsWith(`${each}/`));

export async function readManifest(editor: VolumeEditor, volume: string): Promise<Manifest | undefined> {
  const text = await editor.readManifest(volume);
  return text === '' ? undefined : manifest.parse(JSON.parse(text));
}

async function writeManifest(editor: VolumeEditor, volume: string, content: Manifest): Promise<void> {
  await editor.writeManifest(volume, JSON.stringify(content));
}

/** Records the files as delivered, without writing them. */
export function adoptFiles(
  editor: VolumeEditor,
  volume: string,
  { hashes, executables, origin }: FolderListing,
): Promise<void> {
  return writeManifest(editor, volume, {
    digest: '',
    hashes,
    executables,
    origin,
    owned: hashes.map(([path]) => path),
    added: [],
  });
}

export async function compareFiles(
  editor: VolumeEditor,
  volume: string,
  listing: FolderListing,
): Promise<FileComparison> {
  const wanted = new Map(listing.hashes);
  const delivered = await readManifest(editor, volume);
  const base = new Map(delivered?.hashes);
  const fetched = new Map(listing.fetched);
  const hasNewContent = (path: string): boolean => wanted.get(path) !== base.get(path);
  const executables = new Set(listing.executables);
  const deliveredExecutables = new Set(delivered?.executables);
  const hasNewMode = (path: string): boolean => executables.has(path) !== deliveredExecutables.has(path);
  const edited = [...wanted.keys()].filter((path) => hasNewContent(path) || hasNewMode(path));
  const dropped = [...base.keys()].filter((path) => !wanted.has(path) && !isUnread(listing, path));
  const changedByApp = new Set<string>();
  const result: FileComparison = {
    hasManifest: delivered !== undefined,
    isEdited: edited.length > 0,
    sent: [],
    settled: [],
    conflicts: [],
    removed: [],
    deleted: [],
  };
  for (const paths of batchesOf([...edited, ...dropped], PATHS_PER_SCRIPT)) {
    const actual = await editor.hashes(volume, paths);
    for (const [index, path] of paths.entries()) {
      if (!wanted.has(path)) {
        if (actual[index] !== MISSING) result.removed.push(path);
        if (actual[index] !== base.get(path)) changedByApp.add(path);
      } else if (actual[index] === (base.get(path) ?? MISSING)) result.sent.push(path);
      else if (actual[index] === wanted.get(path)) result.settled.push(path);
      else if (!hasNewContent(path)) continue;
      else if (wanted.get(path) === fetched.get(path)) result.settled.push(path);
      else if (actual[index] === fetched.get(path)) {
        result.sent.push(path);
        result.rebased = [...(result.rebased ?? []), path];
      } else result.conflicts.push({ path });
    }
  }
  const owned = new Set(delivered?.origin === listing.origin ? delivered.owned : []);
  const deletable = result.removed.filter((path) => owned.has(path));
  const added = new Set(delivered?.added);
  const isWithdrawnSetting = (path: string): boolean =>
    added.has(path) && !changedByApp.has(path) && DELETABLE_EXTENSION.test(extname(path));
  // `rm -r *` leaves hidden files.
  const isCleared = [...wanted.keys()].every((path) => path.startsWith('.') || basename(path).startsWith('.'));
  // Otherwise the owner has cleared out an old copy of the app's data, of which no part may go.
  if (!isCleared && deletable.every(isWithdrawnSetting)) {
    result.deleted = deletable;
    result.removed = result.removed.filter((path) => !owned.has(path));
  }
  for (const conflict of result.conflicts.slice(0, CONFLICTS_SHOWN))
    conflict.text = await editor.preview(volume, conflict.path);
  return result;
}

/**
 * Records the files that are already equal on both sides as the new base of the comparison, before the app can change
 * them again.
 */
export async function recordSettled(
  editor: VolumeEditor,
  volume: string,
  listing: FolderListing,
  settled: readonly string[],
): Promise<void> {
  const delivered = await readManifest(editor, volume);
  if (delivered === undefined || settled.length === 0) return;
  const hashes = new Map([...delivered.hashes, ...listing.hashes.filter(([path]) => settled.includes(path))]);
  await writeManifest(editor, volume, { ...delivered, hashes: [...hashes] });
}

/**
 * Merges the owner's folder into the volume. Returns the files that were not replaced because the app has changed them
 * too. Safe to repeat after a power cut.
 */
export async function mergeFiles(
  editor: VolumeEditor,
  volume: string,
  digest: string,
  tree: SourceTree,
  folder: string,
): Promise<string[]> {
  const listing = listingOf(tree, folder);
  if ((await readManifest(editor, volume)) === undefined) {
    // Data without a manifest comes from a backup or an import. A file that it lacks, such as an old journal, was
    // deleted by the app.
    const hasData = !(await editor.isEmpty(volume));
    await adoptFiles(editor, volume, hasData ? listing : { ...listing, hashes: [] });
  }
  const { sent, conflicts, deleted, removed } = await compareFiles(editor, volume, listing);
  for (const paths of batchesOf(deleted, PATHS_PER_SCRIPT)) await editor.delete(volume, paths);
  for (const batch of batchesOf(
    tree.bundle(folder).filter(({ path }) => sent.includes(path)),
    PATHS_PER_SCRIPT,
  ))
    await editor.write(
      volume,
      batch.map((file) => ({ ...file, content: contentOf(file) })),
    );

  const before = await readManifest(editor, volume);
  const base = new Map(before?.hashes);
  const wanted = new Map(listing.hashes);
  const isInFolder = (path: string): boolean => wanted.has(path) || isUnread(listing, path);
  const kept = conflicts.map(({ path }) => path);
  // A removed file that stays in the volume keeps its base hash. So does a conflicting file, so that the next plan
  // shows it.
  const hashes = new Map([
    ...[...base].filter(([path]) => isInFolder(path) || removed.includes(path)),
    ...listing.hashes.filter(([path]) => !kept.includes(path)),
  ]);
  const created = sent.filter((path) => !base.has(path));
  const owned = [...(before?.owned ?? []).filter(isInFolder), ...created];
  const added = base.size === 0 ? [] : [...(before?.added ?? []).filter(isInFolder), ...created];
  const { executables, origin } = listing;
  await writeManifest(editor, volume, { digest, hashes: [...hashes], executables, origin, owned, added });
  return kept;
}

/** The node's side of edits in writable folders and files: comparing them for a plan, and merging them before a start. */
import { SourceTree } from '../public/compose/source-tree.ts';
import { ownerFilesOf } from '../public/containers.ts';
import { fileMountsOf } from '../public/implied-volumes.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { FileComparison, FolderListing } from '../public/schemas.ts';
import { adoptFiles, compareFiles, folderWith, mergeFiles, readManifest, recordSettled } from './owner-files.ts';
import type { Assignment, Records } from '../records/records.ts';
import { loadSource, privatePart, publicSource, unsealHere } from '../records/stored-source.ts';
import { VOLUME_EDITOR } from './volume-editor.ts';
import { filesOf } from '../records/sealed-files.ts';

export async function compareHere(
  platform: Platform,
  { name, volume, adopt }: { readonly name: string; readonly volume: string; readonly adopt: boolean },
  listing: FolderListing,
): Promise<FileComparison> {
  const editor = platform.machine.use(VOLUME_EDITOR);
  const path = await (await platform.use('volumes')).folderOf(name, volume);
  if (adopt && (await readManifest(editor, path)) === undefined) await adoptFiles(editor, path, listing);
  const comparison = await compareFiles(editor, path, listing);
  if (adopt) await recordSettled(editor, path, listing, comparison.settled);
  return comparison;
}

/**
 * Merges the owner's edits into a replica's volumes before it starts. `paths` holds the folder of each attached volume.
 */
export async function deliverFiles(
  platform: Platform,
  records: Records,
  { name, version, spec }: Assignment,
  paths: Readonly<Record<string, string>>,
): Promise<void> {
  const editor = platform.machine.use(VOLUME_EDITOR);
  const warn = (place: string, why: string): void =>
    platform.node.record({
      code: 'SERVICE_FILES_KEPT',
      severity: 'warning',
      text: `${name} starts without edits in ${place}: ${why}`,
    });
  const singleFiles = fileMountsOf(spec);
  for (const [volume, { files: digest, subpath = '' }] of singleFiles) {
    const path = paths[volume];
    if (digest === undefined || path === undefined || (await readManifest(editor, path))?.digest === digest) continue;
    const bundle = await filesOf(platform, records, name, digest);
    const kept = await mergeFiles(editor, path, digest, folderWith(subpath, bundle), '.');
    if (kept.length > 0) warn(subpath, 'the app has also changed that file');
  }
  for (const [volume, digest] of ownerFilesOf(spec)) {
    const path = paths[volume];
    const reference = records.sourceOf(name, version);
    if (path === undefined || reference === undefined || (await readManifest(editor, path))?.digest === digest)
      continue;
    const stored = await loadSource(platform, reference.digest);
    const folder = stored.folders[volume];
    if (folder === undefined) continue;
    const text = await unsealHere(platform, name, stored);
    if (text === undefined) {
      warn(folder, 'this node cannot decrypt them; run `robonet app up` again');
      continue;
    }
    const { source } = await publicSource(platform, name, stored);
    const tree = new SourceTree({
      ...source,
      files: { ...source.files, ...privatePart.parse(JSON.parse(text)).files },
    });
    const file = singleFiles.get(volume)?.subpath;
    const kept = await (file === undefined
      ? mergeFiles(editor, path, digest, tree, folder)
      : mergeFiles(editor, path, digest, folderWith(file, tree.bundle(folder)), '.'));
    if (kept.length > 0) warn(folder, `the app has also changed ${kept.slice(0, 5).join(', ')}`);
  }
}

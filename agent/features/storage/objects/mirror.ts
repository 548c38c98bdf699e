/** What `--mirror` deletes, and when it refuses to. */
import { counted } from '#agent/platform/contract/answers.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import type { ObjectInfo } from './public/object-info.ts';
import { errors } from './public/errors.ts';
import { isFolderMarker } from './public/file-attributes.ts';
import type { LocalTree } from './local-tree.ts';
import { foldersOf } from './public/names.ts';

/** The number of files that a mirror always deletes without `--force`, as long as the source still has one. */
const SMALL_LOSS = 10;

/**
 * Throws if a mirror's source is empty or has lost most of its files, because a disk that is not mounted looks like an
 * emptied folder.
 */
export function refuseIfEmptied(source: string, sourceFiles: number, targetFiles: number): void {
  const lost = targetFiles - sourceFiles;
  if (lost <= 0 || (sourceFiles > 0 && (lost <= SMALL_LOSS || lost <= sourceFiles))) return;
  const state = sourceFiles === 0 ? 'is empty' : `has only ${counted(sourceFiles, 'file')}`;
  throw new Fault(
    errors.invalidFileStoreRequest,
    `${source} ${state}, and its mirror has ${counted(targetFiles, 'file')}`,
    {
      next: advise`Check the path, and that its disk is mounted. ${inTerminal('If the files were deleted on purpose, add --force.')}`,
    },
  );
}

/** The stored objects that the local folder no longer has. None if a part of it could not be read. Conflict copies stay. */
export function deletedLocally(tree: LocalTree, stored: readonly ObjectInfo[]): ObjectInfo[] {
  if (tree.unreadable.length > 0) return [];
  const present = new Set([...tree.files, ...tree.folders, ...tree.special].map(({ name }) => name));
  return stored.filter(({ name, conflictOf }) => !present.has(name) && conflictOf === null);
}

/** The objects whose name a local folder has taken, and the empty folders whose name a local file has taken. No disk could hold both. */
export function replacedByOtherKind(
  tree: LocalTree,
  stored: readonly ObjectInfo[],
  failed: readonly { readonly name: string }[],
): ObjectInfo[] {
  const unfinished = foldersOf(failed.map(({ name }) => `${name}/`));
  const folders = new Set(tree.folders.map(({ name }) => name).filter((name) => !unfinished.has(name)));
  const files = new Set(tree.files.map(({ name }) => `${name}/`).filter((name) => !unfinished.has(name)));
  return stored.filter((object) =>
    isFolderMarker(object)
      ? [...foldersOf([object.name])].some((name) => files.has(name))
      : folders.has(`${object.name}/`),
  );
}

export function countFiles(objects: readonly ObjectInfo[]): number {
  return objects.filter((object) => !isFolderMarker(object)).length;
}

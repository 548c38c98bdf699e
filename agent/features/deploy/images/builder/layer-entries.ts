/** The entries of the layers that the builder writes without Buildah. Pure. */
import { posix } from 'node:path';
import { BuildRefusal } from '../dockerfile/refusal.ts';
import type { Destination } from '../dockerfile/steps.ts';
import type { ArchiveEntry } from '../public/tar-archive.ts';
import { type FileStatus, idsOf, type ImageView, pathsDownTo } from './image-view.ts';

/** A file, folder or link that is to be written. */
export interface Item {
  readonly path: string;
  readonly type: 'file' | 'directory' | 'symlink';
  readonly mode: number;
  readonly modifiedSeconds: number;
  readonly uid?: number;
  readonly gid?: number;
  readonly size?: number;
  /** A link's target, or the hash of a file's content. */
  readonly detail?: string;
  readonly read?: () => Promise<NonNullable<ArchiveEntry['content']>>;
}

export interface Placement extends Destination {
  /** With paths below the target. A folder comes before its entries. */
  readonly items: readonly Item[];
  /** True if the items are single files, so that a target which is no folder is the name of the copy. */
  readonly mayRename: boolean;
}

/** The mode with which crun creates a missing folder on the way to a mount. */
const MOUNT_FOLDER_MODE = 0o1755;
/** The mode with which crun creates an empty file to mount another over it. */
const MOUNT_FILE_MODE = 0o700;
/** In a layer, a file whose name starts with this deletes the entry with the rest of the name. */
const WHITEOUT_PREFIX = '.wh.';
/** The largest time and ID that a tar header holds. */
const SECONDS_MAX = 2 ** 31 - 1;
const ID_MAX = 0o7777777;
/** tar-stream replaces a mode of 0, and removes this bit. */
const REGULAR_FILE_BIT = 0o100000;

function folderItem(
  path: string,
  { mode, uid, gid, modifiedSeconds }: Omit<FileStatus, 'isFolder' | 'size' | 'entries'>,
): Item {
  return { path, type: 'directory', mode, uid, gid, modifiedSeconds };
}

const wasCreatedForMount = ({ isFolder, mode, size }: FileStatus): boolean =>
  isFolder ? mode === MOUNT_FOLDER_MODE : mode === MOUNT_FILE_MODE && size === 0;

/** Returns the path that an entry of a layer writes, or that it deletes if it is a whiteout. */
function affectedPath(path: string): string {
  const name = posix.basename(path);
  return name.startsWith(WHITEOUT_PREFIX) ? path.slice(0, -name.length) + name.slice(WHITEOUT_PREFIX.length) : path;
}

export async function* archiveEntriesOf(items: readonly Item[]): AsyncGenerator<ArchiveEntry> {
  for (const { path, type, mode, modifiedSeconds, uid = 0, gid = 0, size = 0, detail = '', read } of items) {
    const header = {
      name: path.replace(/^\//, ''),
      type,
      mode: mode | REGULAR_FILE_BIT,
      mtime: new Date(Math.min(Math.max(modifiedSeconds, 0), SECONDS_MAX) * 1_000),
      uid,
      gid,
      size,
      ...(type === 'symlink' && { linkname: detail }),
      ...(Math.max(uid, gid) > ID_MAX && { pax: { uid: String(uid), gid: String(gid) } }),
    };
    yield read === undefined ? { header } : { header, content: await read() };
  }
}

/** Returns the paths to inspect before `placedItems` is called. */
export const queryFor = ({ target, items }: Placement): readonly string[] => [
  target,
  ...items.map(({ path }) => affectedPath(path)),
];

/** Returns the layer that copies items into an image as BuildKit does, or no entries if that changes nothing. */
export function placedItems(placement: Placement, view: ImageView, nowSeconds: number): readonly Item[] {
  const { target, owner, mode, mayRename } = placement;
  const [resolved = '/'] = view.resolved;
  const ids = idsOf(owner, view);
  const isFolder = target.endsWith('/') || resolved === '/' || view.files.get(resolved)?.isFolder === true;
  const renames = mayRename && !isFolder;
  const above = pathsDownTo(renames ? posix.dirname(resolved) : resolved);
  const created = { ...ids, mode: 0o755, modifiedSeconds: nowSeconds };
  const isFolderAt = new Map(Array.from(view.files, ([path, status]) => [path, status.isFolder]));
  const layer = new Map<string, Item>();
  const add = (item: Item): void => {
    const wasFolder = isFolderAt.get(item.path);
    if (wasFolder === false && item.type === 'directory')
      throw new BuildRefusal(`a folder cannot replace the file or symbolic link ${item.path}`);
    if (wasFolder === true && item.type !== 'directory')
      throw new BuildRefusal(`a file cannot replace the folder ${item.path}`);
    isFolderAt.set(item.path, item.type === 'directory');
    layer.set(item.path, item);
  };
  // A layer's folders replace the mode and owner of those below it.
  for (const path of above) add(folderItem(path, view.files.get(path) ?? created));
  const prefix = resolved === '/' ? '/' : `${resolved}/`;
  // overlayfs lists a whiteout as an unreadable file, if no lower layer has its folder.
  const deletesNothing = ({ path }: Item): boolean =>
    affectedPath(path) !== path && !view.files.has(prefix + affectedPath(path));
  const items = placement.items.filter((item) => !deletesNothing(item));
  for (const item of items) {
    const path = renames ? resolved : prefix + item.path;
    add({ ...item, ...ids, path, mode: item.type === 'symlink' ? 0o777 : (mode ?? item.mode) });
  }
  const changesNothing = items.length === 0 && above.every((path) => view.files.has(path));
  return changesNothing ? [] : [...layer.values()];
}

export interface MountRepair {
  /** The layer that corrects the folders, or no entries. */
  readonly items: readonly Item[];
  /** The targets whose content must then be copied from the image before the step. */
  readonly deleted: readonly string[];
}

/**
 * Compares the mount targets of a `RUN` before and after it. Unlike BuildKit, Buildah leaves the folders that were
 * created above a target, and Podman 4.3 deletes a target that the image had.
 */
export function mountRepairOf(before: ImageView, after: ImageView): MountRepair {
  const paths = [...new Set(before.resolved.flatMap(pathsDownTo))].sort();
  const corrected = new Map<string, Item>();
  const removed = new Set<string>();
  for (const path of paths.toReversed()) {
    const status = after.files.get(path);
    if (status === undefined || before.files.has(path)) continue;
    if (!status.isFolder && !wasCreatedForMount(status)) continue;
    const removedEntries = [...removed].filter((each) => posix.dirname(each) === path).length;
    if (status.entries === removedEntries) removed.add(path);
    else if (status.mode === MOUNT_FOLDER_MODE) corrected.set(path, folderItem(path, { ...status, mode: 0o755 }));
  }
  for (const path of [...removed].filter((each) => !removed.has(posix.dirname(each)))) {
    const whiteout = posix.join(posix.dirname(path), WHITEOUT_PREFIX + posix.basename(path));
    corrected.set(whiteout, { path: whiteout, type: 'file', mode: 0, modifiedSeconds: 0 });
  }
  const deleted = before.resolved.filter((path) => before.files.has(path) && !after.files.has(path));
  for (const path of deleted.flatMap(pathsDownTo)) {
    const status = before.files.get(path);
    if (status?.isFolder === true && !after.files.has(path)) corrected.set(path, folderItem(path, status));
  }
  for (const path of [...corrected.keys()].flatMap(pathsDownTo)) {
    const status = after.files.get(path);
    if (status !== undefined && !corrected.has(path)) corrected.set(path, folderItem(path, status));
  }
  return { items: [...corrected.values()].sort((a, b) => (a.path < b.path ? -1 : 1)), deleted };
}

/** Returns the layer that removes what earlier commands have left of their mounts at the view's paths, or no entries. */
export function mountPointRemovalOf(view: ImageView): readonly Item[] {
  const files = new Map([...view.files].filter(([, status]) => !wasCreatedForMount(status)));
  return mountRepairOf({ ...view, files }, view).items;
}

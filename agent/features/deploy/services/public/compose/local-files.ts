/**
 * Gives the Compose parser access to this computer's files. Records the files that are read, which become the app's
 * source.
 */
import {
  accessSync,
  constants,
  existsSync,
  lstatSync,
  opendirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { join, relative } from 'node:path/posix';
import { IMAGE_LIMITS } from '#agent/features/deploy/images/public/limits.ts';
import type { FolderUse, SourceFile } from '#agent/features/deploy/services/public/source.ts';
import {
  type BinaryFile,
  fileTrouble,
  readBinaryFile,
  readTextFile,
  type TextFile,
} from '#core/node/read-text-file.ts';
import { exactText } from '#core/node/text-encoding.ts';
import { nativePath, portableMode, portablePath } from '#core/node/portable-path.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';
import { FieldError } from '#agent/lib/compose/field.ts';
import type { Host } from '#agent/lib/compose/sources.ts';
import { isWithin, tooLargeToCopy } from './source-tree.ts';
import type { LocalPath } from './translation/mounts.ts';

/** The bytes of JSON that surround each file's path and content in a source. */
const ENTRY_BYTES = 48;
/** The largest file that fits into a bundle as base64. */
const COPIED_FILE_BYTES_MAX = (IMAGE_LIMITS.bundleBytesMax - 2 * ENTRY_BYTES) * 0.75;
/**
 * The most entries of an ordinary subfolder. A larger subfolder is likely a cache or a database, and is read last, so
 * that it does not crowd out configuration files.
 */
const CROWDED_ENTRIES = 100;

interface Listing {
  readonly path: string;
  readonly changedAt: number;
  readonly names: readonly string[];
}

/**
 * Whether the path is a file of size 0. Callers never open such a file, because files in /proc have that size too, and
 * reading them may never end.
 */
function isEmptyFile(path: string): boolean {
  const status = existsSync(nativePath(path)) ? statSync(nativePath(path)) : undefined;
  return status?.isFile() === true && status.size === 0;
}

function isReadable(path: string): boolean {
  try {
    accessSync(nativePath(path), constants.R_OK);
    return true;
  } catch {
    return false;
  }
}

const base64Of = (path: string): string => (isEmptyFile(path) ? '' : readFileSync(nativePath(path), 'base64'));

export class LocalFiles implements Host {
  readonly home: string;
  /** The files that have been read, by absolute path. All paths of this class are in the portable form. */
  readonly files = new Map<string, SourceFile>();
  /** Texts that stand in for missing files, by absolute path. */
  readonly implied = new Map<string, string>();
  folderUses: ReadonlyMap<string, FolderUse> = new Map();

  constructor(home: string) {
    this.home = home;
  }

  read(path: string): TextFile {
    const text = isEmptyFile(path) ? '' : this.implied.get(path);
    const file: TextFile =
      text === undefined ? readTextFile(nativePath(path), LIMITS.fileBytesMax) : { kind: 'text', text };
    // An earlier entry may have the exact bytes.
    if (file.kind === 'text' && !this.files.has(path)) this.files.set(path, file.text);
    return file;
  }

  readBytes(path: string): BinaryFile {
    const file: BinaryFile = isEmptyFile(path)
      ? { kind: 'bytes', bytes: Buffer.alloc(0) }
      : readBinaryFile(nativePath(path), LIMITS.fileBytesMax);
    if (file.kind === 'bytes')
      this.files.set(path, exactText(file.bytes) ?? { content: file.bytes.toString('base64') });
    return file;
  }

  kindOf(path: string): ReturnType<Host['kindOf']> {
    if (this.implied.has(path)) return 'file';
    try {
      if (!statSync(nativePath(path)).isDirectory()) return 'file';
      this.files.set(path, { content: null });
      const folder = opendirSync(nativePath(path));
      const isEmpty = folder.readSync() === null;
      folder.closeSync();
      return isEmpty ? 'empty folder' : 'folder';
    } catch (error) {
      // A folder that this user may not read, such as a database's, must not pass for an empty one.
      return (error as NodeJS.ErrnoException).code === 'EACCES' ? 'folder' : 'missing';
    }
  }

  /** The source then lists the file without its content. */
  isPartial(path: string): boolean {
    if (this.implied.has(path)) return false;
    const isWhole = isReadable(path) && statSync(nativePath(path)).size <= COPIED_FILE_BYTES_MAX;
    if (!isWhole) this.files.set(path, { content: '', isPartial: true });
    return !isWhole;
  }

  /** Adds all files of a read-only mount. Follows symbolic links, whose targets would be missing on the node. */
  addCopy({ path: root, at }: LocalPath): void {
    const pending = [root];
    let bytes = 0;
    for (const path of pending) {
      try {
        const status = statSync(nativePath(path));
        if (!status.isFile() && !status.isDirectory())
          throw new FieldError(
            at,
            `${path} is a socket, pipe or device, and cannot be copied; mount an absolute path on a node`,
          );
        bytes += ENTRY_BYTES + path.length - root.length + (status.isFile() ? Math.ceil(status.size / 3) * 4 : 0);
        if (bytes > IMAGE_LIMITS.bundleBytesMax) throw new FieldError(at, tooLargeToCopy(root));
        this.files.set(path, {
          mode: portableMode(status),
          content: status.isFile() ? base64Of(path) : null,
        });
        if (status.isDirectory())
          for (const name of readdirSync(nativePath(path)).sort()) pending.push(join(path, name));
      } catch (error) {
        throw error instanceof FieldError ? error : new FieldError(at, `cannot read ${path}: ${fileTrouble(error)}`);
      }
    }
  }

  /**
   * Adds the small files of a writable folder, level by level, because configuration is usually near the top. Follows
   * no symbolic link. The folder's `unread` lists what was left out, most recently changed first.
   */
  addOwnerFiles(root: string, bytesMax: number): void {
    const unread: { readonly path: string; readonly changedAt: number }[] = [];
    let bytesLeft = bytesMax;
    let entries = 0;
    const add = (path: string): readonly Listing[] => {
      try {
        const status = path === root ? statSync(nativePath(path)) : lstatSync(nativePath(path));
        const mode = portableMode(status);
        if (status.isDirectory()) {
          const names = readdirSync(nativePath(path)).filter((name) => name !== '.git');
          this.files.set(path, { mode, content: null });
          return [{ path, changedAt: status.mtimeMs, names: names.sort() }];
        }
        if (status.isFile() && status.size <= Math.min(bytesLeft, LIMITS.fileBytesMax)) {
          bytesLeft -= status.size;
          this.files.set(path, { mode, content: base64Of(path) });
        } else unread.push({ path, changedAt: status.mtimeMs });
      } catch {
        unread.push({ path, changedAt: 0 });
      }
      return [];
    };
    const pending = [...add(root)];
    const crowded: Listing[] = [];
    const addContents = (folder: Listing): readonly Listing[] => {
      const listed = folder.names.slice(0, LIMITS.ownerFilesMax - entries);
      if (listed.length < folder.names.length) unread.push(folder);
      entries += listed.length;
      return listed.flatMap((name) => add(join(folder.path, name)));
    };
    for (const folder of pending) {
      if (folder.path !== root && folder.names.length > CROWDED_ENTRIES) crowded.push(folder);
      else pending.push(...addContents(folder));
    }
    for (const folder of crowded) crowded.push(...addContents(folder));

    unread.sort((a, b) => b.changedAt - a.changedAt);
    this.files.set(root, {
      content: null,
      isPartial: unread.length > 0 || entries === 0,
      ...(unread.length > 0 && { unread: unread.map(({ path }) => relative(root, path)) }),
    });
  }

  /**
   * Returns the real paths of the files that were read outside the `named` files and folders. A partly read folder is
   * listed too.
   */
  outside(named: readonly string[]): readonly string[] {
    const real = (path: string): string =>
      existsSync(nativePath(path)) ? portablePath(realpathSync(nativePath(path))) : path;
    const roots = named.map(real);
    const read = [...this.files]
      .filter(([, file]) => typeof file === 'string' || file.content !== null || file.isPartial === true)
      .map(([path]) => real(path));
    return [...new Set(read)].filter((path) => !roots.some((root) => isWithin(root, path))).sort();
  }
}

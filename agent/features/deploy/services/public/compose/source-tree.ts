/** A source as the only file system and environment that the parser sees. Pure. */
import { dirname, relative, resolve } from 'node:path/posix';
import { IMAGE_LIMITS } from '#agent/features/deploy/images/public/limits.ts';
import type { AppSource, FolderUse, SourceFile } from '#agent/features/deploy/services/public/source.ts';
import type { BundledFile } from '#agent/platform/workloads/containers.ts';
import { type BinaryFile, type TextFile, textFileOf } from '#core/node/read-text-file.ts';
import { exactText } from '#core/node/text-encoding.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';
import type { Host } from '#agent/lib/compose/sources.ts';

const FOLDER: SourceFile = { content: null };

export const isWithin = (folder: string, path: string): boolean => !/^\.\.(?:\/|$)/.test(relative(folder, path));

/** Returns the content of a source file, or null for a folder. */
export function bytesOf(file: SourceFile): Buffer | null {
  if (typeof file === 'string') return Buffer.from(file);
  return file.content === null ? null : Buffer.from(file.content, 'base64');
}

function bundled(path: string, file: SourceFile): BundledFile {
  if (typeof file === 'string') return { path, mode: 0o644, content: Buffer.from(file).toString('base64') };
  return { path, mode: file.mode ?? (file.content === null ? 0o755 : 0o644), content: file.content };
}

export class SourceTree implements Host {
  readonly home: string;
  readonly directory: string;
  /** The computer and folder that the files come from. */
  readonly origin: string;
  readonly privateFiles: ReadonlySet<string>;
  readonly folderUses: ReadonlyMap<string, FolderUse>;
  /** The files and folders by absolute path. Every folder above an entry has an entry too, and is in `#parents`. */
  readonly #files = new Map<string, SourceFile>();
  readonly #parents = new Set<string>();

  constructor({ files, privateFiles = [], folderUses = {}, host = '', home = '/root', directory = '/app' }: AppSource) {
    this.home = home;
    this.directory = resolve(directory);
    this.origin = `${host}:${this.directory}`;
    this.privateFiles = new Set(privateFiles.map((path) => this.absolute(path)));
    this.folderUses = new Map(Object.entries(folderUses).map(([path, use]) => [this.absolute(path), use]));
    this.#files.set(this.directory, FOLDER);
    for (const [path, file] of Object.entries(files)) this.#files.set(this.absolute(path), file);
    for (const path of this.#files.keys()) {
      this.#parents.add(dirname(path));
      if (!this.#files.has(dirname(path))) this.#files.set(dirname(path), FOLDER);
    }
  }

  absolute(path: string): string {
    return resolve(this.directory, path);
  }

  relative(path: string): string {
    return relative(this.directory, this.absolute(path)) || '.';
  }

  read(path: string): TextFile {
    const file = this.readBytes(path);
    return file.kind === 'bytes' ? textFileOf(file.bytes) : file;
  }

  readBytes(path: string): BinaryFile {
    const file = this.#files.get(this.absolute(path));
    if (file === undefined) return { kind: 'problem', why: 'there is no such file', missing: true };
    const bytes = bytesOf(file);
    if (bytes === null) return { kind: 'problem', why: 'it is a folder, not a file', missing: false };
    if (bytes.length <= LIMITS.fileBytesMax) return { kind: 'bytes', bytes };
    return {
      kind: 'problem',
      why: `it is larger than the limit of ${formatBytes(LIMITS.fileBytesMax)}`,
      missing: false,
    };
  }

  kindOf(path: string): ReturnType<Host['kindOf']> {
    const file = this.#files.get(this.absolute(path));
    if (file === undefined) return 'missing';
    if (typeof file === 'string' || file.content !== null) return 'file';
    return this.isPartial(path) || this.#parents.has(this.absolute(path)) ? 'folder' : 'empty folder';
  }

  privateFileAt(path: string): { readonly text: string; readonly mode: number } | undefined {
    return this.privateFiles.has(this.absolute(path)) ? this.plainTextAt(path) : undefined;
  }

  /** Returns the exact text of a file. Undefined for a program, and for what is not text in UTF-8. */
  plainTextAt(path: string): { readonly text: string; readonly mode: number } | undefined {
    const file = this.#files.get(this.absolute(path)) ?? FOLDER;
    const bytes = bytesOf(file);
    const text = bytes === null ? undefined : exactText(bytes);
    if (text === undefined) return undefined;
    const { mode } = bundled(path, file);
    // Private values are mounted from a file system that runs no programs.
    const isProgram = (mode & 0o111) !== 0 && text.startsWith('#!');
    return isProgram ? undefined : { text, mode };
  }

  /** Returns the files of a mount. A private file in a folder is empty, because its text is mounted over it. */
  publicBundle(path: string): readonly BundledFile[] {
    if (this.kindOf(path) === 'file') return this.bundle(path);
    return this.bundle(path).map((file) =>
      this.privateFileAt(resolve(this.absolute(path), file.path)) === undefined ? file : { ...file, content: '' },
    );
  }

  isPartial(path: string): boolean {
    const file = this.#files.get(this.absolute(path));
    return typeof file === 'object' && file.isPartial === true;
  }

  /**
   * Returns the relative paths in a folder that may hold files which the source lacks. The empty path is the folder
   * itself.
   */
  unreadIn(path: string): readonly string[] {
    const file = this.#files.get(this.absolute(path));
    return typeof file === 'object' && file.isPartial === true ? (file.unread ?? ['']) : [];
  }

  /** Returns a file, or a folder with everything in it, as a list sorted by path. */
  bundle(path: string): readonly BundledFile[] {
    const root = this.absolute(path);
    return [...this.#files]
      .filter(([each]) => isWithin(root, each))
      .map(([each, file]) => bundled(relative(root, each), file))
      .sort((a, b) => (a.path < b.path ? -1 : 1));
  }
}

export const tooLargeToCopy = (path: string): string =>
  `${path} is larger than ${formatBytes(IMAGE_LIMITS.bundleBytesMax * 0.75)}; mount a folder without :ro to make it a volume, or an absolute path on a node`;

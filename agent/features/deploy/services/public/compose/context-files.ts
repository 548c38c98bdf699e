/** Lists the files of a build's contexts on this computer, and sends those that the builder asks for. */
import { randomUUID } from 'node:crypto';
import { type Dirent, lstatSync, readdirSync, readFileSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { errors } from '#agent/features/deploy/images/public/errors.ts';
import { IMAGE_LIMITS } from '#agent/features/deploy/images/public/limits.ts';
import { type ListedFile, LISTED_BYTES, LISTING_NAME } from '#agent/features/deploy/images/public/listing.ts';
import { type ArchiveEntry, tarOf } from '#agent/features/deploy/images/public/tar-archive.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { HAS_WINDOWS_PATHS, portableMode, portablePath } from '#core/node/portable-path.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { UNDECODABLE } from '#core/node/text-encoding.ts';
import { SECOND } from '#core/time/time.ts';
import type { PathMatcher } from './ignore-rules.ts';

export interface ContextFolder {
  /** In this computer's form. */
  readonly path: string;
  readonly isIgnored: PathMatcher;
  /** Paths that a copy of the folder is to delete. Their folders must exist, and not be ignored. */
  readonly removed?: readonly string[];
}

/** FAT keeps times in steps of two seconds, so a file that is this young can change again and keep its times. */
const SETTLED_MS = 3 * SECOND;
/** Larger files are streamed. */
const WHOLE_BYTES_MAX = 1024 * 1024;
const WHITEOUT_STAMP = 'whiteout';

const isGone = (error: unknown): boolean => ['ENOENT', 'ENOTDIR'].includes((error as NodeJS.ErrnoException).code ?? '');
const unreadable = (path: string, cause: string): ListedFile => [path, 'unreadable', 0, 0, 0, cause];

export class ContextFiles {
  readonly #folders: readonly ContextFolder[];
  readonly #listedAt = systemClock.wall();
  readonly #nonce = randomUUID().slice(0, 8);
  #listing: ListedFile[] = [];
  #listingBytes = 0;

  /** Reads no file. One that cannot be read stops only a build that uses it. */
  constructor(folders: readonly ContextFolder[]) {
    this.#folders = folders;
    for (const [index, folder] of folders.entries()) {
      this.#listing.push([
        String(index),
        'directory',
        0o755,
        Math.floor(statSync(folder.path).mtimeMs / SECOND),
        0,
        '',
      ]);
      this.#listFolder(folder, String(index), '');
      // In a layer, an empty file of this name is a whiteout.
      for (const path of folder.removed ?? [])
        this.#listing.push([`${index}/${path.replace(/[^/]+$/, '.wh.$&')}`, 'file', 0, 0, 0, WHITEOUT_STAMP]);
    }
  }

  /** Returns the entries at these positions of the listing that was sent last. */
  at(positions: Iterable<number>): readonly ListedFile[] {
    return Array.from(positions, (position) => this.#listing[position]).filter((entry) => entry !== undefined);
  }

  /** Returns an upload with these files. A file that has vanished leaves the listing. */
  upload(files: readonly ListedFile[]): AsyncIterable<Uint8Array> {
    return tarOf(this.#entriesOf(files));
  }

  /** The folder must be the last entry of the listing. */
  #listFolder(root: ContextFolder, top: string, folder: string): void {
    let entries: readonly Dirent[];
    try {
      entries = readdirSync(join(root.path, folder), { withFileTypes: true });
    } catch (error) {
      const [path = ''] = this.#listing.pop() ?? [];
      if (!isGone(error) && !root.isIgnored(folder, false)) this.#listing.push(unreadable(path, fileTrouble(error)));
      return;
    }
    const length = this.#listing.length;
    for (const entry of entries) {
      const path = folder === '' ? entry.name : `${folder}/${entry.name}`;
      const listed = root.isIgnored(path, entry.isDirectory())
        ? undefined
        : this.#entryOf(`${top}/${path}`, `${root.path}/${path}`);
      if (listed === undefined) continue;
      this.#listing.push(listed);
      this.#listingBytes += path.length + LISTED_BYTES;
      if (this.#listingBytes > IMAGE_LIMITS.listingBytesMax)
        throw new Fault(errors.buildFailed, `${root.path} has too many files for a build`, {
          next: 'List the folders that the image does not need in .dockerignore.',
        });
      if (listed[1] === 'directory') this.#listFolder(root, top, path);
    }
    // An ignored folder is entered only to look for exceptions.
    if (folder !== '' && this.#listing.length === length && root.isIgnored(folder, false)) this.#listing.pop();
  }

  /** Returns undefined for a socket, pipe or device, and for a file that has vanished. */
  #entryOf(path: string, fullPath: string): ListedFile | undefined {
    try {
      const status = lstatSync(fullPath);
      const mode = HAS_WINDOWS_PATHS ? portableMode(status) : status.mode & 0o7777;
      const seconds = Math.floor(status.mtimeMs / SECOND);
      if (status.isFile()) return [path, 'file', mode, seconds, status.size, this.#stampOf(status)];
      if (status.isSymbolicLink()) return [path, 'symlink', 0o777, seconds, 0, portablePath(readlinkSync(fullPath))];
      return status.isDirectory() ? [path, 'directory', mode, seconds, 0, ''] : undefined;
    } catch (error) {
      if (!isGone(error)) return unreadable(path, fileTrouble(error));
      return path.includes(UNDECODABLE)
        ? unreadable(`${path} (${this.#listing.length})`, 'its name is not UTF-8')
        : undefined;
    }
  }

  /** It has the time of the last change of status, which no program can set back. */
  #stampOf({ size, mtimeMs, ctimeMs, ino }: Stats): string {
    const isSettled = this.#listedAt - ctimeMs > SETTLED_MS;
    return isSettled ? `${size} ${mtimeMs} ${ctimeMs} ${ino}` : this.#nonce;
  }

  async *#entriesOf(files: readonly ListedFile[]): AsyncGenerator<ArchiveEntry> {
    const troubles = new Map<string, unknown>();
    for (const [name, , , , size, stamp] of files) {
      const [top = '', ...parts] = name.split('/');
      const path = join(this.#folders[Number(top)]?.path ?? '', ...parts);
      let entry: ArchiveEntry;
      try {
        if (stamp === WHITEOUT_STAMP) entry = { header: { name } };
        else
          entry =
            size > WHOLE_BYTES_MAX ? await streamed(name, path) : { header: { name }, content: readFileSync(path) };
      } catch (error) {
        troubles.set(name, error);
        continue;
      }
      yield entry;
    }
    this.#listing = this.#listing.flatMap((entry) => {
      const trouble = troubles.get(entry[0]);
      if (trouble === undefined) return [entry];
      return isGone(trouble) ? [] : [unreadable(entry[0], fileTrouble(trouble))];
    });
    yield { header: { name: LISTING_NAME }, content: Buffer.from(JSON.stringify(this.#listing)) };
  }
}

/** Sends as many bytes as the file has when it is opened, so that it may grow meanwhile. */
async function streamed(name: string, path: string): Promise<ArchiveEntry> {
  const file = await open(path);
  const { size } = await file.stat();
  async function* content(): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    let cause = 'it became shorter meanwhile';
    try {
      const pieces = size === 0 ? [] : file.createReadStream({ end: size - 1, highWaterMark: WHOLE_BYTES_MAX });
      for await (const piece of pieces as AsyncIterable<Buffer>) {
        bytes += piece.length;
        yield piece;
      }
    } catch (error) {
      cause = fileTrouble(error);
    } finally {
      await file.close();
    }
    if (bytes < size)
      throw new Fault(errors.buildFailed, `${path} could not be sent: ${cause}`, {
        next: inTerminal('Run `robonet app up` again, or list the file in .dockerignore.'),
      });
  }
  return { header: { name, size }, content: content() };
}

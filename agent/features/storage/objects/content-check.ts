/**
 * Decides whether a local file has an object's content. Size and date do not prove it, so the file is read. The result is cached by inode
 * and change time, which no program can set, as in Git's index.
 */
import { createHash, hash } from 'node:crypto';
import type { Stats } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { bytesOf } from '#core/node/local-path.ts';
import { printable } from '#core/terminal/table.ts';
import type { ObjectInfo } from './public/object-info.ts';
import { hasContentOf } from './etag.ts';

/**
 * The time since its last change after which a file's result may be cached. A newer file could change again without
 * getting a new change time.
 */
const SETTLED_MS = 2_000;

const keyOf = (path: string, { ino, ctimeMs, mtimeMs, size }: Stats, etag: string): string =>
  hash('sha256', JSON.stringify([resolve(path), ino, ctimeMs, mtimeMs, size, etag]), 'base64').slice(0, 22);

export class ContentCheck {
  readonly #client: AgentClient;
  readonly #context: VerbContext;
  readonly #startedAt = systemClock.wall();
  readonly #confirmed = new Set<string>();
  #cached = new Set<string>();
  #file: string | undefined;

  constructor(client: AgentClient, context: VerbContext) {
    this.#client = client;
    this.#context = context;
  }

  /** Loads the cached results for a local folder. A missing or damaged cache only costs time. */
  async load(folder: string, prefix: string): Promise<void> {
    const { XDG_CACHE_HOME, LOCALAPPDATA, HOME } = this.#context.env;
    const base = XDG_CACHE_HOME || LOCALAPPDATA || (HOME && join(HOME, '.cache'));
    if (!base) return;
    this.#file = join(
      base,
      'robonet',
      'folders',
      hash('sha256', JSON.stringify([resolve(folder), prefix])).slice(0, 32),
    );
    this.#cached = new Set((await readFile(this.#file, 'utf8').catch(() => '')).split('\n'));
  }

  async save(): Promise<void> {
    if (this.#file === undefined || [...this.#confirmed].every((key) => this.#cached.has(key))) return;
    try {
      await mkdir(dirname(this.#file), { recursive: true, mode: 0o700 });
      await writeFile(this.#file, [...this.#confirmed].join('\n'));
    } catch (error) {
      if (this.#context.output.verbose)
        this.#context.output.note(printable(`the next run reads every file again: ${messageOf(error)}`));
    }
  }

  /** Caches that a local file has the stored file's content. `stats` must have been taken before the file was read. */
  confirm(path: string, stats: Stats, { etag }: ObjectInfo): void {
    if (stats.ctimeMs < this.#startedAt - SETTLED_MS) this.#confirmed.add(keyOf(path, stats, etag));
  }

  async matches(path: string, stats: Stats, object: ObjectInfo): Promise<boolean> {
    if (stats.size !== object.size) return false;
    const isSame =
      this.#cached.has(keyOf(path, stats, object.etag)) ||
      (await hasContentOf(bytesOf(path), object)) ||
      (await this.#matchesWhole(path, object));
    if (isSame) this.confirm(path, stats, object);
    return isSame;
  }

  /**
   * Compares a local file with a stored file by reading the stored one, because the ETag of an upload with an unusual
   * part size cannot be recomputed.
   */
  async #matchesWhole(path: string, { name, version, etag, size, copies }: ObjectInfo): Promise<boolean> {
    if (!etag.includes('-') || copies === 0) return false;
    const md5 = createHash('md5');
    for await (const piece of this.#client.stream('objects.get', { name, version }, { signal: this.#context.signal }))
      md5.update(piece);
    return hasContentOf(bytesOf(path), { etag: md5.digest('hex'), size });
  }
}

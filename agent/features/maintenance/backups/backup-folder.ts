/** The files of a backup (docs/internals/backups.md). All but the marker and the cursor are sealed with the store's key. */
import { createHmac, randomBytes } from 'node:crypto';
import { lstat, mkdir, open, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { errors as objectErrors } from '#agent/lib/objects/errors.ts';
import type { StoreKey } from '#agent/lib/objects/store-key.ts';
import { syncFolder } from '#agent/lib/objects/sync-folder.ts';
import { Fault } from '#core/errors/fault.ts';
import { type Entry, entryList, type Generation, generationRecord } from './generations.ts';
import { BACKUP_LIMITS as LIMITS } from './limits.ts';

const FORMAT = 2;
const BLOCK_BYTES = 1024 * 1024;
const NONCE_BYTES = 12;
const OVERHEAD_BYTES = NONCE_BYTES + 16;
const COPIES = ['a', 'b'];
/** The one index of format 1 counts as this generation. */
const FORMAT_1_GENERATION = 1;
/** An empty file for each generation, apart from `generations/` so that its loss shows. */
const EXPECTED = 'expected';
/** In that folder: an earlier backup at this path is gone, and no good run has reported that yet. */
const RESTARTED = 'restarted';
/** What file systems and desktops put on an empty disk, and what a run that was cut off at once leaves. */
const LITTER =
  /^(?:lost\+found|System Volume Information|\$RECYCLE\.BIN|\.Trash.*|\.Spotlight-V100|\.fseventsd|\.DS_Store|backup\.json\.part)$/;

const marker = z.object({ format: z.int(), key: z.string() });
const unusable = (text: string, next?: string): Fault =>
  new Fault(objectErrors['RN-OBJECT-008'], text, next === undefined ? {} : { next });

export class BackupFolder {
  readonly path: string;
  readonly #key: StoreKey;

  constructor(path: string, key: StoreKey) {
    this.path = path;
    this.#key = key;
  }

  /** The backup of volumes within this one. */
  volumes(): BackupFolder {
    return new BackupFolder(join(this.path, 'volumes'), this.#key);
  }

  /** A version that equal content shares. It is keyed, so the names of files reveal nothing. */
  versionOf(content: Uint8Array): string {
    return createHmac('sha256', this.#key.derive('backup chunk')).update(content).digest().toString('hex', 0, 16);
  }

  /** All that have a file, listed or not. */
  async versions(): Promise<string[]> {
    return (await this.#names('data')).filter((name) => /^[0-9a-f]{32}$/.test(name));
  }

  /** Without an intact marker, a backup is recognised by a generation that the key opens. */
  async identify(): Promise<'empty' | 'ours' | 'other-key' | 'other-files'> {
    const found = marker.safeParse(parseJson(await ifExists(readFile(join(this.path, 'backup.json'), 'utf8')))).data;
    if (found !== undefined && found.format > FORMAT)
      throw unusable(`${this.path} was written by a newer version`, 'Upgrade with `robonet update`.');
    if (found?.key === this.#key.id) return 'ours';
    const numbers = await this.numbers();
    for (const number of numbers) if ((await this.readGeneration(number)).generation !== undefined) return 'ours';
    if (found !== undefined || numbers.length > 0) return 'other-key';
    return (await this.#names('')).every((name) => LITTER.test(name)) ? 'empty' : 'other-files';
  }

  /** Creates or upgrades the folder, and clears what an interrupted run has left. */
  async prepare(): Promise<void> {
    const text = `${JSON.stringify({ format: FORMAT, key: this.#key.id })}\n`;
    if ((await ifExists(readFile(join(this.path, 'backup.json'), 'utf8'))) !== text)
      await replace(join(this.path, 'backup.json'), [Buffer.from(text)]);
    for (const folder of ['data', 'generations', EXPECTED]) {
      await mkdir(join(this.path, folder), { recursive: true });
      if (!(await lstat(join(this.path, folder))).isDirectory())
        throw unusable(`${join(this.path, folder)} is a link, not a folder`);
      for (const name of await this.#names(folder))
        if (/^(?:[0-9a-f]{32}|\d+\.[ab])\.part$/.test(name)) await rm(join(this.path, folder, name));
    }
    const expected = await this.#names(EXPECTED);
    for (const number of await this.numbers()) if (!expected.includes(String(number))) await this.#expect(number);
    await syncFolder(this.path);
  }

  /** The generations whose files are gone although no run has deleted them. Oldest first. */
  async vanished(): Promise<number[]> {
    const expected = await this.#names(EXPECTED);
    const found = new Set(await this.numbers());
    return expected
      .flatMap((name) => (/^\d+$/.test(name) && !found.has(Number(name)) ? [Number(name)] : []))
      .sort((a, b) => a - b);
  }

  async noteRestart(): Promise<void> {
    await this.prepare();
    await this.#expect(RESTARTED);
  }

  async wasRestarted(): Promise<boolean> {
    return (await this.#names(EXPECTED)).includes(RESTARTED);
  }

  /** Call when a run has reported them. */
  async forgetLosses(vanished: readonly number[]): Promise<void> {
    for (const name of [...vanished, RESTARTED]) await this.#stopExpecting(name);
  }

  /** Oldest first. */
  async numbers(): Promise<number[]> {
    const numbers = (await this.#names('generations')).flatMap((name) =>
      /^\d+\.[ab]$/.test(name) ? [Number.parseInt(name, 10)] : [],
    );
    if ((await this.#names('')).includes('index')) numbers.push(FORMAT_1_GENERATION);
    return [...new Set(numbers)].sort((a, b) => a - b);
  }

  /** Also counts generations that were set aside or have vanished, so that no number is used twice. */
  async nextNumber(): Promise<number> {
    const names = [...(await this.#names('generations')), ...(await this.#names(EXPECTED))];
    return Math.max(0, ...(await this.numbers()), ...names.map((name) => Number.parseInt(name, 10) || 0)) + 1;
  }

  /** The generations that were set aside, and whose files nobody has deleted. */
  async countSetAside(): Promise<number> {
    return new Set((await this.#names('generations')).flatMap((name) => /^\d+(?=\.damaged-\d+$)/.exec(name)?.[0] ?? []))
      .size;
  }

  /** No generation if no copy is intact. `needsRepair` if one is not. */
  async readGeneration(number: number): Promise<{ readonly generation?: Generation; readonly needsRepair: boolean }> {
    const copies = await Promise.allSettled(this.#copiesOf(number).map((path) => ifExists(readFile(path))));
    const sealed = copies.map((copy) => (copy.status === 'fulfilled' ? copy.value : undefined));
    const needsRepair = !sealed.every((copy) => copy !== undefined && sealed[0]?.equals(copy) === true);
    for (const copy of sealed) {
      const plain = copy && this.#key.open(`backup generation ${number}`, copy);
      if (plain !== undefined)
        return { generation: generationRecord.parse(JSON.parse(gunzipSync(plain).toString())), needsRepair };
    }
    // A read error may pass, so it is not damage.
    for (const copy of copies) if (copy.status === 'rejected') throw copy.reason;
    const index = number === FORMAT_1_GENERATION ? await ifExists(readFile(join(this.path, 'index'))) : undefined;
    const plain = index && this.#key.open('backup index', index);
    if (plain === undefined) return { needsRepair };
    const entries = entryList.parse(JSON.parse(Buffer.from(plain).toString()));
    return {
      generation: { number, time: null, keep: LIMITS.keepDefault, isFinished: true, entries, fallbacks: [] },
      needsRepair,
    };
  }

  async writeGeneration(generation: Generation): Promise<void> {
    const sealed = this.#seal(
      `backup generation ${generation.number}`,
      gzipSync(JSON.stringify(generationRecord.parse(generation))),
    );
    for (const path of this.#copiesOf(generation.number)) await replace(path, [sealed]);
    await this.#expect(generation.number);
    if (generation.number === FORMAT_1_GENERATION) await rm(join(this.path, 'index'), { force: true });
  }

  async removeGeneration(number: number): Promise<void> {
    await this.#stopExpecting(number);
    for (const path of this.#filesOf(number)) await rm(path, { force: true });
  }

  async setGenerationAside(number: number): Promise<void> {
    await this.#stopExpecting(number);
    const prefix = join(this.path, 'generations', String(number));
    for (const [index, path] of this.#filesOf(number).entries())
      await ifExists(rename(path, `${prefix}.damaged-${index + 1}`));
  }

  /** The versions whose file has the right length. */
  async present(entries: Iterable<Entry>): Promise<Set<string>> {
    const versions = new Set<string>();
    for (const { version, size } of entries)
      if (
        (await ifExists(lstat(this.#pathOf(version))))?.size ===
        size + OVERHEAD_BYTES * Math.ceil(size / BLOCK_BYTES)
      )
        versions.add(version);
    return versions;
  }

  async write({ version }: Entry, content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
    const seal = (position: number, plain: Uint8Array): Uint8Array =>
      this.#seal(`backup ${version} ${position}`, plain);
    async function* blocks(): AsyncGenerator<Uint8Array> {
      const block = Buffer.allocUnsafe(BLOCK_BYTES);
      let length = 0;
      for await (const piece of content)
        for (let at = 0; at < piece.length;) {
          const part = piece.subarray(at, at + BLOCK_BYTES - (length % BLOCK_BYTES));
          block.set(part, length % BLOCK_BYTES);
          at = at + part.length;
          length = length + part.length;
          if (length % BLOCK_BYTES === 0) yield seal(length - BLOCK_BYTES, block);
        }
      if (length % BLOCK_BYTES > 0)
        yield seal(length - (length % BLOCK_BYTES), block.subarray(0, length % BLOCK_BYTES));
    }
    await replace(this.#pathOf(version), blocks());
    await rm(`${this.#pathOf(version)}.damaged`, { force: true });
  }

  /** Yields only verified bytes. */
  async *read({ version, size }: Entry): AsyncGenerator<Uint8Array> {
    const file = await ifExists(open(this.#pathOf(version)));
    if (file === undefined) throw unusable('missing from the backup');
    try {
      for (let position = 0; position < size; position += BLOCK_BYTES) {
        const { buffer, bytesRead } = await file
          .read(Buffer.allocUnsafe(Math.min(BLOCK_BYTES, size - position) + OVERHEAD_BYTES))
          .catch((error: unknown) => {
            throw (error as NodeJS.ErrnoException).code === 'EIO' ? unusable('unreadable in the backup') : error;
          });
        const plain = this.#key.open(`backup ${version} ${position}`, buffer.subarray(0, bytesRead));
        if (plain === undefined) throw unusable('damaged in the backup');
        yield plain;
      }
    } finally {
      await file.close();
    }
  }

  /** From then on the version counts as missing, so every run tries to copy it again. */
  async setAside(version: string): Promise<void> {
    await rename(this.#pathOf(version), `${this.#pathOf(version)}.damaged`);
  }

  async remove(version: string): Promise<void> {
    for (const suffix of ['', '.damaged']) await rm(this.#pathOf(version) + suffix, { force: true });
  }

  /** The last version that was read back. */
  async readCursor(): Promise<string> {
    return (await ifExists(readFile(join(this.path, 'verified'), 'utf8'))) ?? '';
  }

  writeCursor(version: string): Promise<void> {
    return replace(join(this.path, 'verified'), [Buffer.from(version)]);
  }

  async #expect(name: number | string): Promise<void> {
    await mkdir(join(this.path, EXPECTED), { recursive: true });
    await writeFile(join(this.path, EXPECTED, String(name)), '', { flag: 'wx' }).catch(
      (error: NodeJS.ErrnoException) => {
        if (error.code !== 'EEXIST') throw error;
      },
    );
    await syncFolder(join(this.path, EXPECTED));
  }

  async #stopExpecting(name: number | string): Promise<void> {
    await ifExists(rm(join(this.path, EXPECTED, String(name))).then(() => syncFolder(join(this.path, EXPECTED))));
  }

  async #names(folder: string): Promise<string[]> {
    return (await ifExists(readdir(join(this.path, folder)))) ?? [];
  }

  #copiesOf(number: number): string[] {
    return COPIES.map((copy) => join(this.path, 'generations', `${number}.${copy}`));
  }

  #filesOf(number: number): string[] {
    return [...this.#copiesOf(number), ...(number === FORMAT_1_GENERATION ? [join(this.path, 'index')] : [])];
  }

  #seal(label: string, plain: Uint8Array): Uint8Array {
    return this.#key.seal(label, plain, randomBytes(NONCE_BYTES));
  }

  #pathOf(version: string): string {
    return join(this.path, 'data', version);
  }
}

export function ifExists<Value>(reading: Promise<Value>): Promise<Value | undefined> {
  return reading.catch((error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? undefined : Promise.reject(error)));
}

function parseJson(text = ''): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Follows no link at either name, and frees the space of a write that fails. */
async function replace(path: string, content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<void> {
  const partial = `${path}.part`;
  await rm(partial, { force: true });
  const file = await open(partial, 'wx');
  try {
    for await (const piece of content) await file.appendFile(piece);
    await file.sync();
  } catch (error) {
    await file.close().then(() => rm(partial, { force: true }));
    throw error;
  }
  await file.close();
  await rename(partial, path);
  await syncFolder(dirname(path));
}

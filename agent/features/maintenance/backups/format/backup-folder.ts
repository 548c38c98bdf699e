/** The files of a backup (docs/internals/backups.md). All but the marker and the cursor are sealed with the store's key. */
import { createHmac, randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as z from 'zod';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import type { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { DataFiles, NONCE_BYTES } from './data-files.ts';
import {
  dueForVerification,
  type Entry,
  entryList,
  type Generation,
  generationRecord,
  type StoredFile,
  totalBytes,
} from '../model/generations.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { Repository } from '../restic/repository.ts';
import type { Storage } from '../storage/storage.ts';

const FORMAT = 2;
/** The most files that one run reads back from a remote target to verify them, because each file costs a request. */
const REMOTE_READS_MAX = 16;
const COPIES = ['a', 'b'];
/** The generation number given to the single index file of a format 1 backup. */
const FORMAT_1_GENERATION = 1;
/**
 * The folder that holds an empty file for each generation. It is separate from `generations/`, so that a lost
 * generation can be detected.
 */
const EXPECTED = 'expected';
/**
 * A marker file in `expected/`: an earlier backup at this path is gone, and no successful run has reported that yet.
 */
const RESTARTED = 'restarted';
/** A marker file in `expected/`: generations have expired, and restic has not freed their space yet. */
const UNPRUNED = 'unpruned';
/**
 * Matches the names that an empty folder may contain: what file systems and desktops put on an empty disk, and what a
 * run leaves if it is interrupted at its start.
 */
const LITTER =
  /^(?:lost\+found|System Volume Information|\$RECYCLE\.BIN|\.Trash.*|\.Spotlight-V100|\.fseventsd|\.DS_Store|backup\.json\.part)$/;

type Cursor = 'verified' | 'verified-packs';

const marker = z.object({ format: z.int(), key: z.string() });
const unusable = (text: string, next?: Advice | string): Fault =>
  new Fault(objectErrors.fileStoreBackupUnusable, text, next === undefined ? {} : { next });

export class BackupFolder {
  readonly storage: Storage;
  readonly data: DataFiles;
  /** The restic repository with the snapshots that this folder's generations list. */
  readonly repository: Repository;
  /** The text of `backup.json`. */
  readonly marker: string;
  /** The folder's location, as messages show it. */
  readonly path: string;
  readonly #key: StoreKey;
  /** This folder's path within the storage. Empty for the top folder. */
  readonly #subfolder: string;
  /**
   * The generations whose second copy may be damaged. That copy is rewritten first, so that one copy is intact at all
   * times.
   */
  readonly #onlyFirstCopy = new Set<number>();

  constructor(storage: Storage, key: StoreKey, subfolder = '') {
    this.storage = storage;
    this.path = subfolder === '' ? storage.name : `${storage.name}/${subfolder}`;
    this.#key = key;
    this.#subfolder = subfolder;
    this.marker = `${JSON.stringify({ format: FORMAT, key: key.id })}\n`;
    this.repository = new Repository(storage, key, subfolder === 'mesh' ? 'restic/host-paths' : 'restic/volumes');
    // The top folder holds stored files, whose metadata comes from users and must never be read as naming a snapshot.
    this.data = new DataFiles(storage, key, this.#at(''), subfolder === '' ? undefined : this.repository);
  }

  /** Returns the subfolder that holds the backup of the volumes. */
  volumes(): BackupFolder {
    return this.#within('volumes');
  }

  /** Returns the subfolder that holds the backup of the features' state. */
  mesh(): BackupFolder {
    return this.#within('mesh');
  }

  get keyId(): string {
    return this.#key.id;
  }

  /**
   * Returns the version ID of a chunk, which is the same for equal content. The hash is keyed, so file names reveal
   * nothing about the content.
   */
  versionOf(content: Uint8Array): string {
    return createHmac('sha256', this.#key.derive('backup chunk')).update(content).digest().toString('hex', 0, 16);
  }

  /**
   * Reports what the folder holds: nothing, a backup with this key or another key, or other files. Without an intact
   * marker, a backup is recognised by a generation that the key opens.
   */
  async identify(): Promise<'empty' | 'ours' | 'other-key' | 'other-files'> {
    const numbers = await this.numbers();
    const found = marker.safeParse(jsonOf((await this.#get('backup.json'))?.toString())).data;
    if (found !== undefined && found.format > FORMAT)
      throw unusable(`${this.path} was written by a newer version`, inTerminal('Upgrade with `robonet update`.'));
    if (found?.key === this.#key.id) return 'ours';
    for (const number of numbers) if ((await this.readGeneration(number)).generation !== undefined) return 'ours';
    if (found !== undefined || numbers.length > 0) return 'other-key';
    const isCutMarker = (await this.#get('backup.json'))?.length === 0;
    const isLitter = (name: string): boolean => LITTER.test(name) || (isCutMarker && name === 'backup.json');
    return (await this.#names('')).every(isLitter) ? 'empty' : 'other-files';
  }

  /** Creates or upgrades the folder, and clears what an interrupted run has left. */
  async prepare(): Promise<void> {
    const text = this.marker;
    if (this.#subfolder !== '') await this.storage.prepare(this.#subfolder);
    if ((await this.#get('backup.json'))?.toString() !== text) await this.#put('backup.json', Buffer.from(text));
    for (const folder of ['data', 'generations', EXPECTED]) await this.storage.prepare(this.#at(folder));
    const expected = await this.#names(EXPECTED);
    for (const number of await this.numbers()) if (!expected.includes(String(number))) await this.#expect(number);
  }

  /** Returns the numbers of the generations whose files are gone although no run has deleted them, oldest first. */
  async vanished(): Promise<number[]> {
    const expected = await this.#expected();
    const found = new Set(await this.numbers());
    return expected
      .flatMap((name) => (/^\d+$/.test(name) && !found.has(Number(name)) ? [Number(name)] : []))
      .sort((a, b) => a - b);
  }

  /**
   * Marks a generation that another folder refers to as expected, so that it counts as vanished even if its marker was
   * lost with it.
   */
  async expectGeneration(number: number): Promise<void> {
    if (number < (await this.nextNumber())) return;
    await this.prepare();
    await this.#expect(number);
  }

  async noteRestart(): Promise<void> {
    await this.prepare();
    await this.#expect(RESTARTED);
  }

  async wasRestarted(): Promise<boolean> {
    return (await this.#expected()).includes(RESTARTED);
  }

  needsPrune(): Promise<boolean> {
    return this.#isExpected(UNPRUNED);
  }

  setNeedsPrune(isNeeded: boolean): Promise<void> {
    return isNeeded ? this.#expect(UNPRUNED) : this.#stopExpecting(UNPRUNED);
  }

  /**
   * Clears the markers of vanished generations and of a restarted backup. Call it once a run has reported those losses.
   */
  async forgetLosses(vanished: readonly number[]): Promise<void> {
    for (const name of [...vanished, RESTARTED]) await this.#stopExpecting(name);
  }

  /** Returns the numbers of the folder's generations, oldest first. */
  async numbers(): Promise<number[]> {
    const names = await this.#names('generations');
    let numbers = names.flatMap((name) => (/^\d+\.[ab]$/.test(name) ? [Number.parseInt(name, 10)] : []));
    if (this.storage.isRemote) {
      const expected = await this.#names(EXPECTED);
      // A first copy alone may be an interrupted upload. On a target that refuses deletes, damaged copies keep their
      // names.
      const wasWritten = (number: number): boolean => names.includes(`${number}.b`) || expected.includes(`${number}`);
      const isSetAside = (number: number): boolean => names.some((name) => name.startsWith(`${number}.damaged-`));
      numbers = numbers.filter((number) => wasWritten(number) && !isSetAside(number));
    } else if ((await this.#names('')).includes('index')) numbers.push(FORMAT_1_GENERATION);
    return [...new Set(numbers)].sort((a, b) => a - b);
  }

  /**
   * Returns the number for a new generation. Generations that were set aside or have vanished count too, so that no
   * number is used twice.
   */
  async nextNumber(): Promise<number> {
    const names = [...(await this.#names('generations')), ...(await this.#names(EXPECTED))];
    return Math.max(0, ...(await this.numbers()), ...names.map((name) => Number.parseInt(name, 10) || 0)) + 1;
  }

  /** Returns how many generations were set aside as damaged and still have their files. */
  async countSetAside(): Promise<number> {
    return new Set((await this.#names('generations')).flatMap((name) => /^\d+(?=\.damaged-\d+$)/.exec(name)?.[0] ?? []))
      .size;
  }

  /**
   * Reads a generation from its two copies. `generation` is undefined if neither copy is intact, and `needsRepair` is
   * true if either is missing or damaged.
   */
  async readGeneration(number: number): Promise<{ readonly generation?: Generation; readonly needsRepair: boolean }> {
    const copies = await this.#readCopies(number);
    const sealed = copies.map((copy) => (copy.status === 'fulfilled' ? copy.value : undefined));
    const needsRepair = !sealed.every((copy) => copy !== undefined && sealed[0]?.equals(copy) === true);
    for (const copy of sealed) {
      const plain = copy && this.#key.open(`backup generation ${number}`, copy);
      if (plain === undefined) continue;
      if (needsRepair && copy === sealed[0]) this.#onlyFirstCopy.add(number);
      return { generation: generationRecord.parse(JSON.parse(gunzipSync(plain).toString())), needsRepair };
    }
    // A read error may be temporary, so it does not count as damage.
    for (const copy of copies) if (copy.status === 'rejected') throw copy.reason;
    const index = number === FORMAT_1_GENERATION ? await this.#get('index') : undefined;
    const plain = index && this.#key.open('backup index', index);
    if (plain === undefined) return { needsRepair };
    const entries = entryList.parse(JSON.parse(Buffer.from(plain).toString()));
    return {
      generation: { number, time: null, keep: LIMITS.keepDefault, isFinished: true, entries, fallbacks: [] },
      needsRepair,
    };
  }

  async sizeOfGeneration(number: number): Promise<number> {
    return (await this.storage.size(this.#at(`generations/${number}.a`))) ?? 0;
  }

  async writeGeneration(generation: Generation): Promise<void> {
    const sealed = this.#seal(
      `backup generation ${generation.number}`,
      gzipSync(JSON.stringify(generationRecord.parse(generation))),
    );
    const copies = this.#copiesOf(generation.number);
    if (this.#onlyFirstCopy.delete(generation.number)) copies.reverse();
    for (const path of copies) await this.#put(path, sealed);
    await this.#expect(generation.number);
    if (generation.number === FORMAT_1_GENERATION) await this.#delete('index');
  }

  async removeGeneration(number: number): Promise<void> {
    await this.#stopExpecting(number);
    for (const path of this.#filesOf(number)) await this.#delete(path);
  }

  async setGenerationAside(number: number): Promise<void> {
    await this.#stopExpecting(number);
    const prefix = this.#at(`generations/${number}`);
    for (const [index, path] of this.#filesOf(number).entries())
      await this.storage.rename(this.#at(path), `${prefix}.damaged-${index + 1}`);
  }

  /** Returns this run's share of the files to read back for verification. */
  async dueForVerification(files: readonly Entry[], verifiesAll: boolean): Promise<Entry[]> {
    const cursor = await this.#cursor('verified');
    if (verifiesAll) return dueForVerification(files, cursor, Infinity);
    if (!this.storage.isRemote)
      return dueForVerification(files, cursor, Math.max(LIMITS.verifyBytesMin, totalBytes(files) / LIMITS.verifyRuns));
    const small = files.filter(({ size }) => size <= LIMITS.verifyBytesRemote);
    return dueForVerification(small, cursor, LIMITS.verifyBytesRemote).slice(0, REMOTE_READS_MAX);
  }

  async packsDueForVerification(packs: readonly StoredFile[], verifiesAll: boolean): Promise<StoredFile[]> {
    const cursor = await this.#cursor('verified-packs');
    if (verifiesAll) return dueForVerification(packs, cursor, Infinity);
    if (this.storage.isRemote)
      return dueForVerification(packs, cursor, LIMITS.verifyBytesRemote).slice(0, REMOTE_READS_MAX);
    return dueForVerification(
      packs,
      cursor,
      Math.max(LIMITS.verifyPackBytesMin, totalBytes(packs) / LIMITS.verifyRuns),
    );
  }

  /**
   * Records the last version that was read back, so that the next run continues after it. Does nothing on a remote
   * target.
   */
  async writeCursor(version: string, name: Cursor = 'verified'): Promise<void> {
    if (!this.storage.isRemote) await this.#put(name, Buffer.from(version));
  }

  /**
   * Returns the version after which verification continues. It is random for a remote target, which may refuse to
   * overwrite a cursor file.
   */
  async #cursor(name: Cursor): Promise<string> {
    return this.storage.isRemote ? randomBytes(16).toString('hex') : ((await this.#get(name))?.toString() ?? '');
  }

  /**
   * Reads both copies of a generation. From a remote target, the second copy is downloaded only if the first is damaged
   * or their sizes differ.
   */
  async #readCopies(number: number): Promise<PromiseSettledResult<Buffer | undefined>[]> {
    const [first = '', second = ''] = this.#copiesOf(number);
    if (!this.storage.isRemote) return Promise.allSettled([this.#get(first), this.#get(second)]);
    const copy = await this.#get(first);
    const isIntact = copy !== undefined && this.#key.open(`backup generation ${number}`, copy) !== undefined;
    const isEnough = isIntact && copy.length === (await this.storage.size(this.#at(second)));
    return [copy, isEnough ? copy : await this.#get(second)].map((value) => ({ status: 'fulfilled', value }));
  }

  async #expected(): Promise<string[]> {
    const names: string[] = [];
    for (const name of await this.#names(EXPECTED)) if (await this.#isExpected(name)) names.push(name);
    return names;
  }

  async #isExpected(name: number | string): Promise<boolean> {
    return (await this.storage.size(this.#at(`${EXPECTED}/${name}`))) === 0;
  }

  async #expect(name: number | string): Promise<void> {
    if (!(await this.#isExpected(name))) await this.#put(`${EXPECTED}/${name}`, Buffer.alloc(0));
  }

  /**
   * Removes a marker from `expected/`. If the target refuses deletes, the marker gets content instead, because only an
   * empty file counts.
   */
  async #stopExpecting(name: number | string): Promise<void> {
    if (!(await this.#isExpected(name))) return;
    if (await this.storage.canDelete()) await this.#delete(`${EXPECTED}/${name}`);
    else await this.#put(`${EXPECTED}/${name}`, Buffer.from('\n'));
    await this.storage.sync(this.#at(EXPECTED));
  }

  #within(subfolder: string): BackupFolder {
    const folder = new BackupFolder(this.storage, this.#key, subfolder);
    folder.repository.indexCache = this.repository.indexCache;
    return folder;
  }

  #at(path: string): string {
    return this.#subfolder === '' ? path : `${this.#subfolder}/${path}`;
  }

  #names(folder: string): Promise<string[]> {
    return this.storage.list(this.#at(folder));
  }

  async #get(path: string): Promise<Buffer | undefined> {
    const content = await this.storage.get(this.#at(path));
    return content && buffer(content);
  }

  #put(path: string, bytes: Uint8Array): Promise<void> {
    return this.storage.put(this.#at(path), bytes.length, [bytes]);
  }

  #delete(path: string): Promise<void> {
    return this.storage.delete(this.#at(path));
  }

  #copiesOf(number: number): string[] {
    return COPIES.map((copy) => `generations/${number}.${copy}`);
  }

  #filesOf(number: number): string[] {
    return [...this.#copiesOf(number), ...(number === FORMAT_1_GENERATION ? ['index'] : [])];
  }

  #seal(label: string, plain: Uint8Array): Uint8Array {
    return this.#key.seal(label, plain, randomBytes(NONCE_BYTES));
  }
}

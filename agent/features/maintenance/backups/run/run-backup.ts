/** One run of a backup: plan a generation, verify and repair, copy, finish the generation, prune. */
import { isDeepStrictEqual } from 'node:util';
import type { AgentClient } from '#agent/api/client.ts';
import type { ObjectInfo } from '#agent/features/storage/objects/public/object-info.ts';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { writtenAt } from '#agent/features/storage/objects/public/history.ts';
import { objectsUnder } from '#agent/features/storage/objects/public/names.ts';
import {
  type Advance,
  counting,
  transfer,
  type TransferReport,
} from '#agent/features/storage/objects/public/transfer.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { diskFault } from '../target/disk.ts';
import {
  displaced,
  type Entry,
  entryList,
  type Generation,
  hasSameVersions,
  plan,
  resolve,
  totalBytes,
} from '../model/generations.ts';
import { expired, type HistoryPolicy, storedKeep, promotionOf, stampOf } from '../model/history.ts';
import { heldGenerations, type Hold } from '../model/holds.ts';
import { storedHoldsAfter } from '../model/stored-losses.ts';
import { Inventory } from '../format/inventory.ts';
import { BACKUP_LIMITS as LIMITS } from '../model/limits.ts';
import { retentionOf } from '../objects/retention.ts';
import { attributesOf, bucketsOf } from '../objects/s3-state.ts';
import { unknownVersions } from '../objects/unknown-versions.ts';

export interface RunOptions {
  /** The retention policy. Undefined keeps the policy of the last run. */
  readonly policy: HistoryPolicy | undefined;
  /** True if the schedule started the run because its interval had passed. */
  readonly isDue: boolean;
  readonly verifiesAll: boolean;
  readonly allowsShrink: boolean;
}

export interface RunResult {
  readonly report: TransferReport;
  readonly generation: Generation;
  readonly policy: HistoryPolicy;
  readonly generations: number;
  readonly pruned: readonly number[];
  readonly verifiedBytes: number;
  /** The names of the stored files whose damaged or missing copy was written again. */
  readonly repaired: readonly string[];
  /** The names of the files that the backup keeps although the file store has no record of them. */
  readonly carried: readonly string[];
  /**
   * The names of the files with a version in an older generation that neither the backup nor the file store has intact.
   */
  readonly lost: readonly string[];
  readonly damagedGenerations: readonly number[];
}

const policyOf = ({ keep, policy }: Pick<Generation, 'keep' | 'policy'>): HistoryPolicy => policy ?? { keep };

export class BackupRun {
  readonly #client: AgentClient;
  readonly #context: WorkContext;
  readonly #folder: BackupFolder;
  readonly #options: RunOptions;

  constructor(client: AgentClient, context: WorkContext, folder: BackupFolder, options: RunOptions) {
    this.#client = client;
    this.#context = context;
    this.#folder = folder;
    this.#options = options;
  }

  /** Returns what a run would copy, keep and delete. Writes nothing. */
  async preview(): Promise<{
    readonly toCopy: number;
    readonly objects: number;
    readonly carried: number;
    readonly expired: readonly number[];
  }> {
    const { inventory, present, objects, carried, next, policy } = await this.#plan();
    const run = this.#stamp(inventory, next, policy, carried.length === 0);
    const earlier = inventory.heads().filter(({ number }) => number !== next.number);
    const toCopy = objects.filter(({ version }) => !present.has(version)).length;
    return {
      toCopy,
      objects: objects.length,
      carried: carried.length,
      expired: expired([...earlier, { ...next, run, isFinished: true }], policy, heldGenerations(next.holds)),
    };
  }

  async run(): Promise<RunResult> {
    const folder = this.#folder;
    await folder.prepare();
    this.#client.noteChange();
    const { inventory, present, objects, carried, next, policy } = await this.#plan();
    const held = heldGenerations(next.holds);
    // Pruning comes first too, so that a lower --keep makes room on a full disk.
    const pruned = await inventory.prune(policy, held, (version) => present.delete(version));
    await inventory.repair();
    const promised = inventory.files().filter(({ version }) => inventory.isPromised(version));
    // A file that no generation lists has never been read back, and its length alone proves nothing.
    const known = new Set(inventory.files().map(({ version }) => version));
    const isTrusted = folder.storage.hasAtomicUploads && !this.#options.verifiesAll;
    const adopted = isTrusted ? [] : objects.filter(({ version }) => present.has(version) && !known.has(version));
    let verifiedBytes = (await this.#verify(inventory.files(), present)) + (await this.#readBack(adopted, present));
    const broken = [...promised, ...adopted].filter(({ version }) => !present.has(version));
    const before = new Set(present);
    // A target that refuses deletes may refuse overwrites too, so it gets each generation once, when it is finished.
    const mayRewrite = await folder.storage.canDelete();
    if (mayRewrite && next.number !== inventory.newest?.number) await inventory.write(next);

    const { report, purged } = await this.#copyNew(objects, present);
    const listed = new Set(objects.map(({ version }) => version));
    const older = broken.filter(({ version }) => !listed.has(version));
    await transfer(this.#context, older, false, (entry, advance) =>
      this.#copy(entry, present, advance).then(() => undefined),
    );
    if (this.#options.verifiesAll) {
      const written = [...objects, ...older].filter(({ version }) => present.has(version) && !before.has(version));
      verifiedBytes += await this.#readBack(written, present);
      for (const { name, version } of written)
        if (!present.has(version)) report.failed.push({ name, error: 'the disk damaged it as it was written' });
    }
    for (const { name } of carried)
      report.failed.push({ name, error: 'the store has no record of it, so the backup keeps it' });

    const entries = next.entries.filter(({ name }) => !purged.has(name));
    // An object that could not be read keeps its fallback.
    const missing = new Set(entries.flatMap(({ name, version }) => (present.has(version) ? [] : [name])));
    const uncopied = entries.flatMap(({ version }) =>
      present.has(version) || inventory.isPromised(version) ? [] : [version],
    );
    const generation = {
      ...next,
      isFinished: true,
      run: this.#stamp(inventory, next, policy, report.failed.length === 0),
      entries,
      uncopied,
      fallbacks: next.fallbacks.filter(({ name }) => missing.has(name)),
    };
    const hasNewSettings =
      !isDeepStrictEqual(policy, inventory.newest && policyOf(inventory.newest)) ||
      !isDeepStrictEqual(next.retention, inventory.newest?.retention) ||
      !isDeepStrictEqual(next.holds, inventory.newest?.holds ?? []) ||
      (mayRewrite && generation.run !== next.run);
    if (!next.isFinished || purged.size > 0 || hasNewSettings || !isDeepStrictEqual(uncopied, next.uncopied ?? [])) {
      if (!mayRewrite) generation.number = await folder.nextNumber();
      await inventory.write(generation);
    }
    pruned.push(...(await inventory.prune(policy, held)));
    const namesOf = (entries: readonly Entry[]): string[] => entries.map(({ name }) => name);
    const isLost = ({ version }: Entry): boolean => !present.has(version) && inventory.isPromised(version);
    return {
      report,
      generation,
      policy,
      generations: inventory.count,
      pruned,
      verifiedBytes,
      repaired: namesOf(broken.filter(({ version }) => present.has(version))),
      carried: namesOf(carried),
      lost: namesOf(older.filter(isLost)),
      damagedGenerations: inventory.damaged,
    };
  }

  #stamp(inventory: Inventory, next: Generation, policy: HistoryPolicy, isComplete: boolean): Generation['run'] {
    const { isDue } = this.#options;
    if (!next.isFinished) return stampOf(inventory.heads(), policy, { time: next.time ?? 0, isDue, isComplete });
    return promotionOf(inventory.heads(), policy, { time: systemClock.wall(), isDue, isComplete }) ?? next.run;
  }

  /**
   * Plans the next generation. A run that finds no change continues the newest generation, so repeated runs do not
   * displace older generations.
   */
  async #plan(): Promise<{
    inventory: Inventory;
    present: Set<string>;
    objects: ObjectInfo[];
    carried: Entry[];
    next: Generation;
    policy: HistoryPolicy;
  }> {
    const objects = await Array.fromAsync(objectsUnder(this.#client, '', this.#context.signal));
    const attributes = await attributesOf(this.#client, objects, this.#context);
    const listed = entryList.parse(
      objects.map((object) =>
        attributes.has(object.version) ? { ...object, attributes: attributes.get(object.version) } : object,
      ),
    );
    const inventory = await Inventory.read(this.#folder);
    const { newest } = inventory;
    const present = await this.#folder.data.present(
      new Map([...inventory.files(), ...listed].map((entry) => [entry.version, entry])).values(),
    );
    const hasContent = ({ version }: Entry): boolean => present.has(version);
    const earlier = newest === undefined ? [] : resolve(newest, hasContent).filter(hasContent);
    const carried = this.#options.allowsShrink ? [] : await this.#unknownToStore(displaced(earlier, listed));
    // A store that has lost objects has lost buckets too.
    const allBuckets = [
      ...(carried.length > 0 ? (newest?.buckets ?? []) : []),
      ...(await bucketsOf(this.#client, this.#context)),
    ];
    const buckets = [...new Map(allBuckets.map((bucket) => [bucket.name, bucket])).values()];
    const planned = { ...plan(earlier, listed, carried), buckets };
    const policy = this.#options.policy ?? policyOf(newest ?? { keep: LIMITS.keepDefault });
    const keep = storedKeep(policy);
    const retention = await retentionOf(this.#client, this.#context);
    // This computer's clock may be behind, and `--as-of` must not choose a generation with later content.
    const now = systemClock.wall();
    const time = objects.reduce(
      (latest, object) => (present.has(object.version) ? latest : Math.max(latest, writtenAt(object, now))),
      now,
    );
    const holds = await this.#holds(inventory, planned.entries, policy, time);
    const next =
      newest !== undefined &&
      hasSameVersions(newest.entries, planned.entries) &&
      isDeepStrictEqual(newest.buckets ?? [], buckets)
        ? { ...newest, keep, policy, retention, holds }
        : {
            number: await this.#folder.nextNumber(),
            time,
            keep,
            policy,
            retention,
            holds,
            isFinished: false,
            expectsState: true,
            ...planned,
          };
    return { inventory, present, objects, carried, next, policy };
  }

  /** Returns the holds of the next generation. With `--allow-shrink` the owner gives the lost files up. */
  async #holds(inventory: Inventory, entries: readonly Entry[], policy: HistoryPolicy, time: number): Promise<Hold[]> {
    const { isDue, allowsShrink } = this.#options;
    const { newest } = inventory;
    const last = inventory.heads().findLast(({ isFinished }) => isFinished);
    if (last === undefined || allowsShrink) return [];
    const previous =
      last.number === newest?.number ? newest : (await this.#folder.readGeneration(last.number)).generation;
    if (previous === undefined) return newest?.holds ?? [];
    const { elapsedMs } = stampOf(inventory.heads(), policy, { time, isDue, isComplete: true });
    return storedHoldsAfter(previous, entries, { time, elapsedMs });
  }

  /**
   * Returns the entries that the file store has no record of. An entry leaves the backup only if the store has a record
   * of that version, or of its purge.
   */
  async #unknownToStore(entries: readonly Entry[]): Promise<Entry[]> {
    const unknown = await unknownVersions(this.#client, entries, this.#context);
    return entries.filter(({ version }) => unknown.has(version));
  }

  /** Reads back this run's share of the files to verify them, and returns the bytes read. */
  async #verify(files: readonly Entry[], present: Set<string>): Promise<number> {
    const folder = this.#folder;
    const stored = files.filter(({ version }) => present.has(version));
    const due = await folder.dueForVerification(stored, this.#options.verifiesAll);
    const bytes = await this.#readBack(due, present);
    // Written in every run, so that a read-only disk is noticed although nothing has changed.
    await folder.writeCursor(due.at(-1)?.version ?? '0');
    return bytes;
  }

  /** Reads the files back, and sets damaged versions aside and removes them from `present`. Returns the bytes read. */
  async #readBack(files: readonly Entry[], present: Set<string>): Promise<number> {
    const folder = this.#folder;
    if (files.length === 0) return 0;
    await transfer(this.#context, files, false, async (entry, advance) => {
      try {
        for await (const piece of folder.data.read(entry)) {
          this.#context.signal.throwIfAborted();
          advance(piece.length);
        }
      } catch (error) {
        if (!isFault(error, ERROR_CODE.fileStoreBackupUnusable)) this.#rethrow(error);
        await folder.data.setAside(entry).catch((cause: unknown) => this.#rethrow(cause));
        present.delete(entry.version);
      }
      return undefined;
    });
    return totalBytes(files);
  }

  /**
   * Copies the stored files that the backup lacks. A file that is purged during the run, as by `restic prune`, is no
   * failure.
   */
  async #copyNew(
    objects: readonly ObjectInfo[],
    present: Set<string>,
  ): Promise<{ report: TransferReport; purged: Set<string> }> {
    const purged = new Set<string>();
    const report = await transfer(this.#context, objects, false, async (object, advance) => {
      if (present.has(object.version)) return undefined;
      try {
        await this.#copy(object, present, advance);
        return object;
      } catch (error) {
        if (!isFault(error, ERROR_CODE.storedFileNotFound) || (await this.#unknownToStore([object])).length > 0)
          throw error;
        purged.add(object.name);
        return undefined;
      }
    });
    return { report: { ...report, unchanged: report.unchanged.filter((name) => !purged.has(name)) }, purged };
  }

  async #copy(entry: Entry, present: Set<string>, advance: Advance): Promise<void> {
    const { name, version } = entry;
    const { signal } = this.#context;
    const open = (offset: number, length: number): AsyncIterable<Uint8Array> =>
      counting(this.#client.stream('objects.get', { name, version, offset, length }, { signal }), advance);
    await this.#folder.data.write(entry, open).catch((error: NodeJS.ErrnoException) => {
      // The other objects may fit.
      if (error.code === 'EFBIG')
        throw new Fault(objectErrors.localFileUnusable, "it is too large for the disk's file system", { cause: error });
      this.#rethrow(error);
    });
    present.add(entry.version);
  }

  #rethrow(error: unknown): never {
    throw diskFault(error, this.#folder.path);
  }
}

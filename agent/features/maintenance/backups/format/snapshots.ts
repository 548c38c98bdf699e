/** Creates, verifies and prunes the restic snapshots of one series during one run. */
import { mayLackChanges } from '../public/migrations.ts';
import type { AgentClient } from '#agent/api/client.ts';
import { withProgress } from '#agent/features/deploy/volumes/public/archive.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { printable } from '#core/terminal/table.ts';
import { DAY } from '#core/time/time.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { Failure } from '../model/schemas.ts';
import { patternsWithin } from '../model/exclusions.ts';
import { type Entry, snapshotOf } from '../model/generations.ts';
import { idOf } from '../restic/format.ts';
import type { Job, JobSource } from '../restic/job.ts';
import type { Session } from '../restic/session.ts';
import type { Tunnel } from '../restic/tunnel.ts';
import { RepositoryWriter } from '../restic/writer.ts';
import { errors } from '../storage/errors.ts';

/**
 * The interval at which a host path is read in full. On FAT or a network share, a change that keeps a file's size and
 * time is found only by reading the file.
 */
const FULL_READ_MS = 30 * DAY;

export interface SnapshotOptions {
  readonly time: number;
  readonly verifiesAll: boolean;
}

export interface Files {
  /** The name of the entry in the generation. */
  readonly name: string;
  readonly etag: string;
  /** The path of the files as users name it: `SERVICE/VOLUME`, or a host path. */
  readonly path: string;
  readonly source: JobSource;
  /** The `--exclude` paths of the whole backup. */
  readonly excludes: readonly string[];
  /** The token of a snapshot that the node has taken of a host path or a local volume. */
  readonly token?: string | undefined;
}

export class Snapshots {
  readonly writer: RepositoryWriter;
  /** True once a copy has failed after it had added packs. */
  hasUnfinishedUpload: boolean = false;
  /** Why files were copied as an archive instead of with restic, for the first such copy of this run. */
  withoutRestic: Failure | undefined;
  /** The paths whose last snapshot had lost a part, and that were copied again. */
  readonly repaired: string[] = [];
  readonly #client: AgentClient;
  readonly #context: WorkContext;
  readonly #folder: BackupFolder;
  readonly #options: SnapshotOptions;
  /** The snapshots made in this run, which no generation may list yet. */
  readonly #made: Entry[] = [];
  #verified: Promise<void> | undefined;

  constructor(client: AgentClient, context: WorkContext, folder: BackupFolder, options: SnapshotOptions) {
    this.writer = new RepositoryWriter(folder.repository, context.signal);
    this.#client = client;
    this.#context = context;
    this.#folder = folder;
    this.#options = options;
  }

  /**
   * Copies the files as a restic snapshot, and returns its entry. Undefined if the node cannot run restic and the
   * backup has no snapshot of these files yet.
   */
  async copy(files: Files, inBackup: Entry | undefined): Promise<Entry | undefined> {
    await this.verify();
    const earlier =
      this.#made.findLast(({ name }) => name === files.name) ?? (inBackup && snapshotOf(inBackup) && inBackup);
    const copiedBefore = this.writer.copiedBytes;
    try {
      const entry = await this.#copy(files, earlier);
      this.#made.push(entry);
      return entry;
    } catch (error) {
      this.hasUnfinishedUpload ||= this.writer.copiedBytes > copiedBefore;
      // An archive beside the snapshots would need the space a second time.
      if (!isFault(error, ERROR_CODE.resticUnavailable) || earlier !== undefined) throw error;
      const text = `${error.message}, so ${files.path} is read whole, without exclusions, and cannot be browsed`;
      this.withoutRestic ??= { cause: text, next: error.next, inTerminal: error.inTerminal };
      this.#context.output.note(printable(`${text}. ${error.next}`));
      return undefined;
    }
  }

  /** Publishes the listed snapshots, so that plain restic shows them. Returns how many snapshots have lost a part. */
  async finish(listed: readonly Entry[]): Promise<number> {
    const { repository } = this.#folder;
    const { verifiesAll } = this.#options;
    const snapshots = listed.flatMap((entry) => snapshotOf(entry) ?? []);
    if (snapshots.length === 0) return 0;
    await this.verify();
    await this.writer.publish(snapshots, verifiesAll);
    let lost = 0;
    for (const { tree } of snapshots) {
      if (verifiesAll ? (await repository.measure(tree)) !== undefined : await repository.isWhole(tree)) continue;
      await this.writer.noteLoss(tree);
      lost += 1;
    }
    if (lost === 0) await this.writer.forgetDamage();
    return lost;
  }

  async prune(listed: readonly Entry[], repackBytesMax: number): Promise<void> {
    await this.verify();
    const kept = [...listed, ...this.#made].flatMap((entry) => snapshotOf(entry) ?? []);
    try {
      await this.writer.prune(this.#tunnelFor({ repackBytesMax }), kept);
    } finally {
      await this.writer.repair();
    }
  }

  /** Reads back this run's share of the packs, and repairs the index. Repeated calls share the first result. */
  verify(): Promise<void> {
    this.#verified ??= this.#verify();
    return this.#verified;
  }

  async #verify(): Promise<void> {
    const folder = this.#folder;
    const packs = [...(await folder.repository.catalog()).packs].map(([version, size]) => ({ version, size }));
    const due = (await folder.packsDueForVerification(packs, this.#options.verifiesAll)).map(({ version }) => version);
    await this.writer.verify(due);
    await this.writer.repair();
    // A full disk must not stop the prune that frees space. Writing the series' own cursor reports the error.
    await folder.writeCursor(due.at(-1) ?? '0', 'verified-packs').catch(() => undefined);
  }

  async #copy(files: Files, earlier: Entry | undefined): Promise<Entry> {
    const { repository } = this.#folder;
    const { source, etag, path, excludes } = files;
    const tree = earlier && snapshotOf(earlier)?.tree;
    if (earlier === undefined || tree === undefined) return this.#runRestic(files, earlier, undefined);
    const isWhole = async (): Promise<boolean> => (await repository.measure(tree)) !== undefined;
    // This run has just read the files of a repeated copy, which must be quick.
    const isRepeated = this.#made.includes(earlier);
    if ((this.#options.verifiesAll && !isRepeated) || mayLackChanges(earlier)) {
      if (await isWhole()) return this.#runRestic(files, earlier, undefined);
    } else {
      const isSameSnapshot = 'snapshot' in source && etag === earlier.etag;
      const isUnchanged = isSameSnapshot && earlier.metadata['excludes'] === patternsWithin(path, excludes).join('\n');
      if (isUnchanged && (await isWhole())) return earlier;
      try {
        if (!isUnchanged && (await repository.isWhole(tree))) return await this.#runRestic(files, earlier, earlier);
      } catch (error) {
        const isFromDamage = isFault(error, ERROR_CODE.resticFailed) && !(await isWhole());
        if (!isFromDamage) throw error;
      }
    }
    await this.writer.noteLoss(tree);
    await this.writer.repair();
    const entry = await this.#runRestic(files, earlier, undefined);
    this.repaired.push(path);
    return entry;
  }

  async #runRestic(files: Files, earlier: Entry | undefined, parent: Entry | undefined): Promise<Entry> {
    const { writer } = this;
    const { marker } = this.#folder;
    const { name, etag, path, source } = files;
    const excludes = patternsWithin(path, files.excludes);
    const parentSnapshot = parent && snapshotOf(parent);
    const parentFile = parentSnapshot && writer.fileOf(parentSnapshot);
    const readAt = Number(parent?.metadata['read-at']);
    const isFullReadDue =
      parent === undefined || ('node' in source && Math.abs(this.#options.time - readAt) >= FULL_READ_MS);
    const tunnel = this.#tunnelFor({
      source,
      token: files.token,
      isFullReadDue,
      excludes,
      parent: parentFile && { id: idOf(parentFile), node: parent?.metadata['node'] ?? '' },
      marker: 'node' in source ? marker.trim() : undefined,
    });
    const { saved, packs } = await writer.run(tunnel, parentFile === undefined ? [] : [parentFile], false);
    if (this.#options.verifiesAll) await writer.verify(packs);
    await writer.repair();
    const size = saved && (await this.#sizeOf(saved));
    if (saved === undefined || size === undefined) {
      await writer.repair();
      throw new Fault(errors.resticFailed, `the target does not have all of ${path} intact`);
    }
    const before = earlier && snapshotOf(earlier);
    const time = before?.tree === saved.tree ? before.time : new Date(this.#options.time).toISOString();
    const snapshot = { tree: saved.tree, time, path };
    const id = idOf(writer.fileOf(snapshot));
    const metadata = {
      ...snapshot,
      id,
      node: saved.hostname,
      excludes: excludes.join('\n'),
      'read-at': String(isFullReadDue ? this.#options.time : readAt),
    };
    return { name, size, etag, metadata, version: id.slice(0, 32) };
  }

  /**
   * Returns the size of a new snapshot's files, or undefined if a part is missing. The trees need not be read, because
   * restic has just found each blob in the index.
   */
  async #sizeOf({ tree, summary }: NonNullable<Session['snapshot']>): Promise<number | undefined> {
    const { repository } = this.#folder;
    if (summary === undefined || this.#options.verifiesAll) return repository.measure(tree);
    return (await repository.isWhole(tree)) ? summary.total_bytes_processed : undefined;
  }

  #tunnelFor(job: Job): Tunnel {
    const context = this.#context;
    return (body) =>
      withProgress(this.#client.stream('backups.restic', { job }, { signal: context.signal, body }), context, {
        bytes: 0,
      });
  }
}

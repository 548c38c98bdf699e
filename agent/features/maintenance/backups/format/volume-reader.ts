/**
 * Reads the volumes or host paths of one generation for a restore. Salvages the intact files of a damaged copy, and
 * lists the damaged files.
 */
import { Readable } from 'node:stream';
import { extract } from 'tar-stream';
import { isFault } from '#core/errors/fault.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { BackupFolder } from './backup-folder.ts';
import { contentOf } from './chunk-series.ts';
import { type Entry, snapshotOf } from '../model/generations.ts';
import { childOf, type Item } from '../restic/archive.ts';
import { idOf } from '../restic/format.ts';
import { unusable } from '../restic/repository.ts';
import { type Damage, Salvage } from '../restic/salvage.ts';
import type { Snapshot } from '../restic/writer.ts';
import { DAMAGED } from '../storage/errors.ts';

const NAMED_FILES_MAX = 100;
/** The most bytes of lost blobs that are recovered from the live volume. They are kept in memory. */
const RECOVERED_BYTES_MAX = 128 * 1024 ** 2;

/** One file of the volume as it is in the mesh now, as a tar archive. */
export type PresentFile = (path: string) => AsyncIterable<Uint8Array>;

const pathOf = ({ path }: Damage): string => path.toString().slice('./'.length);

export class VolumeReader {
  readonly #folder: BackupFolder;
  readonly #generation: number;
  readonly #recovered = new Map<string, Uint8Array>();
  /** The most recent read of each volume, with the damage that it found. */
  readonly #readings = new Map<string, Salvage>();

  constructor(folder: BackupFolder, generation: number) {
    this.#folder = folder;
    this.#generation = generation;
  }

  /**
   * Yields a volume as a tar archive, and records damaged files instead of failing. Damage does throw in the copy of a
   * single file, and in an archive that was made without restic.
   */
  async *content(volume: string, entries: readonly Entry[]): AsyncGenerator<Uint8Array> {
    const { repository } = this.#folder;
    const [entry] = entries;
    const snapshot = entry && snapshotOf(entry);
    if (entry === undefined || snapshot === undefined || (await repository.root(snapshot.tree)).type !== 'dir') {
      yield* contentOf(this.#folder, entries);
      return;
    }
    const sources = { recovered: this.#recovered, earlier: () => this.#earlierSnapshots(entry.name) };
    const salvage = new Salvage(repository, sources);
    this.#readings.set(volume, salvage);
    yield* salvage.archive(snapshot.tree);
  }

  /**
   * Reads a volume's copy once to find damage. `present` is given if the volume is in use: lost blobs are then
   * recovered from its current files, and this throws if the copy has lost most of its files.
   */
  async verify(volume: string, entries: readonly Entry[], present?: PresentFile): Promise<void> {
    await Array.fromAsync(this.content(volume, entries), ({ length }) => length);
    const reading = this.#readings.get(volume);
    if (reading === undefined || present === undefined) return;
    for (const damage of reading.damage.slice(0, NAMED_FILES_MAX)) await this.#recover(damage, present);
    const lost = this.#damageOf(volume).filter(({ replacedFrom }) => replacedFrom === undefined).length;
    if (2 * lost > reading.intactFiles + reading.damage.length) throw unusable(DAMAGED);
  }

  /**
   * Yields the paths of the regular files in a folder's copy. Reads no file content if the copy is a restic snapshot.
   */
  async *files(entries: readonly Entry[]): AsyncGenerator<string> {
    const { repository } = this.#folder;
    const snapshot = entries[0] && snapshotOf(entries[0]);
    if (snapshot === undefined) {
      yield* fileNamesOf(contentOf(this.#folder, entries));
      return;
    }
    async function* below(folder: Item): AsyncGenerator<string> {
      if (folder.node.subtree === undefined) return;
      for (const node of await repository.nodes(folder.node.subtree)) {
        const child = childOf(folder, node);
        if (node.type === 'file') yield child.path.toString();
        else yield* below(child);
      }
    }
    yield* below({ node: await repository.root(snapshot.tree), path: Buffer.from('.') });
  }

  /** Returns the files and folders that the last read of the volume found damaged. */
  losses(volume: string): { name: string; error: string }[] {
    const all = this.#damageOf(volume);
    const named = all.slice(0, NAMED_FILES_MAX).map((damage) => ({
      name: `${damage.node.type === 'dir' ? 'folder' : 'file'} ${volume}/${pathOf(damage)}`,
      error: `${DAMAGED}; ${describeOutcome(damage)}`,
    }));
    const others = all.length - named.length;
    return others === 0 ? named : [...named, { name: `${others} more files of ${volume}`, error: DAMAGED }];
  }

  #damageOf(volume: string): readonly Damage[] {
    const isRecovered = ({ blobs }: Damage): boolean =>
      blobs.length > 0 && blobs.every((blob) => this.#recovered.has(blob));
    return this.#readings.get(volume)?.damage.filter((damage) => !isRecovered(damage)) ?? [];
  }

  async #earlierSnapshots(name: string): Promise<readonly Snapshot[]> {
    const snapshots = new Map<string, Snapshot>();
    for (const number of (await this.#folder.numbers()).filter((each) => each < this.#generation).reverse()) {
      const { generation } = await this.#folder.readGeneration(number);
      const entry = generation?.entries.find((each) => each.name === name);
      const snapshot = entry && snapshotOf(entry);
      if (snapshot !== undefined) snapshots.set(snapshot.tree, snapshot);
    }
    return [...snapshots.values()];
  }

  /** Recovers each lost blob of a damaged file that the live file still has at the same offset. */
  async #recover(damage: Damage, present: PresentFile): Promise<void> {
    const wanted = new Set(damage.blobs);
    if (wanted.size === 0) return;
    const blobs = damage.node.content ?? [];
    const lengths = await Array.fromAsync(blobs, (blob) => this.#folder.repository.lengthOf(blob));
    try {
      for await (const part of partsOf(firstFileOf(present(pathOf(damage))), lengths)) {
        const keptBytes = this.#recovered.values().reduce((sum, { length }) => sum + length, 0);
        if (keptBytes > RECOVERED_BYTES_MAX) return;
        const id = idOf(part);
        if (wanted.delete(id)) this.#recovered.set(id, part);
        if (wanted.size === 0) return;
      }
    } catch (error) {
      // The file is gone or unreadable, or its volume is local.
      if (!isFault(error)) throw error;
    }
  }
}

function describeOutcome({ node, blobs, replacedFrom }: Damage): string {
  if (replacedFrom !== undefined) return `its version of ${formatTimestamp(Date.parse(replacedFrom))} stands in`;
  if (blobs.length > 0) return 'zeros stand in for the damaged part';
  return node.type === 'dir' ? 'it stays empty' : 'it is left out';
}

async function* firstFileOf(archive: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const { content } of filesIn(archive)) return yield* content;
}

async function* fileNamesOf(archive: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  // The archive of a path that is a single file has one entry, whose name does not begin with `./`.
  for await (const { name } of filesIn(archive)) if (name.startsWith('./')) yield name;
}

async function* filesIn(
  archive: AsyncIterable<Uint8Array>,
): AsyncGenerator<{ name: string; content: AsyncIterable<Uint8Array, void> }> {
  const members = extract();
  const source = Readable.from(archive).map((piece: Uint8Array) => Buffer.from(piece));
  source.on('error', (error) => members.destroy(error)).pipe(members);
  try {
    for await (const member of members) {
      if (member.header.type === 'file')
        yield { name: member.header.name, content: member as AsyncIterable<Uint8Array, void> };
      member.resume();
    }
  } finally {
    source.destroy();
  }
}

/** Splits content into parts of the given lengths. Ends early if the content is shorter. */
async function* partsOf(content: AsyncIterable<Uint8Array>, lengths: readonly number[]): AsyncGenerator<Buffer> {
  let pending: Uint8Array[] = [];
  let pendingBytes = 0;
  let index = 0;
  for await (const piece of content) {
    pending.push(piece);
    pendingBytes += piece.length;
    for (let length = lengths[index]; length !== undefined && length <= pendingBytes; length = lengths[index]) {
      const joined = Buffer.concat(pending);
      yield joined.subarray(0, length);
      pending = [joined.subarray(length)];
      pendingBytes -= length;
      index += 1;
    }
    if (index === lengths.length) return;
  }
}

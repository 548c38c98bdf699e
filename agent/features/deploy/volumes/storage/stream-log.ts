/**
 * A standby's file of small btrfs streams that it has not applied yet. Appending a stream writes far less than applying
 * it.
 */
import { crc32 } from 'node:zlib';
import { encodeRecord, RECORD_HEAD_BYTES, recordChecksum } from '#core/journal/record.ts';
import type { LogCalls } from '../disk/calls.ts';
import { SNAPSHOT_ID } from '../public/snapshot-id.ts';
import { VOLUME_LIMITS as LIMITS } from '../public/limits.ts';

interface Link {
  readonly parent: string;
  readonly id: string;
}

export interface LoggedStream extends Link {
  readonly stream: Uint8Array;
}

/** Encodes an entry as a journal record: the line `PARENT ID`, and then the stream. */
function encode({ parent, id, stream }: LoggedStream): Uint8Array {
  return encodeRecord({ crc32 }, Buffer.concat([Buffer.from(`${parent} ${id}\n`), stream]));
}

/**
 * Decodes the log's entries, and returns their length in bytes. Stops before a record that is torn or damaged, or does
 * not continue the previous record.
 */
function decode(file: Buffer): { readonly entries: readonly LoggedStream[]; readonly length: number } {
  const entries: LoggedStream[] = [];
  let length = 0;
  while (length + RECORD_HEAD_BYTES < file.length) {
    const start = length + RECORD_HEAD_BYTES;
    const end = start + file.readUInt32BE(length);
    const payload = file.subarray(start, end);
    if (end > file.length || recordChecksum({ crc32 }, payload) !== file.readUInt32BE(length + 4)) break;
    const lineEnd = payload.indexOf('\n');
    const [parent = '', id = ''] = payload.toString('latin1', 0, lineEnd).split(' ');
    if (!SNAPSHOT_ID.test(id) || parent !== (entries.at(-1)?.id ?? parent)) break;
    entries.push({ parent, id, stream: payload.subarray(lineEnd + 1) });
    length = end;
  }
  return { entries, length };
}

function following<Entry extends Link>(snapshot: string | undefined, entries: readonly Entry[]): readonly Entry[] {
  const first = entries.findIndex(({ parent }) => parent === snapshot);
  return first < 0 ? [] : entries.slice(first);
}

export class StreamLog {
  readonly #disk: LogCalls;
  readonly #path: string;
  /** The valid records, and where they end. A failed write may have left bytes after them. */
  #links: readonly Link[] = [];
  #length = 0;

  constructor(disk: LogCalls, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  idsAfter(snapshot: string | undefined): readonly string[] {
    return following(snapshot, this.#links).map(({ id }) => id);
  }

  /** Reads the log's file, and returns the entries that follow `snapshot`. Call this before any other method. */
  async readAfter(snapshot: string | undefined): Promise<readonly LoggedStream[]> {
    const { entries, length } = decode(await this.#disk.readLog(this.#path));
    this.#links = entries.map(({ parent, id }) => ({ parent, id }));
    this.#length = length;
    return following(snapshot, entries);
  }

  /** Appends an entry durably. An entry that does not continue the log replaces it. */
  async append(entry: LoggedStream): Promise<void> {
    const { parent, id } = entry;
    if (parent !== this.#links.at(-1)?.id) await this.clear();
    const record = encode(entry);
    await this.#disk.writeLog(this.#path, this.#length, record);
    this.#links = [...this.#links, { parent, id }];
    this.#length += record.length;
  }

  async clear(): Promise<void> {
    if (this.#length === 0) return;
    this.#links = [];
    this.#length = 0;
    await this.#disk.deleteLog(this.#path);
  }
}

/** Reads a whole stream into memory. Returns undefined if it is too large to be logged. */
export async function readIfSmall(stream: AsyncIterable<Uint8Array>): Promise<Uint8Array | undefined> {
  const pieces: Uint8Array[] = [];
  let length = 0;
  for await (const piece of stream) {
    length += piece.length;
    if (length > LIMITS.loggedBytesMax) return undefined;
    pieces.push(new Uint8Array(piece));
  }
  return Buffer.concat(pieces);
}

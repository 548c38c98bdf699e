/**
 * Maps each blob to its place in a pack. A hash table with 32 bytes per blob, because a photo library has a million
 * blobs. Pure.
 */
import { type Pack, sizeOfPack } from './format.ts';
import { SEAL_BYTES } from './repository-key.ts';

export interface BlobPlace {
  readonly pack: string;
  readonly offset: number;
  readonly length: number;
  readonly plainLength: number;
  readonly isCompressed: boolean;
}

const BUCKETS = 2 ** 18;
/** The byte offsets of a record's fields. A record begins with the first 96 bits of the blob's ID. */
const AT = { pack: 12, offset: 16, length: 20, uncompressed: 24, next: 28, end: 32 } as const;

/** A pack's list of blobs as binary records, which take a tenth of the memory of a `Pack`. */
export interface CompactPack {
  readonly id: string;
  readonly size: number;
  readonly records: Buffer;
}

export function compact(pack: Pack): CompactPack {
  const records = Buffer.alloc(pack.blobs.length * AT.end);
  for (const [index, { id, offset, length, uncompressed_length: uncompressed = 0 }] of pack.blobs.entries()) {
    const at = index * AT.end;
    records.write(id, at, AT.pack, 'hex');
    records.writeUInt32BE(offset, at + AT.offset);
    records.writeUInt32BE(length, at + AT.length);
    records.writeUInt32BE(uncompressed, at + AT.uncompressed);
  }
  return { id: pack.id, size: sizeOfPack(pack), records };
}

export class BlobIndex {
  readonly #packs: string[] = [];
  /** The position of each bucket's newest record. No record is at 0. */
  readonly #buckets = new Uint32Array(BUCKETS);
  #records = Buffer.alloc(AT.end);
  #length: number = AT.end;

  add({ id, records }: CompactPack): void {
    const end = this.#length + records.length;
    if (end > this.#records.length) this.#records = Buffer.concat([this.#records], Math.ceil(end * 1.5));
    records.copy(this.#records, this.#length);
    for (let at = this.#length; at < end; at += AT.end) {
      const bucket = this.#records.readUInt32BE(at) % BUCKETS;
      this.#records.writeUInt32BE(this.#packs.length, at + AT.pack);
      this.#records.writeUInt32BE(this.#buckets[bucket] ?? 0, at + AT.next);
      this.#buckets[bucket] = at;
    }
    this.#length = end;
    this.#packs.push(id);
  }

  find(id: string): BlobPlace | undefined {
    const records = this.#records;
    const bucket = Number.parseInt(id.slice(0, 8), 16) % BUCKETS;
    for (let at = this.#buckets[bucket] ?? 0; at > 0; at = records.readUInt32BE(at + AT.next)) {
      if (!id.startsWith(records.toString('hex', at, at + AT.pack))) continue;
      const length = records.readUInt32BE(at + AT.length);
      const uncompressed = records.readUInt32BE(at + AT.uncompressed);
      return {
        pack: this.#packs[records.readUInt32BE(at + AT.pack)] ?? '',
        offset: records.readUInt32BE(at + AT.offset),
        length,
        plainLength: uncompressed || length - SEAL_BYTES,
        isCompressed: uncompressed > 0,
      };
    }
    return undefined;
  }
}

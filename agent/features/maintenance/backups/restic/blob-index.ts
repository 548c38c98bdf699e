/** Where each blob is. A hash table of 32 bytes for each, because a photo library has a million. Pure. */
import type { Pack } from './format.ts';
import { SEAL_BYTES } from './repository-key.ts';

export interface BlobPlace {
  readonly pack: string;
  readonly offset: number;
  readonly length: number;
  readonly plainLength: number;
  readonly isCompressed: boolean;
}

const BUCKETS = 2 ** 18;
/** The fields of a record. It begins with the first 96 bits of the blob's id. */
const AT = { pack: 12, offset: 16, length: 20, uncompressed: 24, next: 28, end: 32 } as const;

export class BlobIndex {
  readonly #packs: string[] = [];
  /** The position of each bucket's newest record. No record is at 0. */
  readonly #buckets = new Uint32Array(BUCKETS);
  #records = Buffer.alloc(AT.end);
  #length: number = AT.end;

  add({ id: pack, blobs }: Pack): void {
    const needed = this.#length + blobs.length * AT.end;
    if (needed > this.#records.length) this.#records = Buffer.concat([this.#records], Math.ceil(needed * 1.5));
    const records = this.#records;
    for (const { id, offset, length, uncompressed_length: uncompressed = 0 } of blobs) {
      const at = this.#length;
      records.write(id, at, AT.pack, 'hex');
      records.writeUInt32BE(this.#packs.length, at + AT.pack);
      records.writeUInt32BE(offset, at + AT.offset);
      records.writeUInt32BE(length, at + AT.length);
      records.writeUInt32BE(uncompressed, at + AT.uncompressed);
      records.writeUInt32BE(this.#buckets[bucketOf(id)] ?? 0, at + AT.next);
      this.#buckets[bucketOf(id)] = at;
      this.#length += AT.end;
    }
    this.#packs.push(pack);
  }

  find(id: string): BlobPlace | undefined {
    const records = this.#records;
    for (let at = this.#buckets[bucketOf(id)] ?? 0; at > 0; at = records.readUInt32BE(at + AT.next)) {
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

function bucketOf(id: string): number {
  return Number.parseInt(id.slice(0, 6), 16) % BUCKETS;
}

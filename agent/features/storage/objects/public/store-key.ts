/** Encryption of chunks and records with ChaCha20-Poly1305, which is fast on boards without AES instructions. */
import {
  createCipheriv,
  createDecipheriv,
  createHmac,
  createSecretKey,
  type KeyObject,
  timingSafeEqual,
} from 'node:crypto';
import { crc32 } from 'node:zlib';
import { pack, unpack } from '#agent/platform/codec/payload.ts';
import { takeBlock } from '#core/node/block-pool.ts';
import { updateInto } from '#core/node/cipher-update.ts';
import type { Pieces, SealedRecord } from './sealed-record.ts';
import type { Version } from './version.ts';

export const KEY_BYTES = 32;
const CIPHER = 'chacha20-poly1305';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const CHECKSUM_BYTES = 4;
/**
 * The length of an encrypted chunk's header: a CRC-32 of the rest, and the authentication tag. The ciphertext follows.
 */
const HEADER_BYTES = CHECKSUM_BYTES + TAG_BYTES;

export const SEALED_OVERHEAD_BYTES = HEADER_BYTES;

export class StoreKey {
  readonly secret: Uint8Array;
  /** The key's public id. */
  readonly id: string;
  readonly #address: KeyObject;
  readonly #chunk: KeyObject;
  readonly #record: KeyObject;
  readonly #purge: KeyObject;

  constructor(secret: Uint8Array) {
    this.secret = secret;
    this.id = this.derive('id').toString('hex', 0, 8);
    this.#address = createSecretKey(this.derive('address'));
    this.#chunk = createSecretKey(this.derive('chunk'));
    this.#record = createSecretKey(this.derive('record'));
    this.#purge = createSecretKey(this.derive('purge'));
  }

  derive(purpose: string): Buffer {
    return createHmac('sha256', this.secret).update(`robonet-objects-v1 ${purpose}`).digest();
  }

  /**
   * Encrypts a chunk, and derives its id. Equal content gives the same id and ciphertext. The id is a keyed hash, so
   * holders cannot test for known content.
   */
  sealChunk(plain: Pieces): { readonly id: string; readonly data: Pieces } {
    const hmac = createHmac('sha256', this.#address);
    for (const piece of plain) hmac.update(piece);
    const address = hmac.digest();
    const cipher = createCipheriv(CIPHER, this.#chunk, address.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    const ciphertext = takeBlock(plain.reduce((sum, { length }) => sum + length, 0));
    let at = 0;
    for (const piece of plain) {
      updateInto(cipher, piece, ciphertext, at);
      at += piece.length;
    }
    cipher.final();
    const header = Buffer.concat([Buffer.alloc(CHECKSUM_BYTES), cipher.getAuthTag()]);
    header.writeUInt32BE(crc32(ciphertext, crc32(header.subarray(CHECKSUM_BYTES))));
    return { id: address.toString('hex', 0, 16), data: [header, ciphertext] };
  }

  /** Decrypts a chunk. Undefined if the data was altered or belongs to another chunk. */
  openChunk(id: string, data: Pieces): Pieces | undefined {
    const header = Buffer.concat(data, HEADER_BYTES);
    const decipher = createDecipheriv(CIPHER, this.#chunk, Buffer.from(id, 'hex').subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    let checksum = crc32(header.subarray(CHECKSUM_BYTES));
    let skip = HEADER_BYTES;
    const plain: Uint8Array[] = [];
    for (const piece of data) {
      if (piece.length > skip) {
        checksum = crc32(piece.subarray(skip), checksum);
        const block = takeBlock(piece.length - skip);
        updateInto(decipher, piece.subarray(skip), block, 0);
        plain.push(block);
      }
      skip = Math.max(0, skip - piece.length);
    }
    return checksum === header.readUInt32BE() && isAuthentic(decipher, header.subarray(CHECKSUM_BYTES))
      ? plain
      : undefined;
  }

  /** Encrypts data, and authenticates `label` with it. `nonce` must be 12 random bytes. */
  seal(label: string, plain: Uint8Array, nonce: Uint8Array): Uint8Array {
    const cipher = createCipheriv(CIPHER, this.#record, nonce, { authTagLength: TAG_BYTES });
    cipher.setAAD(Buffer.from(label), { plaintextLength: plain.length });
    return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
  }

  open(label: string, sealed: Uint8Array): Uint8Array | undefined {
    if (sealed.length < NONCE_BYTES + TAG_BYTES) return undefined;
    const ciphertext = sealed.subarray(NONCE_BYTES, -TAG_BYTES);
    const decipher = createDecipheriv(CIPHER, this.#record, sealed.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAAD(Buffer.from(label), { plaintextLength: ciphertext.length });
    const plain = decipher.update(ciphertext);
    return isAuthentic(decipher, sealed.subarray(-TAG_BYTES)) ? plain : undefined;
  }

  sealRecord(version: Version, nonce: Uint8Array): SealedRecord {
    return { id: version.id, purged: false, body: this.seal(version.id, pack(version), nonce) };
  }

  openRecord({ id, body }: SealedRecord): Version | undefined {
    const plain = this.open(id, body);
    return plain === undefined ? undefined : (unpack(plain) as Version);
  }

  /** Returns the tombstone of a record. It is authenticated, so that a node without the key cannot delete anything. */
  purgeRecord(id: string): SealedRecord {
    return { id, purged: true, body: createHmac('sha256', this.#purge).update(id).digest().subarray(0, TAG_BYTES) };
  }

  isPurge({ id, body }: SealedRecord): boolean {
    return body.length === TAG_BYTES && timingSafeEqual(body, this.purgeRecord(id).body);
  }
}

/** Whether an encrypted chunk matches its CRC-32, which is all that a node without the key can check. */
export function hasValidChecksum(sealed: Uint8Array): boolean {
  return (
    sealed.length >= HEADER_BYTES &&
    crc32(sealed.subarray(CHECKSUM_BYTES)) === new DataView(sealed.buffer, sealed.byteOffset).getUint32(0)
  );
}

function isAuthentic(decipher: { setAuthTag(tag: Uint8Array): unknown; final(): unknown }, tag: Uint8Array): boolean {
  try {
    decipher.setAuthTag(tag);
    decipher.final();
    return true;
  } catch {
    return false;
  }
}

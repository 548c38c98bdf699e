/** Wire format of the bulk channel, which carries the data of large segments beside the link. */
import type { Shape } from '#core/msgpack/shape.ts';
import { BULK_LIMITS } from './limits.ts';

export const BULK_ID_BYTES = 16;
export const BULK_KEY_BYTES = 32;
const LENGTH_BYTES = 4;

/** Whether a node's processor accelerates AES and SHA-256, which makes them faster than ChaCha20 and BLAKE2b. */
export interface Acceleration {
  readonly aes: boolean;
  readonly sha256: boolean;
}

/**
 * A request for a bulk channel, sent by the node that will receive the data. The id and the key are random, and valid
 * for one connection.
 */
export interface BulkRequest extends Acceleration {
  readonly id: Uint8Array;
  readonly key: Uint8Array;
}

/** The response to a bulk channel request: the port to dial, and the algorithms that both ends accelerate. */
export interface BulkResponse extends Acceleration {
  readonly port: number;
}

const ACCELERATION_CODEC: Shape<Acceleration> = {
  write(writer, { aes, sha256 }) {
    writer.bool(aes);
    writer.bool(sha256);
  },
  read(reader) {
    const aes = reader.flag();
    const sha256 = reader.flag();
    return aes === undefined || sha256 === undefined ? undefined : { aes, sha256 };
  },
};

export const BULK_REQUEST_CODEC: Shape<BulkRequest> = {
  write(writer, request) {
    ACCELERATION_CODEC.write(writer, request);
    writer.bin(request.id);
    writer.bin(request.key);
  },
  read(reader) {
    const acceleration = ACCELERATION_CODEC.read(reader);
    const id = reader.bin(BULK_ID_BYTES);
    const key = reader.bin(BULK_KEY_BYTES);
    return acceleration && id && key && { ...acceleration, id, key };
  },
};

export const BULK_RESPONSE_CODEC: Shape<BulkResponse> = {
  write(writer, response) {
    ACCELERATION_CODEC.write(writer, response);
    writer.int(response.port);
  },
  read(reader) {
    const acceleration = ACCELERATION_CODEC.read(reader);
    const port = reader.uint(65_535);
    return acceleration === undefined || port === undefined ? undefined : { ...acceleration, port };
  },
};

/** Returns the four-byte length header that precedes a block on the wire. */
export function blockHeader({ length }: Uint8Array): Uint8Array {
  const header = new Uint8Array(LENGTH_BYTES);
  new DataView(header.buffer).setUint32(0, length);
  return header;
}

/** Splits a connection's bytes into blocks. The caller reads straight into `space()`, so nothing is copied. */
export class BlockReader {
  readonly #header = new Uint8Array(LENGTH_BYTES);
  readonly #allocate: (length: number) => Uint8Array;
  /** The buffer being filled: the header, or the block that the last header announced. */
  #target: Uint8Array = this.#header;
  /** The number of bytes of `#target` that are filled. Always less than its length. */
  #filled = 0;

  constructor(allocate: (length: number) => Uint8Array) {
    this.#allocate = allocate;
  }

  space(): Uint8Array {
    return this.#target.subarray(this.#filled);
  }

  /**
   * Records that `count` bytes were written to `space()`. Returns the block that they complete, if any, or `invalid`
   * for a header with an illegal length.
   */
  advance(count: number): Uint8Array | 'invalid' | undefined {
    this.#filled += count;
    const target = this.#target;
    if (this.#filled < target.length) return undefined;
    this.#filled = 0;
    if (target !== this.#header) {
      this.#target = this.#header;
      return target;
    }
    const length = new DataView(this.#header.buffer).getUint32(0);
    if (length === 0 || length > BULK_LIMITS.blockBytesMax) return 'invalid';
    this.#target = this.#allocate(length);
    return undefined;
  }
}

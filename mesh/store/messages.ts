/** Messages between a member and the leader about the store: kinds 28 to 31 of the bodies of RAFT frames. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { readBatch, readLeaseIds, writeBatch, writeLeaseIds } from './codec.ts';
import type { Batch } from './types.ts';

/**
 * A store message between a member and the leader. A successful write has no reply: its sender learns the result by
 * applying the log.
 */
export type StoreMessage =
  | { readonly kind: 'write'; readonly batch: Batch }
  /** The leader could not commit the batch. With `forbidden`, resending is useless. */
  | { readonly kind: 'write-refused'; readonly nonce: number; readonly forbidden: boolean; readonly reason: string }
  /** Asks for the commit index, and renews leases. */
  | { readonly kind: 'read'; readonly nonce: number; readonly renew: readonly number[] }
  | {
      readonly kind: 'read-index';
      readonly nonce: number;
      readonly index: number;
      readonly renewed: readonly number[];
    };

const KINDS = { write: 28, 'write-refused': 29, read: 30, 'read-index': 31 } as const;
const REASON_LENGTH_MAX = 256;

const scratch = new RmpWriter();

/** Encodes the body of a RAFT frame. */
export function encodeStoreMessage(message: StoreMessage): Uint8Array {
  const writer = scratch.reset();
  writer.arrayHead(fieldsOf(message));
  writer.int(KINDS[message.kind]);
  if (message.kind === 'write') writeBatch(writer, message.batch);
  else writer.int(message.nonce);
  if (message.kind === 'write-refused') {
    writer.bool(message.forbidden);
    writer.str(message.reason.slice(0, REASON_LENGTH_MAX));
  } else if (message.kind === 'read') writeLeaseIds(writer, message.renew);
  else if (message.kind === 'read-index') {
    writer.int(message.index);
    writeLeaseIds(writer, message.renewed);
  }
  return writer.copy();
}

/**
 * Decodes the body of a RAFT frame. Returns undefined if it is not a store message. The result shares no memory with
 * the body.
 */
export function decodeStoreMessage(body: Uint8Array): StoreMessage | undefined {
  const reader = new RmpReader(body[1] === KINDS.write ? new Uint8Array(body) : body);
  const fields = reader.arrayHead();
  const message = read(reader, reader.uint());
  return message !== undefined && fields === fieldsOf(message) && reader.atEnd ? message : undefined;
}

function fieldsOf({ kind }: StoreMessage): number {
  return kind === 'read' ? 3 : 4;
}

function read(reader: RmpReader, kind: number | undefined): StoreMessage | undefined {
  if (kind === KINDS.write) {
    const batch = readBatch(reader);
    return batch === undefined ? undefined : { kind: 'write', batch };
  }
  const nonce = reader.uint();
  if (nonce === undefined) return undefined;
  if (kind === KINDS['write-refused']) {
    const forbidden = reader.flag();
    const reason = reader.str(3 * REASON_LENGTH_MAX);
    return forbidden === undefined || reason === undefined
      ? undefined
      : { kind: 'write-refused', nonce, forbidden, reason };
  }
  if (kind === KINDS.read) {
    const renew = readLeaseIds(reader);
    return renew === undefined ? undefined : { kind: 'read', nonce, renew };
  }
  if (kind !== KINDS['read-index']) return undefined;
  const index = reader.uint();
  const renewed = readLeaseIds(reader);
  return index === undefined || renewed === undefined ? undefined : { kind: 'read-index', nonce, index, renewed };
}

/** A signed object as one record on disk or on the wire: an RMP pair of body and signature. */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import type { SignedObject } from './signed-object.ts';

/** The buffer that every call of `packObject` reuses. */
const scratch = new RmpWriter(1_024);

/** Encodes a signed object's body and signature as one record. */
export function packObject(object: SignedObject): Uint8Array {
  const writer = scratch.reset();
  writer.arrayHead(2);
  writer.bin(object.body);
  writer.bin(object.sig);
  return writer.copy();
}

/**
 * Decodes a record into a signed object, without verifying it. Returns undefined if the record is malformed, has
 * trailing bytes, or has a body over `bodyBytesMax`.
 */
export function unpackObject(record: Uint8Array, bodyBytesMax: number): SignedObject | undefined {
  const reader = new RmpReader(record);
  const pair = reader.arrayHead();
  const body = reader.bin();
  const sig = reader.bin(64);
  return pair === 2 && body !== undefined && sig?.length === 64 && reader.atEnd && body.length <= bodyBytesMax
    ? { body: body.slice(), sig: sig.slice() }
    : undefined;
}

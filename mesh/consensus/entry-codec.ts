/** The encoding of a log entry: an RMP array, signed by the voter under `HCTH1:log`. Signatures are verified over the received bytes, without re-encoding. */
import { concat, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { packObject, unpackObject } from '#mesh/hcth/packed-object.ts';
import { LOG_LIMITS as LIMITS } from './limits.ts';
import { bodyBytesMaxOf, type LogEntry, type SealedEntry } from './log.ts';

/** The domain separator that precedes the signed bytes. */
export const ENTRY_LABEL = concat(utf8('HCTH1:log'), new Uint8Array(1));

const VERSION = 1;
export const KIND_BYTES_MAX = 32;
const FIELDS = 10;
/** The buffer that every call of `sealEntry` reuses. */
const scratch = new RmpWriter(1_024);

export function sealEntry(crypto: CryptoPort, key: SignKey, entry: LogEntry): SealedEntry {
  const writer = scratch.reset();
  writer.arrayHead(FIELDS);
  writer.int(VERSION);
  writer.int(entry.index);
  writer.int(entry.term);
  writer.bin(entry.previous);
  writer.str(entry.kind);
  writer.bin(entry.body);
  const bodyEnd = writer.length;
  writer.bin(entry.key.aid);
  writer.arrayHead(2);
  writer.int(entry.key.incarnation);
  writer.int(entry.key.request);
  writer.int(entry.at);
  writer.bin(entry.voter);
  const bytes = writer.copy();
  const body = bytes.subarray(bodyEnd - entry.body.length, bodyEnd);
  return {
    entry: { ...entry, body },
    bytes,
    signature: crypto.sign(key, ENTRY_LABEL, bytes),
    digest: crypto.sha256(ENTRY_LABEL, bytes),
  };
}

/** Decodes a log entry without verifying its signature. Returns undefined if it is malformed. */
export function openEntry(crypto: CryptoPort, bytes: Uint8Array, signature: Uint8Array): SealedEntry | undefined {
  const reader = new RmpReader(bytes);
  if (reader.arrayHead() !== FIELDS || reader.uint(VERSION) !== VERSION) return undefined;
  const index = reader.uint();
  const term = reader.uint();
  const previous = reader.bin(32);
  const kind = reader.str(KIND_BYTES_MAX);
  const body = reader.bin();
  const bodyEnd = reader.offset;
  const aid = reader.bin(32);
  const pair = reader.arrayHead();
  const incarnation = reader.uint();
  const request = reader.uint();
  const at = reader.uint();
  const voter = reader.bin(32);
  if (
    index === undefined ||
    index < 1 ||
    term === undefined ||
    previous === undefined ||
    kind === undefined ||
    body === undefined
  )
    return undefined;
  if (
    aid === undefined ||
    pair !== 2 ||
    incarnation === undefined ||
    request === undefined ||
    at === undefined ||
    voter === undefined
  )
    return undefined;
  if (!reader.atEnd || body.length > bodyBytesMaxOf(kind) || signature.length !== 64) return undefined;
  // Copy, because the bytes are a view into a receive buffer.
  const own = bytes.slice();
  const entry: LogEntry = {
    index,
    term,
    previous: previous.slice(),
    kind,
    body: own.subarray(bodyEnd - body.length, bodyEnd),
    key: { aid: aid.slice(), incarnation, request },
    at,
    voter: voter.slice(),
  };
  return { entry, bytes: own, signature: signature.slice(), digest: crypto.sha256(ENTRY_LABEL, own) };
}

/** Whether encoded bytes are too long for an entry of their kind. */
export function isEntryTooLong(bytes: Uint8Array): boolean {
  if (bytes.length <= LIMITS.entryBytesMax) return false;
  const reader = new RmpReader(bytes);
  reader.arrayHead();
  for (let field = 0; field < 3; field += 1) reader.uint();
  reader.skipBin();
  return bytes.length > bodyBytesMaxOf(reader.str(KIND_BYTES_MAX) ?? '') + LIMITS.entryBytesMax - LIMITS.bodyBytesMax;
}

export function verifyEntry(crypto: CryptoPort, key: Uint8Array | undefined, sealed: SealedEntry): boolean {
  return key !== undefined && crypto.verify(key, sealed.signature, ENTRY_LABEL, sealed.bytes);
}

/** Encodes a signed entry as it is stored in the journal or carried inside a message. */
export function packEntry(sealed: Pick<SealedEntry, 'bytes' | 'signature'>): Uint8Array {
  return packObject({ body: sealed.bytes, sig: sealed.signature });
}

/** Decodes the output of {@link packEntry} without verifying the signature. Returns undefined if it is malformed. */
export function unpackEntry(crypto: CryptoPort, record: Uint8Array): SealedEntry | undefined {
  const object = unpackObject(record, record.length);
  return object === undefined ? undefined : openEntry(crypto, object.body, object.sig);
}

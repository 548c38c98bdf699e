/** Encodes REQ, RES, ERR, CANCEL, GOSSIP, and the opaque RAFT and SENTINEL, by position. Bodies are raw `bin`, so they are not decoded here. */
import { type KnownText, RmpReader } from '#core/msgpack/reader.ts';
import type { RmpWriter } from '#core/msgpack/writer.ts';
import type { Decoded } from '../decoded.ts';
import { NAME_BYTES_MAX, TEXT_BYTES_MAX } from '../limits.ts';
import type { Cancel, Err, Gossip, Raft, Req, Res, Sentinel } from '../message.ts';
import { DIGEST_BYTES } from './handshake-payload.ts';
import { complete, writeBinOrNil } from './positional.ts';

export const IDEMPOTENCY_KEY_BYTES = 16;

/** Writes a REQ as `[id, key | nil, method, timeout, body]`. */
export function writeReq(writer: RmpWriter, message: Req): void {
  writer.arrayHead(5);
  writer.int(message.id);
  writeBinOrNil(writer, message.key);
  writer.str(message.method);
  writer.int(message.timeoutMs);
  writer.bin(message.body);
}

/** Writes a REQ without a key, up to its body. `method` is already encoded. */
export function writeReqHead(writer: RmpWriter, id: number, method: Uint8Array, timeoutMs: number): void {
  writer.arrayHead(5);
  writer.int(id);
  writer.nil();
  writer.raw(method);
  writer.int(timeoutMs);
}

/** A REQ read in place. Its body is the record from `start` to `end`. */
export interface ReqInPlace {
  readonly id: number;
  readonly key: Uint8Array | null;
  readonly method: string;
  readonly timeoutMs: number;
  readonly start: number;
  readonly end: number;
}

/** Reads a REQ in place. `likely` is the peer's previous method, which avoids allocating the name if it repeats. */
export function readReq(reader: RmpReader, likely?: KnownText): ReqInPlace | undefined {
  if (reader.arrayHead() !== 5) return undefined;
  const id = reader.uint();
  if (id === undefined) return undefined;
  const key = reader.nil() ? null : reader.bin(IDEMPOTENCY_KEY_BYTES);
  if (key === undefined) return undefined;
  const method = reader.str(NAME_BYTES_MAX, likely);
  const timeoutMs = method === undefined ? undefined : reader.uint();
  const size = timeoutMs === undefined ? undefined : reader.skipBin();
  if (method === undefined || timeoutMs === undefined || size === undefined) return undefined;
  const end = reader.offset;
  return { id, key, method, timeoutMs, start: end - size, end };
}

export function decodeReq(payload: Uint8Array): Decoded<Req> {
  const reader = new RmpReader(payload);
  const req = readReq(reader);
  return complete('REQ', reader, req && reqOf(req, payload));
}

/** Converts to a `Req` whose body is a view. */
export function reqOf({ id, key, method, timeoutMs, start, end }: ReqInPlace, record: Uint8Array): Req {
  return { kind: 'req', id, key, method, timeoutMs, body: record.subarray(start, end) };
}

/** Writes a RES as `[id, body]`. */
export function writeRes(writer: RmpWriter, message: Res): void {
  writer.arrayHead(2);
  writer.int(message.id);
  writer.bin(message.body);
}

/** Writes a RES up to its body. */
export function writeResHead(writer: RmpWriter, id: number): void {
  writer.arrayHead(2);
  writer.int(id);
}

export interface ResInPlace {
  readonly id: number;
  readonly start: number;
  readonly end: number;
}

export function readRes(reader: RmpReader): ResInPlace | undefined {
  const id = reader.arrayHead() === 2 ? reader.uint() : undefined;
  const size = id === undefined ? undefined : reader.skipBin();
  if (id === undefined || size === undefined) return undefined;
  const end = reader.offset;
  return { id, start: end - size, end };
}

export function decodeRes(payload: Uint8Array): Decoded<Res> {
  const reader = new RmpReader(payload);
  const res = readRes(reader);
  return complete('RES', reader, res && resOf(res, payload));
}

/** Converts to a `Res` whose body is a view. */
export function resOf({ id, start, end }: ResInPlace, record: Uint8Array): Res {
  return { kind: 'res', id, body: record.subarray(start, end) };
}

/** Writes an ERR as `[id, code, text]`. */
export function writeErr(writer: RmpWriter, message: Err): void {
  writer.arrayHead(3);
  writer.int(message.id);
  writer.str(message.code);
  writer.str(message.text);
}

export function decodeErr(payload: Uint8Array): Decoded<Err> {
  const reader = new RmpReader(payload);
  const id = reader.arrayHead() === 3 ? reader.uint() : undefined;
  const code = id === undefined ? undefined : reader.str(NAME_BYTES_MAX);
  const text = code === undefined ? undefined : reader.str(TEXT_BYTES_MAX);
  return complete(
    'ERR',
    reader,
    id === undefined || code === undefined || text === undefined ? undefined : { kind: 'err', id, code, text },
  );
}

/** Writes a CANCEL as `[id]`. */
export function writeCancel(writer: RmpWriter, message: Cancel): void {
  writer.arrayHead(1);
  writer.int(message.id);
}

export function decodeCancel(payload: Uint8Array): Decoded<Cancel> {
  const reader = new RmpReader(payload);
  const id = reader.arrayHead() === 1 ? reader.uint() : undefined;
  return complete('CANCEL', reader, id === undefined ? undefined : { kind: 'cancel', id });
}

/** Writes a GOSSIP as `[topic, origin, serial, body]`. */
export function writeGossip(writer: RmpWriter, message: Gossip): void {
  writer.arrayHead(4);
  writer.int(message.topic);
  writer.bin(message.origin);
  writer.int(message.serial);
  writer.bin(message.body);
}

export function decodeGossip(payload: Uint8Array): Decoded<Gossip> {
  const reader = new RmpReader(payload);
  return complete('GOSSIP', reader, readGossip(reader));
}

function readGossip(reader: RmpReader): Gossip | undefined {
  if (reader.arrayHead() !== 4) return undefined;
  const topic = reader.uint();
  const origin = topic === undefined ? undefined : reader.bin(DIGEST_BYTES);
  const serial = origin === undefined ? undefined : reader.uint();
  const body = serial === undefined ? undefined : reader.bin();
  return topic === undefined || origin === undefined || serial === undefined || body === undefined
    ? undefined
    : { kind: 'gossip', topic, origin, serial, body };
}

/** Writes an opaque body as one `bin`. */
export function writeOpaque(writer: RmpWriter, message: Raft | Sentinel): void {
  writer.bin(message.body);
}

export function decodeRaft(payload: Uint8Array): Decoded<Raft> {
  const reader = new RmpReader(payload);
  const body = reader.bin();
  return complete('RAFT', reader, body && { kind: 'raft', body });
}

export function decodeSentinel(payload: Uint8Array): Decoded<Sentinel> {
  const reader = new RmpReader(payload);
  const body = reader.bin();
  return complete('SENTINEL', reader, body && { kind: 'sentinel', body });
}

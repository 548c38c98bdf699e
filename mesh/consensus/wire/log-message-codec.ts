/**
 * Encodes the log messages that all members exchange, as RAFT frame bodies: RMP arrays that start with a kind below 16. Raft's own messages are in
 * message-codec.ts.
 */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';
import { CONFIG_LIMITS } from '../config/limits.ts';
import { KIND_BYTES_MAX } from '../entry-codec.ts';
import { LOG_LIMITS as LIMITS } from '../limits.ts';
import type { LogMessage, ProposalKey } from '../log.ts';
import { RAFT_LIMITS } from '../raft/limits.ts';

const APPEND = 1;
const FETCH = 2;
const COMMITTED = 3;
const PROPOSE = 4;
const REFUSED = 5;
const FETCH_SNAPSHOT = 6;
const SNAPSHOT = 7;

/** The buffer that every call of `encodeLogMessage` reuses. */
const scratch = new RmpWriter(1_024);

/** Encodes a log message as the body of a RAFT frame. */
export function encodeLogMessage(message: LogMessage): Uint8Array {
  const writer = scratch.reset();
  switch (message.kind) {
    case 'append':
      writer.arrayHead(4);
      writer.int(APPEND);
      writer.int(message.term);
      writer.int(message.commit);
      writer.arrayHead(message.entries.length);
      for (const { bytes, signature } of message.entries) {
        writer.arrayHead(2);
        writer.bin(bytes);
        writer.bin(signature);
      }
      break;
    case 'fetch':
      writer.arrayHead(2);
      writer.int(FETCH);
      writer.int(message.from);
      break;
    case 'fetch-snapshot':
      writer.arrayHead(3);
      writer.int(FETCH_SNAPSHOT);
      writer.int(message.index);
      writer.int(message.offset);
      break;
    case 'snapshot':
      writer.arrayHead(5);
      writer.int(SNAPSHOT);
      for (const value of [message.index, message.bytes, message.offset]) writer.int(value);
      writer.bin(message.piece);
      break;
    case 'committed':
      writer.arrayHead(5);
      writer.int(COMMITTED);
      writer.int(message.term);
      writer.int(message.commit);
      writer.bin(message.digest);
      if (message.leader === null) writer.nil();
      else writer.str(message.leader);
      break;
    case 'propose':
      writer.arrayHead(5);
      writer.int(PROPOSE);
      writer.int(message.term);
      writeKey(writer, message.proposal.key);
      writer.str(message.proposal.kind);
      writer.bin(message.proposal.body);
      break;
    case 'refused':
      writer.arrayHead(4);
      writer.int(REFUSED);
      writer.int(message.term);
      writeKey(writer, message.key);
      writer.str(message.why);
  }
  return writer.copy();
}

/** Decodes a log message. Returns undefined if it is malformed. */
export function decodeLogMessage(body: Uint8Array): LogMessage | undefined {
  const reader = new RmpReader(body);
  const fields = reader.arrayHead();
  const message = read(reader, reader.uint(SNAPSHOT), fields);
  return reader.atEnd ? message : undefined;
}

function read(reader: RmpReader, kind: number | undefined, fields: number | undefined): LogMessage | undefined {
  if (kind === FETCH && fields === 2) {
    const from = reader.uint();
    return from === undefined ? undefined : { kind: 'fetch', from };
  }
  if (kind === FETCH_SNAPSHOT || kind === SNAPSHOT) return readSnapshot(reader, kind, fields);
  const term = reader.uint();
  if (term === undefined) return undefined;
  if (kind === APPEND && fields === 4) return readAppend(reader, term);
  if (kind === COMMITTED && fields === 5) {
    const commit = reader.uint();
    const digest = reader.bin(32);
    const leader = reader.nil() ? null : reader.str(CONFIG_LIMITS.idBytesMax);
    return commit === undefined || digest === undefined || leader === undefined
      ? undefined
      : { kind: 'committed', term, commit, digest: digest.slice(), leader };
  }
  const key = readKey(reader);
  if (key === undefined) return undefined;
  if (kind === PROPOSE && fields === 5) {
    const what = reader.str(KIND_BYTES_MAX);
    const content = reader.bin();
    if (what === undefined || content === undefined || content.length > LIMITS.bodyBytesMax) return undefined;
    return { kind: 'propose', term, proposal: { key, kind: what, body: content.slice() } };
  }
  const why = kind === REFUSED && fields === 4 ? reader.str(LIMITS.refusalBytesMax) : undefined;
  return why === undefined ? undefined : { kind: 'refused', term, key, why };
}

function readSnapshot(
  reader: RmpReader,
  kind: typeof FETCH_SNAPSHOT | typeof SNAPSHOT,
  fields: number | undefined,
): LogMessage | undefined {
  const index = reader.uint();
  const bytes = kind === SNAPSHOT ? reader.uint(RAFT_LIMITS.snapshotBytesMax) : 0;
  const offset = reader.uint(RAFT_LIMITS.snapshotBytesMax);
  if (index === undefined || bytes === undefined || offset === undefined) return undefined;
  if (kind === FETCH_SNAPSHOT) return fields === 3 ? { kind: 'fetch-snapshot', index, offset } : undefined;
  const piece = reader.bin();
  return fields === 5 && piece !== undefined && piece.length <= RAFT_LIMITS.snapshotPieceBytes
    ? { kind: 'snapshot', index, bytes, offset, piece: piece.slice() }
    : undefined;
}

function readAppend(reader: RmpReader, term: number): LogMessage | undefined {
  const commit = reader.uint();
  const count = reader.arrayHead();
  if (commit === undefined || count === undefined || count > LIMITS.appendEntriesMax) return undefined;
  const entries: { bytes: Uint8Array; signature: Uint8Array }[] = [];
  for (let index = 0; index < count; index += 1) {
    if (reader.arrayHead() !== 2) return undefined;
    const bytes = reader.bin();
    const signature = reader.bin(64);
    if (bytes === undefined || signature === undefined) return undefined;
    entries.push({ bytes, signature });
  }
  return { kind: 'append', entries, term, commit };
}

function writeKey(writer: RmpWriter, { aid, incarnation, request }: ProposalKey): void {
  writer.arrayHead(3);
  writer.bin(aid);
  writer.int(incarnation);
  writer.int(request);
}

function readKey(reader: RmpReader): ProposalKey | undefined {
  if (reader.arrayHead() !== 3) return undefined;
  const aid = reader.bin(32);
  const incarnation = reader.uint();
  const request = reader.uint();
  return aid === undefined || incarnation === undefined || request === undefined
    ? undefined
    : { aid: aid.slice(), incarnation, request };
}

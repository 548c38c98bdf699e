/**
 * A node's log position: its latest repair, commit index, last entry and whether it has a leader. It is unverified, and serves only to keep logs of different
 * repairs apart (C-57) and to advise the owner (C-53). Kind 8 of RAFT frame bodies.
 */
import { RmpReader } from '#core/msgpack/reader.ts';
import { RmpWriter } from '#core/msgpack/writer.ts';

export interface RepairMark {
  readonly digest: Uint8Array;
  readonly heir: Uint8Array;
}

export interface Standing {
  readonly kind: 'standing';
  /** Whether the sender requests the receiver's log position in return. */
  readonly asks: boolean;
  /** The latest quorum repair in the sender's log; null if there has been none. */
  readonly repair: RepairMark | null;
  readonly commit: number;
  /** The last entry on the sender's disk, committed or not. */
  readonly end: { readonly index: number; readonly term: number };
  /** Whether the sender is a voter that leads or has recently heard from a leader. */
  readonly isLed: boolean;
}

const KIND = 8;
const FIELDS = 6;
const MARK_FIELDS = 2;

/** Encodes a log position report as the body of a RAFT frame. */
export function encodeStanding({ asks, repair, commit, end, isLed }: Standing): Uint8Array {
  const writer = new RmpWriter(128);
  writer.arrayHead(repair === null ? FIELDS : FIELDS + MARK_FIELDS);
  for (const value of [KIND, Number(asks), Number(isLed), commit, end.index, end.term]) writer.int(value);
  if (repair !== null) for (const bytes of [repair.digest, repair.heir]) writer.bin(bytes);
  return writer.copy();
}

/** Decodes a log position report. Returns undefined if it is malformed. */
export function decodeStanding(body: Uint8Array): Standing | undefined {
  const reader = new RmpReader(body);
  const fields = reader.arrayHead();
  if ((fields !== FIELDS && fields !== FIELDS + MARK_FIELDS) || reader.uint() !== KIND) return undefined;
  const asks = reader.uint(1);
  const isLed = reader.uint(1);
  const commit = reader.uint();
  const index = reader.uint();
  const term = reader.uint();
  if (asks === undefined || isLed === undefined || commit === undefined || index === undefined || term === undefined)
    return undefined;
  const repair = fields === FIELDS ? null : readMark(reader);
  return repair === undefined || !reader.atEnd
    ? undefined
    : { kind: 'standing', asks: asks === 1, isLed: isLed === 1, repair, commit, end: { index, term } };
}

function readMark(reader: RmpReader): RepairMark | undefined {
  const digest = reader.bin(32);
  const heir = reader.bin(32);
  return digest === undefined || heir === undefined ? undefined : { digest: digest.slice(), heir: heir.slice() };
}

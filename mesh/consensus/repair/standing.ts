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
  /** The sender requests the receiver's position. */
  readonly asks: boolean;
  /** The latest repair in its log. */
  readonly repair: RepairMark | null;
  readonly commit: number;
  /** The last entry on its disk, committed or not. */
  readonly end: { readonly index: number; readonly term: number };
  /** It is a voter, and leads or has recently heard a leader. */
  readonly isLed: boolean;
}

const KIND = 8;
const FIELDS = 6;
const MARK_FIELDS = 2;

/** Body of a RAFT message. */
export function encodeStanding({ asks, repair, commit, end, isLed }: Standing): Uint8Array {
  const writer = new RmpWriter(128);
  writer.arrayHead(repair === null ? FIELDS : FIELDS + MARK_FIELDS);
  for (const value of [KIND, Number(asks), Number(isLed), commit, end.index, end.term]) writer.int(value);
  if (repair !== null) for (const bytes of [repair.digest, repair.heir]) writer.bin(bytes);
  return writer.copy();
}

/** Undefined if malformed. */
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

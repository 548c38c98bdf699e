/**
 * Stores a node's boot events and statements as journal records, and prunes them. Pruned records are replaced by a seal with their digest, so that one that
 * reappears can be told from a forgery.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { type Boot, bootDigest, decodeBoot } from './boot-event.ts';
import type { Aid } from './identity-text.ts';
import { LABELS } from './labels.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import { type LogItem, openSealBody, type Seal, type Sealer, sealGaps } from './log-seal.ts';
import { packObject, unpackObject } from './packed-object.ts';
import { objectDigest, type SignedObject } from './signed-object.ts';
import { decodeStatement } from './statement-log.ts';

const NONE = new Uint8Array(32);

/** Encodes a signed statement, boot event or seal, as it is stored and sent. */
export const packStatement = packObject;

/** Decodes a stored statement, boot event or seal without verifying it. Returns undefined if it is malformed. */
export function unpackStatement(record: Uint8Array): SignedObject | undefined {
  return unpackObject(record, LIMITS.signedBodyBytesMax);
}

/** A summary of a node's stored statements. */
export interface OwnStatements {
  /** The first seal, which summarises the pruned records; null if there is none. */
  readonly seal: Seal | null;
  /** Digest of the newest boot event, zeros for none (`pb`). */
  readonly boot: Uint8Array;
  /** Digest of the newest statement, zeros for none (`ps`). */
  readonly statement: Uint8Array;
  /** Highest incarnation of a boot event; 0 for none. */
  readonly incarnation: number;
  /** The identities that signed the records. More than one means that the identity was replaced or lost. */
  readonly aids: readonly Aid[];
}

/**
 * Summarises the statement journal's records, given oldest first. Records that do not decode are skipped, since their
 * checksums show that they are not corrupt.
 */
export function readOwnStatements(crypto: CryptoPort, records: readonly Uint8Array[]): OwnStatements {
  let seal: Seal | null = null;
  let boot: Uint8Array = NONE;
  let statement: Uint8Array = NONE;
  let incarnation = 0;
  const aids: Aid[] = [];
  for (const record of records) {
    const object = unpackStatement(record);
    if (object === undefined) continue;
    seal ??= openSealBody(object.body) ?? null;
    const started = decodeBoot(object.body);
    const aid = started?.aid ?? decodeStatement(object.body)?.aid;
    if (aid === undefined) continue;
    if (!aids.some((known) => bytesEqual(known, aid))) aids.push(aid);
    if (started === undefined) statement = objectDigest(crypto, LABELS.statement, object.body);
    else {
      // Choose the newest by incarnation, because entries may have been reordered.
      if (started.incarnation > incarnation) boot = bootDigest(crypto, object);
      incarnation = Math.max(incarnation, started.incarnation);
    }
  }
  return { seal, boot, statement, incarnation, aids };
}

/** Digests of the boot events that this identity has signed here, as far as its statements reach back. */
export function ownBoots(statements: readonly Uint8Array[], crypto: CryptoPort): readonly Uint8Array[] {
  return statements.flatMap((record) => {
    const object = unpackStatement(record);
    return object !== undefined && decodeBoot(object.body) !== undefined ? [bootDigest(crypto, object)] : [];
  });
}

/**
 * The number of consecutive incarnations that began with `restore`, ending with the current one; 0 if that did not.
 * @param records the journal, with or without the current boot event
 */
export function restoresInARow(records: readonly Uint8Array[], present: Boot): number {
  if (present.why !== 'restore') return 0;
  const before = records
    .flatMap((record) => {
      const boot = decodeBoot(unpackStatement(record)?.body ?? NONE);
      return boot !== undefined && boot.incarnation < present.incarnation ? [boot] : [];
    })
    .toSorted((a, b) => b.incarnation - a.incarnation);
  const other = before.findIndex(({ why }) => why !== 'restore');
  return 1 + (other < 0 ? before.length : other);
}

/**
 * Prunes a statement log that exceeds `statementsMax` to a seal followed by the newest records, half the limit in
 * number. Returns the same array if the log is within the limit.
 */
export function pruneStatements(
  crypto: CryptoPort,
  sealer: Sealer,
  records: readonly Uint8Array[],
): readonly Uint8Array[] {
  if (records.length <= LIMITS.statementsMax) return records;
  const cut = records.length - LIMITS.statementsMax / 2;
  const pruned = records.slice(0, cut);
  const kept = records.slice(cut);
  // The newest boot event is always kept, because the next start derives its incarnation from it.
  const boot = kept.some(isBoot) ? undefined : pruned.findLast(isBoot);
  const gap: LogItem = { kind: 'gap', gone: pruned };
  return sealGaps(crypto, sealer, [
    gap,
    ...(boot === undefined ? [] : [entry(boot), { kind: 'gap', gone: [] } as const]),
    ...kept.map(entry),
  ]);
}

function isBoot(record: Uint8Array): boolean {
  const object = unpackStatement(record);
  return object !== undefined && decodeBoot(object.body) !== undefined;
}

function entry(record: Uint8Array): LogItem {
  return { kind: 'entry', record };
}

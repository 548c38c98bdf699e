/**
 * A seal replaces entries of a node's statement log that were pruned, or found damaged and reported. It is signed and names its neighbours, so without the
 * identity's key no one can use one to hide an entry, or move one.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { encodeFields, readFields } from './fields.ts';
import type { Aid } from './identity-text.ts';
import { HCTH_LIMITS as LIMITS } from './limits.ts';
import { packObject, unpackObject } from './packed-object.ts';
import type { SignedObject } from './signed-object.ts';

const NONE = new Uint8Array(32);

export interface Seal {
  readonly aid: Aid;
  /** The number of records that the seal replaces, including those of earlier seals. */
  readonly count: number;
  /** A SHA-256 chain over the digests of all the replaced records. */
  readonly digest: Uint8Array;
  /**
   * The SHA-256 of the record before the seal; `after` is that of the record after it. Zeros if there is no such
   * record.
   */
  readonly before: Uint8Array;
  readonly after: Uint8Array;
}

/** An identity that signs seals, under `HCTH1:seal`. */
export interface Sealer {
  readonly aid: Aid;
  readonly sign: (body: Uint8Array) => SignedObject;
}

/** An item of a log before sealing: a kept entry, or a gap. */
export type LogItem =
  | { readonly kind: 'entry'; readonly record: Uint8Array }
  | { readonly kind: 'gap'; readonly gone: readonly Uint8Array[] };

/** Decodes a seal; undefined if malformed. */
export function openSealBody(body: Uint8Array): Seal | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  fields.oneOf('t', ['seal']);
  const seal: Seal = {
    aid: fields.bytes('a', 32),
    count: fields.integer('n', 0, Number.MAX_SAFE_INTEGER),
    digest: fields.bytes('d', 32),
    before: fields.bytes('p', 32),
    after: fields.bytes('x', 32),
  };
  return fields.sound ? seal : undefined;
}

/**
 * Returns the log's records with a signed seal in place of each gap. Existing seals are replaced too, because their
 * neighbours may have changed.
 */
export function sealGaps(crypto: CryptoPort, sealer: Sealer, items: readonly LogItem[]): readonly Uint8Array[] {
  const merged: { gap: boolean; records: Uint8Array[] }[] = [];
  for (const item of items) {
    const gap = item.kind === 'gap' || isSealOf(item.record, sealer.aid);
    const records = item.kind === 'gap' ? item.gone : [item.record];
    const last = merged.at(-1);
    if (gap && last?.gap === true) last.records.push(...records);
    else merged.push({ gap, records: [...records] });
  }
  let before: Uint8Array = NONE;
  return merged.flatMap(({ gap, records }, index) => {
    const next = merged[index + 1]?.records[0];
    const [only] = records;
    const record =
      gap || only === undefined
        ? sealOver(crypto, sealer, records, { before, after: next === undefined ? NONE : crypto.sha256(next) })
        : only;
    before = crypto.sha256(record);
    return [record];
  });
}

function sealOver(
  crypto: CryptoPort,
  sealer: Sealer,
  gone: readonly Uint8Array[],
  neighbours: { readonly before: Uint8Array; readonly after: Uint8Array },
): Uint8Array {
  let count = 0;
  let digest: Uint8Array = NONE;
  for (const record of gone) {
    count += sealIn(record)?.count ?? 1;
    digest = crypto.sha256(digest, crypto.sha256(record));
  }
  const { before, after } = neighbours;
  return packObject(
    sealer.sign(encodeFields({ v: 1, t: 'seal', a: sealer.aid, n: count, d: digest, p: before, x: after })),
  );
}

function sealIn(record: Uint8Array): Seal | undefined {
  const object = unpackObject(record, LIMITS.signedBodyBytesMax);
  return object === undefined ? undefined : openSealBody(object.body);
}

function isSealOf(record: Uint8Array, aid: Aid): boolean {
  const seal = sealIn(record);
  return seal !== undefined && bytesEqual(seal.aid, aid);
}

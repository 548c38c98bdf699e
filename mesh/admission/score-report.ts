/** A voter's signed trust scores as a log entry, in ten-thousandths. It holds only changed scores; mesh-scores.ts combines them. */
import { concat } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { Millis } from '#core/time/time.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid, AidText } from '#mesh/hcth/identity-text.ts';
import { LABELS } from '#mesh/hcth/labels.ts';
import { packObject, unpackObject } from '#mesh/hcth/packed-object.ts';
import { type SignedObject, signObject } from '#mesh/hcth/signed-object.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';

/** A voter's changed scores. Its earlier scores for other members remain valid. */
export interface ScoreReport {
  readonly meshId: Uint8Array;
  readonly by: Aid;
  /** The voter's incarnation and a serial within it, so that older reports are rejected. */
  readonly incarnation: number;
  readonly serial: number;
  readonly scores: readonly { readonly aid: Aid; readonly score: number }[];
}

/** One voter's latest scores for all members. */
interface Reported {
  readonly incarnation: number;
  readonly serial: number;
  readonly scores: ReadonlyMap<AidText, number>;
}

/** The scores of all voters. */
export interface MeshScores {
  /** The latest scores of each voter. A former voter's scores stay until the next report is applied. */
  readonly reports: ReadonlyMap<AidText, Reported>;
  /** When the score of a member last fell, by the voters' clocks. */
  readonly fellAt: ReadonlyMap<AidText, Millis>;
}

/** The scores of a mesh in which no voter has reported yet. */
export const NO_SCORES: MeshScores = { reports: new Map(), fellAt: new Map() };

const ITEM_BYTES = 34;

/** Signs a report, as the body of a `scores` entry. */
export function makeScoreReport(
  crypto: CryptoPort,
  key: SignKey,
  { meshId, by, incarnation, serial, scores }: ScoreReport,
): Uint8Array {
  const items = scores
    .slice(0, LIMITS.scoresPerEntryMax)
    .map(({ aid, score }) => concat(aid, Uint8Array.of(score >> 8, score & 255)));
  return packObject(
    signObject(
      crypto,
      key,
      LABELS.scores,
      encodeFields({ v: 1, m: meshId, a: by, i: incarnation, n: serial, s: concat(...items) }),
    ),
  );
}

/** Decodes a report without verifying it; undefined if malformed. */
export function readScoreReport(
  packed: Uint8Array,
): { readonly object: SignedObject; readonly said: ScoreReport } | undefined {
  const object = unpackObject(packed, LIMITS.entryBytesMax);
  const said = object === undefined ? undefined : readBody(object.body);
  return object === undefined || said === undefined ? undefined : { object, said };
}

function readBody(body: Uint8Array): ScoreReport | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  const meshId = fields.bytes('m', 32);
  const by = fields.bytes('a', 32);
  const incarnation = fields.integer('i', 1, Number.MAX_SAFE_INTEGER);
  const serial = fields.integer('n', 1, Number.MAX_SAFE_INTEGER);
  const packed = fields.blob('s', LIMITS.scoresPerEntryMax * ITEM_BYTES);
  const scores = Array.from({ length: Math.floor(packed.length / ITEM_BYTES) }, (_, at) => {
    const item = packed.subarray(at * ITEM_BYTES, (at + 1) * ITEM_BYTES);
    return { aid: item.slice(0, 32), score: (item[32] ?? 0) * 256 + (item[33] ?? 0) };
  });
  fields.require(
    packed.length % ITEM_BYTES === 0 && scores.length > 0 && scores.every(({ score }) => score <= 10_000),
    'the scores are malformed',
  );
  return fields.sound ? { meshId, by, incarnation, serial, scores } : undefined;
}

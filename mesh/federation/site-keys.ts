/**
 * A site's signing keys ("seats"), one dedicated key per voter, and their threshold. The digest of the first list is the site's identity; each later list must
 * be signed by enough keys of the previous one. Other meshes see only these keys, never the members' identities or which one is the gateway.
 */
import { bytesEqual } from '#core/bytes/bytes.ts';
import type { CryptoPort, SignKey } from '#core/crypto/crypto.ts';
import type { RmpInput } from '#core/msgpack/value.ts';
import { encodeFields, Fields, readFields } from '#mesh/hcth/fields.ts';
import type { Aid } from '#mesh/hcth/identity-text.ts';
import { LABELS, labelled } from '#mesh/hcth/labels.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';

export interface SiteKeys {
  readonly site: Aid;
  /** The position of this key list in the site's key log, starting at 0. */
  readonly number: number;
  /** The number of these keys that must sign on behalf of the site. */
  readonly threshold: number;
  readonly keys: readonly Uint8Array[];
  readonly digest: Uint8Array;
}

export interface SiteSignature {
  /** The index of the signing key in the site's key list. */
  readonly seat: number;
  readonly sig: Uint8Array;
}

/** A key list with the signatures that authorize it. */
export interface SiteKeysEvent {
  readonly body: Uint8Array;
  readonly words: readonly SiteSignature[];
}

const NOTHING = new Uint8Array(32);
const SEATS = labelled(LABELS.seats);

/** Encodes the key list that follows `before`, ready for signing. `before` is null for a site's first list. */
export function writeSiteKeys(before: SiteKeys | null, keys: readonly Uint8Array[], random: Uint8Array): Uint8Array {
  const threshold = Math.floor(keys.length / 2) + 1;
  return encodeFields({
    v: 1,
    n: before === null ? 0 : before.number + 1,
    p: before?.digest ?? NOTHING,
    m: threshold,
    k: keys,
    r: random,
  });
}

/** Decodes a list and checks that it can follow `before`. {@link takeSiteKeys} verifies the signatures. */
export function readSiteKeys(crypto: CryptoPort, before: SiteKeys | null, body: Uint8Array): SiteKeys | undefined {
  const fields = readFields(body);
  fields.integer('v', 1, 1);
  const number = fields.integer('n', 0, LIMITS.siteKeyChangesMax);
  const previous = fields.bytes('p', 32);
  const threshold = fields.integer('m', 1, LIMITS.siteKeysMax);
  const keys = fields.bytesList('k', 32, LIMITS.siteKeysMax);
  fields.bytes('r', 16);
  const follows =
    number === (before === null ? 0 : before.number + 1) && bytesEqual(previous, before?.digest ?? NOTHING);
  const distinct = keys.every((key, at) => !keys.slice(0, at).some((other) => bytesEqual(other, key)));
  // With less than a majority, two halves of a mesh could each represent it.
  if (!fields.sound || !follows || !distinct || threshold * 2 <= keys.length || threshold > keys.length)
    return undefined;
  const digest = crypto.sha256(SEATS, body);
  return { site: before?.site ?? digest, number, threshold, keys, digest };
}

/** The key list after an event; undefined if the event is invalid. The first list is signed by its own keys. */
export function takeSiteKeys(crypto: CryptoPort, before: SiteKeys | null, event: SiteKeysEvent): SiteKeys | undefined {
  const seats = readSiteKeys(crypto, before, event.body);
  return seats !== undefined && speaksFor(crypto, before ?? seats, event.words, SEATS, event.body) ? seats : undefined;
}

/** Verifies a site's key log and returns the newest list; undefined if any is invalid. */
export function followSiteKeys(crypto: CryptoPort, events: readonly SiteKeysEvent[]): SiteKeys | undefined {
  let seats: SiteKeys | null = null;
  for (const event of events) {
    const next = takeSiteKeys(crypto, seats, event);
    if (next === undefined) return undefined;
    seats = next;
  }
  return seats ?? undefined;
}

/** Signs an encoded key list with one site key. */
export function signSiteKeys(crypto: CryptoPort, key: SignKey, body: Uint8Array): Uint8Array {
  return crypto.sign(key, SEATS, body);
}

/** Whether at least the threshold of the site's distinct keys has signed the concatenated `parts`. */
export function speaksFor(
  crypto: CryptoPort,
  seats: SiteKeys,
  words: readonly SiteSignature[],
  ...parts: readonly Uint8Array[]
): boolean {
  const heard = new Set<number>();
  for (const { seat, sig } of words) {
    const key = seats.keys[seat];
    if (key !== undefined && !heard.has(seat) && crypto.verify(key, sig, ...parts)) heard.add(seat);
    if (heard.size >= seats.threshold) return true;
  }
  return false;
}

/** Converts site signatures to their format on the wire and in the log. */
export function wordsInput(words: readonly SiteSignature[]): RmpInput {
  return words.map(({ seat, sig }) => ({ i: seat, s: sig }));
}

export function readWords(fields: Fields, name: string): readonly SiteSignature[] {
  return fields.list(name, LIMITS.siteKeysMax).map((value) => {
    const word = new Fields(value);
    const read = { seat: word.integer('i', 0, LIMITS.siteKeysMax - 1), sig: word.bytes('s', 64) };
    fields.require(word.sound, 'a signature of a seat is malformed');
    return read;
  });
}

/** Converts a site's key log to its wire format, for sending to another mesh. */
export function siteKeyLogInput(events: readonly SiteKeysEvent[]): RmpInput {
  return events.map(({ body, words }) => ({ b: body, w: wordsInput(words) }));
}

export function readSiteKeyLog(fields: Fields, name: string): readonly SiteKeysEvent[] {
  return fields.list(name, LIMITS.siteKeyChangesMax + 1).map((value) => {
    const event = new Fields(value);
    const read = { body: event.blob('b', 1_024), words: readWords(event, 'w') };
    fields.require(event.sound, 'a list of seats is malformed');
    return read;
  });
}

/** A mesh's card: the identity, name and addresses that one owner gives another. It holds no secret and grants nothing; each side adds the other itself. */
import { base32, fromBase32, utf8 } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { encodeFields, readFields } from '#mesh/hcth/fields.ts';
import { FEDERATION_LIMITS as LIMITS } from './limits.ts';
import { type SiteOrder, textsOf } from './site-order.ts';

export type SiteCard = Pick<SiteOrder, 'aid' | 'name' | 'doors'>;

const PREFIX = 'rnsite1-';
const CHECK_BYTES = 4;
const CHECK = utf8('rnsite1');

/** Encodes a mesh's card (identity, name and addresses) as a single word with a checksum. */
export function cardText(crypto: CryptoPort, { aid, name, doors }: SiteCard): string {
  const body = encodeFields({ a: aid, n: name, d: doors });
  return PREFIX + base32(new Uint8Array([...body, ...crypto.sha256(CHECK, body).subarray(0, CHECK_BYTES)]));
}

/** Parses a card; undefined if it is malformed or mistyped. */
export function readCard(crypto: CryptoPort, text: string): SiteCard | undefined {
  const word = text.trim().toLowerCase();
  const bytes = word.startsWith(PREFIX) ? fromBase32(word.slice(PREFIX.length)) : undefined;
  if (bytes === undefined || bytes.length <= CHECK_BYTES) return undefined;
  const body = bytes.subarray(0, -CHECK_BYTES);
  if (!crypto.equal(crypto.sha256(CHECK, body).subarray(0, CHECK_BYTES), bytes.subarray(-CHECK_BYTES)))
    return undefined;
  const fields = readFields(body);
  const card = {
    aid: fields.bytes('a', 32),
    name: fields.text('n', LIMITS.nameBytesMax),
    doors: textsOf(fields, 'd', LIMITS.endpointsMax, LIMITS.endpointBytesMax),
  };
  return fields.sound ? card : undefined;
}

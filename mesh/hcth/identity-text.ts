/**
 * The text forms of an identity: `rn1…` (all 256 bits) for machines, and the fingerprint `XXXX-XXXX-XXXX-XXXX` for people. 80 bits suffice, because an attacker
 * needs a second preimage of one displayed value. Only the fingerprint parser tolerates typing variations.
 */
import { base32, fromBase32 } from '#core/bytes/bytes.ts';

declare const aidBrand: unique symbol;
/** Autonomic identifier: SHA-256 of the inception event; 32 bytes. */
export type Aid = Uint8Array & { readonly [aidBrand]?: never };

declare const aidTextBrand: unique symbol;
/** Text form of an {@link Aid}; usable as a map key. */
export type AidText = string & { readonly [aidTextBrand]?: never };

export const AID_BYTES = 32;
const PREFIX = 'rn1';
const TEXT_CHARACTERS = PREFIX.length + 52;
const FINGERPRINT_BYTES = 10;

/** Formats an identity as text: `rn1` and base32, 55 characters in all. */
export function aidText(aid: Aid): AidText {
  return PREFIX + base32(aid);
}

/** Parses the text form of an identity (`rn1…`). Returns `undefined` unless the text is exactly that form. */
export function parseAid(text: string): Aid | undefined {
  if (text.length !== TEXT_CHARACTERS || !text.startsWith(PREFIX) || text !== text.toLowerCase()) return undefined;
  const aid = fromBase32(text.slice(PREFIX.length));
  return aid?.length === AID_BYTES ? aid : undefined;
}

/** Returns an identity's fingerprint, `XXXX-XXXX-XXXX-XXXX`: its first 80 bits, for people to compare. */
export function fingerprintOf(aid: Aid): string {
  const text = base32(aid.subarray(0, FINGERPRINT_BYTES)).toUpperCase();
  return `${text.slice(0, 4)}-${text.slice(4, 8)}-${text.slice(8, 12)}-${text.slice(12, 16)}`;
}

/**
 * Normalises a typed fingerprint. Accepts either case and any or no separators, and reads the digits 0, 1 and 8 as the
 * letters O, I and B. Returns `undefined` unless the fingerprint is complete, because part of one is never enough to
 * approve a machine.
 */
export function parseFingerprint(typed: string): string | undefined {
  const text = typed
    .toUpperCase()
    .replace(/[\s\-\u2013\u2014_.:·]/g, '')
    .replaceAll('0', 'O')
    .replaceAll('1', 'I')
    .replaceAll('8', 'B');
  if (!/^[A-Z2-7]{16}$/.test(text)) return undefined;
  return `${text.slice(0, 4)}-${text.slice(4, 8)}-${text.slice(8, 12)}-${text.slice(12, 16)}`;
}

/**
 * The text form of an invitation: `rnj1.` and base64url. Its holder and the mesh authenticate each other without revealing the secret. Parsing distinguishes
 * other text from a damaged, truncated or foreign token, because the remedy differs. A token never goes into a log, argv or the environment.
 */
import { base64url, fromBase64url } from '#core/bytes/bytes.ts';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { decodeRmp } from '#core/msgpack/decode.ts';
import type { Millis } from '#core/time/time.ts';
import { encodeFields, Fields } from '#mesh/hcth/fields.ts';
import { type Aid, AID_BYTES } from '#mesh/hcth/identity-text.ts';
import { labelled } from '#mesh/hcth/labels.ts';
import { ADMISSION_LIMITS as LIMITS } from './limits.ts';
import { meshNameFault } from './names.ts';
import { type Role, ROLES } from './roles.ts';

/** The length of an invitation's public id. */
export const TOKEN_ID_BYTES = 8;
export const TOKEN_SECRET_BYTES = 32;

export interface Token {
  readonly meshId: Uint8Array;
  readonly meshName: string;
  readonly tokenId: Uint8Array;
  readonly secret: Uint8Array;
  /** The expiry time, for display only. The voter checks expiry with its own record and clock. */
  readonly expiresAt: Millis;
  readonly uses: number;
  readonly role: Role;
  /**
   * The voters when the invitation was made. One of them must be a founder of the mesh or send the WELCOME, or the
   * joining machine refuses it.
   */
  readonly pins: readonly Aid[];
  /** The serial number of the only board that may use the invitation; null if any may. */
  readonly hardware: string | null;
  /** The addresses (`host:port`) of members when the invitation was made. They are only hints. */
  readonly peers: readonly string[];
}

/** What is wrong with a text that should have been a token. */
export type TokenFault = 'empty' | 'too-long' | 'no-token' | 'other-version' | 'truncated' | 'damaged';

/**
 * A token, or why the text is not one. `at` counts characters from 0 without white space; null if there is no position. `why` never quotes the text, which may
 * be a secret.
 */
export type TokenOutcome =
  | { readonly kind: 'token'; readonly token: Token }
  | { readonly kind: 'malformed'; readonly fault: TokenFault; readonly at: number | null; readonly why: string };

const VERSION = 'rnj1';
const PREFIX = `${VERSION}.`;
const PSK_LABEL = labelled('HCTH1:tok');
const NOTHING = new Uint8Array(0);

export function encodeToken(token: Token): string {
  const bytes = encodeFields({
    m: token.meshId,
    n: token.meshName,
    t: token.tokenId,
    k: token.secret,
    x: token.expiresAt,
    u: token.uses,
    c: token.role,
    p: token.pins,
    hw: token.hardware ?? undefined,
    a: token.peers.length === 0 ? undefined : token.peers,
  });
  return PREFIX + base64url(bytes);
}

/** Parses a pasted token, ignoring white space such as line breaks. */
export function parseToken(pasted: string): TokenOutcome {
  const bad = (fault: TokenFault, at: number | null, why: string): TokenOutcome => ({
    kind: 'malformed',
    fault,
    at,
    why,
  });
  const text = pasted.replace(/\s+/g, '');
  const end = text.length;
  if (end === 0) return bad('empty', 0, 'there is no invitation: the text is empty');
  if (end > LIMITS.tokenCharactersMax)
    return bad(
      'too-long',
      null,
      `a text of ${end} characters is longer than an invitation can be (${LIMITS.tokenCharactersMax})`,
    );
  const version = /^(rnj\d{1,4})\./.exec(text)?.[1];
  const truncated = (): TokenOutcome =>
    bad('truncated', end, `the invitation ends too early, after ${end} characters; copy all of it`);
  if (version === undefined)
    return PREFIX.startsWith(text)
      ? truncated()
      : bad('no-token', 0, `this is not an invitation: invitations begin with "${PREFIX}"`);
  if (version !== VERSION)
    return bad(
      'other-version',
      0,
      `the invitation has version ${version}, this agent reads ${VERSION}; update the older of the two agents`,
    );
  const encoded = text.slice(PREFIX.length);
  const foreign = encoded.search(/[^A-Za-z0-9_-]/);
  if (foreign >= 0)
    return bad(
      'damaged',
      PREFIX.length + foreign,
      `character ${PREFIX.length + foreign + 1} of the invitation does not belong there; copy it again`,
    );
  const whole = fromBase64url(encoded);
  // Truncation inside a group of four characters leaves invalid base64url, so the complete groups before it are decoded
  // to diagnose the fault.
  const bytes = whole ?? fromBase64url(encoded.slice(0, Math.floor((encoded.length - 1) / 4) * 4));
  const decoded = decodeRmp(bytes ?? NOTHING, 'signed');
  if (decoded.kind === 'refused' && decoded.error === 'truncated') return truncated();
  if (decoded.kind === 'refused') {
    const at = PREFIX.length + Math.floor((decoded.offset * 4) / 3);
    return bad('damaged', at, `the invitation is damaged near character ${at + 1}; copy it again`);
  }
  const fields = new Fields(decoded.value);
  const token = readToken(fields);
  if (fields.sound && whole !== undefined) return { kind: 'token', token };
  return bad(
    'damaged',
    null,
    `the invitation is damaged (${fields.fault ?? 'its last character is wrong'}); copy it again`,
  );
}

/**
 * Derives the pre-shared key that both ends of an enrolment handshake use. It is bound to the mesh and to the
 * invitation's id.
 */
export function tokenPsk(crypto: CryptoPort, token: Pick<Token, 'meshId' | 'tokenId' | 'secret'>): Uint8Array {
  return crypto.hkdf(token.secret, token.meshId, new Uint8Array([...PSK_LABEL, ...token.tokenId]), 32);
}

function readToken(fields: Fields): Token {
  const token: Token = {
    meshId: fields.bytes('m', 32),
    meshName: fields.text('n', LIMITS.meshNameCharactersMax),
    tokenId: fields.bytes('t', TOKEN_ID_BYTES),
    secret: fields.bytes('k', TOKEN_SECRET_BYTES),
    expiresAt: fields.integer('x', 0, Number.MAX_SAFE_INTEGER),
    uses: fields.integer('u', 1, LIMITS.tokenUsesMax),
    role: fields.oneOf('c', ROLES),
    pins: fields.bytesList('p', AID_BYTES, LIMITS.tokenPinsMax),
    hardware: fields.optional('hw', (present) => present.text('hw', LIMITS.tokenTextCharactersMax)) ?? null,
    peers: fields.optional('a', (present) => readPeers(present)) ?? [],
  };
  fields.require(meshNameFault(token.meshName) === undefined, 'the mesh name is invalid');
  return token;
}

function readPeers(fields: Fields): readonly string[] {
  const peers: string[] = [];
  for (const value of fields.list('a', LIMITS.tokenPeersMax)) {
    const good = typeof value === 'string' && value.length <= LIMITS.tokenTextCharactersMax;
    fields.require(good, 'an address is malformed');
    if (good) peers.push(value);
  }
  return peers;
}

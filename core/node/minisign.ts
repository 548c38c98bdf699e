/**
 * Checks files that were signed with minisign (its public file format; the tool itself is Debian's `minisign`). Only the hashed form `ED` is accepted: the signature is
 * over the BLAKE2b-512 digest, so a file of any size is read as a stream.
 */
import { createHash, createPublicKey, type KeyObject, verify } from 'node:crypto';
import { base64url } from '#core/bytes/bytes.ts';

/** A trusted signing key. */
export interface ReleaseKey {
  /** The key id in hexadecimal, as minisign prints it. */
  readonly id: string;
  readonly key: KeyObject;
}

/** The contents of a `.minisig` file. */
export interface FileSignature {
  readonly keyId: string;
  readonly signature: Uint8Array;
  /** The trusted comment, which the signature covers. */
  readonly comment: string;
  readonly commentSignature: Uint8Array;
}

/** The `node:crypto` name of the hash algorithm whose digest minisign signs. */
export const SIGNED_HASH = 'blake2b512';

const KEY_BYTES = 42;
const SIGNATURE_BYTES = 74;
const ID_AT = 2;
const CONTENT_AT = 10;
const COMMENT = 'trusted comment: ';

/** The digest that a signature of this content covers, in hexadecimal. */
export async function signedDigestOf(content: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash(SIGNED_HASH);
  for await (const chunk of content) hash.update(chunk);
  return hash.digest('hex');
}

/** Parses concatenated minisign public key files. Lines that hold no key are ignored as comments. */
export function readPublicKeys(text: string): readonly ReleaseKey[] {
  return text.split(/[\r\n]/).flatMap((line) => {
    const bytes = decoded(line, KEY_BYTES);
    if (bytes === undefined || bytes.toString('latin1', 0, ID_AT) !== 'Ed') return [];
    const key = createPublicKey({
      format: 'jwk',
      key: { kty: 'OKP', crv: 'Ed25519', x: base64url(bytes.subarray(CONTENT_AT)) },
    });
    return [{ id: idOf(bytes), key }];
  });
}

/** Parses a signature file. Returns the reason if it is malformed. */
export function readSignature(text: string): FileSignature | string {
  const [, first = '', comment = '', last = ''] = text.split(/\r?\n/);
  const bytes = decoded(first, SIGNATURE_BYTES);
  const commentSignature = decoded(last, SIGNATURE_BYTES - CONTENT_AT);
  if (bytes === undefined || commentSignature === undefined || !comment.startsWith(COMMENT))
    return 'it is not a minisign signature';
  const form = bytes.toString('latin1', 0, ID_AT);
  if (form !== 'ED')
    return form === 'Ed'
      ? 'it is a legacy signature; sign with minisign 0.10 or newer'
      : 'it is not a minisign signature';
  return {
    keyId: idOf(bytes),
    signature: bytes.subarray(CONTENT_AT),
    comment: comment.slice(COMMENT.length),
    commentSignature,
  };
}

/** Why the signature is invalid for a file with this digest; undefined if it is valid. */
export function signatureFault(
  keys: readonly ReleaseKey[],
  signature: FileSignature,
  digest: Uint8Array,
): string | undefined {
  const key = keys.find(({ id }) => id === signature.keyId)?.key;
  if (key === undefined)
    return `it was made with the key ${signature.keyId}, but the trusted key is ${keys.map(({ id }) => id).join(', ')}`;
  if (!verify(null, digest, key, signature.signature))
    return 'the file does not match its signature: it is truncated, corrupted or modified';
  const said = Buffer.concat([signature.signature, Buffer.from(signature.comment, 'utf8')]);
  return verify(null, said, key, signature.commentSignature) ? undefined : 'its comment was altered';
}

/** The key id is stored little-endian, and shown without leading zeros as minisign does. */
function idOf(bytes: Buffer): string {
  return bytes.subarray(ID_AT, CONTENT_AT).readBigUInt64LE().toString(16).toUpperCase();
}

/** Decodes a line of canonical base64 that holds exactly `byteCount` bytes. Returns undefined for any other line. */
function decoded(line: string, byteCount: number): Buffer | undefined {
  const bytes = Buffer.from(line.trim(), 'base64');
  return bytes.length === byteCount && bytes.toString('base64') === line.trim() ? bytes : undefined;
}

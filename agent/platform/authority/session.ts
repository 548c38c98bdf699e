/** A session token: an operator's signature that lets one node speak in their name for a short time. It is no secret, since only that node can use it. */
import { concat, hex, utf8 } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { type Millis, MINUTE } from '#core/time/time.ts';
import type { Signer } from '#mesh/driver/operator/signer.ts';
import { labelled } from '#mesh/hcth/labels.ts';

export const SESSION_MS = 15 * MINUTE;

const TOKEN = /^([\w-]{43})\.(\d{1,15})\.([\w-]{86})$/;

export interface Session {
  /** The operator's public key in hexadecimal. */
  readonly key: string;
  readonly expiresAt: Millis;
}

export async function signSession(signer: Signer, node: string, expiresAt: Millis): Promise<string> {
  const signature = await signer.sign(messageOf(node, String(expiresAt)));
  return [
    Buffer.from(signer.publicKey).toString('base64url'),
    expiresAt,
    Buffer.from(signature).toString('base64url'),
  ].join('.');
}

/**
 * Parses a session token, or returns null unless it was signed for `node`. The caller must check the expiry and that
 * the key is an operator's.
 */
export function verifySession(token: string, node: string): Session | null {
  const [, keyText, expiresAt, signature] = TOKEN.exec(token) ?? [];
  if (keyText === undefined || expiresAt === undefined || signature === undefined) return null;
  const key = Buffer.from(keyText, 'base64url');
  return createNodeCrypto().verify(key, Buffer.from(signature, 'base64url'), messageOf(node, expiresAt))
    ? { key: hex(key), expiresAt: Number(expiresAt) }
    : null;
}

function messageOf(node: string, expiresAt: string): Uint8Array {
  return concat(labelled('HCTH1:operator-session'), utf8(`${node} ${expiresAt}`));
}

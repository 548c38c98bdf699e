/** Decodes the private half of the X25519 key to which a backup's secrets are sealed. */
import { createPrivateKey, type KeyObject } from 'node:crypto';

/** What precedes the 32 bytes of an X25519 key in PKCS #8 (RFC 8410). */
const PKCS8_PREFIX = '302e020100300506032b656e04220420';

export function privateKeyOf(digits: string): KeyObject {
  return createPrivateKey({ key: Buffer.from(PKCS8_PREFIX + digits, 'hex'), format: 'der', type: 'pkcs8' });
}

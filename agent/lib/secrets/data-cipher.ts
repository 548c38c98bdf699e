/**
 * Compresses and encrypts a text with a data key. The nonce is an HMAC of the text, so a record that is written again
 * keeps its bytes.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';

const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** The most bytes to which a text is expanded. */
const TEXT_BYTES_MAX = 64 * 1024 * 1024;

const subkey = (key: string, purpose: 'cipher' | 'nonce'): Buffer =>
  Buffer.from(hkdfSync('sha256', Buffer.from(key, 'base64url'), '', `robonet-data-v1 ${purpose}`, 32));

export function encryptText(key: string, text: string): string {
  const plain = deflateRawSync(text);
  const nonce = createHmac('sha256', subkey(key, 'nonce')).update(plain).digest().subarray(0, NONCE_BYTES);
  const cipher = createCipheriv('chacha20-poly1305', subkey(key, 'cipher'), nonce, { authTagLength: TAG_BYTES });
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]).toString('base64');
}

/** Throws if the ciphertext was altered, or made with another key. */
export function decryptText(key: string, ciphertext: string): string {
  const bytes = Buffer.from(ciphertext, 'base64');
  const nonce = bytes.subarray(0, NONCE_BYTES);
  const decipher = createDecipheriv('chacha20-poly1305', subkey(key, 'cipher'), nonce, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  const plain = Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
  return inflateRawSync(plain, { maxOutputLength: TEXT_BYTES_MAX }).toString();
}

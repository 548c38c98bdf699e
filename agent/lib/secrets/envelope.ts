/** Envelope encryption: a random key encrypts the value, and is wrapped for each reader with X25519 and HKDF. */
import {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  diffieHellman,
  generateKeyPairSync,
  hkdfSync,
  type KeyObject,
  randomBytes,
} from 'node:crypto';
import type { Envelope, Reader } from './schemas.ts';

const KEY_BYTES = 32;
const TAG_BYTES = 16;
/** The fixed all-zero nonce, which is safe because every key encrypts a single message. */
const NONCE = new Uint8Array(12);

export function publicKeyOf(privateKey: KeyObject): string {
  return createPublicKey(privateKey).export({ type: 'spki', format: 'der' }).subarray(-KEY_BYTES).toString('base64url');
}

export function seal(name: string, value: string, readers: readonly Reader[]): Envelope {
  const { privateKey } = generateKeyPairSync('x25519');
  const ephemeralKey = publicKeyOf(privateKey);
  const dataKey = randomBytes(KEY_BYTES);
  return {
    ephemeralKey,
    ciphertext: encrypt(dataKey, Buffer.from(value)),
    readers: readers.map(({ aid, key }) => ({
      aid,
      key,
      wrappedKey: encrypt(wrappingKey(privateKey, key, ephemeralKey + key, name), dataKey),
    })),
  };
}

/**
 * Decrypts a secret. Returns undefined if the key is not a reader's. Throws if the envelope was altered or belongs to
 * another name.
 */
export function unseal(name: string, sealed: Envelope, privateKey: KeyObject): string | undefined {
  const dataKey = dataKeyOf(name, sealed, privateKey);
  return dataKey && decrypt(dataKey, sealed.ciphertext).toString();
}

/**
 * Returns an envelope with the same ciphertext for another reader, under a new ephemeral key. Undefined if `privateKey`
 * is not a reader's.
 */
export function rewrap(
  name: string,
  sealed: Envelope,
  privateKey: KeyObject,
  { aid, key }: Reader,
): Envelope | undefined {
  const dataKey = dataKeyOf(name, sealed, privateKey);
  if (dataKey === undefined) return undefined;
  const ephemeral = generateKeyPairSync('x25519').privateKey;
  const ephemeralKey = publicKeyOf(ephemeral);
  const wrappedKey = encrypt(wrappingKey(ephemeral, key, ephemeralKey + key, name), dataKey);
  return { ephemeralKey, ciphertext: sealed.ciphertext, readers: [{ aid, key, wrappedKey }] };
}

function dataKeyOf(name: string, { ephemeralKey, readers }: Envelope, privateKey: KeyObject): Buffer | undefined {
  const own = publicKeyOf(privateKey);
  const reader = readers.find(({ key }) => key === own);
  return reader && decrypt(wrappingKey(privateKey, ephemeralKey, ephemeralKey + own, name), reader.wrappedKey);
}

function wrappingKey(privateKey: KeyObject, otherKey: string, salt: string, name: string): Buffer {
  const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'X25519', x: otherKey } });
  return Buffer.from(
    hkdfSync('sha256', diffieHellman({ privateKey, publicKey }), salt, 'robonet secret v1 ' + name, KEY_BYTES),
  );
}

function encrypt(key: Buffer, plain: Buffer): string {
  const cipher = createCipheriv('chacha20-poly1305', key, NONCE, { authTagLength: TAG_BYTES });
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]).toString('base64url');
}

function decrypt(key: Buffer, text: string): Buffer {
  const bytes = Buffer.from(text, 'base64url');
  const decipher = createDecipheriv('chacha20-poly1305', key, NONCE, { authTagLength: TAG_BYTES });
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(0, -TAG_BYTES)), decipher.final()]);
}

/** This browser's key. It cannot be exported, and only this origin can use it. */
import { type Challenge, loginMessage } from '../panels/protocol.ts';
import { recoveryMessage } from '../codes.ts';

const STORE = 'keys';
const ENTRY = 'device';
const TRIAL_ENTRY = 'trial';
const STORE_MS_MAX = 10_000;
/** The PKCS #8 bytes that precede the seed of an Ed25519 private key (RFC 8410), in base64url. */
const PKCS8_PREFIX = 'MC4CAQAwBQYDK2VwBCIEIA';

const utf8 = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);

function encode(bytes: ArrayBuffer): string {
  return btoa(String.fromCharCode(...new Uint8Array(bytes)))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '');
}

const decode = (base64url: string): Uint8Array<ArrayBuffer> =>
  Uint8Array.from(atob(base64url.replaceAll('-', '+').replaceAll('_', '/')), (character) => character.charCodeAt(0));

function resultOf<Result>(request: IDBRequest<Result>): Promise<Result> {
  return new Promise((resolve, reject) => {
    request.addEventListener('success', () => resolve(request.result));
    request.addEventListener('error', () => reject(request.error ?? new Error('the browser cannot store the key')));
  });
}

async function inStore<Result>(use: (store: IDBObjectStore) => IDBRequest<Result>): Promise<Result> {
  const opening = indexedDB.open('robonet');
  opening.addEventListener('upgradeneeded', () => opening.result.createObjectStore(STORE));
  const database = await resultOf(opening);
  try {
    const transaction = database.transaction(STORE, 'readwrite', { durability: 'strict' });
    const request = use(transaction.objectStore(STORE));
    // A full disk fails the transaction after its request has succeeded.
    await new Promise((resolve, reject) => {
      transaction.addEventListener('complete', resolve);
      transaction.addEventListener('abort', () => reject(transaction.error ?? new Error('the change was not stored')));
    });
    return request.result;
  } finally {
    database.close();
  }
}

export const loadKey = async (entry = ENTRY): Promise<CryptoKeyPair | undefined> =>
  (await inStore((store) => store.get(entry) as IDBRequest<CryptoKeyPair | null | undefined>)) ?? undefined;

/**
 * Stores a key pair, and throws unless the stored copy can sign. A browser may accept a key and then return nothing, or
 * never respond.
 */
export async function saveKey(pair: CryptoKeyPair, entry = ENTRY): Promise<void> {
  const isKept = async (): Promise<boolean> => {
    await inStore((store) => store.put(pair, entry));
    const copy = await loadKey(entry);
    if (copy === undefined) return false;
    await sign(copy, utf8(entry));
    return (await publicKeyOf(copy)) === (await publicKeyOf(pair));
  };
  const timeout = new Promise<boolean>((resolve) => void setTimeout(resolve, STORE_MS_MAX, false));
  if (!(await Promise.race([isKept().catch(() => false), timeout])))
    throw new Error('This browser does not keep its key.');
}

/** Throws if the browser cannot store a key. The check uses a trial key, so the browser's present key stays. */
export const checkStorage = async (): Promise<void> => saveKey(await createKey(), TRIAL_ENTRY);
export const deleteKey = (): Promise<undefined> => inStore((store) => store.delete(ENTRY));
export const createKey = (): Promise<CryptoKeyPair> => crypto.subtle.generateKey('Ed25519', false, ['sign']);

async function sign({ privateKey }: CryptoKeyPair, message: BufferSource): Promise<string> {
  return encode(await crypto.subtle.sign('Ed25519', privateKey, message));
}

export async function publicKeyOf({ publicKey }: CryptoKeyPair): Promise<string> {
  return encode(await crypto.subtle.exportKey('raw', publicKey));
}

/**
 * Signs a message with this browser's key. Both message and signature are base64url. Returns undefined if the browser
 * has no key.
 */
export async function signMessage(message: string): Promise<string | undefined> {
  const pair = await loadKey();
  return pair && sign(pair, decode(message));
}

/**
 * Derives the key pair of a sign-in code, or returns undefined if the code is wrong. Web Crypto need not derive a
 * public key, so the match is searched among the `known` public keys.
 */
export async function keyOfCode(code: string, known: readonly string[]): Promise<CryptoKeyPair | undefined> {
  const seed = new Uint8Array(await crypto.subtle.digest('SHA-256', utf8(recoveryMessage(code))));
  const encoded = Uint8Array.of(...decode(PKCS8_PREFIX), ...seed);
  const privateKey = await crypto.subtle.importKey('pkcs8', encoded, 'Ed25519', false, ['sign']);
  const signature = await crypto.subtle.sign('Ed25519', privateKey, seed);
  for (const key of known) {
    const publicKey = await crypto.subtle.importKey('raw', decode(key.replace('rnop1.', '')), 'Ed25519', true, [
      'verify',
    ]);
    if (await crypto.subtle.verify('Ed25519', publicKey, signature, seed)) return { privateKey, publicKey };
  }
  return undefined;
}

/**
 * Returns a pairing offer: the public key, the code's digest, and an HMAC of the key under the code. The code itself is
 * never sent.
 */
export async function offerOf(pair: CryptoKeyPair, code: string): Promise<object> {
  const key = `rnop1.${await publicKeyOf(pair)}`;
  const secret = await crypto.subtle.importKey('raw', utf8(code), { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
  return {
    id: encode(await crypto.subtle.digest('SHA-256', utf8(code))),
    key,
    proof: encode(await crypto.subtle.sign('HMAC', secret, utf8(key))),
  };
}

/**
 * Returns the HTTP headers that sign this browser in: the signed challenge, and a session token as
 * agent/platform/authority/session.ts reads it.
 */
export async function loginHeaders(
  pair: CryptoKeyPair,
  { text, node, expiresAt }: Challenge,
): Promise<Record<string, string>> {
  const key = await publicKeyOf(pair);
  const session = await sign(pair, utf8(`HCTH1:operator-session\0${node} ${expiresAt}`));
  return {
    authorization: `Bearer rnop1.${key}.${text}.${await sign(pair, utf8(loginMessage(text)))}`,
    'robonet-session': `${key}.${expiresAt}.${session}`,
  };
}

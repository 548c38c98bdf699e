/** restic's encryption. All of a repository's keys and settings derive from the backup's key, so none can be lost. */
import { createCipheriv, createHmac, scryptSync, timingSafeEqual } from 'node:crypto';
import { poly1305 } from '@noble/ciphers/_poly1305.js';
import { grouped } from '#agent/features/storage/objects/public/recovery-file.ts';
import type { StoreKey } from '#agent/features/storage/objects/public/store-key.ts';

const BLOCK_BYTES = 16;
export const SEAL_BYTES = 2 * BLOCK_BYTES;
/**
 * The scrypt parameters of a key file. They are cheap, because the password is 256 random bits and a slow derivation
 * would add nothing.
 */
const SCRYPT = { N: 1_024, r: 1, p: 1 };
const CHUNKER_DEGREE = 53n;

/**
 * restic's authenticated encryption. The 64-byte secret is the AES-256-CTR key, followed by `k` and `r` of
 * Poly1305-AES.
 */
export class Cipher {
  readonly #encrypt: Buffer;
  readonly #k: Buffer;
  readonly #r: Buffer;

  constructor(secret: Buffer) {
    this.#encrypt = secret.subarray(0, 32);
    this.#k = secret.subarray(32, 48);
    this.#r = secret.subarray(48, 64);
  }

  /**
   * Encrypts and authenticates content. The result is deterministic, so a file that is written again keeps its name.
   */
  seal(plain: Uint8Array | string): Buffer {
    const nonce = createHmac('sha256', this.#encrypt).update(plain).digest().subarray(0, BLOCK_BYTES);
    const ciphertext = createCipheriv('aes-256-ctr', this.#encrypt, nonce).update(plain);
    return Buffer.concat([nonce, ciphertext, this.#tag(nonce, ciphertext)]);
  }

  /** Authenticates and decrypts sealed content. Undefined if it was altered. */
  open(sealed: Buffer): Buffer | undefined {
    if (sealed.length < SEAL_BYTES) return undefined;
    const tag = this.#tag(sealed.subarray(0, BLOCK_BYTES), sealed.subarray(BLOCK_BYTES, -BLOCK_BYTES));
    return timingSafeEqual(tag, sealed.subarray(-BLOCK_BYTES)) ? this.decrypt(sealed) : undefined;
  }

  /** Decrypts without authenticating. The caller must compare the result with a hash that it trusts. */
  decrypt(sealed: Buffer): Buffer {
    const cipher = createCipheriv('aes-256-ctr', this.#encrypt, sealed.subarray(0, BLOCK_BYTES));
    return cipher.update(sealed.subarray(BLOCK_BYTES, -BLOCK_BYTES));
  }

  /** Returns the file for `keys/` from which restic gets this key with the password. */
  keyFile(password: string): Buffer {
    const salt = createHmac('sha512', this.#encrypt).update(password).digest();
    const mac = { k: this.#k.toString('base64'), r: this.#r.toString('base64') };
    const master = JSON.stringify({ mac, encrypt: this.#encrypt.toString('base64') });
    const data = cipherOfPassword(password, salt).seal(master).toString('base64');
    return Buffer.from(JSON.stringify({ kdf: 'scrypt', ...SCRYPT, salt: salt.toString('base64'), data }));
  }

  /**
   * Computes the Poly1305-AES tag. It uses a library, because `node:crypto` offers Poly1305 only together with
   * ChaCha20.
   */
  #tag(nonce: Buffer, message: Buffer): Uint8Array {
    return poly1305(message, Buffer.concat([this.#r, createCipheriv('aes-128-ecb', this.#k, null).update(nonce)]));
  }
}

export function cipherOfPassword(password: string, salt: Buffer): Cipher {
  return new Cipher(scryptSync(password, salt, 64, SCRYPT));
}

export class RepositoryKey extends Cipher {
  readonly #key: StoreKey;

  constructor(key: StoreKey, folder: string) {
    super(Buffer.concat([key.derive(`${folder} encryption`), key.derive(`${folder} authentication`)]));
    this.#key = key;
  }

  /** Returns two key files, whose passwords are the backup key's digits as they are printed and without the dashes. */
  ownerKeyFiles(): Buffer[] {
    const digits = Buffer.from(this.#key.secret).toString('hex');
    return [grouped(digits), digits].map((password) => this.keyFile(password));
  }

  /**
   * Returns the repository's sealed `config` file. `identity` determines the repository ID, and restic keeps one cache
   * for each ID.
   */
  configFile(identity: string): Buffer {
    const id = this.#key.derive(`restic id ${identity}`).toString('hex');
    const random = this.#key.derive('restic chunker').readBigUInt64BE() >> (64n - CHUNKER_DEGREE + 1n);
    let polynomial = random | (1n << CHUNKER_DEGREE) | 1n;
    while (!isIrreducible(polynomial)) polynomial += 2n;
    return this.seal(JSON.stringify({ version: 2, id, chunker_polynomial: polynomial.toString(16) }));
  }
}

/** Rabin's test over GF(2), for a prime degree n: x^(2^n) = x modulo the polynomial. */
function isIrreducible(polynomial: bigint): boolean {
  let power = 2n;
  for (let round = 0; round < CHUNKER_DEGREE; round += 1) {
    let square = 0n;
    for (let bit = CHUNKER_DEGREE - 1n; bit >= 0n; bit -= 1n) {
      square <<= 1n;
      if (square >> CHUNKER_DEGREE === 1n) square ^= polynomial;
      if (((power >> bit) & 1n) === 1n) square ^= power;
    }
    power = square;
  }
  return power === 2n;
}

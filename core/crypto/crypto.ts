/**
 * The cryptographic port: everything the protocol needs from `node:crypto`, and nothing else.
 * Synchronous, so that the handshake and link machines stay pure functions of their inputs. Keys are handles: importing
 * a raw key costs several times the operation itself, so it is done once and kept.
 */

/** A prepared ChaCha20-Poly1305 key. */
export interface AeadKey {
  readonly aead: unknown;
}

/** An Ed25519 key pair. `seed` is the 32-byte secret of RFC 8032, and is exposed only so that the key can be stored. */
export interface SignKey {
  readonly publicKey: Uint8Array;
  readonly seed: Uint8Array;
  readonly handle: unknown;
}

/**
 * An X25519 key pair. `secret` is the 32-byte scalar of RFC 7748, and is exposed only so that the key can be stored.
 */
export interface DhKey {
  readonly publicKey: Uint8Array;
  readonly secret: Uint8Array;
  readonly handle: unknown;
}

/**
 * An encryption (`Sealer`) or decryption (`Opener`) whose key and nonce are already set up. Each can be called only
 * once.
 */
export type Sealer = (aad: Uint8Array, plaintext: Uint8Array, headroom: number) => Uint8Array;
export type Opener = (aad: Uint8Array, sealed: Uint8Array) => Uint8Array | undefined;

export interface CryptoPort {
  /** SHA-256 over the concatenation of the parts; 32 bytes. */
  sha256(...parts: readonly Uint8Array[]): Uint8Array;
  /** HMAC-SHA-256 over the concatenation of the parts; 32 bytes. */
  hmac(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array;
  /** HKDF-SHA-256 (RFC 5869). */
  hkdf(secret: Uint8Array, salt: Uint8Array, info: Uint8Array, byteCount: number): Uint8Array;

  /** Prepare a 32-byte key for {@link seal} and {@link open}. */
  aeadKey(raw: Uint8Array): AeadKey;
  /**
   * Encrypt; returns `headroom` bytes for the caller to fill in, then ciphertext, then the 16-byte tag, in one fresh
   * buffer, which a TCP connection may reuse once it has written it. `nonce` is 12 bytes (RFC 8439).
   */
  seal(key: AeadKey, nonce: Uint8Array, aad: Uint8Array, plaintext: Uint8Array, headroom?: number): Uint8Array;
  /** Decrypts ciphertext that is followed by its tag. Returns `undefined` if authentication fails. */
  open(key: AeadKey, nonce: Uint8Array, aad: Uint8Array, sealed: Uint8Array): Uint8Array | undefined;
  /**
   * Sets up a cipher before its message is known. Only adapters for which the setup costs more than encrypting a short
   * message offer this method.
   */
  prepareSeal?(key: AeadKey, nonce: Uint8Array): Sealer;
  prepareOpen?(key: AeadKey, nonce: Uint8Array): Opener;

  /** An Ed25519 key pair from a 32-byte seed. */
  signKey(seed: Uint8Array): SignKey;
  /** 64-byte Ed25519 signature over the concatenation of the parts. */
  sign(key: SignKey, ...parts: readonly Uint8Array[]): Uint8Array;
  /** Whether the signature over the concatenated parts is valid for the public key. Never throws on bad input. */
  verify(publicKey: Uint8Array, signature: Uint8Array, ...parts: readonly Uint8Array[]): boolean;

  /** An X25519 key pair from a 32-byte scalar. */
  dhKey(secret: Uint8Array): DhKey;
  /**
   * Computes the X25519 shared secret. Returns `undefined` if the result is all zero or the public key is not 32 bytes.
   */
  dh(key: DhKey, publicKey: Uint8Array): Uint8Array | undefined;

  /** CRC-32 (ISO-HDLC), continuing from `start`. */
  crc32(bytes: Uint8Array, start?: number): number;
  /** Constant-time equality; false for different lengths. */
  equal(a: Uint8Array, b: Uint8Array): boolean;
}

/**
 * What binds an identity to the machine it was made on. The agent's
 * hardware readers implement it; the identity file is sealed with a key derived from `secret`.
 */

export type BindingKind = 'none' | 'soft' | 'otp' | 'tpm';

export interface HardwareBinding {
  readonly kind: BindingKind;
  /** SHA-256 over the binding's public part; goes into the inception event (`hw.d`). 32 zero bytes for `none`. */
  readonly digest: Uint8Array;
  /**
   * The HKDF input from which the identity file's key is derived. It never leaves the process, but is not really secret
   * for `none` and `soft`.
   */
  readonly secret: Uint8Array;
  /** Named facts behind the digest (serial, SoC id, card CID, MAC …), so that a mismatch can say what changed. */
  readonly facts: ReadonlyMap<string, string>;
}

/** Codes that a person can type, in Crockford's base 32. The browser uses this file too. */
export const CODE_LETTERS = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
/**
 * The length of a pairing code. Every node can read a code's digest or public key, so this length and
 * `RECOVERY_LETTERS` must withstand offline guessing.
 */
export const PAIRING_LETTERS = 16;
export const RECOVERY_LETTERS = 28;

export const lettersOf = (typed: string): string =>
  typed
    .toUpperCase()
    .replace(/[^\dA-Z]/g, '')
    .replaceAll('O', '0')
    .replace(/[IL]/g, '1');

export const formatCode = (letters: string): string => letters.replace(/.{4}(?=.)/g, '$&-');

/** Returns the text whose SHA-256 is the seed of a sign-in code's Ed25519 key. */
export const recoveryMessage = (code: string): string => `robonet-sign-in-code\0${code}`;

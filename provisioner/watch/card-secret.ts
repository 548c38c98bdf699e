/** The form of the secret in a key line's comment. It has only letters, digits and hyphens, which every Imager accepts. */

export const CARD_SECRET_PREFIX = 'robonet-card-';
export const CARD_SECRET_DIGITS = 32;
/** Matches a secret. It is also a valid pattern for `grep -E`. */
export const CARD_SECRET = new RegExp(`${CARD_SECRET_PREFIX}[0-9a-f]{${String(CARD_SECRET_DIGITS)}}`);

/** Returns the text with the digits of every secret left out. */
export function withoutCardSecrets(text: string): string {
  return text.replaceAll(new RegExp(CARD_SECRET, 'g'), CARD_SECRET_PREFIX);
}

/**
 * Noise handshake patterns as data (Noise specification §7, §9): the tokens of each message, in order. The suite is fixed: 25519, ChaChaPoly, SHA256.
 */

/** A token of a Noise handshake pattern: a key to send, a Diffie-Hellman operation, or the pre-shared key. */
export type Token = 'e' | 's' | 'ee' | 'es' | 'se' | 'ss' | 'psk';

/** Patterns this implementation knows; XX and XXpsk0 are used on the wire, the others check it against public vectors. */
export type PatternName = 'XX' | 'XXpsk0' | 'XXpsk3' | 'NNpsk0';

/** A Noise handshake pattern: the tokens of each message. The two sides alternate, starting with the initiator. */
export interface Pattern {
  readonly protocolName: string;
  readonly messages: readonly (readonly Token[])[];
  readonly psk: boolean;
}

const patterns: Readonly<Record<PatternName, readonly (readonly Token[])[]>> = {
  XX: [['e'], ['e', 'ee', 's', 'es'], ['s', 'se']],
  XXpsk0: [
    ['psk', 'e'],
    ['e', 'ee', 's', 'es'],
    ['s', 'se'],
  ],
  XXpsk3: [['e'], ['e', 'ee', 's', 'es'], ['s', 'se', 'psk']],
  NNpsk0: [
    ['psk', 'e'],
    ['e', 'ee'],
  ],
};

export function patternOf(name: PatternName): Pattern {
  const messages = patterns[name];
  return {
    protocolName: `Noise_${name}_25519_ChaChaPoly_SHA256`,
    messages,
    psk: messages.some((tokens) => tokens.includes('psk')),
  };
}

/**
 * Randomness as a port: `Entropy` for keys, nonces and challenges (the operating system's generator in production, a
 * seeded one in the simulator), `Rng` for choices that need no secrecy (jitter, sampling).
 */

/** A source of random bytes for secrets. In production it is the operating system's CSPRNG. */
export type Entropy = (byteCount: number) => Uint8Array;

/**
 * A reproducible pseudo-random number generator. Each state machine forks its own, so that an extra draw in one does
 * not change the numbers of the others.
 */
export interface Rng {
  /** Returns the next pseudo-random number in [0, 1). */
  next(): number;
  /** An independent generator derived from this one's seed and the label. */
  fork(label: string): Rng;
}

/** A small deterministic generator (sfc32 seeded through FNV-1a); not for secrets. */
export function createRng(seed: string): Rng {
  let a = hash(`${seed}/a`);
  let b = hash(`${seed}/b`);
  let c = hash(`${seed}/c`);
  let d = 1;
  const next = (): number => {
    const t = (((a + b) >>> 0) + d) >>> 0;
    d = (d + 1) >>> 0;
    a = (b ^ (b >>> 9)) >>> 0;
    b = (c + (c << 3)) >>> 0;
    c = ((c << 21) | (c >>> 11)) >>> 0;
    c = (c + t) >>> 0;
    return t / 0x1_0000_0000;
  };
  for (let round = 0; round < 15; round += 1) next();
  return { next, fork: (label) => createRng(`${seed}/${label}`) };
}

function hash(text: string): number {
  let value = 0x811c9dc5;
  for (let index = 0; index < text.length; index += 1) {
    value ^= text.charCodeAt(index);
    value = Math.imul(value, 0x01000193) >>> 0;
  }
  return value;
}

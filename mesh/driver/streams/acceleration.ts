/** Measures which cipher and which hash are faster here. A Raspberry Pi 4 has instructions for neither AES nor SHA-256. */
import { createCipheriv, hash } from 'node:crypto';
import type { Acceleration } from '#mesh/streams/bulk.ts';

const SAMPLE_BYTES = 64 * 1024;
const ROUNDS = 5;

let measured: Acceleration | undefined;

export function acceleration(): Acceleration {
  measured ??= {
    aes: cipherMs('aes-128-gcm', 16) < cipherMs('chacha20-poly1305', 32),
    sha256: bestMs((sample) => digestOf(sample, true)) < bestMs((sample) => digestOf(sample, false)),
  };
  return measured;
}

export function digestOf(block: Uint8Array, sha256: boolean): Uint8Array {
  return hash(sha256 ? 'sha256' : 'blake2b512', block, 'buffer');
}

function cipherMs(name: string, keyBytes: number): number {
  return bestMs((sample) => createCipheriv(name, new Uint8Array(keyBytes), new Uint8Array(12)).update(sample));
}

function bestMs(work: (sample: Uint8Array) => unknown): number {
  const sample = new Uint8Array(SAMPLE_BYTES);
  let best = Infinity;
  for (let round = 0; round < ROUNDS; round += 1) {
    const startedAt = performance.now();
    work(sample);
    best = Math.min(best, performance.now() - startedAt);
  }
  return best;
}

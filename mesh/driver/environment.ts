/** A node's options with their defaults filled in. */
import type { CryptoPort } from '#core/crypto/crypto.ts';
import type { Log } from '#core/log/log.ts';
import { createNodeCrypto, systemEntropy } from '#core/node/crypto.ts';
import type { Entropy } from '#core/random/random.ts';
import { createSystemClock, type DriverClock } from './clock.ts';
import type { MeshNodeOptions } from './mesh-node-options.ts';

export interface Environment {
  readonly options: MeshNodeOptions;
  readonly crypto: CryptoPort;
  readonly entropy: Entropy;
  readonly clock: DriverClock;
  readonly log: Log;
}

export function environmentOf(options: MeshNodeOptions): Environment {
  return {
    options,
    crypto: options.crypto ?? createNodeCrypto(),
    entropy: options.entropy ?? systemEntropy,
    clock: options.clock ?? createSystemClock(options.clockRate ?? 1),
    log: options.log ?? (() => undefined),
  };
}

export function wordsOf(error: unknown): string {
  return error instanceof Error ? error.message : 'unknown error';
}

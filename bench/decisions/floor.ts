/**
 * Measures the unavoidable costs of a write among three voters: signing, verifying and syncing to disk
 * (docs/internals/decisions/0048-consensus-performance.md).
 */
import { closeSync, fdatasyncSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { median } from '#bench/statistics.ts';
import { createNodeCrypto, systemEntropy } from '#core/node/crypto.ts';
import { replaceFile } from '#core/node/disk.ts';

const SAMPLES = 301;
const ENTRY_BYTES = 250;

/**
 * Measures the time to sign, verify, append and replace a file, and returns a line of text to print under the table.
 */
export function measureFloor(): string {
  const crypto = createNodeCrypto();
  const key = crypto.signKey(systemEntropy(32));
  const entry = systemEntropy(ENTRY_BYTES);
  const signature = crypto.sign(key, entry);
  const signUs = microseconds(() => crypto.sign(key, entry));
  const verifyUs = microseconds(() => crypto.verify(key.publicKey, signature, entry));
  const most = Math.round(1e6 / Math.max(verifyUs, (signUs + 2 * verifyUs) / availableParallelism()));
  const folder = mkdtempSync(join('dist', 'bench-floor-'));
  const journal = openSync(join(folder, 'journal'), 'a');
  try {
    const appendUs = microseconds(() => {
      writeSync(journal, entry);
      fdatasyncSync(journal);
    });
    const replaceUs = microseconds(() => replaceFile(join(folder, 'keys'), entry));
    return `Floor, µs: sign ${signUs}, verify ${verifyUs}, so at most ${most} entries a second; confirmed append ${appendUs}, file replaced ${replaceUs}\n`;
  } finally {
    closeSync(journal);
    rmSync(folder, { recursive: true, force: true });
  }
}

function microseconds(action: () => unknown): number {
  const samples = Array.from({ length: SAMPLES }, () => {
    const since = performance.now();
    action();
    return performance.now() - since;
  });
  return Math.round(1_000 * median(samples));
}

import { Semaphore } from 'async-mutex';
import { hash, scrypt } from 'node:crypto';
import { memoryBudget } from '#core/node/memory-budget.ts';

const HASH_BYTES = 6;
const CACHED_MAX = 32;

/** Caches recent hashes, because a command plans twice: once to show the plan, and once to deploy. */
const cache = new Map<string, string>();
const derivations = new Semaphore(memoryBudget().keyDerivationsMax);

/**
 * Returns a hash that identifies private content in a record that every member can read. scrypt makes it slow to test
 * guesses.
 */
export async function slowHash(content: string, salt: string): Promise<string> {
  const key = hash('sha256', `${salt}\0${content}`);
  const result = cache.get(key) ?? (await derivations.runExclusive(() => derive(content, salt)));
  if (cache.size >= CACHED_MAX) cache.clear();
  cache.set(key, result);
  return result;
}

function derive(content: string, salt: string): Promise<string> {
  return new Promise((resolve, reject) => {
    scrypt(content, salt, HASH_BYTES, { N: 2 ** 15, p: 2, maxmem: 2 ** 26 }, (error, key) =>
      error === null ? resolve(key.toString('hex')) : reject(error),
    );
  });
}

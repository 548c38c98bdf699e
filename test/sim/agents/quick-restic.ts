/** Each backup seals and opens the same files of restic again. Both are pure functions, so their results are remembered. */
import { Cipher, RepositoryKey } from '#agent/features/maintenance/backups/restic/repository-key.ts';

const RESULTS_MAX = 50_000;
const { seal } = Cipher.prototype;
const identities = new WeakMap<Cipher, string>();
const results = new Map<string, Buffer | undefined>();

function identityOf(cipher: Cipher): string {
  if (!identities.has(cipher)) identities.set(cipher, seal.call(cipher, '').toString('latin1'));
  return identities.get(cipher)!;
}

function remember(prototype: Cipher, method: string): void {
  const compute = prototype[method];
  prototype[method] = function (this: Cipher, input: Uint8Array | string) {
    const key = `${identityOf(this)} ${method} ${Buffer.from(input).toString('latin1')}`;
    if (results.size >= RESULTS_MAX) results.clear();
    if (!results.has(key)) results.set(key, compute.call(this, input));
    const result = results.get(key);
    return result && Buffer.from(result);
  };
}

for (const method of ['seal', 'open', 'decrypt', 'keyFile']) remember(Cipher.prototype, method);
remember(RepositoryKey.prototype, 'configFile');

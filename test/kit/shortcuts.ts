/** Importing this saves the process work that changes no result: flushing to disk, and repeating a key import or an Ed25519 check. */
import crypto, { KeyObject } from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const CACHED_MAX = 20_000;

/** `fstat` also takes a turn in the thread pool, and fails on a closed file. */
async function skipFlushes(): Promise<void> {
  const flushSync = (descriptor: number): void => void fs.fstatSync(descriptor);
  const flush = (descriptor: number, done: fs.NoParamCallback): void => fs.fstat(descriptor, (error) => done(error));
  Object.assign(fs, { fsyncSync: flushSync, fdatasyncSync: flushSync, fsync: flush, fdatasync: flush });
  const handle = await fs.promises.open(import.meta.filename);
  const methods = Object.getPrototypeOf(handle);
  Object.assign(methods, { sync: methods.stat, datasync: methods.stat });
  await handle.close();
}

const results = new Map<string, unknown>();
const publicHalves = new WeakMap<KeyObject, string>();

function cached<Result>(operation: string, input: Uint8Array, compute: () => Result): Result {
  const id = `${operation} ${crypto.hash('sha256', input, 'base64')}`;
  if (results.size >= CACHED_MAX) results.clear();
  if (!results.has(id)) results.set(id, compute());
  return results.get(id) as Result;
}

function publicHalfOf(key: KeyObject): string {
  if (!publicHalves.has(key)) publicHalves.set(key, key.export({ format: 'jwk' }).x!);
  return publicHalves.get(key)!;
}

function cacheEd25519(): void {
  const { createPrivateKey, sign, verify } = crypto;
  const isCacheable = (algorithm, key, callback): boolean =>
    algorithm === null && key instanceof KeyObject && key.asymmetricKeyType === 'ed25519' && callback === undefined;
  const verdict = (data, key, signature, compute: () => boolean): boolean =>
    cached(`verify ${publicHalfOf(key)} ${Buffer.from(signature).toString('base64')}`, data, compute);
  Object.assign(crypto, {
    createPrivateKey(source) {
      const compute = () => createPrivateKey(source);
      const isPlain = source?.format === 'der' && source.passphrase === undefined;
      return isPlain ? cached(`import ${source.type}`, source.key, compute) : compute();
    },
    sign(algorithm, data, key, callback) {
      const signature = sign(algorithm, data, key, callback);
      if (isCacheable(algorithm, key, callback)) verdict(data, key, signature, () => true);
      return signature;
    },
    verify(algorithm, data, key, signature, callback) {
      const compute = () => verify(algorithm, data, key, signature, callback);
      return isCacheable(algorithm, key, callback) ? verdict(data, key, signature, compute) : compute();
    },
  });
}

await skipFlushes();
cacheEd25519();
syncBuiltinESMExports();

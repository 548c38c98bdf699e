/** Each simulated process draws from its own seeded generator. */
import crypto from 'node:crypto';
import { runningProcess } from './processes.ts';

/** RFC 8410, and RFC 5915 for P-256: a private key is this prefix and 32 bytes. */
const PKCS8 = {
  x25519: '302e020100300506032b656e04220420',
  ed25519: '302e020100300506032b657004220420',
  ec: '3041020100301306072a8648ce3d020106082a8648ce3d030107042730250201010420',
};

const next = (): number => runningProcess()?.rng.next() ?? 0.5;
const randomBytes = (count: number): Buffer => Buffer.alloc(count).map(() => next() * 256) as Buffer;

function generateKeyPairSync(type: keyof typeof PKCS8): crypto.KeyPairKeyObjectResult {
  const key = Buffer.concat([Buffer.from(PKCS8[type], 'hex'), randomBytes(32)]);
  const privateKey = crypto.createPrivateKey({ key, format: 'der', type: 'pkcs8' });
  return { privateKey, publicKey: crypto.createPublicKey(privateKey) };
}

export function installRandom(): void {
  Math.random = next;
  Object.assign(crypto, {
    randomBytes,
    generateKeyPairSync,
    randomInt: (low, high) => (high === undefined ? Math.floor(next() * low) : low + Math.floor(next() * (high - low))),
    randomUUID: () =>
      randomBytes(16)
        .toString('hex')
        .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-'),
    // The real one ends on another thread, at a time that no seed decides.
    scrypt: (secret, salt, length, _cost, done) => done(null, crypto.scryptSync(secret, salt, length, { N: 2 })),
  });
}

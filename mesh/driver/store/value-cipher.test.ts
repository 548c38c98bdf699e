import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { hex, utf8 } from '#core/bytes/bytes.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { decodeEnvelope, overheadOf } from '#mesh/encryption/envelope.ts';
import { Keyring } from '#mesh/encryption/keyring.ts';
import { ValueCipher } from './value-cipher.ts';

function cipherOf(keyring: Keyring, excerptOf: (value: Uint8Array) => Uint8Array): ValueCipher {
  const cipher = new ValueCipher(randomBytes);
  cipher.audienceOf = () => ({ scope: '', excerptOf });
  cipher.observe({ keyring, currentKey: () => keyring.currentKey({ from: 0, to: 0 }, randomBytes) });
  return cipher;
}

test('E-10: an approver sees a write only if it can decrypt it, and remote devices would read its true excerpt', () => {
  const keyring = new Keyring(createNodeCrypto());
  const firstByte = (value: Uint8Array) => value.subarray(0, 1);
  const approver = cipherOf(keyring, firstByte);
  const writes = [{ kind: 'put', key: 'config/a', value: utf8('shown') }] as const;
  const decrypted = (requester: ValueCipher) => approver.decryptForApproval(requester.encrypt(writes).writes);
  expect(decrypted(approver)).toEqual(writes);
  expect(decrypted(cipherOf(keyring, () => utf8('other')))).toBeUndefined();
  expect(decrypted(cipherOf(new Keyring(createNodeCrypto()), firstByte))).toBeUndefined();
});

test("a value's length is known without its key", () => {
  const cipher = cipherOf(new Keyring(createNodeCrypto()), () => utf8('excerpt'));
  const plaintext = utf8('twelve bytes');
  const [{ value }] = cipher.encrypt([{ kind: 'put', key: 'kv/a', value: plaintext }]).writes;
  expect(value.length - overheadOf(value)).toBe(12);
  expect(overheadOf(plaintext)).toBe(0);
});

test('every value gets its own nonce, and can be decrypted after later values were encrypted', () => {
  const keyring = new Keyring(createNodeCrypto());
  const cipher = cipherOf(keyring, () => utf8(''));
  const writes = Array.from({ length: 300 }, (_, index) => ({ kind: 'put', key: 'kv/a', value: utf8(`${index}`) }));
  const values = cipher.encrypt(writes).writes.map(({ value }) => value);
  expect(new Set(values.map((value) => hex(decodeEnvelope(value).nonce))).size).toBe(300);
  expect(values.map((value) => keyring.decrypt(value))).toEqual(writes.map(({ value }) => value));
});

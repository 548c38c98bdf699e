import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type FileSignature, readPublicKeys, readSignature, SIGNED_HASH, signatureFault } from './minisign.ts';

const folder = mkdtempSync(join(tmpdir(), 'minisign-'));
const path = (name: string): string => join(folder, name);
const minisign = (...words: readonly string[]): string =>
  execFileSync('minisign', [...words], { cwd: folder, encoding: 'utf8' });
const digest = (text: string): Uint8Array => createHash(SIGNED_HASH).update(text).digest();

const release = 'a release '.repeat(1_000);
let keys: ReturnType<typeof readPublicKeys> = [];
let signature: FileSignature;

beforeAll(() => {
  writeFileSync(path('release'), release);
  for (const name of ['own', 'other']) minisign('-G', '-W', '-p', `${name}.pub`, '-s', `${name}.key`);
  minisign('-S', '-s', 'own.key', '-m', 'release', '-t', 'robonet 1.2.3');
  keys = readPublicKeys(readFileSync(path('own.pub'), 'utf8'));
  signature = readSignature(readFileSync(path('release.minisig'), 'utf8')) as FileSignature;
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

test("a signature of Debian's minisign holds, and names its key as the tool does", () => {
  expect(signatureFault(keys, signature, digest(release))).toBeUndefined();
  expect(signature.comment).toBe('robonet 1.2.3');
  expect(readFileSync(path('own.pub'), 'utf8')).toContain(keys[0]!.id);
});

test('the number of a key is written without zeros in front, as the tool does', () => {
  const text =
    'untrusted comment: minisign public key 30A5DE118C401DD\nRWTdAcQY4V0KA6BpxPVuWUVr5PCflhiajPVRfDffJseO1mfKrn67AM69\n';
  expect(readPublicKeys(text).map(({ id }) => id)).toEqual(['30A5DE118C401DD']);
});

test.each(['\r\n', '\r'])('a key file may end its lines with %j', (end) => {
  const text = readFileSync(path('own.pub'), 'utf8').replaceAll('\n', end);
  expect(readPublicKeys(text)).toMatchObject([{ id: signature.keyId }]);
});

test('nothing but the signed file, comment and key will do', () => {
  expect(signatureFault(keys, signature, digest(release.slice(1)))).toContain('truncated, corrupted or modified');
  expect(signatureFault(keys, { ...signature, comment: 'robonet 9.9.9' }, digest(release))).toContain('comment');
  expect(signatureFault(readPublicKeys(readFileSync(path('other.pub'), 'utf8')), signature, digest(release))).toContain(
    `made with the key ${signature.keyId}`,
  );
  const both = readPublicKeys(readFileSync(path('other.pub'), 'utf8') + readFileSync(path('own.pub'), 'utf8'));
  expect(both).toHaveLength(2);
  expect(signatureFault(both, signature, digest(release))).toBeUndefined();
});

test('a file that is no signature, or one of the old kind, is named as such', () => {
  expect(readSignature('')).toBe('it is not a minisign signature');
  expect(readSignature(readFileSync(path('own.pub'), 'utf8'))).toBe('it is not a minisign signature');
  minisign('-S', '-l', '-s', 'own.key', '-m', 'release', '-x', 'old.minisig');
  expect(readSignature(readFileSync(path('old.minisig'), 'utf8'))).toContain('a legacy signature');
});

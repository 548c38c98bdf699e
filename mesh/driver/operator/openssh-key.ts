/** Ed25519 keys in OpenSSH's format (PROTOCOL.key). ssh2 cannot write a given key, or read the public half of an encrypted one. */
import { u32 } from '#core/bytes/bytes.ts';
import type { SignKey } from '#core/crypto/crypto.ts';

const MAGIC = Buffer.from('openssh-key-v1\0');
const TYPE = 'ssh-ed25519';
const KEY_BYTES = 32;

export interface OpenSshKey {
  readonly publicKey: Uint8Array;
  /** The private key's seed. Null if the file is encrypted, or holds only the public key. */
  readonly seed: Uint8Array | null;
  readonly isEncrypted: boolean;
}

function fields(...values: readonly (string | Uint8Array)[]): Buffer {
  return Buffer.concat(values.flatMap((value) => [u32(value.length), Buffer.from(value)]));
}

export function sshPublicKey(publicKey: Uint8Array): string {
  return `${TYPE} ${fields(TYPE, publicKey).toString('base64')}`;
}

export function encodeOpenSshKey({ publicKey, seed }: SignKey): string {
  const secret = Buffer.concat([
    u32(0),
    u32(0),
    fields(TYPE, publicKey, Buffer.concat([seed, publicKey]), 'robonet operator'),
  ]);
  const padding = Uint8Array.from({ length: -secret.length & 7 }, (_, index) => index + 1);
  const body = Buffer.concat([
    MAGIC,
    fields('none', 'none', ''),
    u32(1),
    fields(fields(TYPE, publicKey), Buffer.concat([secret, padding])),
  ]);
  return `-----BEGIN OPENSSH PRIVATE KEY-----\n${body.toString('base64').replaceAll(/.{1,70}/g, '$&\n')}-----END OPENSSH PRIVATE KEY-----\n`;
}

/** Reads a private key file or a public key line. */
export function decodeOpenSshKey(text: string): OpenSshKey | undefined {
  const [, line, armored] =
    /^(?:ssh-ed25519\s+(\S+)|-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)-----END)/.exec(text.trim()) ?? [];
  const bytes = Buffer.from(line ?? armored ?? '', 'base64');
  // The public key always follows its type in the clear. An unencrypted file repeats it before the secret.
  const publicKey = keyAfter(bytes, fields(TYPE), u32(KEY_BYTES));
  if (publicKey === null) return undefined;
  const isEncrypted = armored !== undefined && bytes.indexOf(fields('none')) !== MAGIC.length;
  const seed = keyAfter(bytes, fields(TYPE, publicKey), u32(2 * KEY_BYTES));
  return armored !== undefined && !isEncrypted && seed === null ? undefined : { publicKey, seed, isEncrypted };
}

function keyAfter(bytes: Buffer, ...parts: readonly Uint8Array[]): Uint8Array | null {
  const prefix = Buffer.concat(parts);
  const start = bytes.indexOf(prefix) + prefix.length;
  return start < prefix.length || start + KEY_BYTES > bytes.length
    ? null
    : new Uint8Array(bytes.subarray(start, start + KEY_BYTES));
}

/** Key files and agent keys for the built-in client. */
import { readFile, stat } from 'node:fs/promises';
import ssh2, { type BaseAgent, type ParsedKey } from 'ssh2';
import { messageOf } from '#core/node/command-line/report.ts';
import { connectTimeoutMs, secretFileBytesMax } from './limits.ts';

export type Identity =
  | { readonly kind: 'missing' }
  | { readonly kind: 'invalid' | 'unsupported'; readonly why: string }
  | { readonly kind: 'locked'; readonly text: Buffer }
  | { readonly kind: 'private' | 'public'; readonly key: ParsedKey };

/** Classify a key file. */
export async function readIdentity(file: string): Promise<Identity> {
  let text: Buffer;
  try {
    if ((await stat(file)).size > secretFileBytesMax)
      return { kind: 'invalid', why: `${file} is larger than any private key` };
    text = await readFile(file);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return { kind: 'missing' };
    return {
      kind: 'invalid',
      why: `the key ${file} cannot be read: ${messageOf(error)}`,
    };
  }
  const key = ssh2.utils.parseKey(text);
  if (!(key instanceof Error)) return { kind: key.isPrivateKey() ? 'private' : 'public', key };
  if (/no passphrase given/i.test(key.message)) return { kind: 'locked', text };
  return /PRIVATE KEY-----|^\S+@openssh\.com /.test(text.toString('latin1'))
    ? { kind: 'unsupported', why: `${file} is a type of key that needs OpenSSH` }
    : { kind: 'invalid', why: `${file} is not a private key that can be used` };
}

/**
 * Returns a client for the SSH agent at `socket` that offers the keys of `files` first. With `only`, it offers no other
 * keys (IdentitiesOnly).
 */
export async function keyAgent(socket: string, files: readonly string[], only: boolean): Promise<BaseAgent> {
  const identities = await Promise.all(files.flatMap((file) => [file, `${file}.pub`]).map(readIdentity));
  const named = identities.flatMap((identity) => ('key' in identity ? [identity.key.getPublicSSH()] : []));
  const isNamed = (key: ParsedKey): boolean => named.some((blob) => blob.equals(key.getPublicSSH()));
  const agent = ssh2.createAgent(socket);
  const list = agent.getIdentities.bind(agent);
  agent.getIdentities = (done): void => {
    // An agent that does not answer counts as empty: node-ssh would end the login at its error.
    list((_error, found) => {
      const keys = (found ?? []) as ParsedKey[];
      done(null, [...keys.filter(isNamed), ...(only ? [] : keys.filter((key) => !isNamed(key)))]);
    });
  };
  return agent;
}

/** Returns the number of keys in the SSH agent at `socket`, or null if no agent responds. */
export function countAgentKeys(socket: string): Promise<number | null> {
  return new Promise((resolve) => {
    setTimeout(resolve, connectTimeoutMs, null).unref();
    ssh2.createAgent(socket).getIdentities((_error, keys) => resolve(keys?.length ?? null));
  });
}

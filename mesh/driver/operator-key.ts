/** The invoking user's operator key. Only command-line programs read it; the agent never does. */
import { createPrivateKey, generateKeyPairSync, randomUUID } from 'node:crypto';
import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import type { SignKey } from '#core/crypto/crypto.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { OPERATOR_NAME } from '#mesh/approvals/operators.ts';

const PUBLIC_KEY_TEXT = /^rnop1\.[\w-]{43}$/;

type Environment = Readonly<Record<string, string | undefined>>;

export interface OperatorKey {
  readonly path: string;
  /** The user's login name. */
  readonly name: string;
  readonly key: SignKey;
}

export function formatPublicKey(key: Uint8Array): string {
  return `rnop1.${Buffer.from(key).toString('base64url')}`;
}

export function parsePublicKey(text: string): Uint8Array {
  if (PUBLIC_KEY_TEXT.test(text.trim())) return new Uint8Array(Buffer.from(text.trim().slice('rnop1.'.length), 'base64url'));
  throw new Fault('RN-CLI-001', 'an operator key is "rnop1." followed by 43 characters', { next: 'Its owner can print it with `robonet operator key`.' });
}

/** Null if the user has no key. */
export function loadOperatorKey(env: Environment): OperatorKey | null {
  return asInvokingUser(env, (path) => (existsSync(path) ? read(path) : null));
}

/** Creates the key if the user has none. An existing file is never replaced. */
export function ensureOperatorKey(env: Environment): OperatorKey {
  return asInvokingUser(env, (path) => {
    if (existsSync(path)) return read(path);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const temporary = `${path}.${randomUUID()}`;
    try {
      writeFileSync(temporary, generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600, flag: 'wx', flush: true });
      linkSync(temporary, path);
    } catch (error) {
      // Another command may have created the key meanwhile.
      if (!existsSync(path)) throw error;
    } finally {
      rmSync(temporary, { force: true });
    }
    return read(path);
  });
}

function read(path: string): OperatorKey {
  const seed = seedOf(readFileSync(path, 'utf8'));
  if (seed === undefined) throw new Error('it is not an unencrypted Ed25519 private key in PEM format');
  const login = account()?.username ?? '';
  return { path, name: OPERATOR_NAME.test(login) ? login : 'owner', key: createNodeCrypto().signKey(Buffer.from(seed, 'base64url')) };
}

function seedOf(pem: string): string | undefined {
  try {
    const { crv, d } = createPrivateKey(pem).export({ format: 'jwk' });
    return crv === 'Ed25519' ? d : undefined;
  } catch {
    return undefined;
  }
}

/** Undefined for a user id without a passwd entry, as in some containers. */
function account(): { readonly username: string; readonly homedir: string } | undefined {
  try {
    return userInfo();
  } catch {
    return undefined;
  }
}

/** Under sudo, takes on the identity of the user who ran it, so that the key is in their home and belongs to them. */
function asInvokingUser<Result>(env: Environment, action: (path: string) => Result): Result {
  const uid = Number(env['SUDO_UID']);
  const isSudo = process.geteuid?.() === 0 && uid > 0;
  const ownGid = process.getegid?.() ?? 0;
  let path = env['ROBONET_OPERATOR_KEY'] ?? '';
  try {
    if (isSudo) {
      process.setegid?.(Number(env['SUDO_GID'] ?? uid));
      process.seteuid?.(uid);
    }
    path ||= join((isSudo ? account()?.homedir : env['HOME']) ?? homedir(), '.config', 'robonet', 'operator.key');
    return action(path);
  } catch (error) {
    throw new Fault('RN-MESH-130', `cannot use the operator key ${path}: ${messageOf(error)}`, { cause: error });
  } finally {
    if (isSudo) {
      process.seteuid?.(0);
      process.setegid?.(ownGid);
    }
  }
}

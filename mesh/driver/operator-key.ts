/** The invoking user's operator key. Only command-line programs read it; the agent never does. */
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync, linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { OPERATOR_NAME } from '#mesh/approvals/operators.ts';
import { decodeOpenSshKey, encodeOpenSshKey, type OpenSshKey } from './operator/openssh-key.ts';
import { type Signer, unlock } from './operator/signer.ts';
import { account, asInvokingUser, type Environment, operatorKeyPath } from './operator/user-folder.ts';

const PUBLIC_KEY_TEXT = /^rnop1\.[\w-]{43}$/;

export interface OperatorKey {
  readonly path: string;
  /** The user's login name. */
  readonly name: string;
  readonly text: string;
  readonly key: OpenSshKey;
}

export function formatPublicKey(key: Uint8Array): string {
  return `rnop1.${Buffer.from(key).toString('base64url')}`;
}

export function parsePublicKey(text: string): Uint8Array {
  if (PUBLIC_KEY_TEXT.test(text.trim()))
    return new Uint8Array(Buffer.from(text.trim().slice('rnop1.'.length), 'base64url'));
  const ssh = text.trim().startsWith('ssh-') ? decodeOpenSshKey(text) : undefined;
  if (ssh !== undefined) return ssh.publicKey;
  throw new Fault(
    ERROR_CODE.invalidCommandLine,
    'an operator key is "rnop1." followed by 43 characters, or an ssh-ed25519 public key',
    {
      next: 'Its owner can print it with `robonet operator key`.',
    },
  );
}

/** Reads the invoking user's operator key. Returns null if the user has none. */
export function loadOperatorKey(env: Environment): OperatorKey | null {
  return withKeyFile(env, (path) => (existsSync(path) ? read(path) : null));
}

/** Creates the key if the user has none. An existing file is never replaced. */
export function ensureOperatorKey(env: Environment): OperatorKey {
  return withKeyFile(env, (path) => {
    if (existsSync(path)) return read(path);
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const temporary = `${path}.${randomUUID()}`;
    try {
      writeFileSync(temporary, encodeOpenSshKey(createNodeCrypto().signKey(randomBytes(32))), {
        mode: 0o600,
        flag: 'wx',
        flush: true,
      });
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

/** Returns a signer for the invoking user's operator key. May prompt for the key's passphrase. */
export async function operatorSigner(env: Environment): Promise<Signer> {
  const file = loadOperatorKey(env);
  if (file === null) throw new Fault(ERROR_CODE.operatorNotPermitted, 'you have no operator key');
  return unlock(file, env);
}

function read(path: string): OperatorKey {
  const text = readFileSync(path, 'utf8');
  const key = decodeOpenSshKey(text);
  if (key === undefined) throw new Error('it is not an Ed25519 key in OpenSSH format');
  const login = account()?.username ?? '';
  return { path, name: OPERATOR_NAME.test(login) ? login : 'owner', text, key };
}

function withKeyFile<Result>(env: Environment, action: (path: string) => Result): Result {
  return asInvokingUser(env, (folder) => {
    const path = operatorKeyPath(env, folder);
    try {
      return action(path);
    } catch (error) {
      throw new Fault(ERROR_CODE.operatorKeyUnavailable, `cannot use the operator key ${path}: ${messageOf(error)}`, {
        cause: error,
      });
    }
  });
}

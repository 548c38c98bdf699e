/** Signs with an operator key: directly, through the SSH agent, or after asking for its passphrase. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { type OpenSshKey, sshPublicKey } from './openssh-key.ts';
import type { Environment } from './user-folder.ts';

const WINDOWS_AGENT = String.raw`\\.\pipe\openssh-ssh-agent`;
const PASSPHRASE_ATTEMPTS = 3;

export interface Signer {
  readonly publicKey: Uint8Array;
  sign(message: Uint8Array): Promise<Uint8Array>;
}

interface KeyFile {
  readonly path: string;
  readonly text: string;
  readonly key: OpenSshKey;
}

/** The signers of decrypted keys, by the key file's content, so that a command asks for a passphrase only once. */
const decrypted = new Map<string, Signer>();

/**
 * Returns a signer for the key without prompting: from the file itself, an earlier prompt or the SSH agent. Undefined
 * if none of these has the private key.
 */
export async function unlockQuietly(file: KeyFile, env: Environment): Promise<Signer | undefined> {
  const { seed } = file.key;
  if (seed !== null) {
    const crypto = createNodeCrypto();
    const key = crypto.signKey(seed);
    return { publicKey: key.publicKey, sign: (message) => Promise.resolve(crypto.sign(key, message)) };
  }
  return decrypted.get(file.text) ?? fromAgent(file.key, env);
}

export async function unlock(file: KeyFile, env: Environment): Promise<Signer> {
  const { isEncrypted } = file.key;
  const signer = await unlockQuietly(file, env);
  if (signer !== undefined) return signer;
  if (isEncrypted && process.stdin.isTTY && process.stderr.isTTY) return askPassphrase(file);
  throw new Fault(
    ERROR_CODE.operatorKeyUnavailable,
    `the operator key ${file.path} is not in the SSH agent${isEncrypted ? ', and there is no terminal to ask for its passphrase' : ''}`,
    {
      next: `Run \`ssh-add ${file.path.replace(/\.pub$/, '')}\`.`,
    },
  );
}

async function fromAgent({ publicKey }: OpenSshKey, env: Environment): Promise<Signer | undefined> {
  const socket = env['SSH_AUTH_SOCK'] || (process.platform === 'win32' ? WINDOWS_AGENT : '');
  if (socket === '') return undefined;
  const { default: ssh2 } = await import('ssh2');
  const agent = new ssh2.OpenSSHAgent(socket);
  const holdsKey = await new Promise<boolean>((resolve) => {
    agent.getIdentities((_error, keys = []) =>
      resolve(keys.some((key) => 'getPublicSSH' in key && key.getPublicSSH().includes(Buffer.from(publicKey)))),
    );
  });
  const sign = (message: Uint8Array): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      agent.sign(sshPublicKey(publicKey), Buffer.from(message), {}, (_error, signature) => {
        if (signature === undefined)
          reject(
            new Fault(ERROR_CODE.operatorKeyUnavailable, 'the SSH agent refused to sign', {
              next: 'Unlock it, and check `ssh-add -l`.',
            }),
          );
        else resolve(signature);
      });
    });
  return holdsKey ? { publicKey, sign } : undefined;
}

async function askPassphrase({ path, text, key: { publicKey } }: KeyFile): Promise<Signer> {
  const [{ default: ssh2 }, { password }] = await Promise.all([import('ssh2'), import('@clack/prompts')]);
  for (let attempt = 0; attempt < PASSPHRASE_ATTEMPTS; attempt += 1) {
    const typed = await password({
      message: `${attempt > 0 ? 'Wrong. ' : ''}Passphrase for ${path}`,
      output: process.stderr,
    });
    if (typeof typed === 'symbol') throw new Fault(ERROR_CODE.interrupted, 'interrupted');
    const key = ssh2.utils.parseKey(text, typed);
    if (key instanceof Error) continue;
    const signer: Signer = { publicKey, sign: (message) => Promise.resolve(key.sign(Buffer.from(message))) };
    decrypted.set(text, signer);
    return signer;
  }
  throw new Fault(ERROR_CODE.operatorKeyUnavailable, `wrong passphrase for ${path}`, {
    next: 'Try again. To replace a lost key, run `robonet operator add` on a voter.',
  });
}

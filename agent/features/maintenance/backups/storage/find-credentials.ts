/** Collects the credentials of a target from this computer, in a form that also works on another. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { readText } from '#agent/features/storage/objects/public/read-key.ts';
import type { Environment } from '#mesh/driver/operator/user-folder.ts';
import type { Address } from './address.ts';
import {
  badCredentials,
  type Credentials,
  credentialsSchema,
  optionName,
  type Options,
  OWN_REMOTE,
  parseCredentials,
  selectRemotes,
  singleLine,
} from './credentials.ts';
import { knownHostKeys, runRclone } from './programs.ts';

const AWS_VARIABLES =
  /^AWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|(?:DEFAULT_)?REGION|ENDPOINT_URL(?:_S3)?)$/;

const inHome = (path: string, env: Environment): string => path.replace(/^~(?=\/)/, () => env['HOME'] ?? homedir());

export function credentialsInFile(address: Address, file: string, env: Environment): Promise<Credentials> {
  return complete(address, parseCredentials(readText(file), file), env);
}

/** Returns the credentials from the AWS environment variables, or from rclone's configuration. */
export async function credentialsInEnvironment(address: Address, env: Environment): Promise<Credentials> {
  if (address.kind === 'rclone') {
    const dump = await runRclone(['config', 'dump', '--ask-password=false'], env);
    return complete(address, credentialsSchema.parse({ remotes: JSON.parse(dump) as unknown }), env);
  }
  const variables = Object.entries(env).filter(([name]) => AWS_VARIABLES.test(name));
  const options = Object.fromEntries(variables.map(([name, value = '']) => [optionName(name), value]));
  return complete(address, { remotes: { [OWN_REMOTE]: options } }, env);
}

/**
 * Returns credentials that use the user's own SSH agent or key. That key opens more than the backup, so it must never
 * be stored.
 */
export function personalSshKey(address: Address, env: Environment): Promise<Credentials> {
  const file = ['id_ed25519', 'id_ecdsa', 'id_rsa'].map((name) => inHome(`~/.ssh/${name}`, env)).find(existsSync);
  const fromFile: Options = file === undefined ? {} : { key_file: file };
  const options = env['SSH_AUTH_SOCK'] ? { key_use_agent: 'true' } : fromFile;
  return complete(address, { remotes: { [OWN_REMOTE]: options } }, env);
}

async function complete(address: Address, given: Credentials, env: Environment): Promise<Credentials> {
  const remotes = selectRemotes(address, given.remotes);
  for (const options of Object.values(remotes)) {
    const { key_file: keyFile, password } = options;
    if (keyFile !== undefined) {
      options['key_pem'] = singleLine(readText(inHome(keyFile, env)));
      delete options['key_file'];
    }
    if (address.kind === 'sftp' && password !== undefined) {
      options['pass'] = await runRclone(['obscure', '-'], env, password);
      delete options['password'];
    }
  }
  if (address.kind !== 'sftp') return { remotes, certificates: given.certificates };
  const host = address.host.replaceAll(/[[\]]/g, '');
  const pattern = address.port === '22' ? host : `[${host}]:${address.port}`;
  const knownHosts = given.knownHosts ?? (await knownHostKeys(pattern, join(inHome('~/.ssh', env), 'known_hosts')));
  if (knownHosts === '')
    throw badCredentials(
      `the host key of ${host} is not in ~/.ssh/known_hosts`,
      `Log in once with \`sftp -P ${address.port} ${address.user}@${address.host}\`, and check its fingerprint.`,
    );
  return { remotes, knownHosts };
}

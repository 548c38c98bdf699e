/**
 * The one file that opens a mesh's backups. Its first line of digits is the store's key, as in a `store.key`. The rest
 * is in comments, so that everything that reads such a file also reads this one.
 */
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { asInvokingUser, type Environment } from '#mesh/driver/operator/user-folder.ts';
import { errors } from './errors.ts';
import { parseKey, readText } from './read-key.ts';
import { StoreKey } from './store-key.ts';

export interface RecoveryFile {
  readonly storeKey: string;
  /** The private halves of the keys to which secrets were sealed, oldest first. */
  readonly secretsKeys: readonly string[];
  /** By address, the credentials of a remote target as JSON. */
  readonly targets: Readonly<Record<string, string>>;
  /** It was read from a file that a backup saved, and not from the output of `store key`. */
  readonly hasHeading?: boolean;
}

const HEADING = '# The recovery key of a roboNet mesh.';

export function grouped(secret: string): string {
  return secret.replaceAll(/.{8}(?!$)/g, '$&-');
}

export function readRecoveryFile(path: string): RecoveryFile {
  const text = readText(path);
  const targets = [...text.matchAll(/^\s*#\s*target (.+?): (\{.*)$/gmu)];
  return {
    storeKey: parseKey(text, path),
    hasHeading: text.includes(HEADING),
    secretsKeys: Array.from(text.matchAll(/^\s*#\s*secrets key:(.*)$/gimu), ([, key = '']) => parseKey(key, path)),
    targets: Object.fromEntries(targets.map(([, address = '', credentials = '']) => [address, credentials])),
  };
}

export function recoveryLines({ storeKey, secretsKeys, targets }: RecoveryFile): string[] {
  return [
    grouped(storeKey),
    ...secretsKeys.map((key) => `# secrets key: ${grouped(key)}`),
    ...Object.entries(targets).map(([address, credentials]) => `# target ${address}: ${credentials}`),
  ];
}

/** What this computer has of the store's recovery file. */
export function ownRecoveryFile(storeKey: string, env: Environment): RecoveryFile {
  return asInvokingUser(env, (folder) => {
    const path = pathIn(folder, storeKey);
    if (!existsSync(path)) return { storeKey, secretsKeys: [], targets: {} };
    const file = readRecoveryFile(path);
    if (file.storeKey === storeKey) return file;
    throw new Fault(errors['RN-OBJECT-008'], `${path} is damaged`, { next: 'Replace it with your copy.' });
  });
}

/** Returns the path. */
export function saveRecoveryFile(file: RecoveryFile, env: Environment): string {
  const lines = [
    `${HEADING} Keep every line, in a safe place away from the nodes.`,
    '# To restore: robonet store restore --from TARGET --key-file THIS_FILE',
    ...recoveryLines(file),
  ];
  return asInvokingUser(env, (folder) => {
    const path = pathIn(folder, file.storeKey);
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(`${path}.new`, `${lines.join('\n')}\n`, { mode: 0o600, flush: true });
    renameSync(`${path}.new`, path);
    return path;
  });
}

function pathIn(folder: string, storeKey: string): string {
  return join(folder, `recovery-${new StoreKey(Buffer.from(storeKey, 'hex')).id.slice(0, 8)}.key`);
}

/**
 * The one file that opens a mesh's backups. Its first line of digits is the store's key, as in a `store.key`. The rest
 * is in comments, so that everything that reads such a file also reads this one.
 */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Fault } from '#core/errors/fault.ts';
import { moveAside } from '#core/node/disk.ts';
import { asInvokingUser, type Environment } from '#mesh/driver/operator/user-folder.ts';
import { errors } from './errors.ts';
import { digitsOf, KEY_DIGITS, parseKey, readText } from './read-key.ts';
import { StoreKey } from './store-key.ts';

export interface RecoveryFile {
  readonly storeKey: string;
  /** The private halves of the keys to which secrets were sealed, oldest first. */
  readonly secretsKeys: readonly string[];
  /** The credentials of each remote backup target as JSON, by its address. */
  readonly targets: Readonly<Record<string, string>>;
  /** True if the text is from a file that a backup saved, and not from the output of `store key`. */
  readonly hasHeading?: boolean;
}

const HEADING = '# The recovery key of a roboNet mesh.';
const PENDING_HEADING =
  '# NOT the recovery key yet: it waits for approval. Run `robonet backup key`, and keep the file that it names.';
const TARGET = /^[ \t#]*target +(\S.*?) ?: *(\{.*)$/gimu;
const LABELLED = /^[\s#]*(secrets?|data|backup)[\s_-]*key\s*[:=]?(.*)$/iu;

export function grouped(secret: string): string {
  return secret.replaceAll(/.{8}(?!$)/g, '$&-');
}

export function readRecoveryFile(path: string): RecoveryFile {
  return parseRecoveryFile(readText(path), path);
}

/**
 * Parses a recovery file, even as a person retypes it: in any case and spacing, and with or without the `#` and the
 * label of the secrets key.
 */
export function parseRecoveryFile(text: string, source: string): RecoveryFile {
  const labelled: { readonly label: string; digits: string }[] = [];
  let plain = '';
  const lines = text.replaceAll(TARGET, '').split(/[\r\n]+|(?<=[\da-f]{4} {0,9})(?=#? ?secrets? ?key)/iu);
  for (const line of lines) {
    const [, label, rest = ''] = LABELLED.exec(line) ?? [];
    const last = labelled.at(-1);
    // A comment of the owner may begin with the same words.
    const isKey =
      label !== undefined && (/[\da-f]{8}/.test(digitsOf(rest)) || (plain !== '' && /:[\s\da-f]*$/i.test(line)));
    if (isKey) labelled.push({ label: label.toLowerCase(), digits: digitsOf(rest) });
    else if (/^\s*#|robonet|restic/i.test(line)) continue;
    else if (last !== undefined && last.digits.length < KEY_DIGITS) last.digits += digitsOf(line);
    else plain += digitsOf(line);
  }
  const keysOf = (wanted: string): string[] =>
    labelled
      .filter(({ label }) => wanted.startsWith(label))
      .map(({ digits }) => parseKey(digits, `the ${wanted} key in ${source}`));
  const parts = plain.length % KEY_DIGITS === 0 ? plain.match(/.{64}/g) : null;
  const [first = '', ...unlabelled] = (parts ?? [plain]).map((digits) => parseKey(digits, source));
  return {
    // `store key` prints that line on a mesh that has inherited its backups.
    storeKey: keysOf('backup')[0] ?? first,
    hasHeading: text.includes(HEADING),
    secretsKeys: [...unlabelled, ...keysOf('secrets')],
    targets: Object.fromEntries(
      Array.from(text.matchAll(TARGET), ([, address = '', credentials = '']) => [address, credentials]),
    ),
  };
}

export function recoveryLines({ storeKey, secretsKeys, targets }: RecoveryFile): string[] {
  return [
    grouped(storeKey),
    ...secretsKeys.map((key) => `# secrets key: ${grouped(key)}`),
    ...Object.entries(targets).map(([address, credentials]) => `# target ${address}: ${credentials}`),
  ];
}

/** Returns the recovery file that is saved on this computer, or one with only the store's key if there is none. */
export function ownRecoveryFile(storeKey: string, env: Environment): RecoveryFile {
  return asInvokingUser(env, (folder) => {
    const path = pathIn(folder, storeKey);
    if (!existsSync(path)) return { storeKey, secretsKeys: [], targets: {} };
    const file = readRecoveryFile(path);
    if (file.storeKey === storeKey) return file;
    throw new Fault(errors.fileStoreBackupUnusable, `${path} is damaged`, { next: 'Replace it with your copy.' });
  });
}

export function recoveryText(file: RecoveryFile, instructions: readonly string[]): string {
  const lines = [
    `${HEADING} Keep every line, in a safe place away from the nodes.`,
    '# To restore: robonet backup restore --from TARGET --key-file THIS_FILE',
    ...recoveryLines(file),
    ...instructions.map((line) => `# ${line}`),
  ];
  return `${lines.join('\n')}\n`;
}

/** Saves the recovery file in the user's own folder, and returns its path. */
export function saveRecoveryFile(file: RecoveryFile, env: Environment, instructions: readonly string[]): string {
  return asInvokingUser(env, (folder) => write(pathIn(folder, file.storeKey), recoveryText(file, instructions)));
}

/**
 * Saves keys that wait for approval in a file of their own, and returns its path. The approval may come after the
 * command has ended, so they must not be lost, but nobody may take them for the recovery key.
 */
export function savePendingFile(file: RecoveryFile, env: Environment): string {
  const text = `${[PENDING_HEADING, ...recoveryLines(file)].join('\n')}\n`;
  return asInvokingUser(env, (folder) => write(pathIn(folder, file.storeKey, 'pending'), text));
}

export function readPendingFile(storeKey: string, env: Environment): RecoveryFile | undefined {
  return asInvokingUser(env, (folder) => {
    const path = pathIn(folder, storeKey, 'pending');
    return existsSync(path) ? readRecoveryFile(path) : undefined;
  });
}

export function removePendingFile(storeKey: string, env: Environment): void {
  asInvokingUser(env, (folder) => rmSync(pathIn(folder, storeKey, 'pending'), { force: true }));
}

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(`${path}.new`, text, { mode: 0o600, flush: true });
  moveAside(`${path}.new`, path);
  return path;
}

function pathIn(folder: string, storeKey: string, kind: 'recovery' | 'pending' = 'recovery'): string {
  return join(folder, `${kind}-${new StoreKey(Buffer.from(storeKey, 'hex')).id.slice(0, 8)}.key`);
}

/**
 * The host-key decision in front of every login: known keys pass, unknown ones are
 * shown and accepted according to the mode, changed and revoked ones are a hard stop. There is no option that skips
 * this. Accepted keys are appended to the user's known_hosts; nothing is ever removed from it.
 */
import { existsSync } from 'node:fs';
import { appendFile, mkdir, readFile, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import {
  judgeHostKey,
  keyFingerprint,
  keyTypeOf,
  knownHostsLine,
  knownHostsName,
  matchesHosts,
  parseKnownHosts,
  type KnownHost,
} from './known-hosts.ts';
import { knownHostsBytesMax } from './limits.ts';

/**
 * How an unknown host key is treated: `ask` prompts the user, `accept-new` records and prints it, and `strict` refuses
 * it.
 */
export type HostKeyMode = 'strict' | 'accept-new' | 'ask';

/** An unknown host key, as shown to the user. */
export interface NewHostKey {
  /** The host's name as the user typed it. */
  readonly host: string;
  readonly address: string;
  readonly port: number;
  readonly keyType: string;
  /** `SHA256:…`. */
  readonly fingerprint: string;
}

export interface HostKeyPolicy {
  readonly mode: HostKeyMode;
  /** The known_hosts files to read. New keys are written to the first. */
  readonly files: readonly string[];
  /** Asks the user whether to trust an unknown key. Called only in mode `ask`. */
  readonly confirm: (key: NewHostKey) => Promise<boolean>;
  /** Called for every key before a login is tried, so that it can be shown. */
  readonly onKey?: (key: NewHostKey, status: 'known' | 'accepted') => void;
}

/** The entries of all files. A file that does not exist is empty; one that cannot be read is a fault. */
export async function readKnownHosts(files: readonly string[]): Promise<readonly KnownHost[]> {
  const all: KnownHost[] = [];
  for (const file of files) {
    try {
      const { size } = await stat(file);
      if (size > knownHostsBytesMax)
        throw new Fault(
          ERROR_CODE.knownHostsUnreadable,
          `${file} has ${size} bytes; the limit is ${knownHostsBytesMax}`,
        );
      all.push(...parseKnownHosts(await readFile(file, 'utf8'), file));
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') continue;
      if (error instanceof Fault) throw error;
      throw new Fault(ERROR_CODE.knownHostsUnreadable, `${file} cannot be read: ${messageOf(error)}`, { cause: error });
    }
  }
  return all;
}

/** The names of a host that known_hosts may use. */
interface KeyOwner {
  /** The host's name as the user typed it. */
  readonly host: string;
  /** HostName of the SSH configuration. */
  readonly hostName?: string;
  readonly address: string;
  readonly port: number;
  /** The HostKeyAlias of the SSH configuration, which replaces all other names. */
  readonly alias?: string | undefined;
}

type Names = readonly [string, ...string[]];

/**
 * Returns the names under which known_hosts may record a host: OpenSSH's name first, then the name as typed,
 * then the IP address.
 */
export function hostKeyNames({ host, hostName = host, address, port, alias }: KeyOwner): Names {
  return alias === undefined
    ? [knownHostsName(hostName, port), knownHostsName(host, port), knownHostsName(address, port)]
    : [alias.toLowerCase()];
}

/**
 * Returns the first of `names` that has a recorded key, or else the first name. Only that name is checked; otherwise a
 * name that now leads to another known machine would pass.
 */
export function recordedName(entries: readonly KnownHost[], names: Names): string {
  return names.find((name) => keysOf(entries, name).length > 0) ?? names[0];
}

function keysOf(entries: readonly KnownHost[], name: string): readonly KnownHost[] {
  return entries.filter((entry) => entry.marker === 'none' && matchesHosts(entry.hosts, name));
}

/**
 * Resolves if the host key is known or gets accepted, and records a newly accepted key. Otherwise throws, which ends
 * the connection.
 */
export async function checkHostKey(policy: HostKeyPolicy, target: KeyOwner, blob: Uint8Array): Promise<void> {
  const { host, address, port } = target;
  const shown: NewHostKey = {
    host,
    address,
    port,
    keyType: keyTypeOf(blob) ?? 'unknown',
    fingerprint: keyFingerprint(blob),
  };
  const entries = await readKnownHosts(policy.files);
  const names = hostKeyNames(target);
  // Like OpenSSH, accept a key that was recorded without the port.
  const anywhere = judgeHostKey(entries, [...names, hostKeyNames({ ...target, port: 22 })[0]], blob);
  if (anywhere.kind === 'revoked')
    throw new Fault(
      ERROR_CODE.hostKeyRevoked,
      `the host key of ${host} (${shown.keyType} ${shown.fingerprint}) is revoked by ${anywhere.entry.file} line ${anywhere.entry.line}`,
    );
  const verdict = judgeHostKey(entries, [recordedName(entries, names)], blob);
  const other = verdict.kind === 'unknown' ? verdict.others[0] : verdict.entry;
  if (verdict.kind === 'known' || (other === undefined && anywhere.kind === 'known'))
    return policy.onKey?.(shown, 'known');
  if (other !== undefined) {
    const stale = names.filter((name) => judgeHostKey(entries, [name], blob).kind !== 'known');
    throw new Fault(
      ERROR_CODE.hostKeyChanged,
      `the host key of ${host} has changed: it shows ${shown.keyType} ${shown.fingerprint}, but ${other.file} line ${other.line} records ${recorded(other)}`,
      { next: removeKeysAdvice(stale.flatMap((name) => keysOf(entries, name).map(({ file }) => ({ file, name })))) },
    );
  }
  await approveNewKey(policy, shown);
  const [file] = policy.files;
  if (file !== undefined) await record(file, knownHostsLine(names[0], blob, false));
  policy.onKey?.(shown, 'accepted');
}

/**
 * Returns advice with the commands that remove a host's old keys. They use double quotes, so that they also work on
 * Windows.
 */
export function removeKeysAdvice(stale: readonly { readonly file: string; readonly name: string }[]): string {
  const commands = new Set(stale.map(({ file, name }) => `\`ssh-keygen -f "${file}" -R "${name}"\``));
  return `If the host was reinstalled, remove its old key with ${[...commands].join(' and ')} and run again; there is no option that skips this check.`;
}

/** Throws unless the policy or the user accepts an unknown key. */
export async function approveNewKey(policy: Omit<HostKeyPolicy, 'files'>, shown: NewHostKey): Promise<void> {
  const about = `the host key of ${shown.host} (${shown.keyType} ${shown.fingerprint})`;
  if (policy.mode === 'strict')
    throw new Fault(
      ERROR_CODE.hostKeyUnknown,
      `${about} is in none of the known_hosts files, and host keys are strict`,
    );
  if (policy.mode === 'ask' && !(await policy.confirm(shown)))
    throw new Fault(ERROR_CODE.hostKeyUnknown, `${about} was not confirmed`);
}

async function record(file: string, line: string): Promise<void> {
  try {
    await mkdir(dirname(file), { recursive: true, mode: 0o700 });
    // A last line without its newline would swallow what is appended.
    const endsOpen = existsSync(file) && /[^\n]$/.test(await readFile(file, 'utf8'));
    await appendFile(file, endsOpen ? `\n${line}` : line, { mode: 0o600 });
  } catch (error) {
    throw new Fault(ERROR_CODE.knownHostsUnreadable, `${file} cannot be written: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

function recorded(entry: KnownHost): string {
  return `${entry.keyType} ${keyFingerprint(Buffer.from(entry.key, 'base64'))}`;
}

/**
 * Returns the host-key algorithms to offer, with those of the recorded keys first, so that a known host is recognised
 * whichever algorithm it prefers.
 */
export function preferredKeyTypes(entries: readonly KnownHost[], names: readonly string[]): readonly string[] {
  const recordedTypes = new Set(names.flatMap((name) => keysOf(entries, name)).map((entry) => entry.keyType));
  const algorithms = [
    'ssh-ed25519',
    'ecdsa-sha2-nistp256',
    'ecdsa-sha2-nistp384',
    'ecdsa-sha2-nistp521',
    'rsa-sha2-512',
    'rsa-sha2-256',
  ];
  const keyType = (algorithm: string): string => (algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm);
  return [
    ...algorithms.filter((a) => recordedTypes.has(keyType(a))),
    ...algorithms.filter((a) => !recordedTypes.has(keyType(a))),
  ];
}

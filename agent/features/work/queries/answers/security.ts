/**
 * A read-only scan for weaknesses. System programs do the long searches, at the lowest priority. Findings are compared across nodes, and those unique to one
 * node stand out.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { DAY, SECOND } from '#core/time/time.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/lib/queries/limits.ts';
import type { Row } from '#agent/lib/queries/question.ts';
import { OUTDATED } from '#agent/lib/queries/watch.ts';
import type { Answerer } from './answer.ts';
import { listenersOf } from './listeners.ts';
import { outputOf } from './program.ts';

const SEARCHED = ['/bin', '/sbin', '/usr', '/etc', '/opt', '/srv', '/var', '/home', '/root'];
/** UDP ports from here on are ephemeral client ports. */
const RANDOM_PORT_FIRST = 32_768;

export const security: Answerer = async ({ facts, subject }) => {
  if (subject === OUTDATED)
    return (await outdatedPackages()) ?? [{ finding: OUTDATED, what: 'unknown without apt', count: null }];
  const searches = await Promise.all([riskyFiles(), outdatedPackages()]);
  return [
    ...openPorts(facts),
    ...sshSettings(facts),
    ...failedLogins(Date.now()),
    ...searches.flatMap((rows) => rows ?? []),
  ];
};

/** Ports that may be reachable, named from `/etc/services`. This and the other checks are exported for tests. */
export function openPorts(facts: FactsRoot): readonly Row[] {
  const names = new Map(
    [...(facts.text('/etc/services') ?? '').matchAll(/^([\w-]+)\s+(\d+)\/(tcp|udp)/gm)].map(([, name, port, kind]) => [
      `${kind ?? ''} ${port ?? ''}`,
      name,
    ]),
  );
  const open = listenersOf(facts).filter(({ kind, port }) => kind === 'tcp' || port < RANDOM_PORT_FIRST);
  const ports = new Set(open.map(({ kind, port }) => `${kind} ${String(port)}`));
  return [...ports].map((port) => ({
    finding: 'open port',
    what: names.has(port) ? `${port} (${names.get(port) ?? ''})` : port,
    count: null,
  }));
}

/** Risky `sshd` settings. The first occurrence of a setting counts, as it does for `sshd`. */
export function sshSettings(facts: FactsRoot): readonly Row[] {
  const main = facts.text('/etc/ssh/sshd_config');
  if (main === null) return [];
  const parts = facts.list('/etc/ssh/sshd_config.d').filter((name) => name.endsWith('.conf'));
  const text = [...parts.map((name) => facts.text(`/etc/ssh/sshd_config.d/${name}`) ?? ''), main]
    .map((part) => part.split(/^\s*Match\s/im)[0])
    .join('\n');
  const valueOf = (name: string, otherwise: string): string =>
    new RegExp(`^\\s*${name}[\\s=]+(\\S+)`, 'im').exec(text)?.[1]?.toLowerCase() ?? otherwise;
  const weak = [
    ['PermitRootLogin', valueOf('PermitRootLogin', 'prohibit-password')],
    ['PasswordAuthentication', valueOf('PasswordAuthentication', 'yes')],
    ['PermitEmptyPasswords', valueOf('PermitEmptyPasswords', 'no')],
  ].filter(([, value]) => value === 'yes');
  return weak.map(([name = '', value = '']) => ({ finding: 'SSH setting', what: `${name} ${value}`, count: null }));
}

/** Records of `btmp`, as glibc lays them out on 64-bit Linux. x86-64 keeps the narrow fields of its 32-bit programs; ARM does not. */
const RECORD_X64 = { recordBytes: 384, timeAt: 340 };
const RECORD_ARM64 = { recordBytes: 400, timeAt: 344 };
const RECORDS_MAX = 2_000;

/** Failed logins of the last day. */
export function failedLogins(now: number, path = '/var/log/btmp', arch = process.arch): readonly Row[] {
  const { recordBytes, timeAt } = arch === 'arm64' ? RECORD_ARM64 : RECORD_X64;
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    if (error instanceof Error) return []; // this machine keeps no such log
    throw error;
  }
  try {
    const { size } = fstatSync(file);
    const bytes = Buffer.alloc(Math.min(size - (size % recordBytes), RECORDS_MAX * recordBytes));
    readSync(file, bytes, 0, bytes.length, size - (size % recordBytes) - bytes.length);
    let count = 0;
    for (let at = 0; at < bytes.length; at += recordBytes)
      if (bytes.readUInt32LE(at + timeAt) * SECOND > now - DAY) count += 1;
    return count === 0 ? [] : [{ finding: 'failed logins', what: 'last day', count }];
  } finally {
    closeSync(file);
  }
}

/** Setuid, setgid and world-writable files. */
export async function riskyFiles(folders: readonly string[] = SEARCHED): Promise<readonly Row[]> {
  const which = [
    '(',
    '-type',
    'f',
    '-perm',
    '/6000',
    '-printf',
    's%p\\n',
    ')',
    '-o',
    '(',
    '-type',
    'f',
    '-perm',
    '-0002',
    '-printf',
    'w%p\\n',
    ')',
  ];
  const lines = ((await outputOf('find', [...folders, '-xdev', ...which])) ?? '').split('\n').sort();
  const named = (mark: string, finding: string): readonly Row[] =>
    lines
      .filter((line) => line.startsWith(mark))
      .slice(0, LIMITS.filesMax)
      .map((line) => ({ finding, what: line.slice(1), count: null }));
  return [...named('s', 'setuid file'), ...named('w', 'file that all may change')];
}

/** Undefined without apt. */
async function outdatedPackages(): Promise<readonly Row[] | undefined> {
  const lines = (await outputOf('apt-get', ['-s', '-o', 'Debug::NoLocking=1', 'upgrade']))?.split('\n');
  if (lines === undefined) return undefined;
  const count = lines.filter((line) => line.startsWith('Inst ')).length;
  return count === 0 ? [] : [{ finding: OUTDATED, what: 'all', count }];
}

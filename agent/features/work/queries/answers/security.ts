/**
 * A read-only scan for weaknesses. System programs do the long searches, at the lowest priority. Findings are compared across nodes, and those unique to one
 * node stand out.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { hasPackageLists } from '#core/node/package-lists.ts';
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
  if (subject === OUTDATED) return outdatedPackages();
  const searches = await Promise.all([riskyFiles(), outdatedPackages()]);
  return [...openPorts(facts), ...sshSettings(facts), ...failedLogins(systemClock.wall()), ...searches.flat()];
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

/** No row means that the node is up to date, and a row without a count that this is unknown. */
export async function outdatedPackages(aptOptions: readonly string[] = []): Promise<readonly Row[]> {
  const aptGet = (words: readonly string[]): Promise<string | null> => outputOf('apt-get', [...aptOptions, ...words]);
  const unknown = (why: string): readonly Row[] => [{ finding: OUTDATED, what: `unknown ${why}`, count: null }];
  const plan = await aptGet(['-s', '-o', 'Debug::NoLocking=1', 'upgrade']);
  if (plan === null) return unknown('without apt');
  const count = plan.split('\n').filter((line) => line.startsWith('Inst ')).length;
  if (count > 0) return [{ finding: OUTDATED, what: 'all', count }];
  const hasSummary = /^\d+ upgraded, /m.test(plan);
  if (!hasSummary) return unknown('because apt failed');
  return (await hasPackageLists(aptGet)) ? [] : unknown('without package lists; run `apt-get update`');
}

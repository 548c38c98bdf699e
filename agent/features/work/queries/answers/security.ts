/**
 * A scan for weaknesses and tampering. The scan changes nothing except its own record, with which the next scan is
 * compared.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { trySystemCall } from '#core/node/try-system-call.ts';
import { join } from 'node:path';
import { type FactsRoot, openFacts } from '#agent/lib/facts/facts-root.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Outdated } from '#agent/platform/system/outdated.ts';
import { PACKAGES } from '#agent/platform/system/packages.ts';
import { DAY, SECOND } from '#core/time/time.ts';
import { QUESTION_LIMITS as LIMITS } from '#agent/features/work/queries/public/limits.ts';
import type { Row } from '#agent/features/work/queries/public/question.ts';
import { OUTDATED } from '#agent/features/work/queries/public/watch.ts';
import { accountFindings } from '../scan/accounts.ts';
import { collectEvidence } from '../scan/evidence.ts';
import { fileFindings } from '../scan/files.ts';
import { type Finding, SCAN_FILE } from '../scan/finding.ts';
import { recordOf, rowsOf, type ScanRecord, scanRecord } from '../scan/history.ts';
import { permissionFindings } from '../scan/permissions.ts';
import { type SocketJudge, socketJudge } from '../scan/sockets.ts';
import type { Answerer } from './answer.ts';
import { listenersOf } from './listeners.ts';

/** The first ephemeral port. UDP sockets from this port upwards are treated as clients, not servers. */
const RANDOM_PORT_FIRST = 32_768;
const SECURITY_UPDATES = 'security updates';
const WHY_UNKNOWN = {
  'no-apt': 'without apt',
  failed: 'because apt failed',
  unfinished: 'because an installation has not finished',
  'no-lists': 'without package lists; run `apt-get update`',
} as const;
const SSH_SETTINGS = [
  { name: 'PermitRootLogin', fallback: 'prohibit-password', weak: /^yes/, warning: 'root may log in with a password' },
  { name: 'PasswordAuthentication', fallback: 'yes', weak: /^yes/ },
  { name: 'PermitEmptyPasswords', fallback: 'no', weak: /^yes/, warning: 'an account without a password may log in' },
  { name: 'PermitUserEnvironment', fallback: 'no', weak: /^yes/ },
  {
    name: 'AuthorizedKeysFile',
    fallback: '',
    weak: /(?:^|\s)(?!(?:%h\/)?\.ssh\/authorized_keys2?(?:\s|$))\S/,
    warning: 'keys in other files are not checked',
  },
  {
    name: 'AuthorizedKeysCommand',
    fallback: 'none',
    weak: /^(?!none)/,
    warning: 'a program decides which keys may log in',
  },
];

export const security: Answerer = async ({ subject, state, machine }) => {
  const updates = machine.use(PACKAGES).outdated().then(outdatedRows);
  if (subject === OUTDATED) return (await updates).filter(({ finding }) => finding === OUTDATED);
  const file = state.file(SCAN_FILE);
  const previous = file.readJson((json) => scanRecord.parse(json)).value;
  const { rows, record } = await scan('/', previous, systemClock.wall(), updates);
  if (record !== undefined) file.writeJson(record);
  return rows;
};

/**
 * Scans the system under `root`, and returns the rows to show and the record to save. An incomplete scan returns no
 * record, because the next scan would report everything that it missed as new.
 */
export async function scan(
  root: string,
  previous: ScanRecord | undefined,
  now: number,
  updates: Promise<readonly Count[]>,
): Promise<{ readonly rows: readonly Row[]; readonly record: ScanRecord | undefined }> {
  const facts = openFacts(root);
  const [evidence, outdated] = await Promise.all([collectEvidence(root), updates]);
  const hasEnded = evidence('end').length > 0;
  const isComplete = hasEnded && evidence('shadow').length > 0 && evidence('mode').length > 0;
  const findings = [
    ...accountFindings(evidence),
    ...permissionFindings(evidence, process.getuid?.() ?? 0),
    ...sshSettings(facts),
    ...(hasEnded ? [...openPorts(facts, socketJudge(evidence, process.pid)), ...fileFindings(evidence)] : []),
  ];
  const counts = [...failedLogins(now, join(root, 'var/log/btmp')), ...outdated].map(judgeCount);
  const gaps: readonly Finding[] = isComplete
    ? []
    : [{ finding: 'scan', what: 'incomplete', risk: 'high', warning: 'it ran out of time, or the agent is not root' }];
  const record = recordOf(findings, previous, now);
  return { rows: rowsOf([...gaps, ...counts, ...findings], record), record: isComplete ? record : undefined };
}

type Count = Required<Pick<Finding, 'finding' | 'what' | 'count'>>;

function judgeCount(row: Count): Finding {
  const { finding, count } = row;
  if (count === null) return { ...row, risk: 'low', warning: 'security updates may be pending' };
  if (finding === SECURITY_UPDATES)
    return { ...row, risk: 'medium', warning: `${String(count)} to install with \`robonet update-packages\`` };
  const isGuessing = finding !== OUTDATED && count > LIMITS.failedLoginsMax;
  return { ...row, risk: 'medium', warning: isGuessing ? `${String(count)} attempts` : undefined };
}

/** Ports that may be reachable, named from `/etc/services`. This and the other checks are exported for tests. */
export function openPorts(facts: FactsRoot, judge: SocketJudge): readonly Finding[] {
  const names = new Map(
    [...(facts.text('/etc/services') ?? '').matchAll(/^([\w-]+)\s+(\d+)\/(tcp|udp)/gm)].map(([, name, port, kind]) => [
      `${kind ?? ''} ${port ?? ''}`,
      name,
    ]),
  );
  const open = listenersOf(facts).filter(({ kind, port }) => kind === 'tcp' || port < RANDOM_PORT_FIRST);
  const ports = Map.groupBy(open, ({ kind, port }) => `${kind} ${String(port)}`);
  return [...ports].map(([port, sockets]) => ({
    finding: 'open port',
    what: names.has(port) ? `${port} (${names.get(port) ?? ''})` : port,
    risk: 'none',
    ...sockets.map(({ inode }) => judge(inode, port)).find(({ risk }) => risk !== 'none'),
  }));
}

/** Risky `sshd` settings. The first occurrence of a setting counts, as it does for `sshd`. */
export function sshSettings(facts: FactsRoot): readonly Finding[] {
  const main = facts.text('/etc/ssh/sshd_config');
  if (main === null) return [];
  const parts = facts.list('/etc/ssh/sshd_config.d').filter((name) => name.endsWith('.conf'));
  const text = [...parts.map((name) => facts.text(`/etc/ssh/sshd_config.d/${name}`) ?? ''), main]
    .map((part) => part.split(/^\s*Match\s/im)[0])
    .join('\n');
  const valueOf = (name: string, otherwise: string): string =>
    new RegExp(`^\\s*${name}[\\s=]+"?([^#"\\n]+)`, 'im').exec(text)?.[1]?.trim().toLowerCase() ?? otherwise;
  return SSH_SETTINGS.flatMap(({ name, fallback, weak, warning }): readonly Finding[] => {
    const value = valueOf(name, fallback);
    return weak.test(value) ? [{ finding: 'SSH setting', what: `${name} ${value}`, risk: 'high', warning }] : [];
  });
}

/**
 * The size of a `btmp` record and the offset of its time, as glibc lays them out on 64-bit Linux. x86-64 keeps the
 * narrow fields of its 32-bit programs; ARM does not.
 */
const RECORD_X64 = { recordBytes: 384, timeAt: 340 };
const RECORD_ARM64 = { recordBytes: 400, timeAt: 344 };
const RECORDS_MAX = 2_000;

/** Failed logins of the last day. */
export function failedLogins(now: number, path = '/var/log/btmp', arch = process.arch): readonly Count[] {
  const { recordBytes, timeAt } = arch === 'arm64' ? RECORD_ARM64 : RECORD_X64;
  const file = trySystemCall(() => openSync(path, 'r'));
  if (file === undefined) return []; // this machine keeps no such log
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

/**
 * Returns the rows about pending package updates. No row means that the node is up to date; a row without a count means
 * that this is unknown.
 */
export function outdatedRows(outdated: Outdated): readonly Count[] {
  const unknown = (why: string): readonly Count[] => [{ finding: OUTDATED, what: `unknown ${why}`, count: null }];
  if (outdated.kind === 'unknown') return unknown(WHY_UNKNOWN[outdated.why]);
  if (outdated.kind === 'some')
    return [
      { finding: OUTDATED, what: 'all', count: outdated.count },
      { finding: SECURITY_UPDATES, what: 'pending', count: outdated.securityCount },
    ].filter(({ count }) => count !== 0);
  const isStale = systemClock.wall() - outdated.refreshedAt > LIMITS.packageListsMsMax;
  return isStale ? unknown('with old package lists; run `apt-get update`') : [];
}

/** Counts the outdated packages by the present package lists, at the lowest priority. */
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hasPackageLists } from '#core/node/package-lists.ts';
import type { Millis } from '#core/time/time.ts';
import { outputOf } from '../sandbox/execution.ts';
import { SYSTEM_LIMITS as LIMITS } from './limits.ts';

export type Outdated =
  | { readonly kind: 'some'; readonly count: number; readonly securityCount: number | null }
  | { readonly kind: 'none'; readonly refreshedAt: Millis }
  | { readonly kind: 'unknown'; readonly why: 'no-apt' | 'failed' | 'no-lists' | 'unfinished' };

export async function findOutdated(aptOptions: readonly string[] = []): Promise<Outdated> {
  const ask = async (program: string, words: readonly string[]): Promise<string | null> => {
    const { code, stdout } = await outputOf(['nice', '-n', '19', program, ...aptOptions, ...words], LIMITS.countMsMax);
    return code !== 0 && stdout === '' ? null : stdout;
  };
  const plan = await ask('apt-get', ['-s', '-o', 'Debug::NoLocking=1', 'upgrade', '--with-new-pkgs']);
  if (plan === null) return { kind: 'unknown', why: 'no-apt' };
  const packages = [...(plan.match(/(?<=^Inst )\S+(?= \[)/gm) ?? []), ...keptBackIn(plan)];
  if (packages.length > 0) {
    const policy = await ask('apt-cache', ['policy', ...packages]);
    return { kind: 'some', count: packages.length, securityCount: policy === null ? null : securityUpdatesIn(policy) };
  }
  const hasSummary = /^\d+ upgraded, /m.test(plan);
  if (!hasSummary) return { kind: 'unknown', why: 'failed' };
  if (/^\d+ not fully installed/m.test(plan)) return { kind: 'unknown', why: 'unfinished' };
  if (!(await hasPackageLists((words) => ask('apt-get', words)))) return { kind: 'unknown', why: 'no-lists' };
  const [list = ''] = (await ask('apt-get', ['indextargets', '--format', '$(FILENAME)']))?.split('\n') ?? [];
  // The lists carry the server's times, but a refresh writes to their download folder.
  const refreshedAt = statSync(join(dirname(list), 'partial'), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return { kind: 'none', refreshedAt };
}

/** The packages that apt leaves outdated, by its output. */
export function keptBackIn(output: string): string[] {
  const names = /^The following packages have been kept back:\n((?: .*\n)+)/m.exec(output)?.[1];
  return names?.trim().split(/\s+/) ?? [];
}

/**
 * Counts the packages for which a security suite has a version above the installed one, which `apt-cache policy` marks
 * with stars. The version to install may come from another suite, as with Raspberry Pi's builds.
 */
function securityUpdatesIn(policy: string): number {
  const newerVersions = policy.split(/^(?=\S)/m).map((table) => table.split('***')[0] ?? '');
  return newerVersions.filter((versions) => /^ +\d+ \S+ \S+-security\//m.test(versions)).length;
}

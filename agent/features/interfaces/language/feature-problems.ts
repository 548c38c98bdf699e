/** An answer about a feature includes what `robonet status` reports about that feature, and about the things that the sentence names. */
import { withoutFullStop } from '#core/terminal/sentence.ts';
import { isWorthSaying, withUnconfirmed } from '#agent/features/cluster/status/public/entries.ts';
import { readCheckedStatus } from '#agent/features/cluster/status/public/read-status.ts';
import type { ListedProblem } from '#agent/features/cluster/status/public/verdict.ts';
import { mentions } from '#agent/platform/contract/answers.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Answer } from '#agent/platform/contract/vocabulary.ts';

const NAMED_MAX = 3;
const DATA = /^(?:OBJECT|BACKUP|VOLUME|DATA_DISK)_/;
const WORKFLOWS = /^(?:WORKFLOW|SCHEDULE)S?_/;
/** The problem codes that concern each feature, keyed by the first part of the called method's name. */
const CODES: Readonly<Record<string, RegExp>> = {
  // A problem may have raised no alert yet.
  alerts: /./,
  objects: DATA,
  backups: DATA,
  volumes: /^(?:BACKUP|VOLUME|DATA_DISK)_/,
  services: /^(?:SERVICE|VOLUME|OBLIGATION)_/,
  pools: /^POOL_/,
  plugins: /^PLUGIN_/,
  workflows: WORKFLOWS,
  schedules: WORKFLOWS,
  ingress: /^(?:NAME|BACKEND|PROXY|CERTIFICATE)_/,
  config: /^CONFIG_/,
  secrets: /^SECRET_/,
};

export async function withProblems(
  answer: Answer,
  method: string,
  names: readonly string[],
  api: ApiCaller,
): Promise<Answer> {
  const codes = CODES[method.split('.')[0] ?? ''];
  if (codes === undefined && names.length === 0) return answer;
  const problems = withUnconfirmed(await readCheckedStatus(api));
  const ofNames = problems.filter(
    ({ text, code }) => code !== 'BACKUP_MISSING' && names.some((name) => mentions(text, name)),
  );
  const untold = [...new Set([...ofNames, ...problems.filter(({ code }) => codes?.test(code) === true)])].filter(
    (problem) =>
      (isWorthSaying(problem) || problem.code === 'BACKUP_UNFINISHED') &&
      !answer.text.includes(problem.text) &&
      answer.covers?.includes(problem.code) !== true,
  );
  return { ...answer, text: [answer.text, ...problemSentences(untold)].join(' ') };
}

export function problemSentences(problems: readonly ListedProblem[]): readonly string[] {
  const sentences = problems
    .slice(0, NAMED_MAX)
    .map(({ severity, text }) => `${severity === 'critical' ? 'Critical' : 'Warning'}: ${withoutFullStop(text)}.`);
  return problems.length > NAMED_MAX ? [...sentences, '`robonet status` lists more problems.'] : sentences;
}

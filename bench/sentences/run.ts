/** Accuracy and speed of the sentence parser on the model-labelled sets in test/vectors/sentences. */
import { readSentence } from '#agent/features/language/read-sentence.ts';
import { homeLexicon, isInScope, judge, labelledSentences, type Verdict } from '#test/kit/labelled-sentences.ts';
import { median } from '../statistics.ts';
import type { SuiteOptions, SuiteResult } from '../suite.ts';

const SETS = ['held-out.txt'];
const TIMINGS = 20;

export function run({ say }: SuiteOptions): SuiteResult {
  const figures = SETS.map((set) => {
    const results = labelledSentences(set).map((one) => ({ ...one, ...judge(one), isInScope: isInScope(one) }));
    for (const { verdict, sentence, got } of results) if (verdict !== 'right') say(`${verdict}: ${sentence} => ${got}`);
    const count = (verdict: Verdict, inScope?: boolean): number =>
      results.filter((one) => one.verdict === verdict && one.isInScope === (inScope ?? one.isInScope)).length;
    const times = results.map(({ sentence }) => timeOf(sentence)).sort((a, b) => a - b);
    const inScope = results.filter((one) => one.isInScope).length;
    return {
      set,
      inScope,
      right: count('right', true),
      toDecline: results.length - inScope,
      declined: count('right', false),
      silentlyWrong: count('silently wrong'),
      wrongActions: count('wrong action'),
      medianMs: median(times),
      slowestMs: times.at(-1) ?? 0,
    };
  });
  const share = (part: number, whole: number): string => `${String(part)} of ${String(whole)} (${((100 * part) / whole).toFixed(1)} %)`;
  const rows = figures.map((one) => [
    one.set,
    share(one.right, one.inScope),
    share(one.declined, one.toDecline),
    one.silentlyWrong,
    one.wrongActions,
    `${one.medianMs.toFixed(2)} ms`,
    `${one.slowestMs.toFixed(2)} ms`,
  ]);
  const headings = ['Set', 'In scope, right at first try', 'Out of scope, handled correctly', 'Silently wrong', 'Wrong actions', 'Median', 'Slowest'];
  return { figures, table: [headings, headings.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |\n`).join('') };
}

/** Mean CPU time of a parse in milliseconds, after the run that scored it. */
function timeOf(sentence: string): number {
  const before = process.threadCpuUsage();
  for (let round = 0; round < TIMINGS; round += 1) readSentence(sentence, homeLexicon);
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000 / TIMINGS;
}

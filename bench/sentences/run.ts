/** Accuracy of the sentence parser on the model-labelled sets in test/vectors/sentences, and its speed on a mesh of in-process agents. */
import { startAgents } from '#test/kit/agents.ts';
import { blindSentences, type Verdict, verdictOf } from '#test/kit/blind-sentences.ts';
import { isInScope, judge, labelledSentences } from '#test/kit/labelled-sentences.ts';
import { namedLexicon, readOnNamedMesh } from '#test/kit/sentence-mesh.ts';
import { median } from '../statistics.ts';
import type { SuiteOptions, SuiteResult } from '../suite.ts';

const SETS = ['typed-1', 'typed-2', 'typed-3', 'typed-4', 'typed-5'];

interface Result {
  readonly sentence: string;
  readonly verdict: Verdict;
  readonly isInScope: boolean;
}

const tableOf = ([headings = [], ...rows]: readonly (readonly (string | number)[])[]): string =>
  [headings, headings.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |\n`).join('');

export async function run({ say, brief }: SuiteOptions): Promise<SuiteResult> {
  const results = new Map<string, readonly Result[]>();
  results.set(
    'held-out',
    labelledSentences('held-out.txt').map((one) => ({ ...one, ...judge(one), isInScope: isInScope(one) })),
  );
  for (const set of SETS) {
    const judged = blindSentences(set).map(async (one) => ({
      ...one,
      verdict: verdictOf(one, await readOnNamedMesh(one.sentence)),
      isInScope: one.domain !== 'refuse',
    }));
    results.set(set, await Promise.all(judged));
  }
  const accuracy = [...results].map(([set, all]) => {
    for (const { verdict, sentence } of all) if (verdict !== 'right') say(`${set}: ${verdict}: ${sentence}`);
    const share = (some: readonly Result[]): string =>
      `${String(some.filter(({ verdict }) => verdict === 'right').length)} of ${String(some.length)}`;
    const count = (verdict: Verdict): number => all.filter((one) => one.verdict === verdict).length;
    return [
      set,
      share(all.filter((one) => one.isInScope)),
      share(all.filter((one) => !one.isInScope)),
      count('silently wrong'),
      count('wrong action'),
    ];
  });
  const sentences = SETS.slice(0, brief ? 1 : undefined).flatMap((set) =>
    blindSentences(set).map(({ sentence }) => sentence),
  );
  const speed = [
    ['Parser alone, names in memory', ...(await timesOf(sentences, readOnNamedMesh))],
    ...(await speedOnMesh(sentences)),
  ];
  return {
    figures: { accuracy, speed },
    table: `${tableOf([['Set', 'In scope, right', 'Out of scope, right', 'Silently wrong', 'Wrong actions'], ...accuracy])}\n${tableOf([['Time per sentence', 'Median', '95th percentile', 'Slowest'], ...speed])}`,
  };
}

/**
 * Times `language.plan` for the sentences on a mesh of in-process agents. Its services have no replicas, so that no
 * process starts.
 */
async function speedOnMesh(sentences: readonly string[]): Promise<readonly (readonly string[])[]> {
  const mesh = await startAgents(namedLexicon.names);
  try {
    const client = mesh.agents[0]?.client;
    if (client === undefined) throw new Error('the mesh has no node');
    for (const name of ['web', 'mqtt', 'wiki', 'immich'])
      await client.call('services.apply', { name, spec: { command: ['true'], replicas: 0 }, skipPlacement: true });
    await client.call('workflows.apply', { definition: { name: 'backup', steps: { copy: { run: 'true' } } } });
    await client.call('kv.put', { key: 'greeting', value: 'hi' });
    return [
      [
        '`language.plan` over the socket, with live names',
        ...(await timesOf(sentences, (sentence) => client.call('language.plan', { sentence }))),
      ],
    ];
  } finally {
    await mesh.stop();
  }
}

/**
 * Returns the median, 95th percentile and longest time per sentence, in the second of two passes. Nothing is cached by
 * sentence.
 */
async function timesOf(
  sentences: readonly string[],
  read: (sentence: string) => Promise<unknown>,
): Promise<readonly string[]> {
  for (const sentence of sentences) await read(sentence);
  const times: number[] = [];
  for (const sentence of sentences) {
    const startedAt = performance.now();
    await read(sentence);
    times.push(performance.now() - startedAt);
  }
  times.sort((a, b) => a - b);
  return [median(times), times[Math.floor(times.length * 0.95)] ?? 0, times.at(-1) ?? 0].map(
    (ms) => `${ms.toFixed(1)} ms`,
  );
}

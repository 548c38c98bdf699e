/**
 * Builds the prompt for a language model, and accepts its answer only if that is a plan that passes the type check.
 * Pure.
 */
import { type Graph, stepOf } from '#agent/features/work/workflows/public/plans/graph.ts';
import { checkedGraph } from '#agent/features/work/workflows/public/plans/graph-schema.ts';
import { jsonOf } from '#core/bytes/json.ts';
import { describeIssue } from '#core/node/validation.ts';
import { Lexicon, type Surroundings } from './lexicon.ts';
import { readSentence } from './read-sentence.ts';
import { tokenize } from './tokenize.ts';
import { BUILT_IN, signaturesOf } from '#agent/features/work/workflows/public/plans/verbs.ts';

/** The result of asking a language model: a plan, or the reason why there is none. */
export type Proposal =
  | { readonly kind: 'graph'; readonly graph: Graph }
  | { readonly kind: 'none'; readonly why: string };

/** The example sentences of the prompt. They are chosen to show the different kinds of step. */
const EXAMPLES = [
  'which nodes are hot and low on disk?',
  'the 3 busiest nodes',
  'run a security scan on all nodes with a gpu and report anomalies',
  'restart nginx on attic',
  'run the skill backup on all nodes',
  'every hour tell me if any node is hotter than 60 degrees',
];

/**
 * Returns the system prompt: the declared queries and actions, this mesh's node names and skills, and example plans
 * made by the parser.
 */
export function briefingOf({ names, skills }: Surroundings): string {
  const lexicon = new Lexicon({ names: ['attic'], skills: [] });
  return [
    "Turn the user's sentence about a group of computers into a plan. Answer with one JSON list of steps only; with [] where you are not sure.",
    ...signaturesOf(BUILT_IN).map(({ kind, name, summary, input, output }) =>
      kind === 'question'
        ? `question ${name}: ${summary}; columns: ${output}`
        : `action ${name}: ${summary}; words: ${input ?? 'none'}`,
    ),
    `nodes for "on": ${names.toSorted().join(', ')}`,
    `terms for "needs": ${[...new Set(skills)].sort().join(', ')}`,
    ...EXAMPLES.flatMap((sentence) => {
      const reading = readSentence(sentence, lexicon);
      return reading.kind === 'graph' ? [`${sentence} => ${JSON.stringify(reading.graph)}`] : [];
    }),
  ].join('\n');
}

/**
 * Extracts and checks the plan in a model's answer. Normalises it as the parser would, so that the same plan has the
 * same ID.
 */
export function proposalOf(answer: string, sentence: string): Proposal {
  const steps = jsonOf(answer.trim().replaceAll(/^```(?:json)?|```$/g, ''));
  if (!Array.isArray(steps) || steps.length === 0) return { kind: 'none', why: 'its answer is not a plan' };
  const read = checkedGraph.safeParse(steps, { error: describeIssue });
  if (!read.success)
    return { kind: 'none', why: `its plan fails the type check: ${read.error.issues[0]?.message ?? ''}` };
  const said = tokenize(sentence, () => false).map(({ raw }) => raw);
  const invented = stepOf(read.data, 'act')?.words.find((word) => !said.includes(word));
  if (invented !== undefined)
    return { kind: 'none', why: `its plan names "${invented}", which is not in the sentence` };
  return {
    kind: 'graph',
    graph: read.data.map((step) =>
      step.kind === 'query' ? { ...step, needs: step.needs.toSorted(), on: step.on.toSorted() } : step,
    ),
  };
}

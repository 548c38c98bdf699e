/**
 * The questions about machines, as frames. Their words are the terms that `parse-selection` finds, so "less than 2 GB
 * free" is one `#condition`. `#health` and `#measure` are the nouns of the query declarations.
 */
import type { Step } from '#agent/features/work/workflows/public/plans/graph.ts';
import type { Question } from '#agent/features/work/queries/public/question.ts';

export interface QueryFrame {
  readonly example: string;
  /** Lists of terms. The clause must contain one term of each list, and may contain the terms in `also`. */
  readonly nouns: readonly string[];
  readonly also: string;
  /** How the nodes' answers are combined. */
  readonly as: Extract<Step, { readonly kind: 'synthesize' }>['as'];
  /** The query to run if no term of the clause names a query. */
  readonly question?: string;
  /** Whether a `#capacity` term, such as "4 cores", is checked with a query instead of being used to select nodes. */
  readonly measuresCapacity?: true;
}

/** The terms that describe a set of nodes. Every query frame accepts them. */
export const NODE_SET = `#name, #nodes, #node, #all, #any, #pronoun, #need, #capacity, #and, #or, #nor, #but, #comma, #between, #if,
  #unit, #count, #how, #listing, #earlier`;

const ODD = '#anomalies, #suspicious';
const PRESENCE = '#online, #offline';
const ASKED = '#health, #measure, #condition, #rank';

/** Returns the frames for questions about nodes. Among frames with the same score, the first wins. */
export function queryFrames(questions: readonly Question[]): readonly QueryFrame[] {
  // "Check" gives way to "details", and both give way to "scan".
  const implying = questions
    .filter(({ speech }) => speech?.implied !== undefined)
    .toReversed()
    .toSorted((a, b) => Number(a.name === 'health') - Number(b.name === 'health'));
  const implied = implying.map(({ name }) => `#implies-${name}`).join(', ');
  const also = `${ASKED}, ${implied}, #aspect, #online`;
  const capacity = { also: '#aspect, #online', measuresCapacity: true } as const;
  const health = { also: `#health, #aspect, ${implied}`, question: 'health' };
  return [
    { example: 'is anything odd on nodes with 4 cores', nouns: ['#capacity', ODD], as: 'anomalies', ...capacity },
    { example: 'how many nodes have 4 cores', nouns: ['#capacity', '#count'], as: 'count', ...capacity },
    { example: 'which nodes have 4 cores', nouns: ['#capacity'], as: 'table', ...capacity },
    { example: 'is anything odd or offline', nouns: [PRESENCE, ODD], as: 'anomalies', ...health },
    { example: 'which nodes are offline', nouns: [PRESENCE], as: 'presence', ...health },
    { example: 'compare the kernels', nouns: [ASKED, ODD], also, as: 'anomalies' },
    { example: 'how many nodes are hot', nouns: ['#condition', '#count'], also, as: 'count' },
    { example: 'which node is the busiest', nouns: ['#rank'], also, as: 'table' },
    { example: 'which nodes are low on disk', nouns: ['#condition'], also, as: 'table' },
    { example: 'show the memory and uptime of nas', nouns: ['#measure'], also, as: 'table' },
    { example: 'is everything ok', nouns: ['#health'], also, as: 'table' },
    {
      example: 'check for anything suspicious',
      nouns: [implied, '#suspicious'],
      also: ODD,
      as: 'anomalies',
      question: 'security',
    },
    ...implying.flatMap(({ name: question, speech }): readonly QueryFrame[] => {
      const example = `${speech?.implied?.[0] ?? ''} nas`;
      const noun = `#implies-${question}`;
      return [
        { example: `${example} and report anomalies`, nouns: [noun, ODD], also: implied, as: 'anomalies', question },
        { example, nouns: [noun], also: implied, as: 'table', question },
      ];
    }),
    { example: 'how nas differs', nouns: ['#how', '#name, #all', ODD], also: '', as: 'anomalies', question: 'health' },
    { example: 'how nas', nouns: ['#how', '#name, #all'], also: '', as: 'table', question: 'health' },
    { example: 'and tell me if anything is odd', nouns: ['#earlier', ODD], also: '', as: 'anomalies' },
    { example: 'list the nodes', nouns: ['#nodes, #need, #listing'], also: '', as: 'presence', question: 'health' },
  ];
}

/** Whether the steps of a graph fit each other and what their verbs declare. Every graph passes it, whoever made it: the grammar, a language model, an earlier release. Pure. */
import { termsFor, wordsFault } from '#agent/features/actions/orderable.ts';
import { type Graph, stepOf } from '#agent/features/plans/graph.ts';
import { named, type Verbs } from './verbs.ts';

const FINDING = 'scatter gather( filter)?( rank)?';
const ONCE = `query (${FINDING} synthesize|(${FINDING} )?act)`;
const SEQUENCE = new RegExp(`^(${ONCE}|schedule ${ONCE}( tell)?)$`);

/** The first thing that is wrong with it. */
export function graphFault(graph: Graph, verbs: Verbs): string | undefined {
  const kinds = graph.map(({ kind }) => kind);
  if (!SEQUENCE.test(kinds.join(' '))) return `its steps do not follow from each other: ${kinds.join(', ')}`;
  return findingFault(graph, verbs) ?? actFault(graph, verbs);
}

function findingFault(graph: Graph, { questions }: Verbs): string | undefined {
  const asked = stepOf(graph, 'scatter')?.questions ?? [];
  const unknown = asked.find((name) => named(questions, name) === undefined);
  if (unknown !== undefined) return `there is no question "${unknown}"`;
  const [filter, rank, tell] = [stepOf(graph, 'filter'), stepOf(graph, 'rank'), stepOf(graph, 'tell')];
  if (filter?.conditions.length === 0) return 'its filter has no condition';
  if (rank !== undefined && !(Number.isInteger(rank.count) && rank.count > 0)) return `${String(rank.count)} is no number of nodes`;
  for (const use of [...(filter?.conditions ?? []), ...(tell?.conditions ?? []), ...(rank === undefined ? [] : [rank])]) {
    if (!asked.includes(use.question)) return `it looks at ${use.question}, which nobody is asked`;
    const column = named(named(questions, use.question)?.columns ?? [], use.column);
    if (column === undefined) return `${use.question} has no such column: "${use.column}"`;
    if (column.unit === 'text' && !('is' in use && use.is === 'exists')) return `${use.column} of ${use.question} is no number`;
  }
  return undefined;
}

function actFault(graph: Graph, { questions, orders }: Verbs): string | undefined {
  const act = stepOf(graph, 'act');
  if (act === undefined) return undefined;
  const order = named(orders, act.action);
  if (order === undefined) return `there is no action "${act.action}"`;
  if (order.isErrand === true && stepOf(graph, 'schedule') !== undefined) return `${order.name} needs the terminal that orders it, and a schedule has none`;
  const foreign = stepOf(graph, 'scatter')?.questions.find((name) => named(questions, name)?.speech?.isForeign === true);
  if (foreign !== undefined) return `what strangers can bring about (${foreign}) chooses no nodes`;
  const lacking = termsFor(order, act.words).find((term) => stepOf(graph, 'query')?.needs.includes(term) !== true);
  return wordsFault(order, act.words) ?? (lacking === undefined ? undefined : `${order.name} needs nodes with ${lacking}`);
}

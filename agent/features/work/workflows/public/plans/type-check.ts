/**
 * Checks a plan's steps against each other and against their verbs' declarations. It applies to every plan, whether from the grammar, a language model
 * or an earlier release. Pure.
 */
import { termsFor, wordsFault } from '#agent/features/work/actions/public/orderable.ts';
import { conditionsOf, type Graph, stagesOf, type Step, stepOf, stepsOf } from './graph.ts';
import { BUILT_IN, named, type Verbs } from './verbs.ts';

const FINDING = 'scatter gather( filter)?( rank)?';
const ONCE = `query (${FINDING} synthesize|(${FINDING} )?act)`;
const SEQUENCE = new RegExp(`^(${ONCE}|schedule ${ONCE}( tell)?)$`);

/** Returns the first error in a plan with one stage, or undefined if the plan is valid. */
export function graphFault(graph: Graph, verbs: Verbs): string | undefined {
  const kinds = graph.map(({ kind }) => kind);
  if (!SEQUENCE.test(kinds.join(' '))) return `its steps are in an invalid order: ${kinds.join(', ')}`;
  return findingFault(graph, verbs) ?? actFault(graph, verbs);
}

/**
 * Returns the built-in verbs, plus a made-up declaration for each other query in the plan, with the columns that the
 * plan uses. It serves checks that cannot find out which plugins are installed.
 */
export function assumingInstalled(graph: Graph): Verbs {
  const rank = stepOf(graph, 'rank');
  const uses = [
    ...conditionsOf(graph),
    ...(stepOf(graph, 'tell')?.conditions ?? []),
    ...(rank === undefined ? [] : [rank]),
  ];
  const assumed = (stepOf(graph, 'scatter')?.questions ?? []).flatMap((name): Verbs['questions'] => {
    if (named(BUILT_IN.questions, name) !== undefined) return [];
    const used = uses
      .filter(({ question }) => question === name)
      .flatMap((use) => [use.column, ...Object.keys(('match' in use ? use.match : undefined) ?? {})]);
    const columns = [...new Set(used)].map((column) => ({ name: column, text: column, unit: 'count' as const }));
    return [{ name, summary: '', needs: 'a plugin', columns, isPrivate: false, tookMsMax: 0 }];
  });
  return { ...BUILT_IN, questions: [...BUILT_IN.questions, ...assumed] };
}

/**
 * Returns an error if a scheduled plan has several stages or actions, because a schedule is confirmed and reported as
 * one query or action.
 */
function scheduleFault(graph: Graph): string | undefined {
  const isSingle = stagesOf(graph).length === 1 && stepsOf(graph, 'act').length <= 1;
  return isSingle
    ? undefined
    : 'a schedule takes one step; save the sentence without its time using --save, and add a trigger';
}

/**
 * Returns the first error in a sentence's plan, or undefined if it is valid. Unless the plan is scheduled, it may have
 * several stages and several actions in a stage.
 */
export function planFault(graph: Graph, verbs: Verbs): string | undefined {
  // A plan that waits is stored as a schedule.
  const steps = graph.map((step): Step =>
    step.kind === 'wait' ? { kind: 'schedule', timing: { kind: 'interval', minutes: 1 } } : step,
  );
  const unscheduled = steps[0]?.kind === 'schedule' ? scheduleFault(steps) : undefined;
  if (unscheduled !== undefined) return unscheduled;
  const singles = stagesOf(steps).flatMap((stage) => {
    const acts = stepsOf(stage, 'act');
    return acts.length < 2 ? [stage] : acts.map((act) => stage.filter((step) => step.kind !== 'act' || step === act));
  });
  return singles.map((single) => graphFault(single, verbs)).find((fault) => fault !== undefined);
}

function findingFault(graph: Graph, { questions }: Verbs): string | undefined {
  const asked = stepOf(graph, 'scatter')?.questions ?? [];
  const unknown = asked.find((name) => named(questions, name) === undefined);
  if (unknown !== undefined) return `unknown query "${unknown}"`;
  const filter = stepOf(graph, 'filter');
  const rank = stepOf(graph, 'rank');
  const tell = stepOf(graph, 'tell');
  if (filter !== undefined && conditionsOf(graph).length === 0) return 'its filter has no condition';
  if (rank !== undefined && !(Number.isInteger(rank.count) && rank.count > 0))
    return `${String(rank.count)} is not a valid number of nodes`;
  if (rank?.of === 'rows' && stepOf(graph, 'act') !== undefined) return 'a ranking of rows selects no nodes';
  for (const use of [...conditionsOf(graph), ...(tell?.conditions ?? []), ...(rank === undefined ? [] : [rank])]) {
    if (!asked.includes(use.question)) return `it uses ${use.question}, which no step queries`;
    const column = named(named(questions, use.question)?.columns ?? [], use.column);
    if (column === undefined) return `${use.question} has no such column: "${use.column}"`;
    const unmatched = Object.keys(('match' in use ? use.match : undefined) ?? {}).find(
      (name) => named(named(questions, use.question)?.columns ?? [], name) === undefined,
    );
    if (unmatched !== undefined) return `${use.question} has no such column: "${unmatched}"`;
    if (column.unit === 'text' && !('is' in use && use.is === 'exists'))
      return `${use.column} of ${use.question} is not a number`;
  }
  return undefined;
}

function actFault(graph: Graph, { questions, orders }: Verbs): string | undefined {
  const act = stepOf(graph, 'act');
  if (act === undefined) return undefined;
  const order = named(orders, act.action);
  if (order === undefined) return `unknown action "${act.action}"`;
  if (order.isErrand === true && stepOf(graph, 'schedule') !== undefined)
    return `${order.name} needs a terminal, so it cannot be scheduled`;
  const foreign = stepOf(graph, 'scatter')?.questions.find(
    (name) => named(questions, name)?.speech?.isForeign === true,
  );
  if (foreign !== undefined) return `data that outsiders can influence (${foreign}) cannot select nodes for an action`;
  const lacking = termsFor(order, act.words).find((term) => stepOf(graph, 'query')?.needs.includes(term) !== true);
  return (
    wordsFault(order, act.words) ?? (lacking === undefined ? undefined : `${order.name} needs nodes with ${lacking}`)
  );
}

/** Translates between a sentence's plan and a workflow. Pure. */
import { ERRANDS } from '#agent/features/work/actions/public/errands.ts';
import { type Graph, graphId, type Selector, stagesOf, type Step as PlanStep, stepOf, stepsOf } from './plans/graph.ts';
import { type Timing, WEEKDAYS } from './plans/timing.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { type Activity, hasSelection, type Query, type Step, type Trigger, type Workflow } from './definition.ts';
import { errors } from './errors.ts';
import { selectionOf } from './selection.ts';

export function triggerOf(timing: Timing): Trigger {
  if (timing.kind === 'once') return { at: new Date(timing.at).toISOString() };
  if (timing.kind === 'interval') return { every: `${String(timing.minutes)}m` };
  const [hour, minute] = timing.at.split(':').map(Number);
  const days = timing.days.length === WEEKDAYS.length ? '*' : timing.days.map((day) => day.slice(0, 3)).join(',');
  return { cron: `${String(minute)} ${String(hour)} * * ${days}` };
}

export type Act = Extract<PlanStep, { readonly kind: 'act' }>;

/**
 * Converts a sentence's plan into a workflow called `name`. `readScript` is needed only for a plan that runs a script.
 */
export function workflowOfPlan(name: string, plan: Graph, readScript?: (path: string) => Activity): Workflow {
  const schedule = stepOf(plan, 'schedule');
  const act = stepOf(plan, 'act');
  const call = stepOf(plan, 'call');
  const { steps } = compilePlan(plan, (one) => commandOf(one, readScript), false);
  if (stepOf(plan, 'tell') !== undefined) steps['notify'] = notification('query' in steps, act !== undefined);
  // A missed action or call is not made up for: a reboot that was wanted at night is not wanted at noon.
  return {
    name,
    ...(schedule && {
      triggers: [{ ...triggerOf(schedule.timing), ...((act ?? call) && { catch_up: 'none' as const }) }],
    }),
    steps,
  };
}

/**
 * Returns the workflow for a plan with a time and API calls. The same plan gets the same name, so it is saved only
 * once.
 */
export function scheduledWorkflow(sentence: string, steps: Graph): Workflow {
  return { ...workflowOfPlan(`scheduled-${graphId(steps).slice(0, 8)}`, steps), description: sentence };
}

interface Compiled {
  /**
   * The workflow's steps, named `query`, `action`, `action-2`, `query-2`, `call` and so on. Each runs after the one
   * before.
   */
  readonly steps: Record<string, Step>;
  readonly sources: ReadonlyMap<string, { readonly stage: Graph; readonly act?: Act | undefined }>;
}

/**
 * Converts a plan into workflow steps. An action gets a `query` step only if its nodes depend on answers, if it runs as
 * a command, or if `alwaysQuery` is set.
 */
export function compilePlan(
  plan: Graph,
  toCommand: (act: Act) => Activity | undefined,
  alwaysQuery: boolean,
): Compiled {
  const steps: Record<string, Step> = {};
  const sources = new Map<string, { readonly stage: Graph; readonly act?: Act | undefined }>();
  const counts = { query: 0, action: 0, call: 0 };
  let after: string[] = [];
  for (const stage of stagesOf(plan)) {
    const add = (step: Step, act?: Act): string => {
      const kind = step.call !== undefined ? 'call' : act === undefined ? 'query' : 'action';
      counts[kind] += 1;
      const name = counts[kind] === 1 ? kind : `${kind}-${String(counts[kind])}`;
      steps[name] = { ...step, ...(after.length > 0 && { after }) };
      sources.set(name, { stage, act });
      return name;
    };
    const call = stepOf(stage, 'call');
    if (call !== undefined) {
      after = [add({ call: call.method, with: call.input })];
      // A run that a call starts is watched, because nothing else would report its failure.
      const watch = { run: `\${{ steps.${after.join()}.output.id }}`, endOnly: true, mustSucceed: true };
      if (/^workflows\.(run|retry)$/.test(call.method))
        after = [add({ call: 'workflows.watch', with: watch, timeout: '1d', repeatable: true })];
      continue;
    }
    const acts = stepsOf(stage, 'act').map((act) => ({ act, command: toCommand(act) }));
    const selection = selectorKeys(stage);
    const query = queryOf(stage);
    const hasQuery = query !== undefined || alwaysQuery || acts.some(({ command }) => command !== undefined);
    const queries = hasQuery ? [add({ query: query ?? {}, ...selection })] : [];
    if (hasQuery) after = queries;
    const nodes = `steps.${queries.join()}.output.nodes`;
    for (const { act, command } of acts) {
      const targets =
        query === undefined
          ? hasSelection(selection)
            ? selection
            : { all: true }
          : { if: nodes, on: `\${{ ${nodes} }}` };
      const action = {
        action: act.action,
        ...(act.words.length > 0 && { args: [...act.words] }),
        ...targets,
        timeout: '2h',
      };
      // With the query in `after`, the next stage also runs if no node matched here.
      after = [
        ...queries,
        add(command === undefined ? action : { ...command, for_each: `\${{ ${nodes} }}`, on: '${{ item }}' }, act),
      ];
    }
  }
  return { steps, sources };
}

function selectorKeys(stage: Graph): Activity {
  const { on = [], needs = [], except, without, anyOf } = stepOf(stage, 'query') ?? {};
  const keys = (selector: Selector): Activity => ({
    ...(selector.on.length > 0 && { on: [...selector.on] }),
    ...(selector.needs.length > 0 && { needs: [...selector.needs] }),
  });
  return {
    ...keys({ on, needs }),
    ...(except && { except: [...except] }),
    ...(without && { without: [...without] }),
    ...(anyOf && { any_of: anyOf.map(keys) }),
  };
}

/**
 * Returns the activity that runs a plan's action as a command, or undefined for a high-risk action. Throws for an
 * action that needs the user's terminal.
 */
function commandOf({ action, words }: Act, readScript?: (path: string) => Activity): Activity | undefined {
  const [first = '', ...args] = words;
  if (action === 'run-skill') return { skill: first, ...(args.length > 0 && { args }) };
  if (action === 'run-script' && readScript !== undefined) return readScript(first);
  if (!ERRANDS.some(({ name }) => name === action)) return undefined;
  throw new Fault(errors.invalidWorkflow, `${action} uses files of this terminal, which a workflow does not have`, {
    next: inTerminal('Pass files through `robonet store`, with `download` and `upload` in a step.'),
  });
}

function queryOf(plan: Graph): Query | undefined {
  const scatter = stepOf(plan, 'scatter');
  const filter = stepOf(plan, 'filter');
  const rank = stepOf(plan, 'rank');
  const synthesize = stepOf(plan, 'synthesize');
  const tell = stepOf(plan, 'act') === undefined ? stepOf(plan, 'tell') : undefined;
  return (
    scatter && {
      ask: [...scatter.questions],
      ...(filter && filter.conditions.length > 0 && { where: [...filter.conditions] }),
      ...(filter?.anyOf && {
        where_any: filter.anyOf.map(({ on, conditions }) => ({
          ...(on.length > 0 && { on: [...on] }),
          where: [...conditions],
        })),
      }),
      ...(rank && {
        rank: {
          question: rank.question,
          column: rank.column,
          order: rank.order,
          count: rank.count,
          ...(rank.of && { of: rank.of }),
        },
      }),
      ...(synthesize && { as: synthesize.as }),
      ...(tell && { alert: { if: tell.if, ...(tell.conditions.length > 0 && { where: [...tell.conditions] }) } }),
    }
  );
}

function notification(hasQuery: boolean, hasAction: boolean): Step {
  const steps = [...(hasAction ? ['action'] : []), ...(hasQuery ? ['query'] : [])];
  const failures = steps.map((step) => `steps.${step}.error`);
  const findings = hasAction
    ? ['steps.action.output.skipped', ...(hasQuery ? ['steps.query.output.unreachable'] : [])]
    : ['steps.query.output.alert'];
  const message = [...failures, ...steps.map((step) => `steps.${step}.output.summary`)].join(' || ');
  return { notify: `\${{ ${message} }}`, when: 'always', if: [...failures, ...findings].join(' || ') };
}

/** The plan that evaluates a `query` step. */
export function planOfQuery(activity: Activity): Graph {
  const { ask = [], where, where_any: alternatives, rank, as = 'table', alert } = activity.query ?? {};
  const anyOf = alternatives?.map(({ on = [], where: conditions = [] }) => ({ on, conditions }));
  const steps: (PlanStep | undefined)[] = [
    // The type check allows `tell` only in a schedule.
    alert && { kind: 'schedule', timing: { kind: 'interval', minutes: 1 } },
    selectionOf(activity),
    { kind: 'scatter', questions: ask },
    { kind: 'gather' },
    (where ?? anyOf) && { kind: 'filter', conditions: where ?? [], anyOf },
    rank && { kind: 'rank', ...rank },
    { kind: 'synthesize', as },
    alert && { kind: 'tell', if: alert.if, conditions: alert.where ?? [] },
  ];
  return steps.filter((step) => step !== undefined);
}

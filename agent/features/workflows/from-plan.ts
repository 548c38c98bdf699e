/** Translates between a sentence's plan and a workflow. Pure. */
import { ERRANDS } from '#agent/features/actions/errands.ts';
import { type Graph, type Step as PlanStep, stepOf } from '#agent/features/plans/graph.ts';
import { type Timing, WEEKDAYS } from '#agent/features/plans/timing.ts';
import { Fault } from '#core/errors/fault.ts';
import { type Activity, listOf, type Query, type Step, type Trigger, type Workflow } from './definition.ts';
import { errors } from './errors.ts';

export function triggerOf(timing: Timing): Trigger {
  if (timing.kind === 'once') return { at: new Date(timing.at).toISOString() };
  if (timing.kind === 'interval') return { every: `${String(timing.minutes)}m` };
  const [hour, minute] = timing.at.split(':').map(Number);
  const days = timing.days.length === WEEKDAYS.length ? '*' : timing.days.map((day) => day.slice(0, 3)).join(',');
  return { cron: `${String(minute)} ${String(hour)} * * ${days}` };
}

/** `readScript` is needed for a plan that runs a script. */
export function workflowOfPlan(name: string, plan: Graph, readScript?: (path: string) => Activity): Workflow {
  const [schedule, selection, act, tell] = [stepOf(plan, 'schedule'), stepOf(plan, 'query'), stepOf(plan, 'act'), stepOf(plan, 'tell')];
  const { on = [], needs = [] } = selection ?? {};
  const selector = { ...(on.length > 0 && { on: [...on] }), ...(needs.length > 0 && { needs: [...needs] }) };
  const command = act && commandOf(act, readScript);
  const query = queryOf(plan) ?? (command && {});
  const steps: Record<string, Step> = {};
  if (query !== undefined) steps['query'] = { query, ...selector };
  if (command !== undefined) steps['action'] = { ...command, for_each: '${{ steps.query.output.nodes }}', on: '${{ item }}' };
  else if (act !== undefined) {
    const targets = query === undefined ? selector : { if: 'steps.query.output.nodes', on: '${{ steps.query.output.nodes }}' };
    steps['action'] = { action: act.action, ...(act.words.length > 0 && { args: [...act.words] }), ...targets, timeout: '2h' };
  }
  if (tell !== undefined) steps['notify'] = notification(query !== undefined, act !== undefined);
  // A reboot that was wanted at night is not wanted at noon.
  return { name, ...(schedule && { triggers: [{ ...triggerOf(schedule.timing), ...(act && { catch_up: 'none' as const }) }] }), steps };
}

/** Undefined for a high-risk action. */
function commandOf({ action, words }: Extract<PlanStep, { kind: 'act' }>, readScript?: (path: string) => Activity): Activity | undefined {
  const [first = '', ...args] = words;
  if (action === 'run-skill') return { skill: first, ...(args.length > 0 && { args }) };
  if (action === 'run-script' && readScript !== undefined) return readScript(first);
  if (!ERRANDS.some(({ name }) => name === action)) return undefined;
  throw new Fault(errors['RN-WORKFLOW-001'], `${action} uses files of this terminal, which a workflow does not have`, {
    next: 'Pass files through `robonet store`, with `download` and `upload` in a step.',
  });
}

function queryOf(plan: Graph): Query | undefined {
  const [scatter, filter, rank, synthesize] = [stepOf(plan, 'scatter'), stepOf(plan, 'filter'), stepOf(plan, 'rank'), stepOf(plan, 'synthesize')];
  const tell = stepOf(plan, 'act') === undefined ? stepOf(plan, 'tell') : undefined;
  return (
    scatter && {
      ask: [...scatter.questions],
      ...(filter && { where: [...filter.conditions] }),
      ...(rank && { rank: { question: rank.question, column: rank.column, order: rank.order, count: rank.count } }),
      ...(synthesize && { as: synthesize.as }),
      ...(tell && { alert: { if: tell.if, ...(tell.conditions.length > 0 && { where: [...tell.conditions] }) } }),
    }
  );
}

function notification(hasQuery: boolean, hasAction: boolean): Step {
  const steps = [...(hasAction ? ['action'] : []), ...(hasQuery ? ['query'] : [])];
  const failures = steps.map((step) => `steps.${step}.error`);
  const findings = hasAction ? ['steps.action.output.skipped', ...(hasQuery ? ['steps.query.output.unreachable'] : [])] : ['steps.query.output.alert'];
  const message = [...failures, ...steps.map((step) => `steps.${step}.output.summary`)].join(' || ');
  return { notify: `\${{ ${message} }}`, when: 'always', if: [...failures, ...findings].join(' || ') };
}

/** The plan that evaluates a `query` step. */
export function planOfQuery({ query = {}, on, needs }: Activity): Graph {
  const { ask = [], where, rank, as = 'table', alert } = query;
  const steps: (PlanStep | undefined)[] = [
    // The type check allows `tell` only in a schedule.
    alert && { kind: 'schedule', timing: { kind: 'interval', minutes: 1 } },
    { kind: 'query', on: listOf(on), needs: listOf(needs) },
    { kind: 'scatter', questions: ask },
    { kind: 'gather' },
    where && { kind: 'filter', conditions: where },
    rank && { kind: 'rank', ...rank },
    { kind: 'synthesize', as },
    alert && { kind: 'tell', if: alert.if, conditions: alert.where ?? [] },
  ];
  return steps.filter((step) => step !== undefined);
}

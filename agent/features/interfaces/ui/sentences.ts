/** The sentence box: a plan first, and then a run of exactly that plan. */
import { withoutFullStop } from '#core/terminal/sentence.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { findChange } from '#agent/features/cluster/changes/public/plan.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { stepsOf, stepWords } from '#agent/features/work/workflows/public/plans/graph.ts';
import { Fault } from '#core/errors/fault.ts';
import { awaitRequest, perform } from './actions.ts';
import { errors } from './errors.ts';
import type { Browser } from './jobs.ts';
import type { Outcome, Plan } from './panels/protocol.ts';
import type { Session } from './session.ts';
import type { Interpretation } from '#agent/features/interfaces/language/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';

/** The last sentence of each session: `typed` as it was entered, and `meant` after a correction was applied. */
const latest = new WeakMap<Session['client'], { readonly typed: string; readonly meant: string }>();

/**
 * Returns the page's button that does what the sentence asks, if there is such a button, so that sentence and button
 * show the same plan.
 */
async function buttonFor(
  api: Session['client'],
  features: readonly Feature[],
  plan: Interpretation,
): Promise<Action | undefined> {
  if (plan.kind === 'choices' || plan.change === undefined) return undefined;
  const change = await findChange(features, plan.change.name);
  return changeAction(api, change, plan.change.input, { label: withoutFullStop(change.summary) });
}

export async function planSentence({ client }: Session, sentence: string, features: readonly Feature[]): Promise<Plan> {
  const plan = await client.call('language.plan', { sentence, previous: latest.get(client)?.meant });
  latest.set(client, { typed: sentence, meant: (plan.kind === 'plan' ? plan.sentence : undefined) ?? sentence });
  const button = await buttonFor(client, features, plan);
  const preview = await button?.preview?.({});
  if (preview !== undefined) {
    const { id = '', steps, losses = [], warnings = [], errors: wrong = [] } = preview;
    if (steps.length === 0) return { kind: 'unclear', message: wrong[0]?.text ?? 'Nothing would change.', choices: [] };
    return { kind: 'plan', id, summary: [...steps, ...warnings].join(' '), losses, changes: true };
  }
  if (plan.kind === 'refusal' && plan.page !== undefined) {
    const { panel, item } = plan.page;
    return { kind: 'unclear', message: 'This page has the button for that.', choices: [], link: { panel, item } };
  }
  if (plan.kind !== 'plan')
    return { kind: 'unclear', message: plan.message, choices: plan.kind === 'choices' ? plan.choices : [] };
  const steps = plan.steps.map((step, index) => {
    const [, label = step.kind, detail] = /^(\S+)\s*(.*)$/s.exec(stepWords(step)) ?? [];
    return { id: String(index), label, detail, needs: index === 0 ? [] : [String(index - 1)] };
  });
  return {
    kind: 'plan',
    id: plan.id,
    summary: plan.summary,
    changes: plan.needsConfirmation,
    // The step of a call would only repeat the summary, as a method and its input.
    ...(stepsOf(plan.steps, 'call').length === 0 && { graph: { kind: 'graph', title: 'Plan', steps } }),
  };
}

export async function runSentence(
  session: Session,
  typed: string,
  confirm: string,
  browser: Browser,
  features: readonly Feature[],
): Promise<Outcome> {
  const { client } = session;
  const last = latest.get(client);
  const sentence = last?.typed === typed ? last.meant : typed;
  const plan = await client.call('language.plan', { sentence });
  const button = await buttonFor(client, features, plan);
  if (button !== undefined) return perform(session, button, { values: {}, plan: confirm }, browser);
  if (plan.kind !== 'plan' || plan.id !== confirm)
    throw new Fault(errors.pageOutOfDate, 'the plan has changed', { next: 'Plan the sentence again.' });
  if (plan.needsConfirmation) session.record(plan.summary);
  const { answer, rows, request } = await client.call('language.run', { sentence, confirm }, { timeoutMs: 0 });
  const columns = [...new Set(rows.flatMap((row) => Object.keys(row)))];
  const cells = rows.map((row) => ({ cells: columns.map((column) => row[column] ?? null) }));
  const table =
    rows.length === 0 ? undefined : ({ kind: 'table', title: 'Result', columns, rows: cells, empty: '' } as const);
  if (request === null) return { message: answer, table };
  // The request is signed only if it matches the plan's own step and targets.
  const [act, ...later] = stepsOf(plan.steps, 'act');
  const first = plan.steps.find(({ kind }) => kind === 'call' || kind === 'act');
  const origin =
    first?.kind === 'call'
      ? first
      : { method: 'act', input: { action: act?.action, words: act?.words, on: plan.targets } };
  await session.confirm(request, origin, browser);
  const { message: progress } = await awaitRequest(session, request, 'Done.');
  return {
    message: `${answer} ${progress}${later.length === 0 ? '' : ' Later steps will ask under Approvals.'}`,
    table,
  };
}

/** Runs a confirmed plan, for every kind of client. */
import type { Change, Outcome, Plan, Runner } from '#agent/platform/changes/change.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Call } from '#agent/platform/contract/operation.ts';
import { parseInput } from './plan.ts';
import { lossReminders } from './wording.ts';

/**
 * Runs a confirmed plan, and returns its outcome. `runnerWith` gets a signal that is aborted when the change has ended,
 * which stops any remaining progress reports.
 */
export async function applyChange<Given, Input, Resolved, Result>(
  change: Change<Given, Input, Resolved, Result>,
  given: Given,
  plan: Plan<Resolved>,
  runnerWith: (ended: AbortSignal) => Runner,
): Promise<Outcome<Result>> {
  const ending = new AbortController();
  const runner = runnerWith(ending.signal);
  const acceptLosses = (plan.losses ?? []).map(({ id }) => id);
  const omissions: string[] = [];
  const onOmission = (text: string): void => void omissions.push(`Not done: ${text}.`);
  const callApproved: ApiCaller['call'] = async (method, input, options) => {
    const result = await runner.api.call(method, input, options);
    const request = (result as { readonly request?: unknown } | null)?.request;
    if (typeof request === 'string') await runner.approved(request, { method, input: input as Call['input'] });
    return result;
  };
  try {
    const outcome = await change.run(plan.resolved, {
      ...runner,
      input: await parseInput(change, given),
      acceptance: acceptLosses.length === 0 ? {} : { acceptLosses },
      callApproved,
      operate: (kind, input, options) => runner.operate(kind, input, { acceptLosses, onOmission, ...options }),
    });
    const skipped = [...(plan.skipped ?? []), ...omissions, ...(outcome.skipped ?? [])];
    // After minutes of progress, the plan has scrolled out of sight.
    const reminders = outcome.hasFailed === true ? [] : lossReminders(plan);
    return { ...outcome, skipped, ...(reminders.length > 0 && { hints: [...reminders, ...(outcome.hints ?? [])] }) };
  } finally {
    ending.abort();
  }
}

import type { Change, Outcome, Plan } from '#agent/platform/changes/change.ts';
import { inDryRun } from '#agent/platform/control/dry-run.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { applyChange } from './public/apply.ts';
import { idOf, requireConfirmed } from './public/plan-id.ts';
import { computePlan, findChange } from './public/plan.ts';
import { linesOf, shortfallsOf } from './public/wording.ts';
import { unsignedRunner } from './unsigned-runner.ts';

export function start(platform: Platform): Service<'changes'> {
  const planOf = async (change: Change, input: unknown, { principal, signal }: ApiContext): Promise<Plan> => {
    await platform.checkRole(change.method, principal);
    return inDryRun(() => computePlan(platform.as(principal).api, change, input, signal));
  };
  return {
    api: {
      'changes.plan': async ({ change: name, input }, context) => {
        const plan = await planOf(await findChange(platform.features, name), input, context);
        return { ...plan, id: idOf(plan), lines: linesOf(plan) };
      },
      'changes.apply': async ({ change: name, input, plan: confirmed }, context) => {
        const change = await findChange(platform.features, name);
        const plan = await planOf(change, input, context);
        requireConfirmed(confirmed, plan, 'Call `changes.plan` again, and pass its `id`.');
        const { api } = platform.as(context.principal);
        const outcome = await applyChange(change, input, plan, (ended) =>
          unsignedRunner(api, platform.approvals, AbortSignal.any([context.signal, ended])),
        );
        const { message, details = [], skipped = [], lost = [], result } = outcome;
        return { state: stateOf(outcome), message, details, skipped, lost, result };
      },
    },
  };
}

function stateOf(outcome: Outcome): 'done' | 'incomplete' | 'failed' {
  if (outcome.hasFailed === true) return 'failed';
  return shortfallsOf(outcome).length > 0 ? 'incomplete' : 'done';
}

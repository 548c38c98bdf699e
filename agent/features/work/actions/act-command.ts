/** The commands that change machines: they show a preview, request approval, and report each node's result. */
import { sayPlan, preview, showPlan, carryOut } from './public/run-action.ts';
import type { ActionName } from './public/registry.ts';
import { clientFor } from '#agent/cli/connection.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

export async function actOnNodes(action: ActionName, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const on = invocation.texts('on');
  const needs = invocation.texts('needs').join(',');
  if (on.length === 0 && needs === '' && !invocation.flag('all'))
    throw new Fault('RN-CLI-001', `${action} needs a target: add --on NODE, --needs LIST or --all`);
  const client = clientFor(invocation);
  const request = { action, words: invocation.arguments, needs, on, reason: invocation.text('reason') ?? '' };
  const plan = await preview(client, request, context);
  if (invocation.flag('dryRun')) return sayPlan(plan, context);
  showPlan(plan, context);
  return carryOut(client, request, plan, context);
}

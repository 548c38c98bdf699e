/** Plans and requests a high-risk command that a client-side change needs first, such as the grant of a shell. */
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import type { HighRiskRequest } from '#agent/platform/calls/high-risk-commands.ts';
import type { Declared, InputOf } from '#agent/platform/contract/contract.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { confirmPlan } from './terminal-plan.ts';
import type { ShownPlan } from './wording.ts';

type HighRiskCommands = Declared<'highRiskCommands'>;
type CommandName = Extract<keyof HighRiskCommands, string>;

export interface NeededCommand<Name extends CommandName> {
  readonly name: Name;
  readonly input: InputOf<HighRiskCommands[Name]>;
  readonly nodes: readonly string[];
  /** The command as a phrase that follows "would" in a plan. */
  readonly step: string;
}

/**
 * Runs the checks of the command's request, and returns the plan to show. `laterSteps` describe the work that follows
 * the approval.
 */
export async function planHighRiskCommand<Name extends CommandName>(
  needed: NeededCommand<Name>,
  invocation: Invocation,
  { signal }: VerbContext,
  laterSteps: readonly string[] = [],
): Promise<ShownPlan> {
  const client = clientFor(invocation);
  // Every role may preview, but only an admin may make a high-risk request.
  await client.checkRole('approvals.request', signal);
  const operation = requestOf(needed, invocation);
  const approval = await client.call('approvals.preview', { kind: 'operation', operation }, { signal });
  return { steps: [needed.step, ...laterSteps], approval };
}

/**
 * Asks the user to confirm the command, requests and signs it, and waits until it is done. Call this only from the
 * `run` of a change, which a dry run skips.
 */
export async function approveHighRiskCommand<Name extends CommandName>(
  needed: NeededCommand<Name>,
  invocation: Invocation,
  context: VerbContext,
): Promise<void> {
  const client = clientFor(invocation);
  await confirmPlan(
    await planHighRiskCommand(needed, invocation, context),
    { client, asks: 'always' },
    invocation,
    context,
  );
  const { request } = await client.call('approvals.request', requestOf(needed, invocation));
  await approved(client, { request, value: null }, context);
}

function requestOf({ name, input, nodes }: HighRiskRequest, invocation: Invocation): HighRiskRequest {
  return { name, input, nodes, reason: invocation.text('reason') };
}

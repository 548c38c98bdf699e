/** Asks the voters for the grants and secrets of a workflow's steps, with the admin's confirmation and signature, as `robonet run` does. */
import { clientFor } from '#agent/cli/connection.ts';
import {
  approveHighRiskCommand,
  type NeededCommand,
  planHighRiskCommand,
} from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { planChange } from '#agent/features/cluster/changes/public/plan.ts';
import { runChange, runLocalChange, type TerminalOptions } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Change } from '#agent/platform/changes/change.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

type Wanted = InputOf<Api['workflows.grant-request']>;

interface GrantedChange<Input, Resolved, Result> {
  readonly change: Change<Input, Input, Resolved, Result>;
  readonly input: NoInfer<Input>;
  readonly wanted: Wanted;
  readonly options: NoInfer<TerminalOptions<Resolved, Result>>;
}

/**
 * Returns the operation that approves the grants and secrets of a workflow's steps, or undefined if no step needs any.
 */
export async function grantFor(
  wanted: Wanted,
  invocation: Invocation,
  { signal }: VerbContext,
): Promise<NeededCommand<'workflows.grant'> | undefined> {
  const request = await clientFor(invocation).call('workflows.grant-request', wanted, { signal });
  if (request === null) return undefined;
  const { input, nodes } = request;
  const step = `let ${input.isSaved ? 'every' : 'one'} run of ${input.workflow} on ${nodes.join(', ')} use: ${input.steps}`;
  return { name: 'workflows.grant', input, nodes, step };
}

/** Runs the change after its grant is approved, if it needs one. */
export async function runWithGrant<Input, Resolved, Result>(
  { change, input, wanted, options }: GrantedChange<Input, Resolved, Result>,
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const grant = await grantFor(wanted, invocation, context);
  if (grant === undefined) return runChange(change, input, invocation, context, options);
  // The plan comes first, so that nothing is approved for a change that would be refused.
  const { steps } = await planChange(clientFor(invocation), change, input, context.signal);
  const run = async (): Promise<number> => {
    await approveHighRiskCommand(grant, invocation, context);
    return runChange(change, input, invocation, context, options);
  };
  return runLocalChange(
    { plan: () => planHighRiskCommand(grant, invocation, context, steps), run },
    invocation,
    context,
  );
}

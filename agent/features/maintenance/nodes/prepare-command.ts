/** `node confirm` and `node prepare`: give a node what the existing services need, with one approval. */
import { clientFor } from '#agent/cli/connection.ts';
import { shortId, signIfAdmin } from '#agent/features/cluster/approvals/public/approval.ts';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { preparationRequests } from '#agent/features/deploy/services/public/preparation-requests.ts';
import * as changes from '#agent/features/deploy/services/public/node-changes.ts';

export function confirmNode(invocation: Invocation, context: VerbContext): Promise<number> {
  const input = { node: invocation.argument(0), invitation: invocation.text('invitation') };
  if ((input.node === undefined) === (input.invitation === undefined))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'name either a machine or an invitation', {
      next: '`robonet requests` lists both.',
    });
  const client = clientFor(invocation);
  const run: typeof changes.confirmNode.run = async (resolved, runner) => {
    const { needsPerson, admins = 1 } = resolved.approval;
    const needsOthers = needsPerson && (admins > 1 || (await currentAdmin(client, context)) === null);
    if (!needsOthers || invocation.flag('wait')) return changes.confirmNode.run(resolved, runner);
    const { request } = await runner.api.call('services.confirm-node', input);
    await signIfAdmin(client, request, context);
    return { message: `Request ${shortId({ id: request })} waits for an admin.`, result: { request, isPending: true } };
  };
  const options = { document: 'node-confirmed', connect: () => client };
  return runChange({ ...changes.confirmNode, run }, input, invocation, context, options);
}

/**
 * Runs `node prepare`. The command makes the approval requests itself, because the operation behind the web page's
 * button cannot record `--reason`.
 */
export function prepareNode(invocation: Invocation, context: VerbContext): Promise<number> {
  const run: typeof changes.prepareNode.run = async (needs, { callApproved }) => {
    for (const { operation } of preparationRequests(needs))
      await callApproved('approvals.request', { reason: invocation.text('reason'), ...operation });
    return changes.preparedOutcome(needs);
  };
  const input = { node: invocation.argument(0) ?? '', appsOnly: invocation.flag('appsOnly') };
  return runChange({ ...changes.prepareNode, run }, input, invocation, context, {
    asks: 'always',
    document: 'node-prepared',
  });
}

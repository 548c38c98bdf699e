/** Approves, denies or cancels a waiting request as the user. The commands, the page and voice share it. */
import type { AgentClient } from '#agent/api/client.ts';
import type { ClientContext } from '#agent/platform/contract/work-context.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import { requesterText } from '#mesh/approvals/requester.ts';
import { isPending } from '#mesh/approvals/state.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { cancel, shortId } from './approval.ts';
import { currentAdmin, sign } from './signing.ts';

const CANCEL_WAIT_MS = 10_000;

export interface Decision {
  readonly request: string;
  readonly approves: boolean;
  readonly reason: string | undefined;
}

export interface Answered {
  readonly approves: boolean;
  readonly command: CommandView;
  readonly message: string;
  readonly hint?: string | undefined;
}

/**
 * An approval, denial or cancellation that is ready to submit. The client plans it, because the user's key decides
 * whether it is an admin's signature or this node's vote.
 */
export interface PlannedAnswer {
  /** Returns the step as a phrase that follows "would". Throws if the agent would refuse the step. */
  describe(): Promise<string>;
  submit(): Promise<Answered>;
}

export async function planAnswer(
  client: AgentClient,
  { request, approves, reason = '' }: Decision,
  context: ClientContext,
): Promise<PlannedAnswer> {
  const { output, signal } = context;
  const before = await client.call('request', { request }, { signal });
  const admin = before.phase === 'open' ? await currentAdmin(client, context) : null;
  const isRemote = (await client.remote()) !== undefined;
  const isVoter = async (): Promise<boolean> => (await client.call('status', {}, { signal })).self.voter;
  if (!approves && before.phase === 'certified') {
    if (reason !== '') output.note('The reason is not recorded: the request is approved already, so this cancels it.');
    return planCancellation(client, request, context);
  }
  if (!approves && admin !== null && (isRemote || !(await isVoter())))
    return {
      describe: () => Promise.resolve(`deny the request from ${requesterText(before)}: ${before.what}`),
      async submit() {
        const message = await cancel(client, before.id, admin, CANCEL_WAIT_MS, reason);
        return { approves, command: await client.call('request', { request: before.id }), message };
      },
    };
  const signs = approves && admin !== null && !before.operators.includes(admin.name);
  const refusal = (why: string): Fault => new Fault(ERROR_CODE.nodeCannotApprove, `request ${shortId(before)} ${why}`);
  if (isRemote && !signs) {
    if (before.phase !== 'open') throw refusal('is not waiting for approval');
    throw refusal(
      admin === null ? 'can be answered only by an admin' : 'has your signature; another admin must approve it',
    );
  }
  return {
    async describe() {
      if (before.phase !== 'open') throw refusal('is not waiting for approval');
      if (!signs && !(await isVoter()))
        throw new Fault(ERROR_CODE.nodeCannotApprove, 'this node is not a voter; run this on a voter');
      return `${approves ? 'approve' : 'deny'} the request from ${requesterText(before)}: ${before.what}`;
    },
    async submit() {
      if (signs)
        await sign(client, admin, 'confirm', before.id, (order, text) => {
          output.note(printable(`Signing: ${text}`));
          return (
            order.operation === before.operation &&
            order.targets.map(aidText).join() === before.targets.map(({ aid }) => aid).join()
          );
        });
      const view = await (signs
        ? client.call('request', { request: before.id })
        : client.call('answer', { request: before.id, approves, reason }, { signal }));
      const needsMore = approves && !signs && view.phase === 'open';
      return {
        approves,
        command: { ...view, what: before.what },
        message: `${approves ? 'approved' : 'denied'}: ${before.what} (${shortId(view)}, requested by ${requesterText(view)}).`,
        hint: needsMore ? `${view.given} of ${view.needed} approvals so far` : undefined,
      };
    },
  };
}

export async function planCancellation(
  client: AgentClient,
  request: string,
  context: ClientContext,
): Promise<PlannedAnswer> {
  const { signal } = context;
  const view = await client.call('request', { request }, { signal });
  if (!isPending(view))
    throw new Fault(ERROR_CODE.nodeCannotApprove, `request ${shortId(view)} has already ended`, {
      next: inTerminal(`See \`robonet audit ${shortId(view)}\`.`),
    });
  const admin = await currentAdmin(client, context);
  if (admin === null && (await client.call('status', {}, { signal })).self.aid !== view.by.aid)
    throw new Fault(ERROR_CODE.nodeCannotApprove, 'only an admin or the node that issued a request can cancel it', {
      next: `Run this on ${printable(view.by.name)}.`,
    });
  return {
    describe: () => Promise.resolve(`cancel request ${shortId(view)}: ${view.what}`),
    async submit() {
      const message = await cancel(client, view.id, admin, CANCEL_WAIT_MS);
      return { approves: false, command: await client.call('request', { request: view.id }), message };
    },
  };
}

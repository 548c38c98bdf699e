/** `robonet approve REQUEST`, `deny REQUEST` and `requests cancel REQUEST`. */
import { clientFor } from '#agent/cli/connection.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { isPending } from '#mesh/approvals/state.ts';
import { aidText } from '#mesh/hcth/identity-text.ts';
import { cancel, shortId } from './approval.ts';
import { currentAdmin, sign } from './signing.ts';
import { requesterText } from '#mesh/approvals/requester.ts';

const CANCEL_WAIT_MS = 10_000;

export async function answerRequest(
  invocation: Invocation,
  context: VerbContext,
  approves: boolean,
): Promise<undefined> {
  const client = clientFor(invocation);
  const { output, signal } = context;
  const before = await client.call('request', { request: invocation.argument(0) ?? '' }, { signal });
  const admin = before.phase === 'open' ? await currentAdmin(client, context) : null;
  const isRemote = (await client.remote()) !== undefined;
  if (
    !approves &&
    (before.phase === 'certified' ||
      (admin !== null && (isRemote || !(await client.call('status', {}, { signal })).self.voter)))
  )
    return cancelRequest(invocation, context);
  const signs = approves && admin !== null && !before.operators.includes(admin.name);
  if (isRemote && !signs) {
    const why =
      before.phase === 'open'
        ? admin === null
          ? 'can be answered only by an admin'
          : 'has your signature; another admin must approve it'
        : 'is not waiting for approval';
    throw new Fault('RN-MESH-074', `request ${shortId(before)} ${why}`);
  }
  const answer = { request: before.id, approves, reason: invocation.text('reason') ?? '' };
  if (invocation.flag('dryRun')) {
    if (before.phase !== 'open')
      throw new Fault('RN-MESH-074', `request ${shortId(before)} is not waiting for approval`);
    if (!signs && !(await client.call('status', {}, { signal })).self.voter)
      throw new Fault('RN-MESH-074', 'this node is not a voter; run this on a voter');
    return sayWould(
      context,
      `${approves ? 'approve' : 'deny'} the request from ${requesterText(before)}: ${before.what}`,
    );
  }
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
    : client.call('answer', answer, { signal }));
  output.document('answered', { approves, command: { ...view, what: before.what } });
  output.line(
    printable(
      `${approves ? 'approved' : 'denied'}: ${before.what} (${shortId(view)}, requested by ${requesterText(view)}).`,
    ),
  );
  if (approves && !signs && view.phase === 'open') output.note(`${view.given} of ${view.needed} approvals so far`);
  return undefined;
}

export async function cancelRequest(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const { output, signal } = context;
  const view = await client.call('request', { request: invocation.argument(0) ?? '' }, { signal });
  if (!isPending(view))
    throw new Fault('RN-MESH-074', `request ${shortId(view)} has already ended`, {
      next: `See \`robonet audit ${shortId(view)}\`.`,
    });
  const admin = await currentAdmin(client, context);
  if (admin === null && (await client.call('status', {}, { signal })).self.aid !== view.by.aid)
    throw new Fault('RN-MESH-074', 'only an admin or the node that issued a request can cancel it', {
      next: `Run this on ${printable(view.by.name)}.`,
    });
  if (invocation.flag('dryRun')) return sayWould(context, `cancel request ${shortId(view)}: ${view.what}`);
  output.line(await cancel(client, view.id, admin, CANCEL_WAIT_MS));
  output.document('answered', { approves: false, command: await client.call('request', { request: view.id }) });
  return undefined;
}

/** `robonet node restore NODE`. */
import { clientFor } from '#agent/cli/connection.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { closeForGood } from '#agent/features/cluster/members/public/close-node.ts';
import { noteOnlyCopies, onlyCopiesOn } from '#agent/features/cluster/members/public/only-copies.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { change } from './change-command.ts';
import { previewChange } from './public/submit-change.ts';

export async function restore(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const status = await client.call('status', {});
  const { aid } = findNode(status, invocation.argument(0) ?? '');
  const { lines } = await previewChange(invocation, context, { restore: aid });
  const formerAid = (await client.call('config.reflashed', {})).find((board) => board.aid === aid)?.formerAid;
  const former = status.nodes.find((node) => node.aid === formerAid);
  if (former !== undefined) {
    noteOnlyCopies(former.name, await onlyCopiesOn(client, former, context.signal), context);
    const steps = [
      `permanently close the former identity of ${former.name} (${former.fingerprint})`,
      ...lines.map((line) => `apply ${line}`),
    ];
    if (invocation.flag('dryRun')) return sayWould(context, ...steps);
    context.output.note(...steps.map((step) => `About to ${step}`));
    if (!invocation.flag('yes')) await confirm(context.signal);
    await closeForGood(client, former, aid, context);
  }
  return change(invocation, context, { restore: aid });
}

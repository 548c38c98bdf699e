/** `store rebuild`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { patient } from './public/transfer.ts';

type Progress = OutputOf<Api['objects.rebuild']>;

export function rebuild(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const acceptLoss = invocation.flag('acceptLoss');
  return runLocalChange(
    {
      method: 'objects.rebuild',
      async plan() {
        // Without `acceptLoss`, the call only does what the node keeps trying by itself.
        const { complete, objects } = await client.call('objects.rebuild', {}, patient(context));
        return {
          steps: complete || !acceptLoss ? [] : [`declare the index complete with ${objects} objects`],
        };
      },
      run: async () => printProgress(await client.call('objects.rebuild', { acceptLoss }, patient(context)), context),
    },
    invocation,
    context,
  );
}

function printProgress(result: Progress, context: VerbContext): number {
  const { complete, waitingFor, objects } = result;
  context.output.document('store-rebuild', result);
  const cause = waitingFor.length > 0 ? `it waits for ${waitingFor.join(', ')}` : 'no node has a complete copy';
  context.output.line(
    printable(
      complete
        ? `the index is complete, with ${objects} objects`
        : `the index is incomplete, with ${objects} objects so far: ${cause}`,
    ),
  );
  if (!complete) context.output.note('to continue with these objects only, add --accept-loss; no data is deleted');
  return complete ? EXIT.ok : EXIT.tryAgain;
}

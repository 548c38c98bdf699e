/** `store rebuild`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { rebuildIndex } from './public/changes.ts';

export function rebuild(invocation: Invocation, context: VerbContext): Promise<number> {
  return runChange(rebuildIndex, { acceptLoss: invocation.flag('acceptLoss') }, invocation, context, {
    document: 'store-rebuild',
    exitCode: (outcome) => (outcome?.hasFailed === true ? EXIT.tryAgain : undefined),
  });
}

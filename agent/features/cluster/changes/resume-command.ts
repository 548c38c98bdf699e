/** `robonet operations resume`, which also waits until the operation ends. */
import { clientFor } from '#agent/cli/connection.ts';
import { awaitOutcome } from '#agent/features/cluster/operations/public/command.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { resumeOperation } from './public/changes.ts';
import { runChange } from './public/terminal.ts';

export function resume(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const run: typeof resumeOperation.run = async (resolved, running) => {
    const outcome = await resumeOperation.run(resolved, running);
    if (outcome.result === undefined) return outcome;
    return awaitOutcome(clientFor(invocation), outcome.result.operation, context);
  };
  const input = { id: invocation.argument(0) ?? '' };
  return runChange({ ...resumeOperation, run }, input, invocation, context, { document: 'operation' });
}

/** `robonet approve REQUEST`, `deny REQUEST` and `requests cancel REQUEST`. The user's key decides the plan, so the client computes it. */
import { clientFor } from '#agent/cli/connection.ts';
import { planAnswer, planCancellation, type PlannedAnswer } from '#agent/features/cluster/approvals/public/answer.ts';
import { type LocalChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

export function answerRequest(invocation: Invocation, context: VerbContext, approves: boolean): Promise<number> {
  const decision = { request: invocation.argument(0) ?? '', approves, reason: invocation.text('reason') };
  const change = localChangeOf(() => planAnswer(clientFor(invocation), decision, context), context);
  return runLocalChange({ ...change, method: approves ? 'approve' : 'deny' }, invocation, context);
}

export function cancelRequest(invocation: Invocation, context: VerbContext): Promise<number> {
  const request = invocation.argument(0) ?? '';
  const change = localChangeOf(() => planCancellation(clientFor(invocation), request, context), context);
  return runLocalChange(change, invocation, context);
}

function localChangeOf(prepare: () => Promise<PlannedAnswer>, { output }: VerbContext): LocalChange {
  return {
    async plan() {
      const planned = await prepare();
      return { steps: [await planned.describe()] };
    },
    async run() {
      const planned = await prepare();
      const { approves, command, message, hint } = await planned.submit();
      output.document('answered', { approves, command });
      output.line(printable(message));
      if (hint !== undefined) output.note(hint);
      return undefined;
    },
  };
}

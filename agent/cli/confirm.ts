/** Confirmation of a plan before it runs. */
import { createInterface } from 'node:readline/promises';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

/**
 * Resolves once the user has confirmed a plan, and otherwise throws. A person types the action's name. A script passes
 * the plan ID, or `--yes` if the command declares it. A wrong ID always fails.
 */
export async function confirmed(
  action: string,
  id: string,
  invocation: Invocation,
  { signal }: Pick<VerbContext, 'signal'>,
): Promise<void> {
  const given = invocation.text('confirm');
  if (given === id) return;
  if (given !== undefined) throw new Fault(ERROR_CODE.commandNotConfirmed, `the plan ID is ${id}, not ${given}`);
  if (invocation.flag('yes')) return;
  if (!process.stdin.isTTY || !process.stderr.isTTY)
    throw new Fault(ERROR_CODE.commandNotConfirmed, `there is no terminal to confirm on; add --confirm ${id}`);
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const typed = await lines.question(`Type "${action}" to continue, or anything else to cancel: `, { signal });
    if (typed.trim() !== action)
      throw new Fault(ERROR_CODE.commandNotConfirmed, 'cancelled at the prompt', {
        next: `To go ahead, run it again and type "${action}".`,
      });
  } finally {
    lines.close();
  }
}

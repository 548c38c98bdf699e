/** The commands that change machines: they show the plan, request approval, and report each node's result. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { actOnNodes } from './public/changes.ts';
import type { ActionName } from './public/registry.ts';

export async function runAction(action: ActionName, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const on = [...invocation.texts('on')];
  const needs = invocation.texts('needs').join(',');
  if (on.length === 0 && needs === '' && !invocation.flag('all'))
    throw new Fault(ERROR_CODE.invalidCommandLine, `${action} needs a target: add --on NODE, --needs LIST or --all`);
  const input = { action, words: [...invocation.arguments], needs, on, reason: invocation.text('reason') ?? '' };
  // No confirmation prompt is shown, because the action needs approval anyway.
  const asks = (): Promise<void> => Promise.resolve();
  return runChange(actOnNodes, input, invocation, context, { asks, document: 'action' });
}

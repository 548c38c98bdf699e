/** Implements `store rm`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { asFolder } from './public/names.ts';
import { removeFiles } from './public/remove-change.ts';
import { checkMayChange } from './reserved-check.ts';

export async function remove(invocation: Invocation, context: VerbContext): Promise<number> {
  const name = invocation.argument(0) ?? '';
  if (name === '') throw new Fault(ERROR_CODE.invalidCommandLine, 'the name is empty');
  const isRecursive = invocation.flag('recursive');
  await checkMayChange(clientFor(invocation), [isRecursive ? asFolder(name) : name], context.signal);
  const input = {
    name,
    isRecursive,
    purge: invocation.flag('purge'),
    acceptRisk: invocation.flag('acceptRisk'),
    mayAskForKey: process.stdin.isTTY,
  };
  return runChange(removeFiles, input, invocation, context, { document: 'store-remove' });
}

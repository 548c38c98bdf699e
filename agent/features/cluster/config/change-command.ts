/** The commands that change settings. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { changeSettings } from './public/changes.ts';
import { changeRequestOf } from './public/submit-change.ts';
import { settingsTable } from './show-command.ts';
import { runSettingsChange, SETTINGS_OUTPUT } from './public/run-change.ts';

export async function setOrUnset(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const [key = '', text] = invocation.arguments;
  const node = invocation.text('node');
  const wanted = { edits: [{ key, text, node, label: invocation.text('label') }] };
  if (text !== undefined) return runSettingsChange(invocation, context, wanted);
  let valuesInEffect: readonly string[] = [];
  const run: typeof changeSettings.run = async (resolved, running) => {
    const outcome = await changeSettings.run(resolved, running);
    // Unsetting `name` renames the node.
    const { nodes } = await running.api.call('config.get', { key, node: key === 'name' ? undefined : node });
    valuesInEffect = settingsTable(nodes, context);
    return outcome;
  };
  const input = await changeRequestOf(invocation, context, wanted);
  const print = (): void => context.output.line(...valuesInEffect);
  return runChange({ ...changeSettings, run }, input, invocation, context, { ...SETTINGS_OUTPUT, print });
}

export function rollback(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const version = invocation.argument(0);
  if (version !== undefined && !/^\d{1,8}$/.test(version))
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${printable(version)}' is not a version number`, {
      next: 'See `robonet config history`.',
    });
  return runSettingsChange(invocation, context, { rollBackTo: version === undefined ? 'previous' : Number(version) });
}

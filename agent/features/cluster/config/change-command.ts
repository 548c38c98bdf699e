/** The commands that change settings, names and labels. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { changeSettings } from './public/changes.ts';
import { changeRequestOf, type Wanted } from './public/submit-change.ts';
import { settingsTable } from './show-command.ts';

const document = 'config-change';
const asks = 'if-warned';

export async function setOrUnset(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const [key = '', text] = invocation.arguments;
  const node = invocation.text('node');
  const wanted = { edits: [{ key, text, node, label: invocation.text('label') }] };
  if (text !== undefined) return change(invocation, context, wanted);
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
  return runChange({ ...changeSettings, run }, input, invocation, context, { asks, document, print });
}

export function rollback(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const version = invocation.argument(0);
  if (version !== undefined && !/^\d{1,8}$/.test(version))
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${printable(version)}' is not a version number`, {
      next: 'See `robonet config history`.',
    });
  return change(invocation, context, { rollBackTo: version === undefined ? 'previous' : Number(version) });
}

export function rename(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const [node, value] = invocation.arguments;
  return change(invocation, context, { edits: [{ node, key: 'name', value }] });
}

export function label(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const [node, ...words] = invocation.arguments;
  const edits = words
    .flatMap((word) => word.split(','))
    .map((word) => {
      const [, key, text] = /^([^=]+)(?:=(.*)|-)$/.exec(word) ?? [];
      if (key === undefined)
        throw new Fault(
          ERROR_CODE.invalidCommandLine,
          `'${printable(word)}' is not a label; expected KEY=VALUE, or KEY- to remove one`,
        );
      return { node, key: `labels.${key}`, ...(text === undefined ? { value: null } : { text }) };
    });
  return change(invocation, context, { edits });
}

async function change(invocation: Invocation, context: VerbContext, wanted: Wanted): Promise<ExitCode> {
  const input = await changeRequestOf(invocation, context, wanted);
  return runChange(changeSettings, input, invocation, context, { asks, document });
}

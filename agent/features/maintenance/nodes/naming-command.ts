/** `robonet node rename` and `node label`. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { runSettingsChange } from '#agent/features/cluster/config/public/run-change.ts';

export function rename(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const [node, value] = invocation.arguments;
  return runSettingsChange(invocation, context, { edits: [{ node, key: 'name', value }] });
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
  return runSettingsChange(invocation, context, { edits });
}

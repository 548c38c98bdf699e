/** Plans, confirms and makes a change of settings from a command. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { changeSettings } from './changes.ts';
import { changeRequestOf, type Wanted } from './submit-change.ts';

export const SETTINGS_OUTPUT = { asks: 'if-warned', document: 'config-change' } as const;

export async function runSettingsChange(
  invocation: Invocation,
  context: VerbContext,
  wanted: Wanted,
): Promise<ExitCode> {
  const input = await changeRequestOf(invocation, context, wanted);
  return runChange(changeSettings, input, invocation, context, SETTINGS_OUTPUT);
}

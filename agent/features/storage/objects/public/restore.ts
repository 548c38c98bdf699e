/** Implements `store restore`. */
import { runChange, type TerminalOptions } from '#agent/features/cluster/changes/public/terminal.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { restoreAsOf } from './as-of.ts';
import { restoreFiles } from './restore-change.ts';
import type { TransferReport } from './transfer.ts';

const OPTIONS: TerminalOptions<{ exitCode: ExitCode }, TransferReport> = {
  document: 'store-transfer',
  exitCode: (outcome, plan) => (outcome === undefined ? plan.resolved.exitCode : undefined),
};

export function restore(invocation: Invocation, context: VerbContext): Promise<number> {
  const name = invocation.argument(0);
  const time = invocation.number('asOf');
  const mirror = invocation.flag('mirror');
  const acceptRisk = invocation.flag('acceptRisk');
  if (mirror && time === undefined) throw new Fault(ERROR_CODE.invalidCommandLine, '--mirror needs --as-of TIME');
  if (name === undefined || (name === '' && time !== undefined))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'say what to restore', {
      next: advise`Name a stored file or folder. ${inTerminal('To restore from a backup, run `robonet backup restore`.')}`,
    });
  if (time !== undefined)
    return runChange(restoreAsOf, { name, time, mirror, acceptRisk }, invocation, context, OPTIONS);
  const version = invocation.text('versionId');
  const isRecursive = invocation.flag('recursive');
  if (isRecursive && version !== undefined)
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      '--version-id names a version of one object, so it cannot be used with -r',
    );
  return runChange(restoreFiles, { name, version, isRecursive, acceptRisk }, invocation, context, OPTIONS);
}

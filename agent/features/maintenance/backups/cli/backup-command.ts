/** `backup run` without a schedule. */
import { type LocalPlan, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { finish } from '#agent/features/storage/objects/public/transfer-output.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { type BackupContext, type BackupInput, backUp, previewBackup } from '../worker/backup-job.ts';
import { excludesOf, includeOf } from './content-options.ts';
import { handOverKey, recoveryFileOfMesh } from './key-command.ts';
import { keysOfMesh } from '../format/recovery-key.ts';
import type { RunReport } from '../run/run-report.ts';
import { backUpOnNode } from './single-run-command.ts';
import { accessOf } from './target-options.ts';

export async function backup(invocation: Invocation, context: VerbContext): Promise<number> {
  const input = inputOf(invocation);
  const access = accessOf(invocation, context);
  const { client } = access;
  const here: BackupContext = {
    ...access,
    output: context.output,
    keys: () => (input.isScheduled ? keysOfMesh(client, context) : recoveryFileOfMesh(client, context)),
    ...(!input.isScheduled && { beforeCopy: (credentials) => handOverKey(client, context, credentials) }),
  };
  const plan = async (): Promise<LocalPlan> => {
    const { would, isGood } = await previewBackup(input, here);
    return { steps: would, exitCode: isGood ? EXIT.ok : EXIT.partlyFailed };
  };
  const run = (): Promise<number> => runOnce(input, here, context);
  return runLocalChange({ method: 'backups.record', plan, run }, invocation, context);
}

async function runOnce(input: BackupInput, here: BackupContext, context: VerbContext): Promise<number> {
  const report = await backUpOnNode(input, here, context);
  if (report !== null) return showReport(report ?? (await backUp(input, here)), context);
  context.output.document('store-transfer', { done: [], unchanged: [], failed: [] });
  context.output.line(printable(`backed up to ${input.target}; \`robonet backup list\` has the details`));
  return EXIT.ok;
}

function inputOf(invocation: Invocation): BackupInput {
  const target = invocation.argument(0) ?? '';
  if (target === '')
    throw new Fault(ERROR_CODE.invalidCommandLine, 'the folder is empty', {
      next: 'Name a folder, such as /mnt/usb/backup.',
    });
  return {
    target,
    keep: invocation.number('keep'),
    verifiesAll: invocation.flag('verify'),
    allowsShrink: invocation.flag('allowShrink'),
    include: includeOf(invocation),
    excludes: excludesOf(invocation),
    systemDisk: invocation.flag('systemDisk'),
    isScheduled: false,
    isDue: false,
    drill: false,
  };
}

function showReport({ document, path, lines, notes, findings, isGood }: RunReport, context: VerbContext): number {
  const { output } = context;
  finish(context, document, 'backed up', ` to ${path}`);
  output.line(...lines.map(printable));
  if (!output.json) output.complain(...findings.map(printable));
  output.note(...notes.map(printable));
  return isGood ? EXIT.ok : EXIT.partlyFailed;
}

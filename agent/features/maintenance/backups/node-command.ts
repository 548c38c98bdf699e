/** `robonet node restore NODE`. */
import { clientFor } from '#agent/cli/connection.ts';
import { approvingCaller } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { submitChange } from '#agent/features/cluster/config/public/submit-change.ts';
import { noteOnlyCopies } from '#agent/features/cluster/members/public/confirm-removal.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { planReplacement, replace } from './public/replacement.ts';
import type { Performer } from './public/replacement-parts.ts';
import { restoreBackup } from './restore-command.ts';
import { errors } from './storage/errors.ts';

export async function restoreNode(
  features: () => Promise<readonly Feature[]>,
  invocation: Invocation,
  context: VerbContext,
): Promise<number | undefined> {
  const { output, signal } = context;
  const api = clientFor(invocation);
  const plan = await planReplacement(api, invocation.argument(0) ?? '');
  const { board, former } = plan;
  const steps = plan.steps.map(printable);
  if (former !== undefined) noteOnlyCopies(former.name, plan.losses, context);
  if (invocation.flag('dryRun')) return sayWould(context, ...steps);
  let delivery: object = { change: null, current: [], pending: [], conflicts: [] };
  let reverted: Fault | undefined;
  const restoreSettings = async (): Promise<void> => {
    delivery = await submitChange(invocation, context, { restore: board.aid }).catch((error: unknown) => {
      if (isFault(error, 'RN-CONFIG-003')) reverted = error;
      throw error;
    });
  };
  // Up to release 0.3, a script needed no --yes after `node forget`.
  if (former === undefined && !invocation.flag('yes') && !process.stdin.isTTY) {
    await restoreSettings();
    output.document('config-change', delivery);
    output.line('Restored only the name, labels and settings. For the rest, add --yes.');
    return undefined;
  }
  output.note('About to:', ...steps.map((step) => `  ${step}`), 'Go on only if you have re-flashed it yourself.');
  if (!invocation.flag('yes')) await confirm(signal);

  const restore: Performer['restore'] = async (options) => {
    const words = invocation.with([], { ...options, on: board.aid, yes: true });
    if (await restoreBackup(features, 'backup restore', words, { ...context, output: output.withoutDocuments() }))
      throw new Fault(errors['RN-BACKUP-010'], 'its restore from the backup is incomplete');
  };
  const progress = (text: string): void => output.note(printable(text));
  const performer = { api, signal, progress, callApproved: approvingCaller(api, context), restoreSettings, restore };
  const failures = await replace(performer, plan);
  for (const text of failures) output.complain(printable(text));
  // Scripts for release 0.3 expect this error and its exit code.
  if (reverted !== undefined) throw reverted;
  output.document('config-change', { ...delivery, failures });
  if (failures.length > 0) return EXIT.partlyFailed;
  output.line(printable(`${board.name} has its place back. \`robonet status\` shows when its apps have started.`));
  return undefined;
}

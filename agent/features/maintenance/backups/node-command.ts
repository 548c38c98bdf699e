/** `robonet node restore NODE`. */
import { clientFor } from '#agent/cli/connection.ts';
import { approved, approvingCaller } from '#agent/features/cluster/approvals/public/approval.ts';
import { confirm } from '#agent/features/cluster/approvals/public/run-operation.ts';
import { submitChange } from '#agent/features/cluster/config/public/submit-change.ts';
import { noteOnlyCopies, onlyCopiesOn } from '#agent/features/cluster/members/public/only-copies.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { Invocation, OptionValues } from '#core/node/command-line/invocation.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { withBackup } from './open-backup.ts';
import { planReplacement, replace } from './public/replacement.ts';
import type { Performer } from './public/replacement-parts.ts';
import { restoreBackup } from './restore-command.ts';
import { SavedState } from './saved-state.ts';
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
  if (former !== undefined) noteOnlyCopies(former.name, await onlyCopiesOn(api, former, signal), context);
  if (invocation.flag('dryRun')) return sayWould(context, ...steps);
  let delivery: object = { change: null, current: [], pending: [], conflicts: [] };
  const restoreSettings = async (): Promise<void> => {
    delivery = await submitChange(invocation, context, { restore: board.aid });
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

  const restore = async (options: OptionValues): Promise<void> => {
    const words = invocation.with([], { ...options, on: board.aid, yes: true });
    if (await restoreBackup(features, 'backup restore', words, { ...context, output: output.withoutDocuments() }))
      throw new Fault(errors['RN-BACKUP-010'], 'its restore from the backup is incomplete');
  };
  const performer: Performer = {
    api,
    signal,
    progress: (text) => output.note(printable(text)),
    callApproved: approvingCaller(api, context),
    restoreSettings,
    restoreVolumes: (volume, from) => restore({ volume, from }),
    restoreApp: (app, from) => restore({ app, from }),
    restoreSecrets: (names) => restoreSecrets(names, board.aid, invocation, context),
  };
  const failures = await replace(performer, plan);
  output.document('config-change', { ...delivery, failures });
  for (const text of failures) output.complain(printable(text));
  if (failures.length > 0) return EXIT.partlyFailed;
  output.line(printable(`${board.name} has its place back. \`robonet status\` shows when its apps have started.`));
  return undefined;
}

/** Only the private values of apps, whose names identify their content. Another secret may have changed since the backup. */
async function restoreSecrets(
  names: readonly string[],
  node: string,
  invocation: Invocation,
  context: VerbContext,
): Promise<readonly string[]> {
  const api = clientFor(invocation);
  const located = await api.call('backups.locate', {}).catch(ignoreFault);
  if (located === undefined) return names;
  const stored = await api.call('secrets.list', {});
  return withBackup(located.from, invocation, context, async ({ folder, keys }) => {
    const saved = await SavedState.open(folder, undefined, []);
    const missing = new Set(names);
    for (const name of names.filter((each) => appOfSecret(each) !== undefined)) {
      const id = saved?.manifest.items.find((item) => item.kind === 'secret' && item.name === name)?.blobs[0]?.id;
      if (saved === undefined || id === undefined) continue;
      const nodes = [node, ...(stored.find((each) => each.name === name)?.nodes ?? [])];
      const text = await saved.readPrivate('secret', id, keys.secretsKeys);
      const envelope = seal(name, text, await api.call('secrets.readers', { name, nodes }));
      await approved(api, { ...(await api.call('secrets.set', { name, envelope })), value: null }, context);
      missing.delete(name);
    }
    return [...missing];
  });
}

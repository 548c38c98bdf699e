/** `backup drill`: has a node start an isolated copy of each app from the backup. */
import { clientFor } from '#agent/cli/connection.ts';
import { type LocalChange, runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { drillApps, planDrill } from '../drill/drill.ts';
import type { DrillResult } from '../public/backup-kinds.ts';
import { runNow } from '../public/run-now.ts';
import { ANY_NODE } from '../model/keys.ts';
import { errors } from '../storage/errors.ts';
import { placeOf } from '../target/target.ts';
import { withBackup } from './target-options.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { backUpNow } from '../public/changes.ts';

export async function drill(invocation: Invocation, context: VerbContext): Promise<number> {
  const typed = invocation.argument(0);
  if (typed === undefined) return drillScheduled(invocation, context);
  return runLocalChange({ ...drillHere(typed, invocation, context), method: 'backups.record' }, invocation, context);
}

function showResults(apps: readonly DrillResult[], { output }: VerbContext): ExitCode {
  output.document('store-drill', { apps });
  for (const { name, ok, text } of apps) output.line(printable(`${name}: ${ok ? 'ok' : 'FAILED'}: ${text}`));
  if (apps.length === 0) output.line('no app was started from the backup');
  return apps.every(({ ok }) => ok) ? EXIT.ok : EXIT.partlyFailed;
}

function drillHere(target: string, invocation: Invocation, context: VerbContext): LocalChange {
  const app = invocation.text('app');
  return {
    plan: () =>
      withBackup(target, invocation, context, async ({ folder }) => {
        const { apps } = await planDrill(folder, app, context);
        return { steps: apps.map(({ name }) => `start, check and remove a copy of ${name}`) };
      }),
    async run() {
      const client = clientFor(invocation);
      const { path } = await placeOf(client, target);
      const results = await withBackup(target, invocation, context, async ({ folder, keys, isForeign }) => {
        const plan = await planDrill(folder, app, context);
        const opensSecrets = keys.secretsKeys.length > 0 || isForeign;
        return drillApps(client, plan, path, opensSecrets ? keys.secretsKeys : undefined, context);
      });
      return showResults(results, context);
    },
  };
}

/**
 * Runs a scheduled backup and then its backup drill. Prefers a backup on a disk, because a
 * provider may bill the download.
 */
async function drillScheduled(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const { signal } = context;
  if ((invocation.text('app') ?? invocation.text('keyFile')) !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--app and --key-file need a target');
  const scheduled = (await client.call('backups.list', {})).filter(({ schedule }) => schedule?.ended === null);
  const backup = scheduled.find(({ host }) => host !== ANY_NODE) ?? scheduled[0];
  if (backup === undefined)
    throw new Fault(errors.backupNotFound, 'no backup is scheduled', {
      next: 'Name one: `robonet backup drill TARGET`.',
    });
  let exit: ExitCode | undefined;
  const run = async (): Promise<Outcome<undefined>> => {
    context.output.note(
      printable(`backing up to ${backup.path}, then starting each app from it; Ctrl-C leaves that going`),
    );
    const progress = (text: string): void => context.output.progress(printable(text));
    const result = await runNow(client, backup, { drill: true, progress, signal }).finally(() => progress(''));
    const failure = (text: string): DrillResult => ({ name: backup.path, ok: false, text });
    exit = showResults(typeof result === 'string' ? [failure(result)] : (result.drills ?? []), context);
    return { message: '' };
  };
  const input = { node: backup.host, path: backup.path, drill: true };
  return runChange({ ...backUpNow, run }, input, invocation, context, { document: null, exitCode: () => exit });
}

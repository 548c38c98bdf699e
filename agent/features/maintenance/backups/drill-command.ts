/** `backup drill`: has a node start an isolated copy of each app from the backup. */
import * as z from 'zod';
import { clientFor } from '#agent/cli/connection.ts';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import { joinParts } from '#agent/platform/codec/parts-stream.ts';
import { serviceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { sayWould } from '#core/node/command-line/say-would.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import { type DrillResult, followRun } from './follow-run.ts';
import { ANY_NODE } from './keys.ts';
import { errors, isTargetFault } from './storage/errors.ts';
import { withBackup } from './open-backup.ts';
import { checkNeeds } from './drill-needs.ts';
import { stateOfMesh } from './state-backup.ts';
import { SERVICE } from './state/manifest.ts';
import { findApp } from './restore-plan.ts';
import { SavedState } from './saved-state.ts';
import { placeOf } from './target.ts';
import { VolumeRestore } from './volume-restore.ts';

const savedApp = z.object({ spec: serviceSpec });

export async function drill(invocation: Invocation, context: VerbContext): Promise<number | undefined> {
  const { output } = context;
  const typed = invocation.argument(0);
  const drillHere = async (target: string): Promise<DrillResult[]> => {
    const { path } = await placeOf(clientFor(invocation), target);
    return withBackup(target, invocation, context, ({ folder, keys }) =>
      drillBackup(folder, keys.secretsKeys, path, invocation, context),
    );
  };
  const apps = await (typed === undefined ? drillScheduled(invocation, context) : drillHere(typed));
  if (invocation.flag('dryRun')) return undefined;
  output.document('store-drill', { apps });
  for (const { name, ok, text } of apps) output.line(printable(`${name}: ${ok ? 'ok' : 'FAILED'}: ${text}`));
  if (apps.length === 0) output.line('no app was started from the backup');
  return apps.every(({ ok }) => ok) ? EXIT.ok : EXIT.partlyFailed;
}

/** Records each result for `status`. */
export async function drillBackup(
  folder: BackupFolder,
  secretsKeys: readonly string[],
  target: string,
  invocation: Invocation,
  context: VerbContext,
): Promise<DrillResult[]> {
  const client = clientFor(invocation);
  const damage: { name: string; error: string }[] = [];
  const saved = await SavedState.open(folder, undefined, damage);
  if (saved === undefined)
    throw new Fault(objectErrors['RN-OBJECT-001'], `${folder.path} holds no apps`, { next: 'Run the backup again.' });
  const { items } = saved.manifest;
  const only = invocation.text('app');
  const services = only === undefined ? items.filter(({ kind }) => kind === SERVICE) : [findApp(only, items)];
  const apps = services.filter(({ value }) => savedApp.parse(value).spec.containers !== undefined);
  for (const { name } of services.filter((each) => !apps.includes(each)))
    context.output.note(printable(`${name} has no containers, so a drill cannot isolate it`));
  if (invocation.flag('dryRun')) {
    sayWould(
      context,
      apps.map(({ name }) => `start, check and remove a copy of ${name}`),
    );
    return [];
  }
  const volumes = new VolumeRestore(folder, invocation, context, damage);
  await volumes.choose(saved.manifest.volumes, undefined);

  const current = (await stateOfMesh(client, [], context))?.items ?? [];
  const { key: recoveryKey } = await client.call('backups.recovery-key', {});
  const opensSecrets = secretsKeys.length > 0 || invocation.text('keyFile') !== undefined;
  const sources = { client, saved, current, recoveryKey, secretsKeys: opensSecrets ? secretsKeys : undefined };

  const start = async (app: (typeof apps)[number]): Promise<Omit<DrillResult, 'name'>> => {
    if (damage[0] !== undefined) return { ok: false, text: `${damage[0].name}: ${damage[0].error}` };
    const { secrets, caveats } = await checkNeeds(app, sources);
    const { spec } = savedApp.parse(app.value);
    const [set = app.name] = volumes.nodeSetsOf(app.name);
    const scope = set === app.name ? [] : [`only the data of ${set} was tried`];
    const names = Object.keys(spec.volumes ?? {}).map((volume) => `${set}/${volume}`);
    const copy = Buffer.from(JSON.stringify({ spec, secrets }));
    const body = joinParts([[copy], ...names.map((name) => volumes.read(name))]);
    const { ok, text } = await client.call(
      'services.drill',
      { name: app.name, bytes: volumes.bytesOf(names) },
      { ...patient(context), body },
    );
    return { ok, text: [text, ...scope, ...(ok ? caveats : [])].join('; ') };
  };
  return Array.fromAsync(apps, async (app) => {
    context.output.note(printable(`starting a copy of ${app.name} from the backup`));
    const outcome = await start(app).catch((error: unknown) => {
      context.signal.throwIfAborted();
      // None of these says anything about the backup.
      if (
        isTargetFault(error) ||
        isFault(error, 'RN-BACKUP-009') ||
        (isFault(error) && error.exit === EXIT.notPermitted)
      )
        throw error;
      return { ok: false, text: messageOf(error) };
    });
    await client.call('backups.record-drill', { name: app.name, ...outcome, target });
    return { name: app.name, ...outcome };
  });
}

/** A disk is preferred, because a provider may bill the download. */
async function drillScheduled(invocation: Invocation, context: VerbContext): Promise<DrillResult[]> {
  const client = clientFor(invocation);
  const { signal } = context;
  if ((invocation.text('app') ?? invocation.text('keyFile')) !== undefined)
    throw new Fault('RN-CLI-001', '--app and --key-file need a target');
  const scheduled = (await client.call('backups.list', {})).filter(({ schedule }) => schedule?.ended === null);
  const backup = scheduled.find(({ host }) => host !== ANY_NODE) ?? scheduled[0];
  if (backup === undefined)
    throw new Fault(errors['RN-BACKUP-004'], 'no backup is scheduled', {
      next: 'Name one: `robonet backup drill TARGET`.',
    });
  if (invocation.flag('dryRun')) {
    sayWould(context, `back up to ${backup.path}, and start each app from that backup`);
    return [];
  }
  context.output.note(
    printable(`backing up to ${backup.path}, then starting each app from it; Ctrl-C leaves that going`),
  );
  const result = await followRun(client, backup, { drill: true, signal });
  if ('good' in result) return [...result.drills];
  return [{ name: backup.path, ok: false, text: `${result.failure.cause}. ${result.failure.next}` }];
}

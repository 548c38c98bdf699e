/** Has a node start an isolated copy of each app from a backup. */
import * as z from 'zod';
import type { AgentClient } from '#agent/api/client.ts';
import { errors as objectErrors } from '#agent/features/storage/objects/public/errors.ts';
import { patient } from '#agent/features/storage/objects/public/transfer.ts';
import { joinParts } from '#agent/platform/codec/parts-stream.ts';
import { serviceSpec } from '#agent/features/deploy/services/public/spec.ts';
import type { WorkContext } from '#agent/platform/contract/work-context.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import { isTargetFault } from '../storage/errors.ts';
import type { DrillResult } from '../public/backup-kinds.ts';
import { checkNeeds } from './drill-needs.ts';
import { stateOfMesh } from '../run/state-backup.ts';
import { type SavedItem, SERVICE } from '../state/manifest.ts';
import { findApp } from '../restore/restore-plan.ts';
import { SavedState } from '../format/saved-state.ts';
import { VolumeRestore } from '../restore/volume-restore.ts';

const savedApp = z.object({ spec: serviceSpec });

interface DrillPlan {
  readonly folder: BackupFolder;
  readonly saved: SavedState;
  readonly apps: readonly SavedItem[];
  readonly damage: { name: string; error: string }[];
}

export async function planDrill(
  folder: BackupFolder,
  only: string | undefined,
  context: WorkContext,
): Promise<DrillPlan> {
  const damage: { name: string; error: string }[] = [];
  const saved = await SavedState.open(folder, undefined, damage);
  if (saved === undefined)
    throw new Fault(objectErrors.storedFileNotFound, `${folder.path} holds no apps`, { next: 'Run the backup again.' });
  const { items } = saved.manifest;
  const services = only === undefined ? items.filter(({ kind }) => kind === SERVICE) : [findApp(only, items)];
  const apps = services.filter(({ value }) => savedApp.parse(value).spec.containers !== undefined);
  for (const { name } of services.filter((each) => !apps.includes(each)))
    context.output.note(printable(`${name} has no containers, so a drill cannot isolate it`));
  return { folder, saved, apps, damage };
}

/**
 * Runs the backup drill of each app, and records its result for `status`. Without `secretsKeys`, the copies get the
 * mesh's current secrets.
 */
export async function drillApps(
  client: AgentClient,
  { folder, saved, apps, damage }: DrillPlan,
  target: string,
  secretsKeys: readonly string[] | undefined,
  context: WorkContext,
): Promise<DrillResult[]> {
  const volumes = new VolumeRestore(client, context, folder, damage);
  await volumes.choose(saved.manifest.volumes, undefined);

  const current = (await stateOfMesh(client, [], context)).items;
  const { key: recoveryKey } = await client.call('backups.recovery-key', {});
  const sources = { client, saved, current, recoveryKey, secretsKeys };

  const start = async (app: SavedItem): Promise<Omit<DrillResult, 'name'>> => {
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
      // These errors are no evidence about the backup, so they are not recorded as a failed drill.
      if (
        isTargetFault(error) ||
        isFault(error, ERROR_CODE.wrongRecoveryKey) ||
        (isFault(error) && error.exit === EXIT.notPermitted)
      )
        throw error;
      return { ok: false, text: messageOf(error) };
    });
    await client.call('backups.record-drill', { name: app.name, ...outcome, target });
    return { name: app.name, ...outcome };
  });
}

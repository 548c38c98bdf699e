/** `backup list`. */
import { clientFor } from '#agent/cli/connection.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { rethrowLocal } from '#agent/features/storage/objects/public/transfer.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable } from '#core/terminal/table.ts';
import type { BackupFolder } from '../format/backup-folder.ts';
import type { GenerationView } from '../model/schemas.ts';
import { totalBytes } from '../model/generations.ts';
import { describeTiming } from '../model/timing.ts';
import { describePolicy } from '../model/history.ts';
import { keepByTime } from '../reports/history-report.ts';
import { Inventory } from '../format/inventory.ts';
import { reachOf } from '../format/reach.ts';
import { withBackup } from './target-options.ts';
import { disproofOf, isDisproven, lastGoodText, problemOf } from '../reports/report.ts';
import { gapProblems } from '../reports/gaps.ts';

export async function list(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  const table = (headings: readonly string[], rows: readonly string[][]): void =>
    output.table(
      headings,
      rows.map((row) => row.map(printable)),
    );
  const path = invocation.argument(0);
  if (path !== undefined) {
    const [ofObjects, ofVolumes, reach] = await withBackup(path, invocation, context, ({ folder }) =>
      Promise.all([generationsOf(folder), generationsOf(folder.volumes(), true), reachIn(folder.mesh())]).catch(
        rethrowLocal,
      ),
    );
    const generations = ofObjects.map(({ view }) => view);
    const volumeGenerations = ofVolumes.map(({ view: { number, time, state, bytes }, names }) => ({
      number,
      time,
      state,
      bytes,
      volumes: names,
    }));
    output.document('store-generations', { generations, volumeGenerations, reach });
    const rows = generations.map(({ number, time, state, objects, missing, bytes }) => [
      String(number),
      time === null ? '-' : formatLocal(time).slice(0, 19),
      String(objects),
      formatBytes(bytes),
      missing === 0 ? state : `${missing} not copied`,
    ]);
    if (Object.keys(reach).length > 0) {
      table(['APP', 'REACHES BACK TO'], reachRows(reach));
      output.line('');
    }
    output.line('Stored files:');
    table(['GENERATION', 'STARTED', 'OBJECTS', 'SIZE', 'STATE'], rows);
    if (volumeGenerations.length === 0) return undefined;
    output.line('', 'Volumes:');
    table(
      ['GENERATION', 'STARTED', 'SIZE', 'STATE', 'VOLUMES'],
      volumeGenerations.map(({ number, time, bytes, state, volumes }) => [
        String(number),
        time === null ? '-' : formatLocal(time).slice(0, 19),
        formatBytes(bytes),
        state,
        volumes.join(', '),
      ]),
    );
    return undefined;
  }
  const backups = await clientFor(invocation).call('backups.list', {});
  const now = systemClock.wall();
  output.document('store-backups', { backups });
  if (backups.length === 0) {
    output.note('no backup is known; make one with `robonet backup run FOLDER`');
    return undefined;
  }
  const rows = backups.map((backup) => [
    backup.host,
    backup.path,
    backup.schedule === null
      ? 'by hand'
      : backup.schedule.ended === null
        ? `${describeTiming(backup.schedule)}, by ${backup.schedule.author}`
        : 'suspended',
    backup.isFirstRunUnderWay === true ? 'first run under way' : lastGoodText(backup, now),
    backup.lastGood === null ? '-' : formatBytes(backup.lastGood.bytes),
    backup.schedule === null ? '-' : describePolicy(backup.schedule),
  ]);
  table(['ON', 'FOLDER', 'RUNS', backups.some(isDisproven) ? 'LAST COMPLETE' : 'LAST GOOD', 'SIZE', 'KEEPS'], rows);
  const reaches = backups.flatMap(({ path: folder, lastGood }) =>
    reachRows(lastGood?.reach ?? {}).map((row) => [...row, folder]),
  );
  if (reaches.length > 0) {
    output.line('');
    table(['APP', 'REACHES BACK TO', 'IN'], reaches);
  }
  for (const backup of backups)
    if (backup.schedule !== null && backup.schedule.periods === undefined)
      output.note(
        printable(`to keep weekly and monthly generations too, run \`${keepByTime(backup, backup.schedule).command}\``),
      );
  for (const backup of backups.filter(({ failedDrills }) => failedDrills !== undefined))
    output.line('', printable(`${backup.path} FAILED its test: ${disproofOf(backup) ?? ''}; see \`robonet status\``));
  for (const { text, next } of backups.flatMap((backup) => [problemOf(backup, now) ?? [], gapProblems(backup)].flat()))
    output.line('', printable(text), printable(`  ${next}`));
}

async function reachIn(mesh: BackupFolder): Promise<Record<string, number>> {
  return reachOf(mesh, (await Inventory.read(mesh)).heads());
}

function reachRows(reach: Readonly<Record<string, number>>): string[][] {
  const apps = Object.entries(reach).sort(([a], [b]) => a.localeCompare(b));
  return apps.map(([app, time]) => [app, formatLocal(time).slice(0, 16)]);
}

async function generationsOf(
  folder: BackupFolder,
  hasNames = false,
): Promise<{ view: GenerationView; names: string[] }[]> {
  const views = [];
  const present = new Set<string>();
  for (const number of [...(await folder.numbers()), ...(await folder.vanished())].sort((a, b) => a - b)) {
    const { generation } = await folder.readGeneration(number);
    const entries = generation?.entries ?? [];
    for (const version of await folder.data.present(entries.filter((entry) => !present.has(entry.version))))
      present.add(version);
    const missing = entries.filter(({ version }) => !present.has(version)).length;
    const isPartial = missing > 0 || generation?.isPartial === true;
    const state = generation === undefined ? 'damaged' : isPartial ? 'incomplete' : 'complete';
    const view = {
      number,
      time: generation?.time ?? null,
      state,
      objects: entries.length,
      missing,
      bytes: totalBytes(entries),
    } as const;
    views.push({ view, names: hasNames ? [...new Set(entries.map(({ name }) => name))] : [] });
  }
  return views;
}

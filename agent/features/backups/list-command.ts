/** `store backups`. */
import { clientFor } from '#agent/cli/connection.ts';
import { formatLocal } from '#agent/cli/moment.ts';
import { rethrowLocal } from '#agent/features/objects/transfer.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { printable, renderTable } from '#core/terminal/table.ts';
import type { BackupFolder } from './backup-folder.ts';
import type { GenerationView } from './documents.ts';
import { totalBytes } from './generations.ts';
import { openBackup } from './open-backup.ts';
import { lastGoodText, problemOf } from './report.ts';

export async function list(invocation: Invocation, context: VerbContext): Promise<undefined> {
  const { output } = context;
  const table = (headings: readonly string[], rows: readonly string[][]): void =>
    output.line(
      ...renderTable(
        headings.map((heading) => ({ heading })),
        rows.map((row) => row.map(printable)),
        output.palette.dim,
      ),
    );
  const path = invocation.argument(0);
  if (path !== undefined) {
    const generations = await generationsOf(await openBackup(path, invocation, context)).catch(rethrowLocal);
    output.document('store-generations', { generations });
    const rows = generations.map(({ number, time, state, objects, missing, bytes }) => [
      String(number),
      time === null ? '-' : formatLocal(time).slice(0, 19),
      String(objects),
      formatBytes(bytes),
      missing === 0 ? state : `${missing} not copied`,
    ]);
    table(['GENERATION', 'STARTED', 'OBJECTS', 'SIZE', 'STATE'], rows);
    return undefined;
  }
  const [backups, now] = [await clientFor(invocation).call('backups.list', {}), Date.now()];
  output.document('store-backups', { backups });
  if (backups.length === 0) {
    output.note('no backup is known; make one with `robonet store backup FOLDER`');
    return undefined;
  }
  const rows = backups.map((backup) => [
    backup.host,
    backup.path,
    backup.schedule === null ? 'by hand' : `every ${formatLimit(backup.schedule.everyMs)}, by ${backup.schedule.author}`,
    lastGoodText(backup, now),
    backup.lastGood === null ? '-' : formatBytes(backup.lastGood.bytes),
  ]);
  table(['ON', 'FOLDER', 'RUNS', 'LAST GOOD', 'SIZE'], rows);
  for (const { text, next } of backups.flatMap((backup) => problemOf(backup, now) ?? [])) output.line('', printable(text), printable(`  ${next}`));
}

async function generationsOf(folder: BackupFolder): Promise<GenerationView[]> {
  const views: GenerationView[] = [];
  const present = new Set<string>();
  for (const number of await folder.numbers()) {
    const { generation } = await folder.readGeneration(number);
    const entries = generation?.entries ?? [];
    for (const version of await folder.present(entries.filter((entry) => !present.has(entry.version)))) present.add(version);
    const missing = entries.filter(({ version }) => !present.has(version)).length;
    const state = generation === undefined ? 'damaged' : missing > 0 ? 'incomplete' : 'complete';
    views.push({ number, time: generation?.time ?? null, state, objects: entries.length, missing, bytes: totalBytes(entries) });
  }
  return views;
}

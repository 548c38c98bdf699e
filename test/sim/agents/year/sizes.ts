/** What each node stores, and whether that levels off. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Sizes } from '../job.ts';
import type { SimMachine } from '../machine.ts';
import type { World } from '../world.ts';
import { today } from './calendar.ts';

const KIB = 1_024;
const STATE_FOLDER = '/var/lib/robonet';
/** They have a fixed size. */
const RESERVED = /(?:^reserve|\/ballast|-shm)$/;
const JOURNAL = /(?:journal|^events(?:\.1)?\.jsonl|-wal)$/;
/** The largest ones are compacted at 4 MiB. */
const JOURNAL_BYTES_MAX = 5 * KIB * KIB;
/** By the first, every history of a month is full. The second is twice as late, so steady growth doubles a size. */
export const COMPARED_DAYS = [200, 400];
const GROWTH_MAX = 1.25;
/** A size also depends on the last few days, and on which node holds an app. */
const ALLOWANCE = { stateBytes: 64 * KIB, storeBytes: 8 * KIB, images: 2, meshImages: 2, snapshots: 10 };

/** With the pages that are only in its write-ahead log so far. */
function databaseBytes(path: string): number {
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite');
  const database = new DatabaseSync(path, { readOnly: true });
  const { bytes } = database
    .prepare('SELECT page_count * page_size AS bytes FROM pragma_page_count, pragma_page_size')
    .get()!;
  database.close();
  return Number(bytes);
}

/** The largest first. */
function stateFilesOf({ root }: SimMachine): { path: string; bytes: number }[] {
  const files = readdirSync(join(root, STATE_FOLDER), { recursive: true, encoding: 'utf8' }).flatMap((path) => {
    const realPath = join(root, STATE_FOLDER, path);
    const found = statSync(realPath);
    if (!found.isFile() || RESERVED.test(path)) return [];
    return [{ path, bytes: path.endsWith('.sqlite') ? databaseBytes(realPath) : found.size }];
  });
  return files.sort((a, b) => b.bytes - a.bytes || a.path.localeCompare(b.path));
}

export async function measure(world: World, machine: SimMachine): Promise<Sizes> {
  const { history } = world;
  const files = stateFilesOf(machine);
  const { journals = [], others = [] } = Object.groupBy(files, ({ path }) =>
    JOURNAL.test(path) ? 'journals' : 'others',
  );
  const totalOf = (some: typeof files): number => some.reduce((sum, { bytes }) => sum + bytes, 0);
  const stored = world.apps.flatMap(({ name }) => machine.disk.stored(name));
  const all = await machine.inAgent(({ node }) => node.store.local.list('').entries);
  // A lease runs on the mesh's time, which leaves out skips.
  const entries = all!.filter(({ lease }) => lease === 0);
  const byFeature = Map.groupBy(entries, ({ key }) => key.split('/').slice(0, 3).join('/').slice(0, 30));
  const largest = files.slice(0, 20).map(({ path, bytes }) => `${path} ${Math.round(bytes / KIB)}`);
  history.note(`the largest of ${files.length} files of ${machine.name}, in KiB: ${largest.join(', ')}`);
  history.detail(`its keys: ${[...byFeature].map(([prefix, { length }]) => `${prefix} ${length}`).join(', ')}`);
  history.detail(`its volumes: ${stored.map(({ name }) => name).join(' ')}`);
  for (const { path, bytes } of journals.filter((each) => each.bytes > JOURNAL_BYTES_MAX))
    history.fail('sizes-level-off', `${path} of ${machine.name} has ${bytes} bytes`);
  return {
    day: today(),
    node: machine.name,
    stateBytes: totalOf(others),
    journalBytes: totalOf(journals),
    storeBytes: entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0),
    images: machine.workloads.manager.images.size,
    meshImages: (await machine.api('images.list')).length,
    snapshots: stored.filter(({ kind }) => kind === 'snapshot').length,
  };
}

/** Nodes change roles, so each is compared with the largest of the earlier day. */
export function checkLevel(world: World, sizes: readonly Sizes[]): void {
  const [earlier = [], later = []] = COMPARED_DAYS.map((day) => sizes.filter((each) => each.day === day));
  for (const each of later)
    for (const [kind, allowance] of Object.entries(ALLOWANCE)) {
      const before = Math.max(...earlier.map((other) => other[kind]));
      if (each[kind] > before * GROWTH_MAX + allowance)
        world.history.fail('sizes-level-off', `${kind} of ${each.node} grew from at most ${before} to ${each[kind]}`);
    }
}

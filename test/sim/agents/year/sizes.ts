/** What each node stores, and whether that levels off. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Sizes } from '../job.ts';
import type { SimMachine } from '../machine.ts';
import type { World } from '../world.ts';
import { today } from './calendar.ts';

const STATE_FOLDER = '/var/lib/robonet';
/** By the first, every history of a month is full. The second is twice as late, so steady growth doubles a size. */
export const COMPARED_DAYS = [200, 400];
const GROWTH_MAX = 1.25;
/** A size also depends on the last few days: logs are compacted in steps, and an app's holder changes. */
const SLACK = { stateBytes: 512 * 1_024, images: 2, snapshots: 10 };

function bytesByFolder({ root }: SimMachine): Map<string, number> {
  const bytes = new Map<string, number>();
  for (const path of readdirSync(join(root, STATE_FOLDER), { recursive: true, encoding: 'utf8' })) {
    const found = statSync(join(root, STATE_FOLDER, path));
    const folder = path.split('/').slice(0, 3).join('/');
    if (found.isFile()) bytes.set(folder, (bytes.get(folder) ?? 0) + found.size);
  }
  return bytes;
}

export function measure(world: World, machine: SimMachine): Sizes {
  const folders = [...bytesByFolder(machine)].sort(([, a], [, b]) => b - a);
  const largest = folders.slice(0, 14).map(([folder, bytes]) => `${folder} ${Math.round(bytes / 1_024)}`);
  const stored = world.apps.flatMap(({ name }) => machine.disk.stored(name));
  world.history.note(`the largest state of ${machine.name}, in KiB: ${largest.join(', ')}`);
  world.history.detail(`the volumes of ${machine.name}: ${stored.map(({ name }) => name).join(' ')}`);
  return {
    day: today(),
    node: machine.name,
    stateBytes: folders.reduce((sum, [, bytes]) => sum + bytes, 0),
    images: machine.workloads.manager.images.size,
    snapshots: stored.filter(({ kind }) => kind === 'snapshot').length,
  };
}

/** Nodes change roles, so each is compared with the largest of the earlier day. */
export function checkLevel(world: World, sizes: readonly Sizes[]): void {
  const [earlier = [], later = []] = COMPARED_DAYS.map((day) => sizes.filter((each) => each.day === day));
  for (const each of later)
    for (const [kind, slack] of Object.entries(SLACK)) {
      const before = Math.max(...earlier.map((other) => other[kind]));
      if (each[kind] > before * GROWTH_MAX + slack)
        world.history.fail('sizes-level-off', `${kind} of ${each.node} grew from at most ${before} to ${each[kind]}`);
    }
}

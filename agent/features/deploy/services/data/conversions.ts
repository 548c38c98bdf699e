/**
 * Moves an app's data between its node and its volumes. A version may keep an image's volume or a writable file on its
 * node, while the next version has it in a volume. The data follows whichever version starts, so an update that is
 * undone loses nothing either.
 */
import { join } from 'node:path';
import type { Volumes } from '#agent/features/deploy/volumes/public/interfaces.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { bundlePath, copyPathOf } from '#agent/platform/workloads/container-mounts.ts';
import { CONTAINER_DATA } from '#agent/platform/workloads/containers.ts';
import { type Conversion, conversionsOf, hasOwnVolume } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import type { Assignment, Records } from '../records/records.ts';
import { filesOf } from '../records/sealed-files.ts';
import { HOST_PATHS } from './host-paths.ts';
import { adoptFiles, listingOfFile } from './owner-files.ts';
import { VOLUME_EDITOR } from './volume-editor.ts';

/** Returns the app's known versions, the last healthy one first, and then the newest. */
function versionsOf(records: Records, name: string): readonly ServiceSpec[] {
  const { proven, versions } = records.placementOf(name);
  const history = records.historyOf(name).map(({ spec }) => spec);
  return [...proven.map((version) => versions[version]), ...history.reverse()].filter((spec) => spec != null);
}

const keyOf = ({ container, mount }: Conversion): string => `${container} ${mount.target}`;

/** Returns the first conversion of each mount. */
const distinct = (conversions: readonly Conversion[]): readonly Conversion[] => [
  ...new Map(conversions.toReversed().map((each) => [keyOf(each), each])).values(),
];

/** Moves what earlier versions kept on this node into the attached volumes. Their containers must have stopped. */
export async function moveIntoVolumes(
  platform: Platform,
  records: Records,
  { name, spec }: Assignment,
  paths: Readonly<Record<string, string>>,
): Promise<void> {
  const editor = platform.machine.use(VOLUME_EDITOR);
  const { proven, versions } = records.placementOf(name);
  // Once a version with the volume has been healthy, what a node still has is older than the volume.
  const pending = conversionsOf(versions[proven[0] ?? ''], spec).map(keyOf);
  for (const conversion of distinct(versionsOf(records, name).flatMap((other) => conversionsOf(other, spec)))) {
    const { container, mount } = conversion;
    const volume = paths[mount.source];
    if (volume === undefined) continue;
    const mayReplace = pending.includes(keyOf(conversion));
    if (conversion.kind === 'folder') {
      await editor.takeFolder(volume, join(CONTAINER_DATA, name, conversion.folder), mayReplace);
      continue;
    }
    const { subpath: path = '' } = mount;
    const copy = { path: copyPathOf(name, container, conversion.index), origin: bundlePath(conversion.bundle) };
    if (!(await editor.hasCopy(copy))) continue;
    const listing = listingOfFile(path, await filesOf(platform, records, name, conversion.bundle));
    const isAlone = hasOwnVolume(mount);
    if (mayReplace || (await editor.isEmpty(volume))) {
      if (isAlone) await adoptFiles(editor, volume, listing);
      // In the volume of a folder, the app may have changed the file through that folder instead.
      await editor.takeCopy(volume, path, copy, isAlone ? undefined : listing.hashes[0]?.[1]);
    }
    await platform.machine.use(HOST_PATHS).remove(copy.path);
  }
}

/** Gives a version that keeps data on this node what another version has moved into the volumes that this node holds. */
export async function copyFromVolumes(
  platform: Platform,
  records: Records,
  volumes: Volumes,
  { name, spec }: Assignment,
  set: string,
): Promise<void> {
  const state = volumes.states().get(set);
  if (state?.holder !== platform.members.self().aid) return;
  const editor = platform.machine.use(VOLUME_EDITOR);
  for (const conversion of distinct(versionsOf(records, name).flatMap((other) => conversionsOf(spec, other)))) {
    const { container, mount } = conversion;
    if (!Object.hasOwn(state.kinds, mount.source)) continue;
    const volume = await volumes.folderOf(set, mount.source);
    if (conversion.kind === 'file') {
      const copy = { path: copyPathOf(name, container, conversion.index), origin: bundlePath(conversion.bundle) };
      await editor.returnCopy(volume, mount.subpath ?? '', copy);
      continue;
    }
    const [image] = await (await platform.use('images')).load([spec.containers?.[container]?.pin?.digest ?? '']);
    if (image?.volumes.includes(mount.target) === true)
      await editor.returnFolder(volume, join(CONTAINER_DATA, name, conversion.folder));
  }
}

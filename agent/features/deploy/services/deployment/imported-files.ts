/** Plans the writable single files of an app from Docker, which have arrived by import and are no part of its version. */
import { dirname } from 'node:path/posix';
import { listingOfFile } from '../data/owner-files.ts';
import type { VolumeMount } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { mapContainers } from '../records/saved-service.ts';
import type { Draft } from './draft.ts';
import { planFileReturns, planFiles } from './files.ts';
import { asTyped, type ExistingVolumes, mayCompareFiles, planEdits } from './folders.ts';
import type { Translation } from './source.ts';

const mountOf = (spec: ServiceSpec | undefined, volume: string): VolumeMount | undefined =>
  Object.values(spec?.containers ?? {})
    .flatMap(({ mounts = [] }) => mounts)
    .find((mount): mount is VolumeMount => mount.type === 'volume' && mount.source === volume);

/**
 * Plans all writable files, and returns the definition. The first comparison of an imported file records the owner's
 * copy as the base of later ones. That file stays out of the version until the owner edits it.
 */
export async function withPlannedFiles(
  draft: Draft,
  translation: Translation,
  spec: ServiceSpec,
  volumes: ExistingVolumes,
): Promise<ServiceSpec> {
  const { current } = draft;
  const { app, tree } = translation;
  const { holder, names } = volumes;
  planFileReturns(draft, translation);
  const others = new Map(app.files);
  const unedited = new Set<string>();
  for (const [volume, file] of app.files) {
    const { subpath, files, ownerFiles } = mountOf(current, volume) ?? {};
    const isImported = names.includes(volume) && subpath !== undefined && (files ?? ownerFiles) === undefined;
    const canCompare = !tree.isPartial(file) && mayCompareFiles(draft);
    if (holder === undefined || !isImported || !canCompare) continue;
    others.delete(volume);
    const folder = {
      volume,
      path: dirname(asTyped(translation, file)),
      listing: listingOfFile(subpath, tree.bundle(file)),
    };
    if (!(await planEdits(draft, translation, folder, holder))) unedited.add(volume);
  }
  await planFiles(draft, { ...translation, app: { ...app, files: others } }, spec, volumes);
  return mapContainers(spec, (container) => ({
    ...container,
    mounts: container.mounts?.map((mount) =>
      mount.type === 'volume' && unedited.has(mount.source)
        ? { ...mount, files: undefined, ownerFiles: undefined }
        : mount,
    ),
  }));
}

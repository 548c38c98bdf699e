/** The volumes that a Compose file does not name: those of images, and those of writable single files. Pure. */
import { FILE_VOLUME_PREFIX } from '#agent/features/deploy/volumes/public/support.ts';
import { unmountedVolumeOf } from '#agent/platform/workloads/container-mounts.ts';
import type { ContainerMount } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';

export type VolumeMount = Extract<ContainerMount, { type: 'volume' }>;

/** Begins the name of an image's volume. No container's name starts with an underscore, so no Compose file produces it. */
export const IMAGE_VOLUME_PREFIX = 'anon._';

export const hasOwnVolume = ({ files, source }: VolumeMount): boolean =>
  files !== undefined || source.startsWith(FILE_VOLUME_PREFIX);

export const isImageVolume = (mount: ContainerMount): boolean =>
  mount.type === 'volume' && mount.source.startsWith(IMAGE_VOLUME_PREFIX);

/** Returns the mounts of the single files that have a volume of their own, by volume name. */
export function fileMountsOf({ containers = {} }: ServiceSpec): ReadonlyMap<string, VolumeMount> {
  const mounts = Object.values(containers).flatMap((container) => container.mounts ?? []);
  return new Map(
    mounts.flatMap((mount) =>
      mount.type === 'volume' && mount.isFile === true && hasOwnVolume(mount) ? [[mount.source, mount]] : [],
    ),
  );
}

/** Data that one version keeps on its node, and that another version has in a volume. */
export type Conversion = { readonly container: string; readonly mount: VolumeMount } & (
  | { readonly kind: 'folder'; readonly folder: string }
  | { readonly kind: 'file'; readonly index: number; readonly bundle: string }
);

/** Returns the image volumes and writable files that `local` keeps on its node, and `converted` in volumes. */
export function conversionsOf(local: ServiceSpec | undefined, converted: ServiceSpec): readonly Conversion[] {
  return Object.entries(converted.containers ?? {}).flatMap(([container, { mounts = [] }]) => {
    const before = local?.containers?.[container];
    if (before === undefined) return [];
    return mounts.flatMap((mount): Conversion[] => {
      if (mount.type !== 'volume') return [];
      const index = before.mounts?.findIndex(({ target }) => target === mount.target) ?? -1;
      const earlier = before.mounts?.[index];
      if (earlier === undefined && isImageVolume(mount))
        return [{ kind: 'folder', container, mount, folder: unmountedVolumeOf(container, mount.target) }];
      const wasCopy = earlier?.type === 'files' && earlier.readOnly !== true;
      return wasCopy && mount.isFile === true
        ? [{ kind: 'file', container, mount, index, bundle: earlier.source }]
        : [];
    });
  });
}

/** Whether a definition has a writable copy of a file, which stays on its node. */
export const hasWritableCopy = ({ containers = {} }: ServiceSpec): boolean =>
  Object.values(containers).some(({ mounts = [] }) =>
    mounts.some((mount) => mount.type === 'files' && mount.readOnly !== true),
  );

export const hasImageVolume = ({ containers = {} }: ServiceSpec): boolean =>
  Object.values(containers).some(({ mounts = [] }) => mounts.some(isImageVolume));

/** Gives each folder that an image declares with `VOLUME` a volume of the app, as Docker does. */
import { isDeepStrictEqual } from 'node:util';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { memberNamed } from '#agent/platform/peers/selection.ts';
import { unmountedAmong } from '#agent/platform/workloads/container-mounts.ts';
import type { ContainerMount, ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { IMAGE_REPOSITORY } from '#agent/platform/workloads/containers.ts';
import type { App } from '../public/compose/translation/app.ts';
import { refused } from '../public/errors.ts';
import { volumeNameOf } from '../public/volume-names.ts';
import { conversionsOf, IMAGE_VOLUME_PREFIX, isImageVolume } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import { lastSpecOf } from './data-effects.ts';
import type { Draft } from './draft.ts';

type FileFacts = Partial<Pick<App, 'volumeSettingsOf' | 'volumesFrom'>>;

export const imageVolumeOf = (container: string, target: string): string =>
  volumeNameOf(container + target, IMAGE_VOLUME_PREFIX);

const isOwnImageVolume = (container: string, mount: ContainerMount): boolean =>
  mount.type === 'volume' && mount.source === imageVolumeOf(container, mount.target);

/** A container keeps a volume that it has had, because that may be the one with the app's data. */
function noteUnshared({ name, effects }: Draft, container: string, target: string): void {
  const text = `${container} keeps its own volume at ${target}, so volumes_from does not share that folder. To share it, mount one named volume there in both containers, and choose its data with \`renamed\` under x-robonet.`;
  effects.push({ kind: 'source', level: 'notice', subject: name, text });
}

/** Whether one set of volumes can follow the app. A remote device shares no volumes with another node. */
function canHaveVolumes({ acting }: Draft, spec: ServiceSpec): boolean {
  const namesRemote = spec.on.some((node) => isRemote(memberNamed(acting.members.list(), node)));
  return !isGlobal(spec) && spec.replicas <= 1 && !(namesRemote && spec.on.length > 1);
}

/**
 * Returns the definition with a volume for each folder that its pinned images declare, and without the volumes that a
 * new image no longer declares. An app that runs on several nodes at once keeps such folders on each node. Without the
 * facts of a Compose file, each container keeps the volumes that it has from another.
 */
export function withImageVolumes(
  draft: Draft,
  spec: ServiceSpec,
  { volumeSettingsOf: settingsOf = (volume) => spec.volumes?.[volume] ?? {}, volumesFrom }: FileFacts = {},
): ServiceSpec {
  const earlier = draft.current ?? lastSpecOf(draft);
  const isPossible = canHaveVolumes(draft, spec);
  const given = new Map(Object.entries(spec.containers ?? {}));
  const resolved = new Map<string, readonly ContainerMount[]>();

  const inheritedBy = (name: string): readonly ContainerMount[] =>
    (volumesFrom?.get(name) ?? []).flatMap(({ container, isReadOnly }) => {
      const mounts = mountsOf(container);
      const [onNode] = unmountedAmong(draft.imageVolumes.get(given.get(container)?.pin?.digest ?? '') ?? [], mounts);
      if (onNode !== undefined && given.get(name)?.mounts?.some(({ target }) => target === onNode) !== true)
        throw refused(
          `volumes_from cannot give ${name} the folder ${onNode} that the image of ${container} declares, because the app runs on several nodes`,
          `Mount a named volume at ${onNode} in ${container}. An app with several replicas needs \`deploy.mode: global\` for that.`,
        );
      return mounts
        .filter(isImageVolume)
        .map((mount) => ({ ...mount, noCopy: true, ...(isReadOnly && { readOnly: true }) }));
    });

  // The Compose parser has refused cycles.
  const mountsOf = (name: string): readonly ContainerMount[] => {
    const known = resolved.get(name);
    if (known !== undefined) return known;
    const { mounts: own = [], pin } = given.get(name) ?? {};
    const declared = draft.imageVolumes.get(pin?.digest ?? '');
    const earlierPin = earlier?.containers?.[name]?.pin;
    const hasNewImage = earlierPin !== undefined && earlierPin.digest !== pin?.digest;
    const isUndeclared = (mount: ContainerMount): boolean =>
      hasNewImage && isOwnImageVolume(name, mount) && declared?.includes(mount.target) === false;
    const mounts = own.filter((mount) => !isImageVolume(mount) || (isPossible && !isUndeclared(mount)));
    for (const [target, mount] of new Map(inheritedBy(name).map((each) => [each.target, each]))) {
      const present = mounts.find((each) => each.target === target);
      if (present === undefined) mounts.push(mount);
      else if (isOwnImageVolume(name, present)) noteUnshared(draft, name, target);
    }
    for (const target of isPossible ? unmountedAmong(declared ?? [], mounts) : [])
      mounts.push({ type: 'volume', source: imageVolumeOf(name, target), target });
    resolved.set(name, mounts);
    return mounts;
  };

  const containers: Record<string, ContainerSpec> = {};
  for (const [name, container] of given) {
    const mounts = mountsOf(name);
    containers[name] = isDeepStrictEqual(mounts, container.mounts ?? []) ? container : { ...container, mounts };
  }
  const mounted = Object.values(containers)
    .flatMap(({ mounts = [] }) => mounts)
    .flatMap((mount) => (mount.type === 'volume' ? mount.source : []));
  const volumes = [
    ...Object.entries(spec.volumes ?? {}).filter(([volume]) => !volume.startsWith(IMAGE_VOLUME_PREFIX)),
    ...mounted
      .filter((volume) => volume.startsWith(IMAGE_VOLUME_PREFIX))
      .map((each) => [each, settingsOf(each)] as const),
  ];
  return { ...spec, containers, volumes: volumes.length === 0 ? undefined : Object.fromEntries(volumes) };
}

/** Returns `earlier` with the volumes into which `present` has moved its data, so that a rollback keeps that data. */
export async function withConversions(draft: Draft, earlier: ServiceSpec, present: ServiceSpec): Promise<ServiceSpec> {
  let spec = earlier;
  for (const conversion of conversionsOf(earlier, present)) {
    const { container, mount } = conversion;
    const before = spec.containers?.[container] as ContainerSpec;
    const mounts = [...(before.mounts ?? [])];
    if (conversion.kind === 'file')
      mounts[conversion.index] = { ...mount, ...(mount.files !== undefined && { files: conversion.bundle }) };
    else if (await declares(draft, before, mount.target)) mounts.push(mount);
    else continue;
    spec = { ...spec, containers: { ...spec.containers, [container]: { ...before, mounts } } };
  }
  return spec;
}

/** Whether a container's pinned image declares a folder as a volume. True if the image cannot be read now. */
async function declares({ acting, signal }: Draft, { pin }: ContainerSpec, folder: string): Promise<boolean> {
  const query = { image: `${IMAGE_REPOSITORY}@${pin?.digest ?? ''}`, withVolumes: true };
  const { volumes } = await acting.api.call('images.resolve', query, { signal });
  return volumes?.includes(folder) !== false;
}

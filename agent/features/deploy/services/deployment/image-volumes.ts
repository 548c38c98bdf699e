/** Gives each folder that an image declares with `VOLUME` a volume of the app, as Docker does. */
import { isRemote } from '#agent/platform/peers/remote.ts';
import { memberNamed } from '#agent/platform/peers/selection.ts';
import { unmountedAmong } from '#agent/platform/workloads/container-mounts.ts';
import type { ContainerMount, ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import { IMAGE_REPOSITORY } from '#agent/platform/workloads/containers.ts';
import { volumeNameOf } from '../public/volume-names.ts';
import { conversionsOf, IMAGE_VOLUME_PREFIX, isImageVolume } from '../public/implied-volumes.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { isGlobal } from '../public/versions.ts';
import { lastSpecOf } from './data-effects.ts';
import type { Draft } from './draft.ts';

type VolumeSettings = NonNullable<ServiceSpec['volumes']>[string];

export const imageVolumeOf = (container: string, target: string): string =>
  volumeNameOf(container + target, IMAGE_VOLUME_PREFIX);

/** Whether one set of volumes can follow the app. A remote device shares no volumes with another node. */
function canHaveVolumes({ acting }: Draft, spec: ServiceSpec): boolean {
  const namesRemote = spec.on.some((node) => isRemote(memberNamed(acting.members.list(), node)));
  return !isGlobal(spec) && spec.replicas <= 1 && !(namesRemote && spec.on.length > 1);
}

/**
 * Returns the definition with a volume for each folder that its pinned images declare, and without the volumes that a
 * new image no longer declares. An app that runs on several nodes at once keeps such folders on each node.
 */
export function withImageVolumes(
  draft: Draft,
  spec: ServiceSpec,
  settingsOf: (volume: string) => VolumeSettings = (volume) => spec.volumes?.[volume] ?? {},
): ServiceSpec {
  const earlier = draft.current ?? lastSpecOf(draft);
  const isPossible = canHaveVolumes(draft, spec);
  const containers: Record<string, ContainerSpec> = {};
  for (const [name, container] of Object.entries(spec.containers ?? {})) {
    const { mounts: given = [], pin } = container;
    const declared = draft.imageVolumes.get(pin?.digest ?? '');
    const earlierPin = earlier?.containers?.[name]?.pin;
    const hasNewImage = earlierPin !== undefined && earlierPin.digest !== pin?.digest;
    const isObsolete = (mount: ContainerMount): boolean =>
      isImageVolume(mount) && (!isPossible || (hasNewImage && declared?.includes(mount.target) === false));
    const kept = given.filter((mount) => !isObsolete(mount));
    const added = (isPossible ? unmountedAmong(declared ?? [], kept) : []).map((target): ContainerMount => ({
      type: 'volume',
      source: imageVolumeOf(name, target),
      target,
    }));
    const isSame = kept.length === given.length && added.length === 0;
    containers[name] = isSame ? container : { ...container, mounts: [...kept, ...added] };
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

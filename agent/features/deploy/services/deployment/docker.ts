/** Plans the volumes that an app brings from Docker. */
import type { ContainerMount } from '#agent/platform/workloads/container-spec.ts';
import { lastSpecOf } from './data-effects.ts';
import type { Draft } from './draft.ts';
import type { App } from '../public/compose/translation/app.ts';
import { imageVolumeOf } from './image-volumes.ts';

/**
 * Adds the volumes that only an image declares to the definition, and plans the imports from Docker. The Compose file
 * does not name those volumes, so each version inherits them from the previous version.
 */
export function withDockerVolumes(
  draft: Draft,
  spec: App['spec'],
  existing: readonly string[],
  volumesFrom?: App['volumesFrom'],
): App['spec'] {
  const { fromDocker = [], current = lastSpecOf(draft), imports } = draft;
  const containers = { ...spec.containers };
  let { volumes } = spec;
  for (const [name, container] of Object.entries(spec.containers)) {
    const sources = (volumesFrom?.get(name) ?? []).map((source) => source.container);
    const inherited = fromDocker.filter((each) => sources.includes(each.container)).map(({ path }) => path);
    const brought = fromDocker.filter((each) => each.container === name && !inherited.includes(each.path));
    const kept = (current?.containers?.[name]?.mounts ?? []).filter(
      (mount) => mount.type === 'volume' && mount.source === imageVolumeOf(name, mount.target),
    );
    const mounts: ContainerMount[] = [...(container.mounts ?? [])];
    for (const { target } of [...brought, ...kept]) {
      if (mounts.some((mount) => mount.target === target)) continue;
      const source = imageVolumeOf(name, target);
      mounts.push({ type: 'volume', source, target });
      containers[name] = { ...container, mounts };
      volumes = { ...volumes, [source]: {} };
    }
    for (const { target, path } of brought) {
      const mount = mounts.find((each) => each.target === target);
      if (mount?.type !== 'volume' || imports.some(({ volume }) => volume === mount.source)) continue;
      const exists = existing.includes(mount.source);
      // The mover has filled it since the preparation.
      if (!exists || draft.moveIn === undefined) imports.push({ volume: mount.source, path, isRequired: !exists });
    }
  }
  return { ...spec, containers, volumes };
}

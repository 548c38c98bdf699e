/** Keeps the mounts of live folders unchanged when a source comes from a computer that does not have those folders. */
import type { ContainerMount, ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { App } from '../public/compose/translation/app.ts';

/** Returns the mount with the `noCopy` that it got as a live folder. A changed mount would restart its container. */
export function withLiveMount(
  mount: ContainerMount,
  before: ContainerSpec | undefined,
  { folders }: Pick<App, 'folders'>,
): ContainerMount {
  if (mount.type !== 'volume' || !folders.has(mount.source)) return mount;
  const earlier = before?.mounts?.find(({ target }) => target === mount.target);
  const wasLive = earlier?.type === 'volume' && earlier.source === mount.source && earlier.noCopy === true;
  return wasLive ? { ...mount, noCopy: true } : mount;
}

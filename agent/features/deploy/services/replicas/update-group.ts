/** Which containers and volumes an update concerns (docs/internals/updates.md#groups). Pure. */
import type { UpdateGroup, UpdateScope } from '#agent/features/deploy/volumes/public/records.ts';
import { type ContainerSpec, neededBy } from '#agent/platform/workloads/container-spec.ts';
import type { ContainerStatus } from '#agent/platform/workloads/containers.ts';
import type { ProcessState } from '#agent/platform/workloads/workloads.ts';
import { effectiveContainers } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';

const volumesOf = ({ mounts = [] }: ContainerSpec, access: 'any' | 'write'): readonly string[] =>
  mounts.flatMap((mount) =>
    mount.type === 'volume' && (access === 'any' || mount.readOnly !== true) ? mount.source : [],
  );

/**
 * Returns the scope of an update that adds, replaces or removes the containers `changed`. Its group also has each
 * container that either version ties to a member: by a dependency or a shared namespace in either direction, or by
 * mounting a volume that the member can write.
 */
export function scopeOf(earlier: ServiceSpec, next: ServiceSpec, changed: readonly string[]): UpdateScope {
  const all = [earlier, next].flatMap(({ containers = {} }) => Object.entries(containers));
  const hasOwnCommand = earlier.containers === undefined || next.containers === undefined;
  if (hasOwnCommand || all.every(([name]) => changed.includes(name))) return {};
  const members = new Set(changed);
  const volumes = new Set<string>();
  // The iteration also visits the members that it adds.
  for (const member of members) {
    const versions = all.flatMap(([name, container]) => (name === member ? container : []));
    for (const volume of versions.flatMap((container) => volumesOf(container, 'write'))) volumes.add(volume);
    for (const needed of versions.flatMap(neededBy)) members.add(needed);
    for (const [name, other] of all) {
      const isTied = neededBy(other).includes(member) || volumesOf(other, 'any').some((each) => volumes.has(each));
      if (isTied) members.add(name);
    }
  }
  if (all.every(([name]) => members.has(name))) return { changed };
  return { changed, group: { containers: [...members].sort(), volumes: [...volumes].sort() } };
}

/** Returns a definition with only the group's containers and volumes, or the whole definition without a group. */
export function partOf(spec: ServiceSpec, group: UpdateGroup | undefined): ServiceSpec {
  if (group === undefined) return spec;
  const containers = Object.entries(effectiveContainers(spec)).filter(([name]) => group.containers.includes(name));
  const volumes = Object.entries(spec.volumes ?? {}).filter(([name]) => group.volumes.includes(name));
  // The containers already have the service's port and grant.
  const { port: _port, grant: _grant, ...rest } = spec;
  return { ...rest, containers: Object.fromEntries(containers), volumes: Object.fromEntries(volumes) };
}

/** Returns the names of the containers outside the group. */
export function othersOf({ containers = {} }: ServiceSpec, group: UpdateGroup | undefined): readonly string[] {
  return group === undefined ? [] : Object.keys(containers).filter((name) => !group.containers.includes(name));
}

const isDown = ({ state }: ContainerStatus): boolean => state === 'restarting' || state === 'failed';
const isUnready = ({ state }: ContainerStatus): boolean => ['waiting', 'starting', 'unhealthy'].includes(state);

/**
 * Returns the state without the unchanged containers that are at fault, so that they do not count against an update.
 * Undefined if there are none. A container of the group that starts for the first time stays, because a changed
 * container may exit until it is ready.
 */
export function withoutUnchangedFaults(
  running: ProcessState,
  { changed, group }: UpdateScope,
): ProcessState | undefined {
  const { containers: all = [], notListening = [], figures = {}, withheld = [], exit } = running;
  if (changed === undefined || running.hasBrokenDns === true) return undefined;
  const restartsOf = ({ name }: ContainerStatus): number => figures[name]?.restarts ?? 0;
  const isLeftOut = (container: ContainerStatus): boolean => {
    const { name, state } = container;
    if (changed.includes(name)) return false;
    const hasFailed = isDown(container) || state === 'unhealthy' || restartsOf(container) > 0;
    if (hasFailed || notListening.some((each) => each.name === name)) return true;
    return isUnready(container) && group?.containers.includes(name) === false;
  };
  const containers = all.filter((each) => !isLeftOut(each));
  if (containers.length === all.length) return undefined;
  const has = (name: string | undefined): boolean => containers.some((each) => each.name === name);
  const restarts = containers.reduce((sum, each) => sum + restartsOf(each), 0);
  const down = containers.find(isDown);
  const ended = down ?? containers.find((each) => restartsOf(each) > 0);
  const code = ended && figures[ended.name]?.exitCode;
  const ownExit = code === undefined ? undefined : ({ container: ended?.name, kind: 'exited', code } as const);
  const unready = containers.find(
    (each) => isUnready(each) && !withheld.some(({ container }) => container === each.name),
  );
  return {
    ...running,
    containers,
    restarts,
    pid: down === undefined ? 1 + restarts : 0,
    exit: has(exit?.container) ? exit : ownExit,
    notListening: notListening.filter(({ name }) => has(name)),
    unready: unready && `container ${unready.name} is ${unready.state}`,
    awaitsOnlyUptime: false,
  };
}

/** Finds the containers of a service that a missing hardware device affects. Pure. */
import { type Containers, type ContainerSpec, namespaceOwnersOf, neededBy, startOrder } from './container-spec.ts';

/** A container that is not started until a device is plugged in. The device may be that of a container that it needs. */
export interface WithheldContainer {
  readonly container: string;
  readonly device: string;
}

const firstUsed = ({ devices = [] }: ContainerSpec, wanted: readonly string[]): string | undefined =>
  devices.find(({ source }) => wanted.includes(source))?.source;

/**
 * Returns the containers that must stop when these hardware devices appear or disappear: those that use one, and those
 * that restart with such a container.
 */
export function containersUsing(containers: Containers, devices: readonly string[]): readonly string[] {
  const found: string[] = [];
  for (const name of startOrder(containers)) {
    const spec = containers[name] as ContainerSpec;
    const followed = [...(spec.restartWith ?? []), ...namespaceOwnersOf(spec)];
    if (firstUsed(spec, devices) !== undefined || followed.some((other) => found.includes(other))) found.push(name);
  }
  return found;
}

/**
 * Returns the containers that cannot start because a hardware device is missing. As under Docker, a `running` container
 * continues without a container that it depends on.
 */
export function withheldContainers(
  containers: Containers,
  missingDevices: readonly string[] = [],
  running: readonly string[] = [],
): readonly WithheldContainer[] {
  const withheld: WithheldContainer[] = [];
  for (const container of startOrder(containers).filter((name) => !running.includes(name))) {
    const spec = containers[container] as ContainerSpec;
    const needed = neededBy(spec);
    const device = firstUsed(spec, missingDevices) ?? withheld.find((each) => needed.includes(each.container))?.device;
    if (device !== undefined) withheld.push({ container, device });
  }
  return withheld;
}

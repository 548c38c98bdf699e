/** What the devices of a definition mean for its placement. Pure. */
import { findDevice, isStableName } from '#agent/lib/facts/device-names.ts';
import { withheldContainers } from '#agent/platform/workloads/container-devices.ts';
import { nodePathsOf } from '#agent/platform/workloads/container-spec.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { effectiveContainers } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';

/** Matches the udev and D-Bus folders, which apps mount to learn about their hardware device. Every node has them. */
const DEVICE_SERVICES = /^(?:\/var)?\/run\/(?:udev|dbus)(?:\/|$)/;

/**
 * Returns the hardware devices without which the service does not run. For a service without containers, only devices
 * with stable names count.
 */
export function devicesOf({ containers, grant }: ServiceSpec): readonly string[] {
  const granted = grant?.devices ?? [];
  if (containers === undefined) return granted.filter(isStableName);
  const own = Object.values(containers).flatMap(({ devices = [] }) => devices.map(({ source }) => source));
  return [...new Set([...own, ...granted])];
}

export const followedDevicesOf = (spec: ServiceSpec): readonly string[] => devicesOf(spec).filter(isStableName);

/** Returns the service's devices with stable names that the node lacks. */
export function lackedDevices({ capabilities }: NodeView, spec: ServiceSpec): readonly string[] {
  return followedDevicesOf(spec).filter((name) => findDevice(capabilities?.devices, name) === undefined);
}

/**
 * Returns a reason for each device that the node lacks. Returns none if the app belongs on the node and some of its
 * containers can run without the missing devices.
 */
export function deviceObstacles(node: NodeView, spec: ServiceSpec): readonly string[] {
  const lacked = lackedDevices(node, spec);
  if (lacked.length === 0) return [];
  const isChosen = spec.on.length > 0 || spec.needs !== '';
  const hasSomeDevice = lacked.length < followedDevicesOf(spec).length;
  const belongsThere = spec.mode === 'global' ? isChosen || hasSomeDevice : spec.on.length === 1;
  const containers = effectiveContainers(spec);
  const canRunInPart = belongsThere && withheldContainers(containers, lacked).length < Object.keys(containers).length;
  return canRunInPart ? [] : lacked.map((name) => `lacks the device ${name}`);
}

/** The host paths and devices that mean something else on each node. */
export function localPathsOf(spec: ServiceSpec): readonly string[] {
  const followed = followedDevicesOf(spec);
  const paths = nodePathsOf(effectiveContainers(spec)).filter((path) => !followed.includes(path));
  return followed.length === 0 ? paths : paths.filter((path) => !DEVICE_SERVICES.test(path));
}

/**
 * Returns why an app cannot follow its devices to another node although they have stable names, or undefined if it can.
 * Devices that the app already follows are not checked again.
 */
export function whyNotFollowed(
  members: readonly NodeView[],
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): string | undefined {
  const known = before?.on.length === 0 ? followedDevicesOf(before) : [];
  const added = followedDevicesOf(spec).filter((name) => !known.includes(name));
  if (added.length === 0) return undefined;
  const online = members.filter(({ liveness }) => liveness === 'up');
  // Cheap adapters have no serial number, so a printer can have the name of a Zigbee stick.
  const shared = added.find(
    (name) =>
      online.filter(({ capabilities }) => findDevice(capabilities?.devices, name)).length > Math.max(1, spec.replicas),
  );
  return shared && `several nodes have a device called ${shared}`;
}

export function isTiedToNode(
  members: readonly NodeView[],
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
): boolean {
  if (spec.mode === 'global') return false;
  return localPathsOf(spec).length > 0 || whyNotFollowed(members, spec, before) !== undefined;
}

/** Whether host paths or generic device paths keep the service on one node. Other nodes still copy its volumes. */
export const staysWithPaths = (spec: ServiceSpec): boolean =>
  spec.mode !== 'global' && spec.on.length === 1 && localPathsOf(spec).length > 0;

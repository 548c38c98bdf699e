/** Which containers of an app do not run, and how stopping or starting some changes that. Pure. */
import { namespaceOwnersOf, neededBy, startOrder } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';

/** The containers that are stopped. In a stopped app, all are. */
export function stoppedContainers(spec: ServiceSpec): readonly string[] {
  return startOrder(spec.containers ?? {}).filter((name) => spec.replicas === 0 || spec.stopped?.includes(name));
}

/** Returns these containers, and the further ones that `scale` has given their services, such as `worker-2`. */
export function withReplicas({ containers = {} }: ServiceSpec, services: readonly string[]): string[] {
  const replicas = Object.entries(containers).flatMap(([name, { aliases, image }]) => {
    const service = /^(.+)-\d+$/.exec(name)?.[1] ?? '';
    // A container in another's network has no aliases.
    const isReplica = aliases?.includes(service) ?? containers[service]?.image === image;
    return services.includes(service) && isReplica ? name : [];
  });
  return [...new Set([...services, ...replicas])];
}

/** Returns these containers and all that they need, in the order in which they start. */
export function withNeeded({ containers = {} }: ServiceSpec, names: readonly string[]): readonly string[] {
  const found = new Set(names);
  for (const name of found) for (const other of containers[name] ? neededBy(containers[name]) : []) found.add(other);
  return startOrder(containers).filter((name) => found.has(name));
}

/**
 * Returns the definition with these containers stopped, and those that live in their namespaces. If none is left, the
 * app is stopped.
 */
export function afterStop(spec: ServiceSpec, names: readonly string[]): ServiceSpec {
  const all = startOrder(spec.containers ?? {});
  const stopped = new Set([...stoppedContainers(spec), ...names]);
  for (const name of all) {
    const owners = spec.containers?.[name] ? namespaceOwnersOf(spec.containers[name]) : [];
    if (owners.some((owner) => stopped.has(owner))) stopped.add(name);
  }
  if (all.every((name) => stopped.has(name))) return { ...spec, replicas: 0, stopped: undefined };
  return withStopped(
    spec,
    all.filter((name) => stopped.has(name)),
  );
}

/** Returns the definition with these containers started, and those that they need, as under Docker Compose. */
export function afterStart(spec: ServiceSpec, names: readonly string[], replicas: number): ServiceSpec {
  const started = withNeeded(spec, names);
  const stopped = stoppedContainers(spec).filter((name) => !started.includes(name));
  return withStopped({ ...spec, replicas }, stopped);
}

const withStopped = (spec: ServiceSpec, stopped: readonly string[]): ServiceSpec => ({
  ...spec,
  stopped: stopped.length === 0 ? undefined : stopped.toSorted(),
});

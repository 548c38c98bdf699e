/** Which containers serve an app's name, and whether they work. Pure. */
import type { ProcessState } from '#agent/platform/workloads/workloads.ts';
import { networkOwnerOf } from '#agent/platform/workloads/container-plan.ts';
import { httpPortOf } from './endpoints.ts';
import { effectiveContainers } from '../public/containers.ts';
import type { ServiceSpec } from '../public/spec.ts';

export interface HttpTarget {
  /** The port on the node. */
  readonly port: number;
  /** The container that publishes the port. Undefined if the service uses the host's network. */
  readonly container?: string;
  readonly innerPort: number;
}

export function targetAt(spec: ServiceSpec, port: number): HttpTarget {
  for (const [name, { ports = [], network }] of Object.entries(effectiveContainers(spec)))
    for (const { host = Infinity, container, count = 1, protocol } of network === 'host' ? [] : ports)
      if (protocol !== 'udp' && host <= port && port < host + count)
        return { port, container: name, innerPort: container + port - host };
  return { port, innerPort: port };
}

/**
 * Returns the container behind the HTTP port. If no single container is known, returns all containers that clients can
 * reach.
 */
function frontendsOf(spec: ServiceSpec, http = httpPortOf(spec)): readonly string[] {
  const container = http === undefined ? undefined : targetAt(spec, http).container;
  if (container !== undefined) return [container];
  return Object.entries(spec.containers ?? {}).flatMap(([name, { ports = [], network }]) =>
    ports.length > 0 || network === 'host' ? name : [],
  );
}

/** Whether these containers serve the service's name. Without an HTTP port, one that clients can reach is enough. */
export function frontendsAreAmong(spec: ServiceSpec, containers: readonly string[], http = httpPortOf(spec)): boolean {
  const frontends = frontendsOf(spec, http);
  const found = frontends.filter((name) => containers.includes(name));
  return found.length > 0 && (http === undefined || found.length === frontends.length);
}

/** Returns the containers that share the network of the container `owner`, such as a VPN client. */
function sharersOf({ containers = {} }: ServiceSpec, owner: string): readonly string[] {
  return Object.entries(containers).flatMap(([name, each]) => (networkOwnerOf(each) === owner ? name : []));
}

/** Whether a container runs, passes its own health check, and listens on the ports that it publishes. */
export function isWorking({ containers = [], notListening = [] }: ProcessState, container: string): boolean {
  const state = containers.find(({ name }) => name === container)?.state;
  return (state === 'running' || state === 'healthy') && !notListening.some(({ name }) => name === container);
}

export function whyFrontendIsClosed(
  spec: ServiceSpec,
  { notListening = [] }: ProcessState,
  http?: number,
): string | undefined {
  return notListening.find(({ name }) => frontendsOf(spec, http).includes(name))?.why;
}

export function frontendsWork(spec: ServiceSpec, running: ProcessState, http?: number): boolean {
  const frontends = frontendsOf(spec, http);
  const serves = (owner: string): boolean =>
    [owner, ...sharersOf(spec, owner)].some((name) => isWorking(running, name));
  return frontends.length > 0 && frontends.every(serves) && whyFrontendIsClosed(spec, running, http) === undefined;
}

/**
 * Whether the containers behind the service's name run, whatever their health checks say. One that is still starting
 * counts only if the app's page responds.
 */
export function frontendsRun(spec: ServiceSpec, running: ProcessState, isResponding: boolean, http?: number): boolean {
  const frontends = frontendsOf(spec, http);
  const runs = (container: string): boolean => {
    const state = running.containers?.find(({ name }) => name === container)?.state;
    return isWorking(running, container) || state === 'unhealthy' || (state === 'starting' && isResponding);
  };
  return frontends.length > 0 && frontends.every(runs);
}

/** Whether a container behind the service's name is among those that were left out. */
export function withholdsFrontend(
  spec: ServiceSpec,
  withheld: readonly { readonly container: string }[] = [],
  http?: number,
): boolean {
  return withheld.some(({ container }) => frontendsOf(spec, http).includes(container));
}

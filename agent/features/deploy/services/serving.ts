/** Which containers serve an app's name, and whether they work. Pure. */
import type { ProcessState } from '#agent/platform/workloads/workloads.ts';
import { networkOwnerOf } from '#agent/platform/workloads/container-plan.ts';
import { httpPortOf } from './endpoints.ts';
import { effectiveContainers } from './public/containers.ts';
import type { ServiceSpec } from './public/spec.ts';

/** The container that publishes the HTTP port, and the port inside it. */
export function httpTargetOf(spec: ServiceSpec): { readonly name: string; readonly port: number } | undefined {
  const http = httpPortOf(spec);
  if (http === undefined) return undefined;
  for (const [name, { ports = [] }] of Object.entries(effectiveContainers(spec)))
    for (const { host = Infinity, container, count = 1, protocol } of ports)
      if (protocol !== 'udp' && host <= http && http < host + count) return { name, port: container + http - host };
  return undefined;
}

/** Without an HTTP port, all containers that clients can reach. */
export function frontendsOf(spec: ServiceSpec): readonly string[] {
  const target = httpTargetOf(spec);
  if (target !== undefined) return [target.name];
  return Object.entries(spec.containers ?? {}).flatMap(([name, { ports = [], network }]) =>
    ports.length > 0 || network === 'host' ? name : [],
  );
}

/** The containers in the network of another, such as a VPN client. */
export function sharersOf({ containers = {} }: ServiceSpec, owner: string): readonly string[] {
  return Object.entries(containers).flatMap(([name, each]) => (networkOwnerOf(each) === owner ? name : []));
}

/** It passes its own check, and listens if it publishes ports. */
export function isWorking({ containers = [], notListening = [] }: ProcessState, container: string): boolean {
  const state = containers.find(({ name }) => name === container)?.state;
  return (state === 'running' || state === 'healthy') && !notListening.some(({ name }) => name === container);
}

export function whyFrontendIsClosed(spec: ServiceSpec, { notListening = [] }: ProcessState): string | undefined {
  return notListening.find(({ name }) => frontendsOf(spec).includes(name))?.why;
}

export function frontendsWork(spec: ServiceSpec, running: ProcessState): boolean {
  const frontends = frontendsOf(spec);
  const serves = (owner: string): boolean =>
    [owner, ...sharersOf(spec, owner)].some((name) => isWorking(running, name));
  return frontends.length > 0 && frontends.every(serves) && whyFrontendIsClosed(spec, running) === undefined;
}

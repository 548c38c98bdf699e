/** `scale` and `deploy.replicas`: several containers of one Compose service, on the app's node. */
import { child, type Field, textOf } from '#agent/lib/compose/field.ts';
import { CONTAINERS_MAX, type ContainerSpec } from '#agent/platform/workloads/container-spec.ts';
import type { Draft } from './draft.ts';
import { numberOf } from './settings.ts';

/** A container after the first of its service. */
export interface Replica {
  readonly service: string;
  /** Its number in Compose, from 2. */
  readonly number: number;
}

function countField(draft: Draft, service: Field): Field | undefined {
  if (child(service, 'deploy', 'mode')?.value === 'replicated') draft.take(service, 'deploy', 'mode');
  const replicas = draft.take(service, 'deploy', 'replicas');
  return draft.take(service, 'scale') ?? replicas;
}

export const runs = (draft: Draft, service: Field): boolean => numberOf(countField(draft, service)) !== 0;

/**
 * Adds each service's further containers to `containers`, and returns them by name. All answer to the service's name,
 * and whoever waits for the service waits for all. `mountsOf` gives each its own anonymous volumes.
 */
export function addReplicas(
  draft: Draft,
  services: readonly (readonly [string, Field])[],
  containers: Record<string, ContainerSpec>,
  mountsOf: (container: string, service: Field) => ContainerSpec['mounts'],
): ReadonlyMap<string, Replica> {
  const replicas = new Map<string, Replica>();
  const project = textOf(child(draft.project.model, 'name'));
  for (const [service, field] of services) {
    const given = countField(draft, field);
    const count = numberOf(given) ?? 1;
    const first = containers[service] as ContainerSpec;
    if (given === undefined || count < 2) continue;
    const obstacle = obstacleTo(count, service, field, containers);
    if (obstacle !== undefined) {
      draft.findings.warn('replicas', given.at, obstacle);
      continue;
    }
    for (let number = 2; number <= count; number++) {
      const name = `${service}-${String(number)}`;
      const shared = (first.aliases ?? []).filter((alias) => alias !== `${project}-${service}-1`);
      const aliases = first.network === undefined ? [service, `${project}-${name}`, ...shared] : undefined;
      containers[name] = { ...first, aliases, mounts: mountsOf(name, field) };
      replicas.set(name, { service, number });
    }
  }
  for (const [replica, { service }] of replicas)
    for (const [name, container] of Object.entries(containers)) {
      const condition = container.dependsOn?.[service];
      if (condition !== undefined)
        containers[name] = { ...container, dependsOn: { ...container.dependsOn, [replica]: condition } };
    }
  return replicas;
}

function obstacleTo(
  count: number,
  service: string,
  field: Field,
  containers: Readonly<Record<string, ContainerSpec>>,
): string | undefined {
  const names = Object.keys(containers);
  if (names.length + count - 1 > CONTAINERS_MAX)
    return `an app has at most ${String(CONTAINERS_MAX)} containers; lower this number`;
  if (child(field, 'container_name') !== undefined) return 'only one container can have the container_name; remove it';
  if (containers[service]?.ports?.some(({ host }) => host !== undefined) === true)
    return 'only one container can have a port of the node; put a proxy in front of them, or run the whole app on several nodes with `replicas` under x-robonet';
  const taken = Array.from({ length: count - 1 }, (_, index) => `${service}-${String(index + 2)}`).find((name) =>
    names.includes(name),
  );
  return taken && `one of these containers would be named ${taken}; rename that service`;
}

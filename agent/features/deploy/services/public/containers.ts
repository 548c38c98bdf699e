/** What a definition means for its containers. Pure. */
import { counted, listOf } from '#agent/platform/contract/answers.ts';
import { describeGrant } from '#agent/platform/sandbox/grant.ts';
import {
  containerGrants,
  type Containers,
  type ContainerSpec,
  type ContainerValue,
  publishedPorts,
} from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { generatedSecretTitle } from '#mesh/approvals/secret-titles.ts';

/** The name of the container that `--image` makes. */
export const MAIN_CONTAINER = 'main';

/** The variable of the service's `secrets` that holds the app's private values. */
export const PRIVATE_VALUES = 'APP_VALUES';

/** The references to secrets in any field of the containers. */
export function secretValuesOf({
  containers = {},
  nodeEnv = {},
  schedules = {},
}: ServiceSpec): readonly Exclude<ContainerValue, string>[] {
  return Object.values(containers)
    .flatMap(({ entrypoint = [], command = [], environment = {}, healthCheck, mounts = [] }) => [
      ...[...entrypoint, ...command, ...Object.values(environment), ...(healthCheck?.command ?? [])],
      ...mounts.flatMap((mount) => (mount.type === 'text' ? [mount.content] : [])),
      ...mounts.flatMap((mount) => (mount.type === 'share' ? [mount.options] : [])),
    ])
    .concat(Object.values(nodeEnv).flatMap((variables) => Object.values(variables)))
    .concat(Object.values(schedules).flatMap(({ command }) => command))
    .filter((value) => typeof value !== 'string');
}

/**
 * Returns the containers with the service-wide settings applied. The service's variables, memory limit and grant apply
 * to each container, and so do the secrets that no container refers to, except the app's private values.
 */
export function effectiveContainers(spec: ServiceSpec): Containers {
  const { containers = {}, env, secrets, memoryBytes, grant = {}, port } = spec;
  const referred = [PRIVATE_VALUES, ...secretValuesOf(spec).map(({ secret }) => secret)];
  const shared = Object.fromEntries(
    Object.keys(secrets).flatMap((secret) => (referred.includes(secret) ? [] : [[secret, { secret }]])),
  );
  const isPortMissing =
    port !== undefined &&
    Object.keys(containers).length === 1 &&
    !publishedPorts(containers).some((each) => each.port === port);
  const effective = (own: ContainerSpec): ContainerSpec => ({
    ...own,
    environment: { ...env, ...shared, ...own.environment },
    memoryBytes: own.memoryBytes ?? memoryBytes,
    user: own.user ?? grant.user,
    workdir: own.workdir ?? grant.workdir,
    devices: [...(own.devices ?? []), ...(grant.devices ?? []).map((source) => ({ source }))],
    mounts: [
      ...(own.mounts ?? []),
      ...(grant.write ?? []).map((source) => ({ type: 'host', source, target: source }) as const),
    ],
    ports: [...(own.ports ?? []), ...(isPortMissing ? [{ host: port, container: port }] : [])],
  });
  return Object.fromEntries(Object.entries(containers).map(([name, own]) => [name, effective(own)]));
}

export function imagesOf({ containers = {} }: ServiceSpec): readonly string[] {
  return [...new Set(Object.values(containers).flatMap(({ pin }) => pin?.digest ?? []))];
}

export function bundlesIn({ mounts = [] }: ContainerSpec): readonly string[] {
  return mounts.flatMap((mount) =>
    mount.type === 'files' ? mount.source : mount.type === 'volume' ? (mount.files ?? []) : [],
  );
}

export function bundlesOf({ containers = {} }: ServiceSpec): readonly string[] {
  return [...new Set(Object.values(containers).flatMap(bundlesIn))];
}

/** Returns the digest of the owner's files for each volume that has any, by volume name. */
export function ownerFilesOf({ containers = {} }: ServiceSpec): ReadonlyMap<string, string> {
  const mounts = Object.values(containers).flatMap((container) => container.mounts ?? []);
  return new Map(
    mounts.flatMap((mount) =>
      mount.type === 'volume' && mount.ownerFiles !== undefined ? [[mount.source, mount.ownerFiles]] : [],
    ),
  );
}

/**
 * Returns the milliseconds that a replica has to become healthy. By default, the containers' own start periods are
 * added, because containers start one after another.
 */
export function startPeriodOf({ startPeriodMs, containers }: ServiceSpec): number {
  const allowed = Object.values(containers ?? {}).reduce(
    (sum, { healthCheck }) => sum + (healthCheck?.startPeriodMs ?? 0),
    LIMITS.containerStartPeriodMs,
  );
  return startPeriodMs ?? (containers === undefined ? LIMITS.startPeriodMs : allowed);
}

/**
 * Whether failed checks restart a replica. A container's own check only reports, as in Docker. A program's checks, and
 * those of `--health` and `--health-cmd`, exist to restart it.
 */
export function restartsWhenUnhealthy({ onUnhealthy, containers, health, healthCommand }: ServiceSpec): boolean {
  if (onUnhealthy !== undefined) return onUnhealthy === 'restart';
  return containers === undefined || health !== undefined || healthCommand !== undefined;
}

/**
 * Returns the most milliseconds that stopping a replica takes. Containers stop one after another, each within its own
 * timeout.
 */
export function stopPeriodOf({ stopTimeoutMs = LIMITS.stopGraceMs, containers }: ServiceSpec): number {
  return containers === undefined
    ? stopTimeoutMs
    : Object.values(containers).reduce((sum, each) => sum + (each.stopTimeoutMs ?? stopTimeoutMs), stopTimeoutMs);
}

/** Describes what a service runs: its command, or its containers' images and commands. */
export function describeProgram({ command, containers }: ServiceSpec): string {
  const describe = ({ image, command: words = [] }: ContainerSpec): string =>
    [image, ...words.map((word) => (typeof word === 'string' ? word : '***'))].join(' ');
  return containers === undefined ? command.join(' ') : Object.values(containers).map(describe).join(', ');
}

/** Names a service's program or images. It has no arguments, so a viewer may read it. */
export function nameProgram({ command: [program = ''], containers }: ServiceSpec): string {
  return containers === undefined
    ? program
    : [...new Set(Object.values(containers).map(({ image }) => image))].join(', ');
}

/** Describes the nodes on which an approval lets a service run. `on` must hold node names, not identities. */
export function describeNodes({ mode, replicas, on, needs }: ServiceSpec): string {
  const named = listOf(on, Infinity);
  if (mode !== 'global' && on.length === 0) return replicas === 1 ? 'any one node' : counted(replicas, 'node');
  if (mode !== 'global') return replicas === on.length ? named : `${String(replicas)} of the nodes ${named}`;
  const having = needs === '' ? '' : ` that has ${needs}`;
  return on.length > 0
    ? `${on.length === 1 && needs === '' ? '' : 'each of '}${named}${having}`
    : `every node${having}, including nodes that join or match later,`;
}

export function describePrivileges({ grant, secrets, containers }: ServiceSpec, name = ''): string {
  const describeSecret = (secret: string): string =>
    secret.replace(/\.[\da-f]{12}$/, '.*') === `app.${name}.*`
      ? 'its private values'
      : (generatedSecretTitle(secret) ?? `secret ${secret}`);
  const privileges = [
    ...containerGrants(containers),
    describeGrant(grant),
    ...Object.values(secrets).map(describeSecret),
  ];
  return listOf(privileges.filter(Boolean), Infinity) || 'its protected data';
}

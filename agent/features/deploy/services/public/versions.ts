/** Identifies service definitions. Pure. */
import { hash } from 'node:crypto';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import { containerGrants, publishedPorts, reachablePorts } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';

/** They say how a version is rolled out and moved, and are not part of it. */
const POLICY_FIELDS = [
  'failover',
  'canary',
  'updateParallelism',
  'updateDelayMs',
  'updateMonitorMs',
  'updateFailureAction',
  'updateMaxFailureRatio',
] as const;
export type Policy = Pick<ServiceSpec, (typeof POLICY_FIELDS)[number]>;
const policyOf = (spec: Policy): Policy => Object.fromEntries(POLICY_FIELDS.map((field) => [field, spec[field]]));

export const isGlobal = (spec: ServiceSpec | null | undefined): boolean => spec?.mode === 'global';

/** The host ports that a replica occupies. */
export function portsOf({ port, containers }: ServiceSpec): readonly string[] {
  const published = publishedPorts(containers).map(
    (each) => `${String(each.port)}${each.protocol === 'udp' ? '/udp' : ''}`,
  );
  return [...new Set([...(port === undefined ? [] : [String(port)]), ...published])];
}

/**
 * The definition that a rollback from `current` to `earlier` applies. It keeps the volumes, which hold the data, and
 * what is not part of a version: the replica count and the name. So a withdrawn name stays withdrawn.
 */
export function rolledBack(current: ServiceSpec, earlier: ServiceSpec): ServiceSpec {
  const { containers, port, replicas, volumes } = current;
  // An app's name follows its ports, so an update that closed them took the name without the owner's asking.
  const hasNothingToPublish = containers !== undefined && port === undefined && reachablePorts(containers).length === 0;
  return {
    ...earlier,
    ...policyOf(current),
    replicas,
    publish: current.publish ?? (hasNothingToPublish ? earlier.publish : undefined),
    volumes: volumes === undefined ? earlier.volumes : { ...earlier.volumes, ...volumes },
  };
}

/** Whether it needs approval. */
export function isPrivileged(spec: ServiceSpec): boolean {
  return privilegesOf(spec).length > 0;
}

/** Whether `next` takes a privilege away from `earlier`, on any node. */
export function withdraws(next: ServiceSpec, earlier: ServiceSpec): boolean {
  const kept = privilegesOf(next);
  const keepsNodes =
    next.on.length === 0 || (earlier.on.length > 0 && earlier.on.every((node) => next.on.includes(node)));
  return (
    !keepsNodes ||
    ![earlier.needs, ''].includes(next.needs) ||
    privilegesOf(earlier).some((privilege) => !kept.includes(privilege))
  );
}

function privilegesOf({ grant, secrets, containers }: ServiceSpec): readonly string[] {
  // An app's private values get a new secret whenever they change. The old version must stay approved, to return if the new one fails.
  const secret = Object.values(secrets).map((name) => name.replace(/^(app\.[a-z\d-]+)\.[\da-f]{12}$/, '$1.*'));
  return Object.entries({ ...grant, container: containerGrants(containers), secret }).flatMap(([kind, values]) =>
    [values ?? []].flat().map((value) => `${kind} ${value}`),
  );
}

/** A definition is never changed in place, and every round asks for the versions of the stored ones. */
const versions = new WeakMap<ServiceSpec, string>();

/** Scaling and publishing keep the version, and so restart nothing. */
export function versionOf(spec: ServiceSpec): string {
  const version =
    versions.get(spec) ??
    hash('sha256', canonicalJson({ ...spec, ...policyOf({}), replicas: undefined, publish: undefined })).slice(0, 32);
  versions.set(spec, version);
  return version;
}

/** Whether it has a grant, or a secret other than its own private values. */
export function reachesBeyondItself(name: string, spec: ServiceSpec): boolean {
  const usesOtherSecrets = Object.values(spec.secrets).some((secret) => !secret.startsWith(`app.${name}.`));
  return usesOtherSecrets || isPrivileged({ ...spec, secrets: {} });
}

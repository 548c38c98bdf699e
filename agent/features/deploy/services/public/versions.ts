/** Identifies service definitions. Pure. */
import { hash } from 'node:crypto';
import { isWebPort } from '#agent/features/deploy/ingress/public/publication.ts';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import { containerGrants, publishedPorts, reachablePorts } from '#agent/platform/workloads/container-spec.ts';
import type { ServiceSpec } from './spec.ts';

/** The fields that control how a version is rolled out and moved. They are not part of the version's digest. */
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

const UNVERSIONED = { replicas: undefined, publish: undefined, stopped: undefined } as const;

export const isGlobal = (spec: ServiceSpec | null | undefined): boolean => spec?.mode === 'global';

/** The host ports that a replica occupies. */
export function portsOf({ port, containers }: ServiceSpec): readonly string[] {
  const published = publishedPorts(containers).map(
    (each) => `${String(each.port)}${each.protocol === 'udp' ? '/udp' : ''}`,
  );
  return [...new Set([...(port === undefined ? [] : [String(port)]), ...published])];
}

/**
 * Returns the definition that a rollback from `current` to `earlier` applies. It keeps the current volumes, which hold
 * the data, and what is not part of a version: the replica count and the published name. A name that was unpublished
 * thus stays unpublished.
 */
export function rolledBack(current: ServiceSpec, earlier: ServiceSpec): ServiceSpec {
  const { containers, port, replicas, volumes } = current;
  // An app's name depends on its ports, so an update that closed them removed the name without the owner asking for
  // that.
  const hasNothingToPublish = containers !== undefined && port === undefined && reachablePorts(containers).length === 0;
  return {
    ...earlier,
    ...policyOf(current),
    replicas,
    stopped: undefined,
    publish: withWebPortsOf(earlier, current.publish) ?? (hasNothingToPublish ? earlier.publish : undefined),
    volumes: volumes === undefined ? earlier.volumes : { ...earlier.volumes, ...volumes },
  };
}

/** Returns `publish` with the forwarding of the ports 80 and 443 that fits the containers of `earlier`. */
function withWebPortsOf(earlier: ServiceSpec, publish: ServiceSpec['publish']): ServiceSpec['publish'] {
  if (publish === undefined || earlier.containers === undefined || earlier.publish === undefined) return publish;
  const isShared = ({ port, protocol = 'tcp' }: NonNullable<typeof publish.ports>[number]): boolean =>
    isWebPort({ port, protocol });
  const { ports = [] } = publish;
  const shared = (earlier.publish.ports ?? []).filter(isShared);
  if (canonicalJson(shared) === canonicalJson(ports.filter(isShared))) return publish;
  const all = [...ports.filter((each) => !isShared(each)), ...shared];
  return { ...publish, http: earlier.publish.http, ports: all.length === 0 ? undefined : all };
}

/** Caches `isPrivileged`, as `versions` does for `versionOf`. */
const privileged = new WeakMap<ServiceSpec, boolean>();

/** Whether the definition has a grant or a secret, and therefore needs approval. */
export function isPrivileged(spec: ServiceSpec): boolean {
  const result = privileged.get(spec) ?? privilegesOf(spec).length > 0;
  privileged.set(spec, result);
  return result;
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

/**
 * Caches each definition's version. A definition is never changed in place, and every round needs the versions of all
 * stored definitions.
 */
const versions = new WeakMap<ServiceSpec, string>();

/**
 * Returns the digest that identifies a definition's version. It ignores the replica count, `publish`, `stopped` and
 * the rollout policy, so changing those restarts nothing.
 */
export function versionOf(spec: ServiceSpec): string {
  // Only a node with the key can check this claim, and only such a node runs the definition.
  if (spec.sealed !== undefined) return spec.sealed.version;
  const version =
    versions.get(spec) ?? hash('sha256', canonicalJson({ ...spec, ...policyOf({}), ...UNVERSIONED })).slice(0, 32);
  versions.set(spec, version);
  return version;
}

/** Whether two definitions have the same version, or only a restart separates them. Needs no key. */
export function isSameButForRestart(a: ServiceSpec, b: ServiceSpec): boolean {
  const withoutRestart = (spec: ServiceSpec): string => versionOf({ ...spec, sealed: undefined, generation: 0 });
  return a.sealed?.values === b.sealed?.values && withoutRestart(a) === withoutRestart(b);
}

/** Whether the service has a grant, or a secret other than its own private values. */
export function reachesBeyondItself(name: string, spec: ServiceSpec): boolean {
  const usesOtherSecrets = Object.values(spec.secrets).some((secret) => !secret.startsWith(`app.${name}.`));
  return usesOtherSecrets || isPrivileged({ ...spec, secrets: {} });
}

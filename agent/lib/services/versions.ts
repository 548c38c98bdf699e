/** Identifies and compares service definitions. Pure. */
import { createHash } from 'node:crypto';
import { canonicalJson } from '#agent/platform/codec/canonical-json.ts';
import { containerGrants, publishedPorts, reachablePorts } from '#agent/platform/workloads/container-spec.ts';
import { formatLimit } from '#core/terminal/duration.ts';
import { formatBytes } from '#core/terminal/size.ts';
import { serviceSpec, type ServiceSpec } from './spec.ts';

/** Fields that the options name or write differently. */
const LABELS: Readonly<Record<string, readonly [label: string, format?: (value: number) => string]>> = {
  memoryBytes: ['memory', formatBytes],
  healthCommand: ['health-cmd'],
  startPeriodMs: ['start-period', formatLimit],
  stopTimeoutMs: ['stop-timeout', formatLimit],
};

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

/** Scaling and publishing keep the version, and so restart nothing. */
export function versionOf(spec: ServiceSpec): string {
  return createHash('sha256')
    .update(canonicalJson({ ...spec, replicas: undefined, publish: undefined }))
    .digest('hex')
    .slice(0, 32);
}

/** The whole difference when a failed definition is applied again. */
export const RETRY_LINE = 'retry: the version that failed';

export function diffOf(before: Readonly<Record<string, unknown>>, after: Readonly<Record<string, unknown>>): string[] {
  return Object.keys(serviceSpec.shape)
    .filter((field) => show(before[field]) !== show(after[field]))
    .flatMap((field) => {
      if (field === 'containers')
        return containerDiff(before[field] as Fields | undefined, after[field] as Fields | undefined);
      if (field === 'env')
        return variablesDiff(before[field] as Variables | undefined, after[field] as Variables | undefined);
      if (field === 'generation') return 'restart: all replicas';
      const [label, format] = LABELS[field] ?? [field, undefined];
      const text = (value: unknown): string =>
        typeof value === 'number' && format !== undefined ? format(value) : show(value);
      return `${label}: ${text(before[field])} -> ${text(after[field])}`;
    });
}

type Fields = Readonly<Record<string, Readonly<Record<string, unknown>> | undefined>>;

type Variables = ServiceSpec['env'];

function variablesDiff(before: Variables = {}, after: Variables = {}): string[] {
  const text = (variables: Variables, name: string): string =>
    Object.hasOwn(variables, name) ? JSON.stringify(variables[name]) : '(none)';
  const changed = Object.keys({ ...before, ...after }).filter((name) => text(before, name) !== text(after, name));
  return changed.sort().map((name) => `env ${name}: ${text(before, name)} -> ${text(after, name)}`);
}

function containerDiff(before: Fields = {}, after: Fields = {}): string[] {
  return Object.keys({ ...before, ...after }).flatMap((name) => {
    const from = before[name];
    const to = after[name];
    if (from === undefined || to === undefined)
      return `container ${name}: ${show(from?.['image'])} -> ${show(to?.['image'])}`;
    const changed = Object.keys({ ...from, ...to }).filter((field) => show(from[field]) !== show(to[field]));
    return changed.map((field) =>
      `container ${name}, ${field}: ${show(from[field])} -> ${show(to[field])}`.replace(/(sha256:\w{12})\w{52}/g, '$1'),
    );
  });
}

function show(value: unknown): string {
  return canonicalJson(value ?? '').replace(/^(?:""|\[\]|\{\})$/, '(none)');
}

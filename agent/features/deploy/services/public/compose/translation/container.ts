/** Translates one Compose service to a container. */
import { SERVICE_LIMITS } from '#agent/features/deploy/services/public/limits.ts';
import {
  CONFINEMENTS,
  type ContainerSpec,
  containerSpec,
  type ContainerValue,
  ulimitGrants,
} from '#agent/platform/workloads/container-spec.ts';
import { child, entriesOf, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { checkDockerReliance, DOCKER_GATEWAY } from './docker-reliance.ts';
import type { Draft } from './draft.ts';
import type { Mounts } from './mounts.ts';
import {
  aliasesOf,
  aliasNetworksOf,
  internalNetworksOf,
  isInternal,
  networkOf,
  networksOf,
  ownerOf,
  portsOf,
} from './network.ts';
import { millisecondsOf, numberOf } from './settings.ts';

const CONDITIONS: Readonly<Record<string, string>> = {
  service_started: 'started',
  service_healthy: 'healthy',
  service_completed_successfully: 'completed',
};
const RESTARTS: Readonly<Record<string, string>> = {
  'unless-stopped': 'always',
  any: 'always',
  none: 'no',
  false: 'no',
};

const textsOf = (field: Field): string[] => itemsOf(field).map(textOf);
const positive = (field: Field): number | undefined => (Number(textOf(field)) > 0 ? numberOf(field) : undefined);

/** The Compose keys that map directly to a field of the container. If several keys set one field, the last applies. */
const DIRECT: readonly (readonly [key: string, field: keyof ContainerSpec, convert: (field: Field) => unknown])[] = [
  ['image', 'image', textOf],
  ['user', 'user', (field) => textOf(field).replace(/:$/, '').replace(/^:/, '0:') || undefined],
  ['group_add', 'groups', textsOf],
  ['working_dir', 'workdir', textOf],
  ['hostname', 'hostname', textOf],
  ['domainname', 'domainName', textOf],
  ['dns', 'dns', textsOf],
  ['dns_search', 'dnsSearch', textsOf],
  ['device_cgroup_rules', 'deviceRules', (field) => textsOf(field).map((rule) => rule.trim().replace(/\s+/g, ' '))],
  ['cap_add', 'addCapabilities', textsOf],
  ['cap_drop', 'dropCapabilities', textsOf],
  ['privileged', 'privileged', ({ value }) => value],
  ['read_only', 'readOnly', ({ value }) => value],
  ['init', 'init', ({ value }) => value],
  ['tty', 'tty', ({ value }) => value],
  ['stdin_open', 'stdinOpen', ({ value }) => value],
  ['sysctls', 'sysctls', (field) => Object.fromEntries(entriesOf(field).map(([name, value]) => [name, textOf(value)]))],
  ['mem_limit', 'memoryBytes', positive],
  ['deploy.resources.limits.memory', 'memoryBytes', positive],
  ['memswap_limit', 'memoryWithSwapBytes', numberOf],
  ['mem_reservation', 'memoryReservationBytes', positive],
  ['deploy.resources.reservations.memory', 'memoryReservationBytes', positive],
  ['shm_size', 'shmBytes', positive],
  ['cpus', 'cpus', positive],
  ['deploy.resources.limits.cpus', 'cpus', positive],
  ['cpuset', 'cpuSet', (field) => textOf(field).replaceAll(' ', '')],
  ['cpu_shares', 'cpuShares', positive],
  ['pids_limit', 'processesMax', positive],
  ['deploy.resources.limits.pids', 'processesMax', positive],
  ['stop_signal', 'stopSignal', (field) => textOf(field).toUpperCase()],
  ['restart', 'restart', (field) => RESTARTS[textOf(field)] ?? textOf(field).split(':')[0]],
  ['restart', 'restartsMax', (field) => Number(textOf(field).split(':')[1]) || undefined],
  ['deploy.restart_policy.condition', 'restart', (field) => RESTARTS[textOf(field)] ?? textOf(field)],
  ['deploy.restart_policy.max_attempts', 'restartsMax', positive],
  [
    'ulimits',
    'ulimits',
    (field) => Object.fromEntries(entriesOf(field).map(([name, limit]) => [name, ulimitOf(limit)])),
  ],
  [
    'devices',
    'devices',
    (field) =>
      itemsOf(field).map((device) => Object.fromEntries(entriesOf(device).map(([key, value]) => [key, textOf(value)]))),
  ],
];

export function containerOf(
  draft: Draft,
  mounts: Mounts,
  name: string,
  service: Field,
  running: ReadonlySet<string>,
): ContainerSpec {
  const { findings } = draft;
  const spec: Record<string, unknown> = { restart: 'no' };
  const check = (key: string, { at }: Field, field: keyof ContainerSpec, value: unknown): unknown => {
    const result = containerSpec.shape[field].safeParse(value);
    if (!result.success)
      findings.error(
        at,
        `${key}: ${result.error.issues[0]?.message.replace(/^Invalid key in record$/, 'a name is not valid') ?? ''}`,
      );
    return result.data;
  };
  const set = (
    key: string,
    field: keyof ContainerSpec,
    convert: (source: Field) => unknown,
    source = draft.take(service, ...key.split('.')),
  ): void => {
    const value = source && findings.attempt(() => convert(source));
    if (
      source !== undefined &&
      value !== undefined &&
      !(Array.isArray(value) && value.length === 0 && field !== 'entrypoint')
    )
      spec[field] = check(key, source, field, value);
  };
  const words = (source: Field): ContainerValue[] | undefined =>
    source.value === null ? undefined : itemsOf(source).map((word) => draft.valueOf(word, 'argument'));

  const periodMicroseconds = numberOf(draft.take(service, 'cpu_period')) ?? 100_000;
  set('cpu_quota', 'cpus', (quota) => positive(quota) && Number(quota.value) / periodMicroseconds);
  if (child(service, 'logging', 'driver')?.value === 'none') set('logging', 'discardsOutput', () => true);
  for (const [key, field, convert] of DIRECT) set(key, field, convert);
  if (ulimitGrants(spec).size > 0) spec['hasGrantedUlimits'] = true;
  set('stop_grace_period', 'stopTimeoutMs', (source) => {
    const wanted = millisecondsOf(source) ?? 0;
    if (wanted > SERVICE_LIMITS.stopTimeoutMsMax)
      findings.warn('stopTimeout', source.at, 'a container has at most 10m to stop; shorten stop_grace_period');
    return Math.min(wanted, SERVICE_LIMITS.stopTimeoutMsMax);
  });
  set('command', 'command', words);
  set('entrypoint', 'entrypoint', words);
  set('environment', 'environment', (source) => {
    const variables = entriesOf(source).filter(
      ([variable, entry]) => entry.value !== null && check(variable, entry, 'environment', { [variable]: '' }),
    );
    return Object.fromEntries(variables.map(([variable, entry]) => [variable, draft.valueOf(entry, variable)]));
  });
  set('network_mode', 'network', (mode) => networkOf(draft, mode));
  const aliases = aliasesOf(draft, name, service);
  if (spec['network'] === undefined) {
    set('container_name', 'aliases', () => aliases, child(service, 'container_name') ?? service);
    const networks = child(service, 'networks') ?? service;
    set('networks', 'networks', () => networksOf(draft, service), networks);
    set('networks', 'internalNetworks', () => internalNetworksOf(draft, service), networks);
    set('networks', 'aliasNetworks', () => aliasNetworksOf(draft, name, service), networks);
  }
  if (spec['network'] === undefined && !isInternal(draft, service)) {
    set('ports', 'ports', () => portsOf(draft, itemsOf(child(service, 'ports'))), child(service, 'ports') ?? service);
  } else {
    const ports = draft.take(service, 'ports');
    if (ports !== undefined)
      findings.warn(
        'portsWithoutNetwork',
        ports.at,
        `ports have no effect ${spec['network'] === undefined ? 'on an internal network' : 'with this network_mode'}, as in Docker; remove them`,
      );
  }
  set('extra_hosts', 'extraHosts', extraHostsOf);
  set('depends_on', 'dependsOn', (source) => {
    const needed = entriesOf(source).filter(([other]) => running.has(other));
    return Object.fromEntries(
      needed.map(([other, dependency]) => [other, CONDITIONS[textOf(child(dependency, 'condition'))]]),
    );
  });
  set('depends_on', 'restartWith', (source) =>
    entriesOf(source).flatMap(([other, each]) =>
      running.has(other) && child(each, 'restart')?.value === true ? other : [],
    ),
  );
  set('healthcheck', 'healthCheck', (source) => healthCheckOf(draft, source), child(service, 'healthcheck'));
  const checked = mounts
    .of(name, service)
    .flatMap(([item, mount]) => check('the mount', item, 'mounts', [mount]) ?? []);
  if (checked.length > 0) spec['mounts'] = checked;
  // Containers on one network reach all of each other's ports.
  draft.take(service, 'expose');
  draft.take(service, 'profiles');
  // `app up --watch` reads these on the user's computer.
  for (const rule of itemsOf(child(service, 'develop', 'watch')))
    for (const key of ['path', 'action', 'target', 'ignore', 'include', 'initial_sync']) draft.take(rule, key);
  if (child(service, 'runtime')?.value === 'runc') draft.take(service, 'runtime');
  checkDockerReliance(draft, name, service);
  return { ...spec, ...securityOf(draft, service) } as ContainerSpec;
}

function ulimitOf(limit: Field): { readonly soft: number; readonly hard: number } {
  const part = (key: string): number =>
    typeof limit.value === 'number' ? limit.value : (numberOf(child(limit, key)) ?? 0);
  return { soft: part('soft'), hard: part('hard') };
}

function extraHostsOf(source: Field): ContainerSpec['extraHosts'] {
  const pairs = itemsOf(source).map((item) => textOf(item).split('='));
  const hosts = [...Map.groupBy(pairs, ([host = '']) => host)].map(([host, all]) => {
    const addresses = all.map(([, address = '']) => (address === DOCKER_GATEWAY ? 'host-gateway' : address));
    return [host, addresses.length === 1 ? (addresses[0] ?? '') : addresses] as const;
  });
  return Object.fromEntries(hosts);
}

function healthCheckOf(draft: Draft, check: Field): ContainerSpec['healthCheck'] {
  const [kind, ...rest] = itemsOf(draft.take(check, 'test'));
  const words = rest.map((word) => draft.valueOf(word, 'health check'));
  const isOff = draft.take(check, 'disable') !== undefined || kind?.value === 'NONE';
  const time = (key: string): number | undefined => millisecondsOf(draft.take(check, key)) || undefined;
  return {
    command: isOff ? [] : kind && (kind.value === 'CMD' ? words : ['/bin/sh', '-c', ...words]),
    intervalMs: time('interval'),
    timeoutMs: time('timeout'),
    startPeriodMs: time('start_period'),
    retries: numberOf(draft.take(check, 'retries')) || undefined,
  };
}

function securityOf(draft: Draft, service: Field): Partial<ContainerSpec> {
  const unconfined: (typeof CONFINEMENTS)[number][] = [];
  let noNewPrivileges = false;
  for (const item of itemsOf(draft.take(service, 'security_opt'))) {
    const [option, value = 'true'] = textOf(item).split(/[:=]/);
    const confinement = CONFINEMENTS.find((each) => each === option);
    // Debian has no SELinux, which labels are for.
    const isDefault = option === 'label' || value === 'builtin' || value === 'docker-default';
    if (option === 'no-new-privileges') noNewPrivileges = value !== 'false';
    else if (confinement !== undefined && value === 'unconfined') unconfined.push(confinement);
    else if (!isDefault)
      draft.findings.warn(
        'securityProfile',
        item.at,
        'a security profile of its own is not supported; remove it to get the default one, or use `unconfined`',
      );
  }
  const sharedNamespaces: NonNullable<ContainerSpec['sharedNamespaces']> = {};
  for (const key of ['ipc', 'pid'] as const) {
    const mode = child(service, key);
    if (mode === undefined || !/^(?:service|container):/.test(textOf(mode))) continue;
    draft.take(service, key);
    sharedNamespaces[key] = draft.findings.attempt(() => ownerOf(draft, key, mode));
  }
  const hostNamespaces = (['pid', 'ipc', 'uts', 'cgroupns'] as const).filter((namespace) => {
    const key = namespace === 'cgroupns' ? 'cgroup' : namespace;
    const mode = textOf(child(service, key));
    if (mode.includes(':') && key !== 'ipc' && key !== 'pid')
      draft.findings.error(
        (draft.take(service, key) ?? service).at,
        `containers cannot share a ${key} namespace; use \`${key}: host\` in both`,
      );
    return ['host', 'private', 'shareable'].includes(mode) && draft.take(service, key)?.value === 'host';
  });
  if (child(service, 'userns_mode')?.value === 'host') draft.take(service, 'userns_mode');
  return {
    ...(unconfined.length > 0 && { unconfined }),
    ...(noNewPrivileges && { noNewPrivileges }),
    ...(hostNamespaces.length > 0 && { hostNamespaces }),
    ...(Object.keys(sharedNamespaces).length > 0 && { sharedNamespaces }),
  };
}

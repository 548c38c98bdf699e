/** Turns a container into arguments of `podman run`. Pure. Values are joined to their options, so that none is read as an option. */
import { singleQuoted } from '#core/terminal/quoting.ts';
import { isIPv6 } from 'node:net';
import { SECOND } from '#core/time/time.ts';
import { type HealthCheck, type LoadedImage, localImage } from './containers.ts';
import type { Resolve } from './container-fingerprint.ts';
import { type ContainerSpec, hostName, unapprovedUlimits } from './container-spec.ts';

/** Docker's default timing of a health check. */
const CHECK = { intervalMs: 30 * SECOND, timeoutMs: 30 * SECOND, startPeriodMs: 0, retries: 3 };

/**
 * Options of every container, which keep Podman from acting on an image's metadata and from passing on the host's proxy
 * settings.
 */
export const RUN_OPTIONS = [
  '--replace',
  '--pull=never',
  '--cgroups=split',
  '--systemd=false',
  '--no-healthcheck',
  '--image-volume=ignore',
  '--http-proxy=false',
];

const DOCKER_SYSCTLS = { 'net.ipv4.ip_unprivileged_port_start': '0', 'net.ipv4.ping_group_range': '0 2147483647' };
/** Returns a container's name in Podman. The dot is a safe separator, because a service's name has none. */
export const podmanName = (service: string, container: string): string => `robonet-${service}.${container}`;
/** The format in which the scripts ask Podman whether a container can start again as it is. */
export const CONTAINER_FACTS = '{{.ID}} {{.State.Status}} {{index .Config.Labels "robonet.settings"}}';
export const quoted = (words: readonly string[]): string => words.map(singleQuoted).join(' ');

export const seconds = (ms: number): string => String(Math.ceil(ms / SECOND));

export function shellVariables(values: Readonly<Record<string, boolean | number | string | undefined>>): string {
  return Object.entries(values)
    .map(([name, value = '']) => `${name}=${quoted([String(value)])}\n`)
    .join('');
}

export const shellFunction = (name: string, ...commands: readonly string[]): string =>
  `${name}() {\n  ${commands.join('\n  ') || 'true'}\n}\n`;

export function resolverOf(secrets: Readonly<Record<string, string>>): Resolve {
  return (value) => {
    if (typeof value === 'string') return value;
    const whole = Object.hasOwn(secrets, value.secret) ? secrets[value.secret] : undefined;
    const found = whole === undefined || value.key === undefined ? whole : fieldOf(whole, value.key);
    if (found === undefined)
      throw new Error(`the secret ${value.secret} has no value${value.key === undefined ? '' : ` for ${value.key}`}`);
    return found;
  };
}

/**
 * Returns a string field of a JSON secret, or undefined. Parse errors are discarded, because their message would quote
 * the secret.
 */
function fieldOf(json: string, key: string): string | undefined {
  try {
    const field = (JSON.parse(json) as Record<string, unknown>)[key];
    return typeof field === 'string' ? field : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns a container's health check, or undefined if it has none. Its own settings override the image's, which
 * override Docker's defaults.
 */
export function healthCheckOf(
  { healthCheck: own = {} }: ContainerSpec,
  { healthCheck: given = {} }: LoadedImage,
  resolve: Resolve,
): HealthCheck | undefined {
  const command = own.command?.map(resolve) ?? given.command ?? [];
  const setting = (key: keyof typeof CHECK): number =>
    [own[key], given[key]].find((value) => value !== undefined && value > 0) ?? CHECK[key];
  if (command.length === 0) return undefined;
  return {
    command,
    intervalMs: setting('intervalMs'),
    timeoutMs: setting('timeoutMs'),
    startPeriodMs: setting('startPeriodMs'),
    retries: setting('retries'),
  };
}

interface Placement {
  readonly service: string;
  /** Whether the node has the cgroup memory controller, without which the runtime refuses a memory limit. */
  readonly hasMemoryController: boolean;
}

/**
 * Returns a container's arguments for `podman run`, except its mounts, environment, aliases and published ports. The
 * image and the command come last.
 */
export function containerArguments(
  spec: ContainerSpec,
  digest: string,
  placement: Placement,
  resolve: Resolve,
): readonly string[] {
  const option = (name: string, value: string | number | undefined): string[] =>
    value === undefined ? [] : [`--${name}=${String(value)}`];
  const each = (name: string, values: readonly string[] = []): string[] => values.map((value) => `--${name}=${value}`);
  const flag = (name: string, isSet: boolean | undefined): string[] => (isSet === true ? [`--${name}`] : []);
  const pairs = <Value>(
    record: Readonly<Record<string, Value>> | undefined,
    format: (key: string, value: Value) => string,
  ): string[] => Object.entries(record ?? {}).map(([key, value]) => format(key, value));
  const shares = (namespace: 'ipc' | 'pid'): boolean =>
    spec.hostNamespaces?.includes(namespace) === true || spec.sharedNamespaces?.[namespace] !== undefined;
  const hasOwnNetwork = spec.network === undefined || spec.network === 'none';
  const ulimits = Object.entries(spec.ulimits ?? {}).filter(([name]) => !unapprovedUlimits(spec).includes(name));
  const securityOptions = [
    ...(spec.unconfined ?? []).map((kind) => (kind === 'systempaths' ? 'unmask=ALL' : `${kind}=unconfined`)),
    ...(spec.noNewPrivileges === true ? ['no-new-privileges'] : []),
  ];
  return [
    ...networkArguments(spec, placement),
    ...option('user', spec.user),
    ...each('group-add', spec.groups),
    ...option('hostname', spec.hostname),
    ...option('workdir', spec.workdir),
    ...deviceArguments(spec),
    ...each('device-cgroup-rule', spec.deviceRules),
    ...each('cap-add', spec.addCapabilities),
    ...each('cap-drop', spec.dropCapabilities),
    ...flag('privileged', spec.privileged),
    ...(spec.hostNamespaces ?? []).map((namespace) => `--${namespace}=host`),
    ...Object.entries(spec.sharedNamespaces ?? {}).flatMap(([namespace, owner]) =>
      option(namespace, owner && `container:${podmanName(placement.service, owner)}`),
    ),
    ...each('security-opt', securityOptions),
    ...flag('read-only', spec.readOnly),
    // Docker ignores `init` and `shm_size` in a shared namespace, where Podman refuses them.
    ...flag('init', spec.init === true && !shares('pid')),
    ...flag('tty', spec.tty),
    ...flag('interactive', spec.stdinOpen),
    ...each(
      'sysctl',
      pairs({ ...(hasOwnNetwork && DOCKER_SYSCTLS), ...spec.sysctls }, (key, value) => `${key}=${value}`),
    ),
    ...each(
      'ulimit',
      ulimits.map(([key, { soft, hard }]) => `${key}=${String(soft)}:${String(hard)}`),
    ),
    ...(placement.hasMemoryController
      ? [
          ...option('memory', spec.memoryBytes),
          ...option('memory-swap', spec.memoryBytes && spec.memoryWithSwapBytes),
          ...option('memory-reservation', spec.memoryReservationBytes),
        ]
      : []),
    ...option('shm-size', shares('ipc') ? undefined : spec.shmBytes),
    ...option('cpus', spec.cpus),
    ...option('cpuset-cpus', spec.cpuSet),
    ...option('cpu-shares', spec.cpuShares),
    ...option('pids-limit', spec.processesMax ?? -1),
    ...option('stop-signal', spec.stopSignal),
    ...option(
      'entrypoint',
      spec.entrypoint?.length === 0 ? '' : spec.entrypoint && JSON.stringify(spec.entrypoint.map(resolve)),
    ),
    '--',
    localImage(digest),
    ...(spec.command ?? []).map(resolve),
  ];
}

/** Returns a `--mount` option for a bind mount. Unlike `--volume`, it accepts paths with colons. */
export function bindArgument(source: string, target: string, ...options: readonly string[]): string {
  return `--mount=${['type=bind', `source=${source}`, `target=${target}`, ...options].join()}`;
}

/**
 * Returns the options that give a container its hardware devices. `--device` takes no target with a colon, and Podman 4
 * ignores it for a privileged container, so such a device is bind-mounted instead. A container that mounts the node's
 * /dev sees the node's own files there, as under Docker.
 */
function deviceArguments({ devices = [], mounts = [], privileged = false }: ContainerSpec): readonly string[] {
  return devices.flatMap(({ source, target = source, permissions = 'rwm' }, index) => {
    const hasColon = target.includes(':');
    // The second path only gives the container the right to open the device.
    const device = `--device=${source}:${hasColon ? `/dev/.device${String(index)}` : target}:${permissions}`;
    const isInMount = mounts.some((mount) => mount.type === 'host' && `${target}/`.startsWith(`${mount.target}/`));
    if (isInMount) return [device];
    if (privileged && target !== source) return [bindArgument(source, target)];
    return hasColon ? [device, bindArgument(source, target)] : [device];
  });
}

function networkArguments(spec: ContainerSpec, { service }: Placement): readonly string[] {
  const { network, dns = [], dnsSearch = [], hostname, hostNamespaces = [] } = spec;
  if (typeof network === 'object') {
    const owner = `container:${podmanName(service, network.container)}`;
    const hasOwnName = hostname !== undefined || hostNamespaces.includes('uts');
    return [`--network=${owner}`, ...(hasOwnName ? [] : [`--uts=${owner}`])];
  }
  if (network === 'none') return ['--network=none'];
  return [
    ...(network === 'host' ? ['--network=host'] : []),
    ...dns.map((server) => `--dns=${server}`),
    ...dnsSearch.map((domain) => `--dns-search=${domain}`),
  ];
}

/** The name that Compose gives a container. */
export const composeName = (service: string, name: string): string => `${service}-${name}-1`;

/** The names of a container on its network. */
export function namesOf(service: string, name: string, { aliases = [] }: ContainerSpec): readonly string[] {
  return [...new Set([name, composeName(service, name), ...aliases])];
}

/**
 * Returns a container's names in the form NAME.NETWORK, which Docker resolves too. An app's name has dashes where its
 * project may have underscores, so its default network has both spellings.
 */
export function qualifiedNamesOf(service: string, name: string, spec: ContainerSpec): readonly string[] {
  const { network, networks = [`${service}_default`, `${service.replaceAll('-', '_')}_default`] } = spec;
  const scopes = new Map(Object.entries(spec.aliasNetworks ?? {}));
  const names = (network === undefined ? networks : []).flatMap((each) =>
    namesOf(service, name, spec).flatMap((alias) =>
      scopes.get(alias)?.includes(each) === false ? [] : `${alias}.${each}`,
    ),
  );
  return [...new Set(names)].filter((each) => hostName.safeParse(each).success);
}

/**
 * Returns the options for a container's network aliases and published ports, which a one-off container does not get.
 */
export function endpointArguments(service: string, name: string, spec: ContainerSpec): readonly string[] {
  const { network, ports = [] } = spec;
  if (network !== undefined) return [];
  const published = ports.map(({ host, container, count = 1, protocol = 'tcp', address }) => {
    const range = (first: number): string =>
      count === 1 ? String(first) : `${String(first)}-${String(first + count - 1)}`;
    const outside = host === undefined ? '' : range(host);
    const prefix =
      address === undefined
        ? host === undefined
          ? ''
          : `${outside}:`
        : `${isIPv6(address) ? `[${address}]` : address}:${outside}:`;
    return `--publish=${prefix}${range(container)}/${protocol}`;
  });
  return [...namesOf(service, name, spec).map((alias) => `--network-alias=${alias}`), ...published];
}

export const containerUnit = (service: string, container: string): string =>
  `robonet-container-${service}.${container}.service`;

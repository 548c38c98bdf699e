/** Turns a container into arguments of `podman run`. Pure. Values are joined to their options, so that none is read as an option. */
import { isIPv6 } from 'node:net';
import { SECOND } from '#core/time/time.ts';
import { type HealthCheck, type LoadedImage, localImage } from './containers.ts';
import type { ContainerSpec, ContainerValue } from './container-spec.ts';

/** Docker's defaults. */
const CHECK = { intervalMs: 30 * SECOND, timeoutMs: 30 * SECOND, startPeriodMs: 0, retries: 3 };

/** Podman would otherwise act on what an image says, or pass the host's proxy settings on. */
export const RUN_OPTIONS = [
  '--replace',
  '--pull=never',
  '--cgroups=split',
  '--systemd=false',
  '--no-healthcheck',
  '--image-volume=ignore',
  '--http-proxy=false',
];

/** A service's name has no dot. */
export const podmanName = (service: string, container: string): string => `robonet-${service}.${container}`;
export const networkName = (service: string): string => `robonet-${service}`;
export const quoted = (words: readonly string[]): string =>
  words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');

type Resolve = (value: ContainerValue) => string;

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

/** The parser's message would quote the secret. */
function fieldOf(json: string, key: string): string | undefined {
  try {
    const field = (JSON.parse(json) as Record<string, unknown>)[key];
    return typeof field === 'string' ? field : undefined;
  } catch {
    return undefined;
  }
}

/** The container's own settings, then the image's. */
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
  readonly name: string;
  /** Names that lead to the node. */
  readonly hosts: readonly string[];
  /** Without the controller, the runtime refuses a memory limit. */
  readonly hasMemoryController: boolean;
}

/** All but the mounts and the environment. The image and the command come last. */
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
  const securityOptions = [
    ...(spec.unconfined ?? []).map((kind) => `${kind}=unconfined`),
    ...(spec.noNewPrivileges === true ? ['no-new-privileges'] : []),
  ];
  return [
    ...networkArguments(spec, placement),
    ...option('user', spec.user),
    ...each('group-add', spec.groups),
    ...option('hostname', spec.hostname),
    ...option('workdir', spec.workdir),
    ...each(
      'device',
      spec.devices?.map(({ source, target = source, permissions = 'rwm' }) => `${source}:${target}:${permissions}`),
    ),
    ...each('cap-add', spec.addCapabilities),
    ...each('cap-drop', spec.dropCapabilities),
    ...flag('privileged', spec.privileged),
    ...(spec.hostNamespaces ?? []).map((namespace) => `--${namespace}=host`),
    ...each('security-opt', securityOptions),
    ...flag('read-only', spec.readOnly),
    ...flag('init', spec.init),
    ...flag('tty', spec.tty),
    ...flag('interactive', spec.stdinOpen),
    ...each(
      'sysctl',
      pairs(spec.sysctls, (key, value) => `${key}=${value}`),
    ),
    ...each(
      'ulimit',
      pairs(spec.ulimits, (key, { soft, hard }) => `${key}=${String(soft)}:${String(hard)}`),
    ),
    ...(placement.hasMemoryController
      ? [...option('memory', spec.memoryBytes), ...option('memory-reservation', spec.memoryReservationBytes)]
      : []),
    ...option('shm-size', spec.shmBytes),
    ...option('cpus', spec.cpus),
    ...option('cpu-shares', spec.cpuShares),
    ...option('pids-limit', spec.processesMax),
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

function networkArguments(spec: ContainerSpec, { service, name, hosts }: Placement): readonly string[] {
  const { network, ports = [], aliases = [], dns = [], dnsSearch = [], extraHosts = {} } = spec;
  if (typeof network === 'object') return [`--network=container:${podmanName(service, network.container)}`];
  if (network === 'none') return ['--network=none'];
  const names = [
    ...dns.map((server) => `--dns=${server}`),
    ...dnsSearch.map((domain) => `--dns-search=${domain}`),
    ...Object.entries({ ...Object.fromEntries(hosts.map((host) => [host, 'host-gateway'])), ...extraHosts }).map(
      ([host, address]) =>
        `--add-host=${host}:${address === 'host-gateway' && network === 'host' ? '127.0.0.1' : address}`,
    ),
  ];
  if (network === 'host') return ['--network=host', ...names];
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
  return [
    `--network=${networkName(service)}`,
    ...[...new Set([name, ...aliases])].map((alias) => `--network-alias=${alias}`),
    ...published,
    ...names,
  ];
}

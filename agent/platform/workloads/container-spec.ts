/** The containers of a service. Every value ends up in an argument of Podman, which runs as root, so each pattern excludes its separators. */
import { isIP } from 'node:net';
import * as z from 'zod';

export const CONTAINERS_MAX = 32;
/** The protections that `security_opt` can turn off. */
export const CONFINEMENTS = ['seccomp', 'apparmor', 'systempaths'] as const;

const text = z.string().refine((value) => !value.includes('\0'), { error: 'contains a zero byte' });
const list = <Item extends z.ZodType>(item: Item): z.ZodOptional<z.ZodReadonly<z.ZodArray<Item>>> =>
  z.array(item).readonly().optional();
const milliseconds = z.int().min(0);
const port = z.int().min(1).max(65_535);
const address = z.string().refine((value) => isIP(value) !== 0, { error: 'expected an IP address' });
const hostAddress = z.union([address, z.literal('host-gateway')]);
export const hostName = z.string().regex(/^\w[\w.-]{0,252}$/, { error: 'expected a host name' });
const account = z.string().regex(/^\w[\w.-]{0,63}$/, { error: 'expected a name or a number' });
const capability = z.string().regex(/^[A-Za-z_]{1,40}$/, { error: 'expected a capability such as NET_ADMIN' });
const withoutExtraSlashes = (given: string): string => given.replace(/\/+/g, '/').replace(/(?<=.)\/$/, '');
const path = z
  .string()
  .max(500)
  .overwrite(withoutExtraSlashes)
  .regex(/^(?:\/|(?:\/(?!\.{1,2}(?:\/|$))[^/:,\p{Cc}]+)+)$/u, {
    error: 'expected an absolute path without "..", ":" or ","',
  });

/**
 * A host path, which may contain colons under /dev, because udev puts them into device names. Such a path reaches
 * Podman only in `--mount`, which is read as CSV.
 */
const pathWithColons = z
  .string()
  .max(500)
  .overwrite(withoutExtraSlashes)
  .regex(/^(?:\/|(?:\/(?!\.{1,2}(?:\/|$))[^/,\p{Cc}]+)+)$/u, { error: 'expected an absolute path without ".." or ","' })
  .refine((given) => !given.includes(':') || /^\/dev\/[^"]*$/.test(given), {
    error: 'only a path under /dev may contain ":"',
  });

export const containerPath = path;
export const containerName = z
  .string()
  .regex(/^[A-Za-z0-9][\w.-]{0,62}$/, { error: 'expected at most 63 letters, digits, dots, dashes and underscores' });
export const digestSchema = z
  .string()
  .regex(/^sha256:[0-9a-f]{64}$/, { error: 'expected sha256: and 64 hexadecimal digits' });
export const imageReference = z
  .string()
  .regex(/^[\w[][\w.:/@[\]-]{0,299}$/, { error: 'expected an image such as nginx:1.27 or ghcr.io/owner/app:2' });

/**
 * Literal text, or a reference to a variable of the service's `secrets`. With `key`, that secret is a JSON object of
 * strings, and one field is used.
 */
const value = z.union([text, z.strictObject({ secret: z.string().max(64), key: z.string().max(300).optional() })]);
export const containerValue = value;
export type ContainerValue = z.infer<typeof value>;

const readOnly = z.boolean().optional();
const mount = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('volume'),
    source: z.string().regex(/^[A-Za-z0-9][\w.-]{0,63}$/, { error: 'expected the name of a volume' }),
    target: path,
    readOnly,
    subpath: text
      .max(500)
      .refine((given) => given.split('/').every((part) => !['', '.', '..'].includes(part)), {
        error: 'expected a relative path without ".."',
      })
      .optional()
      .describe('mount only this folder of the volume'),
    isFile: z.boolean().optional().describe("`subpath` is a single file, and `files` is the owner's version of it"),
    noCopy: z.boolean().optional().describe("do not fill an empty volume with the image's files"),
    files: digestSchema.optional().describe('from `images.put-files`; fills an empty volume'),
    ownerFiles: z
      .string()
      .regex(/^[\da-f]{12}$/)
      .optional()
      .describe("identifies the files of the app's source that are merged into the volume"),
  }),
  z.strictObject({
    type: z.literal('host'),
    source: pathWithColons,
    target: pathWithColons,
    readOnly,
    mustExist: z.boolean().optional().describe('a missing source fails the start, instead of being created'),
    propagation: z.enum(['private', 'rprivate', 'shared', 'rshared', 'slave', 'rslave']).optional(),
  }),
  z.strictObject({
    type: z.literal('share'),
    fileSystem: z.enum(['nfs', 'nfs4', 'cifs']),
    server: z.union([address, hostName]),
    source: path.describe('the path on the server'),
    options: value.describe('as for `mount -o`, without the address'),
    target: path,
    readOnly,
    noCopy: z.boolean().optional(),
  }),
  z.strictObject({
    type: z.literal('tmpfs'),
    target: path,
    sizeBytes: z.int().min(1).optional(),
    mode: z.int().min(0).max(0o1777).optional(),
    noExec: z.boolean().optional(),
    uid: z.uint32().optional(),
    gid: z.uint32().optional(),
  }),
  z.strictObject({
    type: z.literal('files'),
    source: digestSchema.describe('from `images.put-files`'),
    target: path,
    readOnly,
  }),
  z.strictObject({
    type: z.literal('text'),
    content: value,
    encoding: z.literal('base64').optional().describe('of `content`, for a file that is not text in UTF-8'),
    target: path,
    mode: z.int().min(0).max(0o777).optional(),
    uid: z.uint32().optional(),
    gid: z.uint32().optional(),
  }),
]);
export type ContainerMount = z.infer<typeof mount>;

export const imagePin = z.strictObject({
  digest: digestSchema,
  architectures: z.array(z.string().max(20)).max(20).readonly(),
});
export type ImagePin = z.infer<typeof imagePin>;

const healthCheck = z.strictObject({
  command: list(value).describe("absent: the image's; empty: no check"),
  intervalMs: milliseconds.optional(),
  timeoutMs: milliseconds.optional(),
  startPeriodMs: milliseconds.optional(),
  retries: z.int().min(0).optional(),
});

const plainAddress = z.union([z.ipv4(), z.ipv6()]);
const networkAddress = z.strictObject({
  network: hostName,
  address: plainAddress,
  subnet: z.union([z.cidrv4(), z.cidrv6()]).optional().describe('absent if another project declares the network'),
  gateway: plainAddress.optional().describe('leads to the node'),
  isAssigned: z.boolean().optional().describe('chosen from the subnet, so that no other app can rely on it'),
});
export type NetworkAddress = z.infer<typeof networkAddress>;

export const containerSpec = z.strictObject({
  image: imageReference,
  pin: imagePin.optional().describe('what `image` stood for; filled in when the service is applied'),
  entrypoint: list(value),
  command: list(value),
  environment: z
    .record(
      z.string().regex(/^[^\s=,#*\0][^\s=,\0]{0,199}$/, { error: 'expected the name of an environment variable' }),
      value,
    )
    .optional(),
  user: z
    .string()
    .regex(/^\w[\w.-]{0,63}(?::\w[\w.-]{0,63})?$/, { error: 'expected USER or USER:GROUP' })
    .optional(),
  groups: list(account),
  workdir: path.optional(),
  hostname: hostName.optional(),
  domainName: hostName.optional(),
  ports: list(
    z.strictObject({
      host: port.optional().describe('absent: any free port'),
      container: port,
      count: port.optional().describe('the length of a range'),
      protocol: z.enum(['tcp', 'udp']).optional(),
      address: address.optional(),
    }),
  ),
  mounts: list(mount),
  dependsOn: z.record(containerName, z.enum(['started', 'healthy', 'completed'])).optional(),
  restartWith: list(containerName).describe('those of `dependsOn` whose replacement also restarts it'),
  healthCheck: healthCheck.optional(),
  restart: z.enum(['always', 'on-failure', 'no']).optional().describe('default: always'),
  restartsMax: z.int().min(1).optional(),
  network: z
    .union([z.enum(['host', 'none']), z.strictObject({ container: containerName })])
    .optional()
    .describe("default: the service's private network"),
  networks: list(hostName).describe(
    'the containers on these reach it, also of other services; default: SERVICE_default',
  ),
  internalNetworks: list(hostName).describe('those of `networks` that lead nowhere else'),
  aliases: list(hostName),
  aliasNetworks: z
    .record(hostName, z.array(hostName).readonly())
    .optional()
    .describe('the networks of each alias that does not apply on all of them'),
  keptNetworks: z
    .record(hostName, hostName)
    .optional()
    .describe('the networks from before a renaming that other apps have joined, each with its new name'),
  addresses: list(networkAddress).describe('its addresses as the containers on its networks see them'),
  hasIpv6: z.boolean().optional().describe("the service's private network has IPv6 too"),
  dns: list(address),
  dnsSearch: list(hostName),
  extraHosts: z.record(hostName, z.union([hostAddress, z.array(hostAddress).readonly()])).optional(),
  devices: list(
    z.strictObject({
      source: pathWithColons,
      target: pathWithColons.optional(),
      permissions: z
        .string()
        .regex(/^[rwm]{1,3}$/)
        .optional(),
    }),
  ),
  deviceRules: list(
    z
      .string()
      .regex(/^[abc] (?:\d{1,7}|\*):(?:\d{1,7}|\*) [rwm]{1,3}$/, { error: "expected a rule such as 'c 188:* rmw'" }),
  ).describe('the devices that it may open, by type and number'),
  addCapabilities: list(capability),
  dropCapabilities: list(capability),
  privileged: z.boolean().optional(),
  hostNamespaces: list(z.enum(['pid', 'ipc', 'uts', 'cgroupns'])),
  sharedNamespaces: z
    .strictObject({ ipc: containerName.optional(), pid: containerName.optional() })
    .optional()
    .describe('the container whose namespace of that kind it joins'),
  unconfined: list(z.enum(CONFINEMENTS)),
  noNewPrivileges: z.boolean().optional(),
  readOnly,
  init: z.boolean().optional(),
  tty: z.boolean().optional(),
  discardsOutput: z.boolean().optional().describe('it has no log'),
  stdinOpen: z.boolean().optional(),
  sysctls: z.record(z.string().regex(/^[a-z][\w./-]{0,99}$/), z.string().regex(/^[\w .-]{0,100}$/)).optional(),
  ulimits: z
    .record(z.string().regex(/^[a-z]{1,20}$/), z.strictObject({ soft: z.int().min(-1), hard: z.int().min(-1) }))
    .optional(),
  hasGrantedUlimits: z.boolean().optional().describe('filled in; without it, ulimits that need approval do not apply'),
  memoryBytes: z
    .int()
    .min(6 * 1024 * 1024)
    .optional(),
  memoryWithSwapBytes: z.int().min(-1).optional().describe('with `memoryBytes`; -1 for unlimited swap'),
  memoryReservationBytes: z.int().min(1).optional(),
  shmBytes: z.int().min(1).optional(),
  cpus: z.number().min(0.01).max(1_024).optional(),
  cpuSet: z
    .string()
    .regex(/^\d{1,4}(?:-\d{1,4})?(?:,\d{1,4}(?:-\d{1,4})?){0,63}$/, { error: 'expected cores such as 0-1 or 0,2' })
    .optional(),
  cpuShares: z.int().min(2).max(262_144).optional(),
  processesMax: z.int().min(1).optional(),
  stopSignal: z
    .string()
    .regex(/^[A-Z0-9][A-Z0-9+-]{0,15}$/)
    .optional(),
  stopTimeoutMs: milliseconds.max(600_000).optional(),
});
export type ContainerSpec = Readonly<z.infer<typeof containerSpec>>;

export const containersSchema = z
  .record(containerName, containerSpec)
  .refine((all) => Object.keys(all).length > 0 && Object.keys(all).length <= CONTAINERS_MAX, {
    error: `expected 1 to ${String(CONTAINERS_MAX)} containers`,
  });
export type Containers = Readonly<Record<string, ContainerSpec>>;

/**
 * The ulimits that need approval above `freeMax`, because a container could then starve the agent. The threshold for
 * locked memory is the kernel's default.
 */
const GUARDED_ULIMITS = [
  { name: 'rtprio', freeMax: 0, grant: 'real-time priority' },
  { name: 'nice', freeMax: 20, grant: 'raised priority' },
  { name: 'memlock', freeMax: 8 * 1024 * 1024, grant: 'locked memory' },
];

/**
 * Returns a description of each ulimit that needs approval, by the limit's name. A stored definition can have
 * such limits without an approval.
 */
export function ulimitGrants({ ulimits = {} }: Pick<ContainerSpec, 'ulimits'>): ReadonlyMap<string, string> {
  const raised = GUARDED_ULIMITS.filter(({ name, freeMax }) => {
    const { soft = 0, hard = 0 } = ulimits[name] ?? {};
    return Math.min(soft, hard) < 0 || Math.max(soft, hard) > freeMax;
  });
  return new Map(raised.map(({ name, grant }) => [name, grant]));
}

/** Returns the names of the ulimits that lack an approval. The container starts without them. */
export function unapprovedUlimits(spec: ContainerSpec): readonly string[] {
  return spec.hasGrantedUlimits === true ? [] : [...ulimitGrants(spec).keys()];
}

const ANY_PATH = /^/;
const ROOT_PATH = /^\/$/;
/** Matches host paths where write access lets a container take over the node. */
const SYSTEM_PATH = /^\/(?:bin|boot|dev|etc|home|lib|lib64|proc|root|run|sbin|sys|usr|var)(?:\/|$)/;
/** Matches host paths with keys or control sockets, which a read-only mount does not protect. */
const SENSITIVE_PATH =
  /^\/(?:etc|home|var|var\/lib)$|^\/(?:etc\/(?:robonet|shadow|ssh)|proc|root|run|var\/run|var\/lib\/robonet)(?:\/|$)/;

const hostPaths = ({ mounts = [] }: ContainerSpec, isReadOnly: boolean, pattern: RegExp): readonly string[] =>
  mounts
    .flatMap((one) => (one.type === 'host' && (one.readOnly === true) === isReadOnly ? one.source : []))
    .filter((source) => pattern.test(source))
    .map((source) => `host path ${source}${isReadOnly ? ' (read-only)' : ''}`);

const shareGrants = ({ mounts = [] }: ContainerSpec): readonly string[] =>
  mounts
    .filter((one) => one.type === 'share')
    .map(
      ({ server, source, readOnly: isReadOnly }) =>
        `network share ${server}:${source}${isReadOnly === true ? ' (read-only)' : ''}`,
    );

/**
 * For each kind of privilege, a function that lists a container's uses of it. The most dangerous kind comes first, and
 * a privilege of several kinds is listed under the first.
 */
const GRANT_KINDS: readonly ((container: ContainerSpec) => readonly string[])[] = [
  ({ privileged }) => (privileged === true ? ['privileged mode'] : []),
  (container) => hostPaths(container, false, ROOT_PATH),
  (container) => hostPaths(container, true, ROOT_PATH),
  (container) => hostPaths(container, false, SENSITIVE_PATH),
  (container) => hostPaths(container, true, SENSITIVE_PATH),
  (container) => hostPaths(container, false, SYSTEM_PATH),
  ({ addCapabilities = [] }) => addCapabilities.map((name) => `capability ${name}`),
  ({ deviceRules = [] }) => deviceRules.map((rule) => `all devices that match ${rule}`),
  ({ devices = [] }) => devices.map(({ source }) => `device ${source}`),
  ({ hostNamespaces = [] }) => hostNamespaces.map((name) => `the host's ${name} namespace`),
  (container) => hostPaths(container, false, ANY_PATH),
  shareGrants,
  ({ unconfined = [] }) => unconfined.map((name) => `no ${name} profile`),
  ({ network }) => (network === 'host' ? ["the host's network"] : []),
  (container) => hostPaths(container, true, ANY_PATH),
  (container) => (container.hasGrantedUlimits === true ? [...ulimitGrants(container).values()] : []),
];

/** What needs approval, such as "host path /srv/media (read-only)", the most dangerous first. */
export function containerGrants(containers: Containers = {}): readonly string[] {
  return [...new Set(GRANT_KINDS.flatMap((grantsOf) => Object.values(containers).flatMap(grantsOf)))];
}

/** The host paths and devices that differ between nodes. Every node has a time zone. */
export function nodePathsOf(containers: Containers = {}): readonly string[] {
  const sources = Object.values(containers).flatMap(({ mounts = [], devices = [] }) => [
    ...mounts.filter((one) => one.type === 'host'),
    ...devices,
  ]);
  return [...new Set(sources.map(({ source }) => source))].filter(
    (source) => !['/etc/localtime', '/etc/timezone'].includes(source),
  );
}

/** Whether a container may change files on a network share, of which the mesh keeps no snapshot. */
export function writesToShare(containers: Containers = {}): boolean {
  const mounts = Object.values(containers).flatMap((container) => container.mounts ?? []);
  return mounts.some((one) => one.type === 'share' && one.readOnly !== true);
}

export const isBoundToNode = (containers?: Containers): boolean => nodePathsOf(containers).length > 0;

export interface PortRange {
  readonly first: number;
  readonly count: number;
  readonly protocol: 'tcp' | 'udp';
}

export interface PublishedPort {
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
  readonly address: string | undefined;
}

export function publishedPorts(containers: Containers = {}): readonly PublishedPort[] {
  return Object.values(containers)
    .flatMap(({ ports = [] }) => ports)
    .flatMap(({ host, count = 1, protocol = 'tcp', address: on }) =>
      host === undefined
        ? []
        : Array.from({ length: count }, (_, offset) => ({ port: host + offset, protocol, address: on })),
    );
}

export const isLoopback = (bound = ''): boolean => /^(?:127\.|::1$)/.test(bound);

/** The published ports that other machines can reach. */
export function reachablePorts(containers?: Containers): readonly PublishedPort[] {
  return publishedPorts(containers).filter(({ address }) => !isLoopback(address));
}

/**
 * Returns the containers whose network, IPC or PID namespace this container joins. It must restart whenever one of them
 * does.
 */
export function namespaceOwnersOf({ network, sharedNamespaces = {} }: ContainerSpec): readonly string[] {
  const owners = [typeof network === 'object' ? network.container : undefined, ...Object.values(sharedNamespaces)];
  return [...new Set(owners.filter((owner) => owner !== undefined))];
}

/** The containers that must start before this one. */
export function neededBy(spec: ContainerSpec): readonly string[] {
  return [...Object.keys(spec.dependsOn ?? {}), ...namespaceOwnersOf(spec)];
}

/** Whether another container waits until this one has completed, or is healthy. */
export function isAwaited(name: string, containers: Containers, condition: 'completed' | 'healthy'): boolean {
  return Object.values(containers).some(({ dependsOn }) => dependsOn?.[name] === condition);
}

/**
 * Whether the definition says that a container is a server, which has failed even if it exits with 0. An image's health
 * check says nothing, because jobs often use the image of their server.
 */
export function mustKeepRunning(name: string, containers: Containers): boolean {
  if (isAwaited(name, containers, 'completed')) return false;
  const { ports = [], healthCheck } = containers[name] ?? {};
  return ports.length > 0 || (healthCheck?.command ?? []).length > 0 || isAwaited(name, containers, 'healthy');
}

/** Returns the container names in dependency order. Throws if a dependency is unknown or circular. */
export function startOrder(containers: Containers): readonly string[] {
  const order: string[] = [];
  const visit = (name: string, waiting: readonly string[]): void => {
    const each = Object.hasOwn(containers, name) ? containers[name] : undefined;
    if (each === undefined)
      throw new Error(`container ${waiting.at(-1) ?? ''} depends on ${name}, which does not exist`);
    if (waiting.includes(name)) throw new Error(`containers depend on each other: ${[...waiting, name].join(' -> ')}`);
    if (order.includes(name)) return;
    for (const other of neededBy(each)) visit(other, [...waiting, name]);
    order.push(name);
  };
  for (const name of Object.keys(containers)) visit(name, []);
  return order;
}

/** Whether it mounts a single file of a volume, beside which it may save files that no volume has. */
export const mountsWritableFile = ({ mounts = [] }: ContainerSpec): boolean =>
  mounts.some((mount) => mount.type === 'volume' && mount.isFile === true && mount.readOnly !== true);

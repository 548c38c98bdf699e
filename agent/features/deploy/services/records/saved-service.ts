/** A service as a backup holds it, and the definitions that are derived from it. Pure. */
import * as z from 'zod';
import { renamedSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import { effectiveContainers } from '../public/containers.ts';
import { serviceSpec, type ServiceSpec } from '../public/spec.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import {
  containerGrants,
  type ContainerMount,
  type ContainerSpec,
  publishedPorts,
} from '#agent/platform/workloads/container-spec.ts';

const override = z.object({
  node: z.string(),
  isStopped: z.boolean(),
  /** Whether the node was pinned to the current or to an earlier version. The backup holds only the current version. */
  pin: z.enum(['current', 'earlier']).optional(),
});

/** A service in a backup. `node` is the name of its home node, or else of the node that had its data. */
export const savedService = z.object({ spec: serviceSpec, node: z.string(), overrides: z.array(override).optional() });
export type SavedService = Readonly<z.infer<typeof savedService>>;

/** The parts of a blob's id. `reference` is a digest, or a path if `type` is `host`. */
const blob = z.object({ type: z.enum(['files', 'source', 'host']), service: z.string(), reference: z.string() });
type Blob = z.infer<typeof blob>;

const COPY_PORT_MIN = 20_000;

export const blobId = (type: Blob['type'], service: string, reference: string): string =>
  `${type} ${service} ${reference}`;

export function parseBlobId(id: string): Blob {
  const [type, service, ...rest] = id.split(' ');
  return validate(blob, { type, service, reference: rest.join(' ') });
}

export function mapContainers(spec: ServiceSpec, change: (container: ContainerSpec) => ContainerSpec): ServiceSpec {
  if (spec.containers === undefined) return spec;
  const containers = Object.entries(spec.containers).map(([name, each]) => [name, change(each)] as const);
  return { ...spec, containers: Object.fromEntries(containers) };
}

/**
 * Returns the definition for restoring a service under another name, with notes about its new ports. The copy takes no
 * port, name or secret from the original, and cannot change its host paths.
 */
export function copyOf(
  spec: ServiceSpec,
  copy: { readonly from: string; readonly to: string },
  others: readonly ServiceSpec[],
): { readonly spec: ServiceSpec; readonly notes: string[] } {
  const sharing = mapContainers(spec, ({ image, privileged, devices, hostNamespaces, network }) => ({
    image,
    privileged,
    devices,
    hostNamespaces,
    network,
  }));
  const shared = containerGrants(sharing.containers)[0] ?? spec.grant?.write?.[0] ?? spec.grant?.devices?.[0];
  if (shared !== undefined)
    throw new Error(`a copy would share ${shared} with the original; restore it under its own name`);
  const taken = others.flatMap((other) => [
    other.port ?? 0,
    ...publishedPorts(other.containers).map(({ port }) => port),
  ]);
  let offset = 0;
  const own = publishedPorts(effectiveContainers(spec)).map(({ port }) => port);
  const order = [...new Set(own)].sort((a, b) => a - b);
  const moved = (port: number): number => (own.includes(port) ? COPY_PORT_MIN + offset + order.indexOf(port) : port);
  while (own.some((port) => taken.includes(moved(port)))) offset += 1;

  const effective = effectiveContainers(spec);
  const containers = Object.entries(spec.containers ?? {}).map(([name, each]): [string, ContainerSpec] => [
    name,
    {
      ...each,
      networks: undefined,
      ports: effective[name]?.ports?.map((port) => ({ ...port, host: port.host && moved(port.host) })),
      mounts: each.mounts?.map((mount) =>
        mount.type === 'host' || mount.type === 'share' ? { ...mount, readOnly: true } : mount,
      ),
    },
  ]);
  const { http, allow } = spec.publish ?? {};
  const secrets = Object.entries(spec.secrets).map(
    ([variable, name]) => [variable, renamedSecret(name, copy)] as const,
  );
  return {
    spec: {
      ...spec,
      containers: spec.containers && Object.fromEntries(containers),
      port: spec.port && moved(spec.port),
      secrets: Object.fromEntries(secrets),
      publish: spec.publish === undefined || http === false ? undefined : { http: http && moved(http), allow },
    },
    notes: order.map((port) => `port ${port} becomes ${moved(port)}`),
  };
}

/**
 * Returns the container ports that a TCP port of the node may lead to. Any container with the host's network could
 * listen on that port.
 */
export function endpointsOf(spec: ServiceSpec, port: number): { readonly container: string; readonly port: number }[] {
  return Object.entries(effectiveContainers(spec)).flatMap(([container, { network, ports = [] }]) => {
    if (network === 'host') return [{ container, port }];
    return ports.flatMap(({ host, container: first, count = 1, protocol }) => {
      const isMapped = host !== undefined && protocol !== 'udp' && port >= host && port < host + count;
      return isMapped ? [{ container, port: first + port - host }] : [];
    });
  });
}

/**
 * Returns the definition for a drill's copy, which can reach nothing of the node. Each host path in `folders` is
 * replaced by an empty volume.
 */
export function isolated(spec: ServiceSpec, folders: readonly string[]): ServiceSpec {
  const standIn = (mount: ContainerMount): ContainerMount[] => {
    if (mount.type === 'share') return [{ type: 'tmpfs', target: mount.target }];
    if (mount.type !== 'host') return [mount];
    const index = folders.indexOf(mount.source);
    return index < 0 ? [] : [{ type: 'volume', source: `host.${index}`, target: mount.target, noCopy: true }];
  };
  const whole = {
    ...spec,
    containers: effectiveContainers(spec),
    grant: undefined,
    port: undefined,
    publish: undefined,
  };
  return mapContainers(whole, (each) => ({
    ...each,
    mounts: each.mounts?.flatMap(standIn),
    // The runtime checks that the ports are open, and publishes none.
    ports: each.ports?.map((port) => ({ ...port, host: undefined })),
    network: each.network === 'host' ? undefined : each.network,
    addCapabilities: each.addCapabilities?.filter(
      (name) => !/ALL|SYS_(?!CHROOT|NICE|RESOURCE)|DAC_READ|BPF/i.test(name),
    ),
    devices: undefined,
    privileged: undefined,
    hostNamespaces: undefined,
    unconfined: undefined,
  }));
}

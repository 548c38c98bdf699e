/** Describes how the containers of an app change. Pure. */
import type {
  ContainerMount,
  Containers,
  ContainerSpec,
  ContainerValue,
} from '#agent/platform/workloads/container-spec.ts';

type Port = NonNullable<ContainerSpec['ports']>[number];

const shortDigest = (digest: string): string => digest.slice('sha256:'.length, 'sha256:'.length + 12);
const valueText = (value: ContainerValue): string => (typeof value === 'string' ? JSON.stringify(value) : '(private)');

export function describeChanges(before: Containers, after: Containers): string[] {
  return Object.keys({ ...before, ...after }).flatMap((name) => {
    const [from, to] = [before, after].map((containers) =>
      Object.hasOwn(containers, name) ? containers[name] : undefined,
    );
    if (to === undefined) return [`- ${name}`];
    const old = from === undefined ? new Map<string, string>() : factsOf(from);
    const wanted = factsOf(to);
    const lines = [...new Set([...wanted.keys(), ...old.keys()])].flatMap((key) => {
      const was = old.get(key);
      const is = wanted.get(key);
      if (was === is) return [];
      return was === undefined
        ? `  + ${key}: ${is ?? ''}`
        : is === undefined
          ? `  - ${key}: ${was}`
          : `  ~ ${key}: ${was} -> ${is}`;
    });
    return lines.length === 0 ? [] : [`${from === undefined ? '+' : '~'} ${name}`, ...lines];
  });
}

function factsOf({
  image,
  pin,
  environment = {},
  mounts = [],
  ports = [],
  command,
  entrypoint,
  ...rest
}: ContainerSpec): Map<string, string> {
  const others = Object.entries(rest).filter(([, value]) => value !== undefined);
  return new Map([
    ['image', pin === undefined ? image : `${image} (${shortDigest(pin.digest)})`],
    ...Object.entries({ entrypoint, command }).flatMap(([key, words]) =>
      words === undefined ? [] : [[key, words.map(valueText).join(' ')] as const],
    ),
    ...(ports.length === 0 ? [] : [['ports', ports.map(portText).join(', ')] as const]),
    ...Object.entries(environment).map(([name, value]) => [`environment ${name}`, valueText(value)] as const),
    ...mounts.map((mount) => [`mount ${mount.target}`, mountText(mount)] as const),
    ...others.map(([key, value]) => [key, JSON.stringify(value, sortedKeys)] as const),
  ]);
}

function sortedKeys(_key: string, part: unknown): unknown {
  return typeof part === 'object' && part !== null && !Array.isArray(part)
    ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
    : part;
}

export function portText({ address, host, container, count = 1, protocol }: Port): string {
  const range = (first: number): string =>
    count === 1 ? String(first) : `${String(first)}-${String(first + count - 1)}`;
  return `${address === undefined ? '' : `${address}:`}${host === undefined ? 'any' : range(host)}:${range(container)}${protocol === 'udp' ? '/udp' : ''}`;
}

function mountText(mount: ContainerMount): string {
  if (mount.type === 'tmpfs')
    return mount.sizeBytes === undefined ? 'tmpfs' : `tmpfs of ${String(mount.sizeBytes)} bytes`;
  if (mount.type === 'text') return `file with ${valueText(mount.content)}`;
  const source =
    mount.type === 'files'
      ? `copied files (${shortDigest(mount.source)})`
      : `${mount.type === 'host' ? 'host path' : 'volume'} ${mount.source}`;
  return mount.readOnly === true ? `${source}, read-only` : source;
}

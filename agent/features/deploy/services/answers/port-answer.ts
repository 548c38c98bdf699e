/** The ports of services, for sentences. Pure. */
import { listOf } from '#agent/platform/contract/answers.ts';
import type { ServiceView } from '../public/schemas.ts';

export function portWords({ name, spec, replicas, links = [] }: ServiceView): string {
  const published = Object.entries(spec.containers ?? {}).flatMap(([label, { ports = [] }]) =>
    ports.map(({ host, container, count = 1, protocol, address }) => {
      const range = (first: number): string =>
        count === 1 ? `port ${String(first)}` : `ports ${String(first)}-${String(first + count - 1)}`;
      const outside = host === undefined ? 'a port that is chosen at each start' : range(host);
      return `${outside}${protocol === 'udp' ? '/udp' : ''}${address === undefined ? '' : ` of ${address}`} (${range(container)} in ${label})`;
    }),
  );
  const ports = published.length === 0 && spec.port !== undefined ? [`port ${String(spec.port)}`] : published;
  const where = replicas.length === 0 ? '' : ` on ${listOf(replicas.map(({ node }) => node))}`;
  const text = ports.length === 0 ? `${name} declares no port.` : `${name} uses ${listOf(ports)}${where}.`;
  return links.length === 0 ? text : `${text} It is at ${listOf(links)}.`;
}

/** The fixed ports that the service takes on its node. */
export function portsOf({ spec }: ServiceView): readonly number[] {
  const published = Object.values(spec.containers ?? {}).flatMap(({ ports = [] }) => ports);
  if (published.length === 0) return spec.port === undefined ? [] : [spec.port];
  return published.flatMap(({ host, count = 1 }) =>
    host === undefined ? [] : Array.from({ length: count }, (_, offset) => host + offset),
  );
}
